/** Keeps the processes of replicas running on this machine, and restarts one that exits. */
import type { LogLine } from './contract.ts';
import type { Assignment } from './records.ts';

export interface ProcessState {
  readonly version: string;
  /** 0 between an exit and the restart. */
  readonly pid: number;
  readonly restarts: number;
  /** How the last process ended, such as "exited with code 1". */
  readonly exit: string;
}

export interface Supervisor {
  start(assignment: Assignment, secrets: Readonly<Record<string, string>>): Promise<void> | void;
  /** Undefined if the service is not supervised here. */
  inspect(name: string): Promise<ProcessState | undefined> | ProcessState | undefined;
  /** Resolves when its processes are gone. */
  stop(name: string): Promise<void>;
  logs(name: string, lines: number, after: string | undefined): Promise<readonly CursorLine[]> | readonly CursorLine[];
  /** Called when the agent stops. */
  close?(): Promise<void>;
}

export type CursorLine = LogLine & { readonly cursor: string };
