/** Runs assigned replicas on `platform.workloads`. */
import type { ContainerGroup } from '#agent/platform/workloads/containers.ts';
import { containersUsing } from '#agent/platform/workloads/container-devices.ts';
import { effectiveContainers } from '../public/containers.ts';
import { containerFingerprints } from './container-changes.ts';
import { resolverOf } from '#agent/platform/workloads/container-arguments.ts';
import type {
  AttachedVolumes,
  CommandResult,
  OutputLine,
  ProcessState as WorkloadState,
  ServiceWorkload,
  Workloads,
} from '#agent/platform/workloads/workloads.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { prepareGroup } from './local-containers.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Assignment } from '../records/records.ts';
import { PeerUpdates } from './peer-updates.ts';
import type { Relay } from './relay.ts';
import { differenceBetween } from './version-difference.ts';
import { withVariables } from '../records/node-selectors.ts';

export type ProcessState = WorkloadState;
export type CursorLine = OutputLine;
type Secrets = Readonly<Record<string, string>>;

interface StartOptions extends Pick<ServiceWorkload, 'isResumed'> {
  readonly leftOut?: readonly string[];
}

export interface Supervisor extends Omit<Workloads['services'], 'exec' | 'start' | 'stopChanged' | 'stopFailing'> {
  /** Loads a version's images and files. Call this before `start`, while the earlier version still runs. */
  prepare(assignment: Assignment, onProgress?: (text: string) => void): Promise<void>;
  /** Stops the containers that this version changes, or the whole replica. */
  stopChanged(assignment: Assignment, secrets: Secrets, keepsServing: boolean): Promise<void>;
  /**
   * Stops a failing replica's containers. With `keepsServing`, the containers behind its name keep running, so their
   * connections are not drained.
   */
  stopFailing(name: string, keepsServing: boolean): Promise<void>;
  /** Starts the containers that do not run yet, except `leftOut` and those that the owner has stopped. */
  start(assignment: Assignment, secrets: Secrets, volumes?: AttachedVolumes, options?: StartOptions): Promise<void>;
  /** Stops the containers whose devices were plugged in or unplugged since their start. */
  releaseDevices(assignment: Assignment): Promise<void>;
  exec(assignment: Assignment, secrets: Secrets, command: readonly string[], timeoutMs: number): Promise<CommandResult>;
}

export function supervisorOf(parts: Parts, relay: Relay): Supervisor {
  const { platform, publisher, devices, records } = parts;
  const { services } = platform.workloads;
  const peers = new PeerUpdates(parts, relay);
  // A service that has started may have new addresses, which its peers need at once. The ports of one that moves
  // must lead to the relay before it listens on them.
  const wakeOn = [
    (wake: () => void) => services.onChange(wake),
    (wake: () => void) => records.placements.onChange('', wake),
  ];
  const updates = platform.loop('updating the names in containers', { every: LIMITS.checkMs, wakeOn }, () =>
    peers.round(),
  );
  const groups = new WeakMap<Assignment, ContainerGroup>();
  const prepared = (assignment: Assignment, secrets: Secrets, leftOut: readonly string[] = []): ServiceWorkload => {
    const unstarted = [...new Set([...unstartedOf(parts, assignment), ...leftOut])].sort();
    const fingerprints = containerFingerprints(withVariables(assignment).spec, resolverOf(secrets));
    return {
      ...workloadOf(withVariables(assignment), secrets),
      group: groups.get(assignment),
      fingerprints: new Map([...fingerprints].filter(([name]) => !unstarted.includes(name))),
      ...(unstarted.length > 0 && { unstarted }),
    };
  };
  const releaseDevices = async ({ name, spec }: Assignment): Promise<void> => {
    const changed = await devices.changed(name);
    if (changed.length === 0) return;
    // During an update, the containers of the earlier version may still have the device.
    const running = await services.inspect(name);
    const specs = [spec, records.placementOf(name).versions[running?.version ?? ''] ?? spec];
    const users = new Set(specs.flatMap((each) => containersUsing(effectiveContainers(each), changed)));
    const concernsAll = Object.keys(spec.containers ?? {}).every((container) => users.has(container));
    await (concernsAll ? services.stop(name, true) : services.stopContainers(name, [...users]));
    devices.release(name, changed);
  };
  return {
    ...services,
    inspect: async (name) => {
      const state = await services.inspect(name);
      if (peers.observe(name, state?.containers && state.version)) updates.wake();
      return state;
    },
    prepare: async (assignment, onProgress) => {
      if (assignment.spec.containers)
        groups.set(assignment, await prepareGroup(platform, withVariables(assignment), onProgress));
    },
    start: async (assignment, secrets, volumes, { leftOut, isResumed } = {}) => {
      // An update keeps the containers that it does not change.
      await releaseDevices(assignment);
      const missingDevices = await devices.record(assignment);
      const workload = prepared(assignment, secrets, leftOut);
      const group = workload.group && devices.resolve(assignment.name, workload.group);
      const network = group && (await peers.forStart(assignment));
      const jobs = await parts.finishedJobs.of(assignment, (other) =>
        differenceBetween(parts, other, assignment, secrets),
      );
      await services.start({ ...workload, group, missingDevices, volumes, network, isResumed, ...jobs });
    },
    releaseDevices,
    stopChanged: async (assignment, secrets, keepsServing) => {
      if (!keepsServing) await publisher.drain(assignment.name);
      await services.stopChanged(prepared(assignment, secrets));
    },
    stopFailing: async (name, keepsServing) => {
      if (!keepsServing) await publisher.drain(name);
      await services.stopFailing(name);
    },
    stop: async (name) => {
      await publisher.drain(name);
      peers.observe(name, undefined);
      await services.stop(name, records.keepsContainers(name, platform.members.self().aid));
      relay.forget(name);
    },
    exec: (assignment, secrets, command, timeoutMs) =>
      services.exec(workloadOf(withVariables(assignment), secrets), command, timeoutMs),
  };
}

/** The containers of a version that must not run. A stop changes no version, so only the definition has it. */
export function unstartedOf({ records }: Parts, { name, spec }: Assignment): readonly string[] {
  const { stopped = [] } = records.definitions.local.get(name)?.value.spec ?? {};
  return Object.keys(spec.containers ?? {})
    .filter((container) => stopped.includes(container))
    .sort();
}

export function workloadOf({ name, version, spec, author: principal }: Assignment, secrets: Secrets): ServiceWorkload {
  const { command, env: environment, grant, memoryBytes = null, stopTimeoutMs = LIMITS.stopGraceMs } = spec;
  return {
    name,
    version,
    principal,
    command,
    environment,
    secrets,
    grant,
    memoryBytes,
    stopTimeoutMs,
    restartMs: LIMITS.restartMs,
    processesMax: LIMITS.processesMax,
  };
}
