/** An agent's socket that reports a mesh of any size. One real peer is copied, and metrics are random. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { createClient } from '#agent/api/client.ts';
import { serveApi } from '#agent/api/server.ts';
import { features } from '#agent/features.ts';
import { METRIC_NAMES } from '#agent/features/monitoring/metrics/public/catalog.ts';
import type { History, NodeMetrics } from '#agent/features/monitoring/metrics/contract.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';
import { type Agent, startAgent } from '#agent/runtime/runtime.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { fakeAuthority } from '#test/kit/fake-agent.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';

function startOnLoopback(folder: string, name: string): Promise<Agent> {
  return startAgent({
    features,
    settings: { ...settingsSchema.parse({}), discovery: false, port: 0, name, source: null },
    stateDirectory: join(folder, name, 'state'),
    runDirectory: join(folder, name),
    createNode: (options) => createMeshNode({ ...options, listenHosts: ['127.0.0.1'] }),
    log: () => undefined,
    fatal: (error) => {
      throw error;
    },
  });
}

export async function startSyntheticMesh(size: number): Promise<{ readonly socket: string; stop(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-ui-'));
  const [founder, joiner] = await Promise.all([startOnLoopback(folder, 'node-1'), startOnLoopback(folder, 'node-2')]);
  const client = createClient(founder.socketPath);
  await client.call('init', { name: 'synthetic', admission: 'open', trustProfile: 'home' });
  await joiner.node.join({ mode: 'request', mesh: null, expect: null, peers: [`127.0.0.1:${founder.node.port}`] });
  const { value: peer } = await waitFor('the peer has joined', { withinMs: 60_000 }, () =>
    founder.node.status().nodes.find((node) => !node.self && node.capabilities !== null),
  );
  const real = await client.call('status', {});
  const copies = Array.from({ length: size - 1 }, (_, index) => ({
    ...peer,
    name: `node-${index + 2}`,
    aid: `${peer.aid}${index}`,
    capabilities: peer.capabilities && { ...peer.capabilities, labels: { site: `shop-${index % 10}` } },
  }));
  // The first app is in the middle of an update.
  const apps = ['meter', 'kiosk'].map((name, number) => ({
    name,
    version: 'new',
    spec: { mode: 'global', containers: { main: { image: `${name}:2.0` } } },
    replicas: copies.map(({ aid, name: node }, index) => ({
      aid,
      node,
      state: 'healthy',
      version: number === 0 && index % 3 === 0 ? 'old' : 'new',
      images: { main: `${name}:1.9` },
    })),
  }));
  const status = (): StatusAnswer => ({
    ...real,
    nodes: [real.self, ...copies.map((node) => ({ ...node, liveness: Math.random() < 0.02 ? 'down' : 'up' }) as const)],
  });
  const values = (): NodeMetrics['values'] =>
    Object.fromEntries(METRIC_NAMES.map((name) => [name, 100 * Math.random()]));
  const history = ({ sinceMs, points }: { sinceMs: number; points: number }): History => {
    const times = Array.from({ length: points }, (_, index) => Date.now() - sinceMs * (1 - index / points));
    const series = Object.fromEntries(
      METRIC_NAMES.map((name) => [name, times.map((_, index) => 40 + 20 * Math.sin(index / 20) + 10 * Math.random())]),
    );
    return { aid: peer.aid, name: peer.name, stepMs: sinceMs / points, times, series, gaps: [], sources: [] };
  };
  const answers: Readonly<Record<string, (input: never) => unknown>> = {
    status,
    'metrics.current': () => ({
      nodes: [real.self, ...copies].map(({ aid, name }) => ({
        aid,
        name,
        liveness: 'up',
        at: Date.now(),
        stale: false,
        values: values(),
      })),
    }),
    'metrics.history': history,
    'services.list': ({ skipRemote }: { skipRemote?: boolean }) => (skipRemote === true ? apps : []),
  };
  const socket = join(folder, 'synthetic.sock');
  const server = await serveApi({
    authority: fakeAuthority,
    path: socket,
    events: { recentEvents: () => [], onEvent: () => () => undefined },
    onProblem: () => undefined,
    route: async (method) => ({
      spec: {
        summary: '',
        role: 'viewer',
        risk: 'read',
        touches: 'unprotected',
        input: z.unknown(),
        output: z.unknown(),
      },
      invoke: async (input) => answers[method]?.(input as never) ?? client.call(method as 'status', input as never),
    }),
  });
  const stop = async (): Promise<void> => {
    await Promise.all([server.close(), founder.stop(), joiner.stop()]);
    rmSync(folder, { recursive: true });
  };
  return { socket, stop };
}
