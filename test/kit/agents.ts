/** Whole agents with default settings inside the test process, linked by an in-memory network. The cheapest way to test a feature on a real platform. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '#agent/api/client.ts';
import { features as builtIn } from '#agent/features.ts';
import { type Settings, settingsSchema } from '#agent/platform/config/settings.ts';
import type { AnyService, Feature, Platform } from '#agent/platform/feature.ts';
import { type Agent, startAgent } from '#agent/runtime/runtime.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { createMemoryNetwork, type MemoryNetwork } from '#mesh/transport/memory.ts';
import { withCheckedOutputs } from './checked-outputs.ts';
import { runRobonet } from './command-line.ts';
import { useVirtualTime } from './virtual-time.ts';

const EVENTUALLY_MS = 45_000;

interface Options {
  /** With a token, the others are invited members, not verified ones. */
  readonly join?: 'token';
  /** A second mesh on the network of this one. */
  readonly beside?: { readonly network: MemoryNetwork };
  /** Further agents, which belong to no mesh. */
  readonly outsiders?: readonly string[];
  readonly features?: readonly Feature[];
  readonly settings?: (name: string) => Partial<Settings>;
  /** The calls through which the mesh's own files go. */
  readonly disk?: (name: string) => DiskCalls;
}

export type TestAgent = ReturnType<typeof agentIn>;
export type TestAgents = Awaited<ReturnType<typeof startAgents>>;

/** Retries until `check` stops throwing. */
export async function eventually<Value>(check: () => Value | Promise<Value>): Promise<Value> {
  const startedAt = performance.now();
  for (;;) {
    try {
      return await check();
    } catch (error) {
      const waitedMs = performance.now() - startedAt;
      if (waitedMs > EVENTUALLY_MS) throw error;
      // A check often costs more than the agents' own work.
      await sleep(Math.min(50 + waitedMs / 10, 250));
    }
  }
}

/** The built-in features, with parts of one service replaced. */
export function featuresWith(name: string, replace: (service: AnyService) => Partial<AnyService>): Feature[] {
  return builtIn.map((feature) => {
    const start = async (platform: Platform) => {
      const service = await (await feature.service!()).start(platform);
      return { ...service, ...replace(service) };
    };
    return feature.name === name ? { ...feature, service: async () => ({ start }) } : feature;
  });
}

function agentIn(
  folder: string,
  network: MemoryNetwork,
  name: string,
  host: string,
  { features = builtIn, settings, disk }: Options,
) {
  const directory = join(folder, name);
  const client = createClient(join(directory, 'agent.sock'));
  const logged: string[] = [];
  let agent: Agent;
  return {
    name,
    host,
    directory,
    client,
    logged,
    get node() {
      return agent.node;
    },
    platform: (feature: string) => agent.host.platformFor(features.find((each) => each.name === feature)!),
    robonet: (words: readonly string[], signal?: AbortSignal) =>
      runRobonet(client.path, words, signal, { HOME: join(folder, 'home') }),
    stop: () => agent.stop(),
    start: async () => {
      agent = await startAgent({
        features,
        // The in-memory network has no multicast.
        settings: { ...settingsSchema.parse({}), discovery: false, ...settings?.(name), name, source: null },
        stateDirectory: join(directory, 'state'),
        runDirectory: directory,
        transport: network.machine(host),
        createNode: (options) =>
          createMeshNode({ ...options, listenHosts: [host], ...(disk === undefined ? {} : { disk: disk(name) }) }),
        log: (level, text) => void logged.push(`${level} ${text}`),
        fatal: (error) => {
          throw error;
        },
      });
    },
  };
}

/** Waits until each agent has a link to every other. An agent's `start` returns before that. */
export function untilLinked(agents: readonly TestAgent[]): Promise<void> {
  return eventually(() => {
    for (const { name, node } of agents) {
      const ready = node
        .status()
        .nodes.filter(({ self, link, capabilities }) => self || (link === 'open' && capabilities !== null));
      if (ready.length < agents.length)
        throw new Error(`${name} is linked to ${ready.length} of ${agents.length} nodes`);
    }
  });
}

/** The first agent creates the mesh; the others join it as verified members. `stop` fails if an API method returned what its schema does not describe. */
export async function startAgents(names: readonly string[], options: Options = {}) {
  useVirtualTime();
  const folder = mkdtempSync(join(tmpdir(), 'agents-'));
  const network = options.beside?.network ?? createMemoryNetwork();
  const subnet = options.beside === undefined ? 1 : 2;
  const mismatches = new Set<string>();
  const isChecked = (feature: Feature) => process.env['VITEST'] !== undefined && builtIn.includes(feature);
  const features = (options.features ?? builtIn).map((feature) =>
    isChecked(feature) ? withCheckedOutputs(feature, mismatches) : feature,
  );
  const all = [...names, ...(options.outsiders ?? [])].map((name, index) =>
    agentIn(folder, network, name, `127.0.${subnet}.${index + 1}`, { ...options, features }),
  );
  for (const agent of all) await agent.start();
  const agents = all.slice(0, names.length);
  const [founder, ...others] = agents;
  const created = await founder!.robonet(['init', 'home']);
  if (created.code !== 0) throw new Error(created.err);
  for (const { node } of others) {
    if (options.join === 'token') {
      const { token } = await founder!.node.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null });
      await node.join({ mode: 'token', token, peers: [`${founder!.host}:${MESH_PORT}`] });
      continue;
    }
    await node.join({ mode: 'request', mesh: null, expect: null, peers: [`${founder!.host}:${MESH_PORT}`] });
    await eventually(() => founder!.node.approve(node.status().self.fingerprint));
  }
  await untilLinked(agents);
  return {
    agents,
    outsiders: all.slice(names.length),
    network,
    folder,
    stop: async () => {
      await Promise.all(all.map((agent) => agent.stop()));
      rmSync(folder, { recursive: true, force: true });
      if (mismatches.size > 0) throw new Error([...mismatches].join('\n'));
    },
  };
}
