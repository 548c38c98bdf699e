/** Runs assigned replicas on `platform.workloads`. */
import type { AttachedVolumes, CommandResult, OutputLine, ProcessState as WorkloadState, ServiceWorkload, Workloads } from '#agent/platform/workloads.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { Assignment } from './records.ts';

export type ProcessState = WorkloadState;
export type CursorLine = OutputLine;
type Secrets = Readonly<Record<string, string>>;

export interface Supervisor extends Omit<Workloads['services'], 'exec' | 'start'> {
  start(assignment: Assignment, secrets: Secrets, volumes?: AttachedVolumes): Promise<void>;
  exec(assignment: Assignment, secrets: Secrets, command: readonly string[], timeoutMs: number): Promise<CommandResult>;
}

export function supervisorOf({ services }: Workloads): Supervisor {
  return {
    ...services,
    start: (assignment, secrets, volumes) => services.start({ ...workloadOf(assignment, secrets), volumes }),
    exec: (assignment, secrets, command, timeoutMs) => services.exec(workloadOf(assignment, secrets), command, timeoutMs),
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
