/**
 * Two agents over one real link, calling through `platform.rpc` as features do: validated input and output, principal, deadline, Noise and
 * link chain. The client is a member that has just joined, with default settings.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { hardware } from '#agent/features/cluster/hardware/feature.ts';
import { sentinel } from '#agent/features/security/sentinel/feature.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { LONG_RUN_FLAGS } from '#agent/runtime/engine-settings.ts';
import { type Agent, startAgent } from '#agent/runtime/runtime.ts';
import { assert } from '#core/errors/assert.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { MALLOC_ENVIRONMENT } from '#provisioner/plan/unit.ts';
import { ENGINE_FLAGS } from '#scripts/executable/engine-flags.ts';
import type { Payload } from '../payload.ts';
import type { WireSystem } from '../system.ts';

const payload = z.strictObject({
  id: z.int(),
  node: z.string(),
  celsius: z.number(),
  flags: z.array(z.int()),
  text: z.string(),
  readings: z.array(z.strictObject({ at: z.int(), sensor: z.string(), celsius: z.number(), ok: z.boolean() })),
});
const contract: Contract = {
  rpc: {
    'bench.echo': {
      summary: 'Returns its input.',
      access: 'read',
      touches: 'unprotected',
      input: payload,
      output: payload,
    },
  },
};
const bench: Feature = {
  name: 'bench',
  requires: [],
  contract: () => Promise.resolve({ contract }),
  service: () => Promise.resolve({ start: () => ({ rpc: { 'bench.echo': (input: Payload): Payload => input } }) }),
};

export const robonet: WireSystem = {
  name: 'roboNet',
  security: 'authenticated, encrypted, hash-chained',
  engineFlags: [...ENGINE_FLAGS, ...LONG_RUN_FLAGS],
  environment: MALLOC_ENVIRONMENT,
  async serve() {
    const { node, close } = await start('server');
    await node.found({ name: 'bench', admission: 'token', trustProfile: 'home' });
    const { token } = await node.invite({ role: 'member', uses: 4, expiresInMs: 600_000, label: null });
    return { address: { token, port: node.port }, close };
  },
  async connect(address) {
    const { token, port } = address as { token: string; port: number };
    const { node, host, close } = await start('client');
    await node.join({ mode: 'token', token, peers: [`127.0.0.1:${String(port)}`] });
    const server = node.status().nodes.find(({ name }) => name === 'server');
    assert(server !== undefined, 'the founder is a member');
    const { rpc } = host.platformFor(bench);
    // The benchmark's method is in no feature's types.
    const call = rpc.call.bind(rpc) as (node: string, method: string, input: Payload) => Promise<Payload>;
    return { call: (input) => call(server.aid, 'bench.echo', input), close };
  },
};

async function start(name: string): Promise<Agent & { readonly close: () => Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-bench-'));
  const agent = await startAgent({
    features: [hardware, sentinel, bench],
    settings: { ...settingsSchema.parse({}), discovery: false, name, source: null },
    stateDirectory: join(folder, 'state'),
    runDirectory: folder,
    createNode: (options) => createMeshNode({ ...options, port: 0, listenHosts: ['127.0.0.1'] }),
    log: () => undefined,
    fatal: (error) => {
      throw error;
    },
  });
  return { ...agent, close: () => agent.stop().finally(() => rmSync(folder, { recursive: true, force: true })) };
}
