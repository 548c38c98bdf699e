/** Messages between workers, clients and the coordinator. Inputs and outputs travel as JSON text. */
import * as z from 'zod';
import { PRIORITIES } from '#mesh/queue/job.ts';
import { JOB_STATES } from './job-states.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

export const name = z
  .string()
  .regex(/^\w[\w.-]{0,63}$/, { error: 'expected at most 64 letters, digits, dots, dashes and underscores' });
export const jobId = z
  .string()
  .regex(/^\P{Cc}{1,200}$/u, { error: 'expected 1 to 200 characters without control characters' });
export const concurrency = z.int().min(1).max(LIMITS.concurrencyMax);

export const jobOptions = z.object({
  priority: z.enum(PRIORITIES).default('normal'),
  retries: z
    .int()
    .min(0)
    .max(LIMITS.retriesMax)
    .default(LIMITS.retriesDefault)
    .describe('further attempts after an error'),
  timeoutMs: z.int().min(1).max(LIMITS.timeoutMsMax).default(LIMITS.timeoutMsDefault).describe('for one attempt'),
});
export type JobOptions = z.infer<typeof jobOptions>;

export const failure = z.object({
  worker: z.string(),
  kind: z.enum(['failed', 'crashed']),
  reason: z.string(),
  at: z.number(),
});
export type Failure = z.infer<typeof failure>;

export const jobStatus = z.object({
  id: z.string(),
  state: z.enum([...JOB_STATES, 'unknown']).describe('`unknown`: never submitted, or deleted by the retention limits'),
  input: z.string().optional(),
  output: z.string().optional(),
  stderr: z.string().optional(),
  worker: z.string().optional().describe('that runs it, or ran it last'),
  failures: z.array(failure).optional().describe('the latest failed attempts'),
});
export type JobStatus = z.infer<typeof jobStatus>;

export const submission = z.object({
  pool: name,
  owner: z.string().max(64),
  options: jobOptions,
  jobs: z.array(z.tuple([jobId, z.string().max(LIMITS.inputBytesMax)])),
});
export type Submission = z.infer<typeof submission>;

export const workerIdentity = z.object({
  pool: name,
  /** The part of the worker's name that follows its node's name, as in `NODE/LABEL`. */
  label: z
    .string()
    .regex(/^[\w.-]{0,64}$/, { error: 'expected at most 64 letters, digits, dots, dashes and underscores' }),
  concurrency,
});

export const hello = workerIdentity.extend({
  id: z.string().max(32),
  /** The keys of the leases that the worker still holds from before it reconnected. */
  held: z.array(z.string()),
  isDraining: z.boolean(),
});
export type Hello = z.infer<typeof hello>;

const lease = z.object({
  /** The key that identifies this lease in the worker's reports. */
  key: z.string(),
  id: z.string(),
  input: z.string(),
  attempt: z.number(),
  token: z.number(),
  timeoutMs: z.number(),
  /** True if one more crash would park the job. No other job may then run beside it on the worker. */
  isExclusive: z.boolean().optional(),
});
export type Lease = z.infer<typeof lease>;

const report = z.object({
  key: z.string(),
  kind: z.enum(['succeeded', 'failed', 'crashed', 'released']),
  ms: z.number().min(0),
  output: z.string().max(LIMITS.outputBytesMax).optional(),
  stderr: z.string().max(LIMITS.stderrCharactersMax).optional(),
  reason: z.string().max(LIMITS.reasonCharactersMax).optional(),
});
export type Report = z.infer<typeof report>;

/** A worker's message to the coordinator. A message without reports is a heartbeat. */
export const workerMessage = z.object({ reports: z.array(report), isDraining: z.boolean() });
export type WorkerMessage = z.infer<typeof workerMessage>;

export const coordinatorMessage = z.object({
  name: z.string(),
  leases: z.array(lease),
  /** The keys of the leases whose report is now committed. */
  recorded: z.array(z.string()),
  /** The keys of the leases that expired, or whose job was cancelled. */
  revoked: z.array(z.string()),
  drain: z.boolean(),
});
export type CoordinatorMessage = z.infer<typeof coordinatorMessage>;

/** Estimates the size of a job's status in characters, for batching. */
export function weightOf({ id, input = '', output = '', stderr = '', failures = [] }: JobStatus): number {
  return id.length + input.length + output.length + stderr.length + failures.length * LIMITS.reasonCharactersMax;
}
