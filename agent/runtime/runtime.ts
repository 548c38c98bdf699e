/**
 * The running agent: mesh node, hardware, discovery and local API, started in this order and stopped in the reverse one.
 * The composition is here and nowhere else; nothing is a singleton.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Face } from '#agent/features/onboarding/face/face.ts';
import { Light } from '#agent/features/onboarding/face/light.ts';
import { serveApi } from '#agent/api/server.ts';
import { ColonizeRole } from '#agent/features/onboarding/colonize/role.ts';
import type { EffectiveSettings } from '#agent/platform/config/load-config.ts';
import { chooseBinding } from '#agent/features/hardware/binding/choose-binding.ts';
import { openFacts } from '#agent/features/hardware/facts/facts-root.ts';
import { SOCKET_NAME } from '#agent/platform/paths.ts';
import { type BindingView, createHandlers, forbidClockRate } from '#agent/runtime/handlers.ts';
import { offerActions } from '#agent/features/actions/service.ts';
import { offerJobs } from '#agent/features/federation/service.ts';
import { Drains } from '#agent/features/tasks/drains.ts';
import { HeapCare } from '#agent/runtime/heap-care.ts';
import { HardwareWatch, type OwnEvent } from '#agent/features/hardware/hardware-watch.ts';
import { ScheduleKeeper } from '#agent/features/workflows/service.ts';
import { Presence } from '#agent/features/discovery/presence.ts';
import { passReleasesOn } from '#agent/features/update/service.ts';
import { Work } from '#agent/features/tasks/service.ts';
import { boardsThatWait, faceFacts, pendingProperties } from '#agent/features/onboarding/appearance.ts';
import { CardWatch } from '#agent/features/onboarding/reports/card-watch.ts';
import { shareReports } from '#agent/features/onboarding/reports/reports.ts';
import { Newcomer } from '#agent/features/onboarding/seed/newcomer.ts';
import { seedReport } from '#agent/features/onboarding/seed/report.ts';
import { destroyWish, openWish } from '#agent/features/onboarding/seed/wish.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import type { Log } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { BindingKind, HardwareBinding } from '#mesh/hcth/hardware-binding.ts';
import { RETURNED_NAME, TRIAL_NAME } from '#provisioner/plan/gate.ts';

/** What the agent gives the mesh to make its node. */
export interface MeshNodeSetup {
  readonly stateDirectory: string;
  readonly port: number;
  readonly name: string;
  /** Null asks for the binding of a new identity; a kind asks for the one an existing identity is bound to. */
  readonly binding: (kind: BindingKind | null) => Promise<HardwareBinding>;
  readonly clockRate: number;
  readonly log: Log;
  /** State could not be kept: the node is no longer to be trusted and has stopped speaking. */
  readonly fatal: (error: unknown) => void;
}

export interface AgentOptions {
  readonly settings: EffectiveSettings;
  readonly stateDirectory: string;
  readonly runDirectory: string;
  readonly createNode: (setup: MeshNodeSetup) => MeshNode;
  readonly log: Log;
  /** The agent must stop: state cannot be kept, or the mesh forbids how it is set up. */
  readonly onFatal: (error: unknown) => void;
}

/** A started agent. */
export interface Agent {
  readonly socketPath: string;
  readonly node: MeshNode;
  stop(): Promise<void>;
}

type Stop = () => Promise<void> | void;

/** Start everything; what was started is stopped again when a later part fails. */
export async function startAgent(options: AgentOptions): Promise<Agent> {
  const stops: Stop[] = [];
  const stop = async (): Promise<void> => {
    const faults: unknown[] = [];
    for (const part of stops.splice(0).toReversed()) {
      try {
        await part();
      } catch (error) {
        faults.push(error); // the others are stopped all the same
      }
    }
    if (faults.length > 0) throw faults[0];
  };
  try {
    return { ...(await startParts(options, stops)), stop };
  } catch (error) {
    await stop().catch((reason: unknown) => {
      options.log('warning', `not everything could be closed: ${messageOf(reason)}`);
    });
    throw error;
  }
}

