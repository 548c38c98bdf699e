/** RPC throughput between two agents on loopback, with Sentinel running and stopped in alternating phases. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { sentinel } from '#agent/features/security/sentinel/feature.ts';
import { start } from '#agent/features/security/sentinel/service.ts';
import { hardware } from '#agent/features/cluster/hardware/feature.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { type Agent, startAgent } from '#agent/runtime/runtime.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { median } from '../statistics.ts';

const PHASE_MS = 1_000;
const IN_FLIGHT = 64;
const BODY = new Uint8Array(256);

const echo = {
  summary: 'Returns its input.',
  access: 'read',
  touches: 'unprotected',
  input: z.instanceof(Uint8Array),
  output: z.instanceof(Uint8Array),
} as const;
const contract: Contract = { rpc: { 'bench.plain': echo, 'bench.counted': { ...echo, activity: 'files' } } };
const handler = (body: Uint8Array): Uint8Array => body;
const bench: Feature = {
  name: 'bench',
  requires: [],
  contract: () => Promise.resolve({ contract }),
  service: () => Promise.resolve({ start: () => ({ rpc: { 'bench.plain': handler, 'bench.counted': handler } }) }),
};

/**
 * Measures the RPC calls per CPU second with Sentinel on and off. With Sentinel, every call is recorded as an activity,
 * and Sentinel's start is included, so the cost is overstated.
 */
export async function measureThroughput(
  pairs: number,
): Promise<{ readonly on: number; readonly off: number; readonly loss: number }> {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-bench-'));
  const agents = [await agentIn(folder, 'server'), await agentIn(folder, 'client')] as const;
  const [{ node: server }, { node: client }] = agents;
  try {
    await server.found({ name: 'bench', admission: 'token', trustProfile: 'home' });
    const { token } = await server.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null });
    await client.join({ mode: 'token', token, peers: [`127.0.0.1:${server.port}`] });
    const { aid } = server.status().self;
    const { rpc } = agents[1].host.platformFor(bench);
    // The benchmark's methods are in no feature's types.
    const call = rpc.call.bind(rpc) as (node: string, method: string, body: Uint8Array) => Promise<unknown>;
    const phase = async (isOn: boolean): Promise<number> => {
      const before = process.cpuUsage();
      const until = performance.now() + PHASE_MS;
      const services = isOn ? agents.map(({ host }) => start(host.platformFor(sentinel))) : [];
      let calls = 0;
      const caller = async (): Promise<void> => {
        for (; performance.now() < until; calls += 1) await call(aid, isOn ? 'bench.counted' : 'bench.plain', BODY);
      };
      await Promise.all(Array.from({ length: IN_FLIGHT }, caller));
      const { user, system } = process.cpuUsage(before);
      for (const service of services) await service.stop?.();
      return (calls * 1e6) / (user + system);
    };
    const rates: { on: number; off: number }[] = [];
    for (let pair = -4; pair < pairs; pair += 1) {
      const rate =
        pair % 2 === 0
          ? { on: await phase(true), off: await phase(false) }
          : { off: await phase(false), on: await phase(true) };
      if (pair >= 0) rates.push(rate);
    }
    return {
      on: median(rates.map(({ on }) => on)),
      off: median(rates.map(({ off }) => off)),
      loss: median(rates.map(({ on, off }) => 1 - on / off)),
    };
  } finally {
    await Promise.all(agents.map((agent) => agent.stop()));
    rmSync(folder, { recursive: true, force: true });
  }
}

function agentIn(folder: string, name: string): Promise<Agent> {
  return startAgent({
    features: [hardware, bench],
    settings: { ...settingsSchema.parse({}), discovery: false, name, source: null },
    stateDirectory: join(folder, name, 'state'),
    runDirectory: join(folder, name),
    createNode: (options) => createMeshNode({ ...options, port: 0, listenHosts: ['127.0.0.1'] }),
    log: () => undefined,
    fatal: (error) => {
      throw error;
    },
  });
}
