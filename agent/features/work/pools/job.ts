/** A job in the coordinator's memory, and its record in the journal. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import type { Priority, Ticket } from '#mesh/queue/job.ts';
import type { JobState } from './job-states.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { failure, jobOptions, type JobStatus } from './messages.ts';

/** The whole state of a job. Its latest record replaces all earlier ones. */
export const jobRecord = z.object({
  pool: z.string(),
  id: z.string(),
  owner: z.string(),
  options: jobOptions,
  number: z.number(),
  turn: z.number(),
  /** Rises with every return to the queue. A lease is valid only for the current value. */
  attempt: z.number(),
  input: z.string().optional(),
  /** Replaces the input once that is dropped. Absent if an earlier release dropped it. */
  inputDigest: z.string().optional(),
  errors: z.number().optional(),
  crashes: z.number().optional(),
  failures: z.array(failure).optional(),
  worker: z.string().optional(),
  outcome: z.enum(['succeeded', 'failed', 'parked', 'cancelled']).optional(),
  finishedAt: z.number().optional(),
  output: z.string().optional(),
  stderr: z.string().optional(),
});
export type JobRecord = z.infer<typeof jobRecord>;
export type Outcome = NonNullable<JobRecord['outcome']>;

export class Job {
  readonly record: JobRecord;
  /** Undefined once it has an outcome. */
  ticket: Ticket<Job> | undefined;
  /** What it counts against the limits. */
  bytes: number;
  /** False from a change until its commit. Until then the job is not leased and its result is not shown. */
  isCommitted = false;
  /** The journal segment with its latest record: null before its first commit, undefined once the job is deleted. */
  segment: { live: number; jobs: readonly Job[] } | null | undefined = null;

  constructor(record: JobRecord) {
    this.record = record;
    this.bytes = bytesOf(record);
  }

  get id(): string {
    return this.record.id;
  }

  get owner(): string {
    return this.record.owner;
  }

  get priority(): Priority {
    return this.record.options.priority;
  }

  get state(): JobState {
    const { outcome } = this.record;
    if (outcome !== undefined) return this.isCommitted ? outcome : 'running';
    return this.ticket?.phase === 'running' ? 'running' : 'waiting';
  }

  get status(): JobStatus {
    const { id, input, worker, failures, output, stderr } = this.record;
    return this.isCommitted
      ? { id, state: this.state, input, worker, failures, output, stderr }
      : { id, state: this.state, input, worker };
  }
}

export function bytesOf({
  id,
  input = '',
  output = '',
  stderr = '',
  failures = [],
}: Partial<JobRecord> & { readonly id: string }): number {
  const evidence = failures.reduce(
    (sum, { worker, reason }) => sum + LIMITS.jobOverheadBytes + worker.length + Buffer.byteLength(reason),
    0,
  );
  return (
    LIMITS.jobOverheadBytes +
    Buffer.byteLength(id) +
    Buffer.byteLength(input) +
    Buffer.byteLength(output) +
    Buffer.byteLength(stderr) +
    evidence
  );
}

export function inputDigestOf(input: string): string {
  return hash('sha256', input, 'base64url').slice(0, 8);
}

/** False if it has the same input, or if that is no longer known. */
export function hasOtherInput({ input, inputDigest }: JobRecord, digest: string): boolean {
  return (input === undefined ? (inputDigest ?? digest) : inputDigestOf(input)) !== digest;
}

/** Names a job across pools. A pool's name has no slash. */
export function jobKey(pool: string, id: string): string {
  return `${pool}/${id}`;
}

export function splitKey(key: string): readonly [head: string, id: string] {
  const at = key.indexOf('/');
  return [key.slice(0, at), key.slice(at + 1)];
}