async function startParts(options: AgentOptions, stops: Stop[]): Promise<Omit<Agent, 'stop'>> {
  const { settings, stateDirectory, log } = options;
  const facts = openFacts(settings.facts ?? null);
  const crypto = createNodeCrypto();
  let binding: BindingView = { kind: 'none', reason: 'not read', facts: {} };
  // The node takes the lock of the state directory when it starts: nothing may touch the directory before.
  const node = options.createNode({
    stateDirectory,
    port: settings.port,
    name: settings.name,
    clockRate: settings.clock_rate,
    log,
    fatal: options.onFatal,
    binding: async (kind) => {
      const chosen = await chooseBinding(kind ?? settings.hardware_binding, { root: facts, crypto });
      binding = { kind: chosen.binding.kind, reason: chosen.reason, facts: Object.fromEntries(chosen.binding.facts) };
      return chosen.binding;
    },
  });
  // The mesh has approved it and this node has believed it: in a drill there is nothing else to do.
  node.handle('turn.drill', () => new Uint8Array(0));
  const drains = new Drains({ node, stateDirectory, handOver: () => work.handOver(), onChange: () => hardware.announce(), log });
  const isDraining = (): boolean => drains.stage !== null;
  const work = new Work({
    node,
    stateDirectory,
    facts,
    isOpen: settings.tasks,
    skills: settings.skills,
    runningPerOwnerMax: settings.tasks_per_user,
    isDraining,
    log,
  });
  const acting = offerActions(node, { stateDirectory, runDirectory: options.runDirectory, folders: settings.folders });
  offerJobs(node, work);
  const schedules = new ScheduleKeeper({
    node,
    stateDirectory,
    clockRate: settings.clock_rate,
    ask: async (request) => work.handlers.ask(request),
    act: async (request) => acting.act(request),
    log,
  });
  const releases = passReleasesOn(node, stateDirectory, log);
  const report = shareReports(node);
  await node.start();
  stops.push(() => node.stop());
  forbidClockRate(settings, node.status());

  const record = (event: OwnEvent): void => {
    node.record(event);
  };
  const role = new ColonizeRole(options.runDirectory);
  const hardware = await HardwareWatch.open({
    facts,
    stateDirectory,
    agentVersion: buildIdentity.version,
    onChange: (capabilities, conditions) => {
      // Labels are skills that the owner has given: `room=attic` is asked for like `ai-inference`.
      const labels = Object.entries(settings.labels).map(([key, value]) => `${key}=${value}`);
      // Others hear the names of folders, not where they are.
      const folders = Object.keys(settings.folders).map((name) => `folder=${name}`);
      const registered = Object.keys(settings.skills).map((name) => `skill=${name}`);
      node.announceSelf({
        name: settings.name,
        capabilities: {
          ...capabilities,
          skills: [...capabilities.skills, ...role.skills, ...registered, ...folders, ...labels],
          labels: settings.labels,
          ...(drains.stage === null ? {} : { drain: drains.stage }),
        },
        conditions,
      });
    },
    onEvent: record,
    onLook: () => {
      const change = role.look();
      if (change === null) return;
      record(change);
      hardware.announce();
    },
    log,
  });
  hardware.start();
  stops.push(() => {
    hardware.stop();
  });
  drains.start();
  stops.push(() => drains.stop());
  stops.push(
    node.onEvent((event) => {
      if (event.code === 'JOINED') hardware.acknowledge();
    }),
  );

  const newcomer = new Newcomer({
    node,
    report: seedReport(options.runDirectory),
    wish: openWish(stateDirectory),
    destroyWish: () => {
      destroyWish(stateDirectory);
    },
    onChange: () => {
      presence.refreshAdvertisement();
    },
    log,
  });
  const appearance = { newcomer, hardware, status: () => node.status(), interfaces: () => presence.discovery.verdicts() };
  const face = new Face({
    runDirectory: options.runDirectory,
    facts: () => faceFacts(appearance),
    isAppliance: newcomer.hasSeed,
    light: Light.find(),
    log,
  });
  stops.push(() => {
    face.stop();
  });
  const presence = new Presence({
    node,
    settings,
    log,
    onEvent: record,
    pending: () => pendingProperties(appearance),
    onChange: () => {
      face.refresh();
    },
  });
  await presence.start();
  stops.push(() => presence.stop());
  node.handle('blink', () => utf8(face.showYourself()));
  const cards = new CardWatch({ node, pending: () => boardsThatWait(presence.discovery.agents(), []), clockRate: settings.clock_rate, log });
  stops.push(() => cards.stop());

  stops.push(() => work.stop());
  schedules.start();
  stops.push(() => schedules.stop());
  const socketPath = join(options.runDirectory, SOCKET_NAME);
  const handlers = createHandlers({
    node,
    settings,
    stateDirectory,
    presence,
    hardware,
    face,
    work,
    drains,
    schedules,
    releases,
    acting,
    cards,
    report,
    binding: () => binding,
    onFatal: options.onFatal,
  });
  const api = await serveApi({
    path: socketPath,
    handlers,
    events: node,
    onProblem: (text) => {
      log('warning', text);
    },
  });
  stops.push(() => api.close());
  if ([TRIAL_NAME, RETURNED_NAME].some((name) => existsSync(join(stateDirectory, name)))) {
    const { settleUpdate } = await import('#agent/features/update/trial.ts');
    stops.push(settleUpdate({ node, stateDirectory, clockRate: settings.clock_rate, onFatal: options.onFatal }));
  }
  newcomer.settle().catch(options.onFatal);
  stops.push(() => {
    newcomer.stop();
  });
  const heapCare = new HeapCare();
  stops.push(() => {
    heapCare.stop();
  });
  return { socketPath, node };
}
