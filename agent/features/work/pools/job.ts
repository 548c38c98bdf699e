/** A job in the coordinator's memory, and its record in the journal. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import type { Priority, Ticket } from '#mesh/queue/job.ts';
import type { JobState } from './job-states.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { failure, jobOptions, type JobStatus } from './messages.ts';

/** The whole stored state of a job. A job's latest record replaces all its earlier ones. */
export const jobRecord = z.object({
  pool: z.string(),
  id: z.string(),
  owner: z.string(),
  options: jobOptions,
  number: z.number(),
  turn: z.number(),
  /** A counter that rises each time the job returns to the queue. A lease is valid only for the current value. */
  attempt: z.number(),
  input: z.string().optional(),
  /** A digest of the input, kept once the input itself is dropped. Absent if an earlier release dropped the input. */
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
  /** The job's entry in its pool's queue. Undefined once the job has an outcome. */
  ticket: Ticket<Job> | undefined;
  /** The job's size in bytes, as counted against the pools' limits. */
  bytes: number;
  /**
   * False from a change of the job until that change is committed. Meanwhile the job is not leased and its result is
   * not shown.
   */
  isCommitted = false;
  /**
   * The journal segment with the job's latest record: null before its first commit, undefined once the job is deleted.
   */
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

/**
 * Returns whether a job's input differs from the input with `digest`. Returns false if the job's input is no longer
 * known.
 */
export function hasOtherInput({ input, inputDigest }: JobRecord, digest: string): boolean {
  return (input === undefined ? (inputDigest ?? digest) : inputDigestOf(input)) !== digest;
}

/** Returns `POOL/ID`, which identifies a job across pools. A pool's name has no slash. */
export function jobKey(pool: string, id: string): string {
  return `${pool}/${id}`;
}

export function splitKey(key: string): readonly [head: string, id: string] {
  const at = key.indexOf('/');
  return [key.slice(0, at), key.slice(at + 1)];
}
