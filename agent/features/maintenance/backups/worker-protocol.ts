/** What the agent and its worker process send each other: one JSON input, and then an event on each line. */
import type { BackupInput } from './backup-job.ts';
import type { Attempt, PinnedPlan, RestoreEvent, RestoreRequest } from './public/restore.ts';
import type { RunReport } from './run-report.ts';

export interface BackupTask {
  readonly kind: 'backup';
  readonly input: BackupInput;
  readonly bytesPerSecond: number | undefined;
}

/** Without `attempt` it only plans. */
export interface RestoreTask {
  readonly kind: 'restore';
  readonly request: RestoreRequest;
  /** The text of a recovery file. */
  readonly key: string;
  readonly verifies?: boolean;
  readonly attempt?: Attempt;
}

export interface WorkerInput {
  readonly socket: string;
  /** The session token of the principal that the worker acts as. */
  readonly token: string;
  readonly task: BackupTask | RestoreTask;
}

export type WorkerEvent =
  | RestoreEvent
  | { readonly kind: 'pinned'; readonly plan: PinnedPlan }
  | { readonly kind: 'applied'; readonly item: string }
  | { readonly kind: 'backed-up'; readonly report: RunReport };

export type Emit = (event: WorkerEvent) => void;
