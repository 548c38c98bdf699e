/** The running agent: mesh node, features and local API, started in this order and stopped in reverse. */
import { join } from 'node:path';
import { serveApi } from '#agent/api/server.ts';
import { chooseBinding } from '#agent/features/cluster/hardware/binding/choose-binding.ts';
import { hasPendingUpdate } from '#agent/features/maintenance/update/install/pending.ts';
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import { checkClockRate } from '#agent/platform/config/clock-rate.ts';
import { LiveSettings } from '#agent/platform/config/live-settings.ts';
import { Redactor } from '#agent/platform/config/redactor.ts';
import type { AgentEnvironment, BindingView } from '#agent/platform/feature.ts';
import { HealthRegistry } from '#agent/platform/health/health.ts';
import { InstrumentedIo } from '#agent/platform/host/instrumented-io.ts';
import { SOCKET_NAME } from '#agent/platform/host/paths.ts';
import { linuxMachine, type Machine } from '#agent/platform/machine/machine.ts';
import { diskProblem } from '#agent/platform/health/disk-problem.ts';
import { StateRegistry } from '#agent/platform/state/state.ts';
import { LogFeed, Spans } from '#agent/platform/health/telemetry.ts';
import { createClock, systemClock } from '#agent/platform/time/clock.ts';
import { isLogged } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { createSystemClock } from '#mesh/driver/clock.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import type { Transport } from '#mesh/transport/transport.ts';
import { FeatureHost } from './feature-host.ts';
import { type Stop, stopAll } from './stop-all.ts';

export interface AgentOptions extends Omit<
  AgentEnvironment,
  | 'node'
  | 'machine'
  | 'clock'
  | 'binding'
  | 'liveSettings'
  | 'redactor'
  | 'logFeed'
  | 'spans'
  | 'io'
  | 'healthRegistry'
  | 'stateRegistry'
> {
  readonly machine?: Machine;
  readonly transport?: Transport;
  readonly createNode?: typeof createMeshNode;
}

export interface Agent {
  readonly socketPath: string;
  readonly node: MeshNode;
  readonly host: FeatureHost;
  stop(): Promise<void>;
}

/** Starts the agent's parts in order. If one fails to start, the earlier ones are stopped again. */
export async function startAgent(options: AgentOptions): Promise<Agent> {
  const stops: Stop[] = [];
  const stop = (): Promise<void> => stopAll(stops.splice(0));
  try {
    return { ...(await startParts(options, stops)), stop };
  } catch (error) {
    await stop().catch((reason: unknown) => {
      options.log('warning', `shutdown was incomplete: ${messageOf(reason)}`);
    });
    throw error;
  }
}

async function startParts(
  { createNode = createMeshNode, transport = createTcpTransport(), ...options }: AgentOptions,
  stops: Stop[],
): Promise<Omit<Agent, 'stop'>> {
  const { stateDirectory, fatal } = options;
  const redactor = new Redactor();
  const logFeed = new LogFeed();
  const io = new InstrumentedIo();
  const log = redactor.wrap((level, text, data) => {
    if (isLogged(level, settings.log_level)) options.log(level, text, data);
    // The timeline needs every event, whatever the level.
    if (level !== 'debug' || settings.log_level === 'debug')
      logFeed.write({ at: systemClock.wall(), level, text, data });
  });
  const liveSettings = new LiveSettings(options.settings, stateDirectory, log);
  const settings: AgentEnvironment['settings'] = liveSettings.settings;
  const clock = createClock(createSystemClock(settings.clock_rate));
  const healthRegistry = new HealthRegistry(clock, log);
  const stateRegistry = new StateRegistry(stateDirectory, clock, log);
  let binding: BindingView = { kind: 'none', reason: 'not read', facts: {} };
  const node = createNode({
    stateDirectory,
    port: settings.port,
    name: settings.name,
    clockRate: settings.clock_rate,
    software: `robonet ${buildIdentity.version}`,
    transport: io.wrap(transport),
    disk: io.disk,
    log,
    fatal,
    onDiskState: (state) => {
      const problem = diskProblem(state, stateDirectory);
      if (problem === undefined) healthRegistry.for('state').clear('disk');
      else healthRegistry.for('state').raise('disk', problem);
      log(problem === undefined ? 'notice' : 'error', problem?.text ?? 'the state disk can be written again');
    },
    binding: async (kind, digest) => {
      const chosen = await chooseBinding(kind ?? settings.hardware_binding, {
        root: openFacts(settings.facts ?? null),
        crypto: createNodeCrypto(),
        digest,
      });
      binding = { kind: chosen.binding.kind, reason: chosen.reason, facts: Object.fromEntries(chosen.binding.facts) };
      return chosen.binding;
    },
  });
  const host = new FeatureHost({
    ...options,
    machine: options.machine ?? linuxMachine(options),
    settings,
    liveSettings,
    redactor,
    log,
    logFeed,
    spans: new Spans(),
    io,
    node,
    clock,
    healthRegistry,
    stateRegistry,
    binding: () => binding,
  });
  // Loaded before the node starts, because a peer's call could start a feature while this function waits.
  const checkUpdate = hasPendingUpdate(stateDirectory)
    ? await import('#agent/features/maintenance/update/install/skipped-release.ts')
    : undefined;
  await node.start();
  stops.push(() => node.stop());
  checkClockRate(settings, node.status());
  checkUpdate?.refuseSkippedRelease(node, stateDirectory);

  stateRegistry.start();
  stops.push(() => stateRegistry.stop());
  stops.push(() => host.stop());
  await host.start();

  const socketPath = join(options.runDirectory, SOCKET_NAME);
  const api = await serveApi({
    path: socketPath,
    route: host.route,
    authority: host.authority,
    events: node,
    onProblem: (text) => log('warning', text),
  });
  stops.push(() => api.close());
  node.serveOperators((stream, operator) => api.accept(stream, operator));
  await host.ready();
  return { socketPath, node, host };
}
