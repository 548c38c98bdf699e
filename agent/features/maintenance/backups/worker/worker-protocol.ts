/** What the agent and its worker process send each other: one JSON input, and then an event on each line. */
import type { Call } from '#agent/platform/contract/operation.ts';
import type { BackupInput, BackupReport } from './backup-job.ts';
import type { Attempt, PinnedPlan, RestoreEvent, RestoreRequest } from '../public/restore.ts';

export interface BackupTask {
  readonly kind: 'backup';
  readonly input: BackupInput;
  readonly bytesPerSecond: number | undefined;
  /** The remote target's credentials as JSON. Default: the secret of the target's schedule. */
  readonly credentials?: string;
}

/** A worker's task for a restore. Without `attempt`, the worker only plans the restore. */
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
  | Exclude<RestoreEvent, { kind: 'plan' | 'sign' }>
  | { readonly kind: 'request'; readonly request: string; readonly origin: Call }
  | { readonly kind: 'pinned'; readonly plan: PinnedPlan }
  | { readonly kind: 'applied'; readonly item: string }
  | { readonly kind: 'backed-up'; readonly report: BackupReport };

export type Emit = (event: WorkerEvent) => void;
