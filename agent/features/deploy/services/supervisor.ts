/** Runs assigned replicas on `platform.workloads`. */
import type { ContainerGroup } from '#agent/platform/workloads/containers.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type {
  AttachedVolumes,
  CommandResult,
  OutputLine,
  ProcessState as WorkloadState,
  ServiceWorkload,
  Workloads,
} from '#agent/platform/workloads/workloads.ts';
import { SERVICE_LIMITS as LIMITS } from '#agent/lib/services/limits.ts';
import { prepareGroup } from './local-containers.ts';
import type { Publisher } from './publisher.ts';
import type { Assignment } from './records.ts';

export type ProcessState = WorkloadState;
export type CursorLine = OutputLine;
type Secrets = Readonly<Record<string, string>>;

export interface Supervisor extends Omit<Workloads['services'], 'exec' | 'start'> {
  /** Call it before `start`, while the earlier version still runs. */
  prepare(assignment: Assignment): Promise<void>;
  start(assignment: Assignment, secrets: Secrets, volumes?: AttachedVolumes): Promise<void>;
  exec(assignment: Assignment, secrets: Secrets, command: readonly string[], timeoutMs: number): Promise<CommandResult>;
}

export function supervisorOf(platform: Platform, publisher: Publisher): Supervisor {
  const { services } = platform.workloads;
  const groups = new WeakMap<Assignment, ContainerGroup>();
  return {
    ...services,
    prepare: async (assignment) =>
      void (assignment.spec.containers && groups.set(assignment, await prepareGroup(platform, assignment))),
    start: (assignment, secrets, volumes) =>
      services.start({
        ...workloadOf(assignment, secrets),
        volumes,
        group: groups.get(assignment),
        hosts: publisher.hosts(),
      }),
    stop: (name) => publisher.drain(name).then(() => services.stop(name)),
    exec: (assignment, secrets, command, timeoutMs) =>
      services.exec(workloadOf(assignment, secrets), command, timeoutMs),
  };
}

function workloadOf({ name, version, spec, author: principal }: Assignment, secrets: Secrets): ServiceWorkload {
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
