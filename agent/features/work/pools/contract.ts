/** What the pools feature offers to clients and other features. */
import * as z from 'zod';
import { privileges } from '#agent/features/work/tasks/public/order.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';
import { JOB_STATES } from './job-states.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import {
  concurrency,
  coordinatorMessage,
  hello,
  jobId,
  type JobOptions,
  jobOptions,
  jobStatus,
  name,
  submission,
  workerMessage,
} from './messages.ts';

export const jobRequest = z.strictObject({
  id: jobId.describe('a pool ignores an id that it already has, and refuses it with other input'),
  input: z.unknown().optional(),
});
export type JobRequest = z.infer<typeof jobRequest>;

export const jobView = jobStatus.extend({
  input: z.unknown().optional().describe('not kept after the job succeeds'),
  output: z.unknown().optional().describe("a command's standard output as text, or as {base64} if it is not UTF-8"),
});
/**
 * A job with its state, input and output. In a job's result, `state` is neither `waiting` nor `running`, and the last
 * of `failures` gives the reason why it failed or was parked.
 */
export type JobView = z.infer<typeof jobView>;

export interface SubmitOptions extends Partial<JobOptions> {
  /** Who submitted the jobs. Within a priority, the jobs of different owners are scheduled in turn. */
  readonly owner?: string;
  /** Aborts the wait, but not the job; use `cancel` to stop the job. */
  readonly signal?: AbortSignal;
}

export interface RunningJob {
  readonly id: string;
  readonly input: unknown;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** Fencing token: greater for each later attempt of this job. */
  readonly token: number;
  /** Aborted when the job is cancelled or times out, or its lease is lost. */
  readonly signal: AbortSignal;
}

export interface WorkerHandle {
  /** Finishes the running jobs, takes no more, and leaves the pool. */
  drain(): Promise<void>;
}

/**
 * The interface of pools for other features, from `platform.use('pools')`. Jobs run at least once, and exactly one
 * result is recorded. Concurrent calls share messages and commits.
 */
export interface Pools {
  /**
   * Adds jobs to a pool, and resolves when they are durable. Throws RN-POOL-003 without a quorum and RN-POOL-004 when
   * the pools are full. Repeating the call is safe.
   */
  submit(pool: string, jobs: readonly JobRequest[], options?: SubmitOptions): Promise<void>;
  /** Waits for the result, through any failover or outage. */
  wait(pool: string, id: string, signal?: AbortSignal): Promise<JobView>;
  /**
   * Submits a job and returns its result, waiting if there is no quorum or the pools are full. Repeating the call with
   * the same id returns the same result while that is retained.
   */
  run(pool: string, job: JobRequest, options?: SubmitOptions): Promise<JobView>;
  /** Cancels waiting, running and parked jobs. Returns how many. */
  cancel(pool: string, ids: readonly string[]): Promise<number>;
  /** Starts a worker inside this agent. The handler returns the output (JSON), or throws to fail the attempt. */
  work(pool: string, handler: (job: RunningJob) => unknown, options?: { readonly concurrency?: number }): WorkerHandle;
}

const word = z.string().refine((value) => !value.includes('\0'), { error: 'contains a zero byte' });

/** The definition of a pool's workers that the agents run in their sandbox, on every matching node. */
export const deployment = z.object({
  command: z.array(word).min(1).readonly(),
  jsonLines: z.boolean().default(false),
  concurrency: concurrency.optional().describe('on each node; by default its number of cores, or 1 with `jsonLines`'),
  needs: z.string().max(1_000).default(''),
  on: z.array(nodeReference).readonly().default([]),
  env: z
    .record(z.string().regex(/^[A-Za-z_]\w{0,63}$/, { error: 'expected the name of an environment variable' }), word)
    .default({}),
  files: z
    .array(z.object({ name: word.regex(/^(?!\.\.?$)[^/]{1,200}$/), base64: z.base64(), isExecutable: z.boolean() }))
    .readonly()
    .default([]),
  isNumbered: z.boolean().optional().describe('the id of the job replaces {#} in the command'),
  grantToken: z
    .string()
    .max(64)
    .optional()
    .describe('set if the operation `pools.grant` has approved this deployment on its nodes'),
});
export type Deployment = Readonly<z.infer<typeof deployment>>;

export const workerGrant = privileges.extend({
  pool: name,
  command: z.string().max(300),
  digest: z.string().length(64),
});
export type WorkerGrant = z.infer<typeof workerGrant>;

const workerView = z.object({
  name: z.string(),
  state: z.enum(['healthy', 'reduced', 'probation', 'draining']),
  reason: z.string().nullable().describe('for the last change of its health'),
  concurrency: z.int(),
  inFlight: z.int(),
  heartbeatAgoMs: z.number(),
  succeeded: z.int(),
  failed: z.int(),
  jobsPerSecond: z.number().nullable().describe('its concurrency divided by its mean time per job'),
  share: z.number().nullable().describe("its part of the pool's speed, 0 to 1"),
});
export type WorkerView = z.infer<typeof workerView>;

const poolView = z.object({
  name: z.string(),
  jobs: z.record(z.enum(JOB_STATES), z.int()),
  workers: z.array(workerView),
});
export type PoolView = z.infer<typeof poolView>;
export const poolList = z.object({ coordinator: z.string().nullable(), pools: z.array(poolView) });

export const semaphoreView = z.object({
  name: z.string(),
  limit: z.int(),
  holders: z.array(z.string()),
  waiting: z.array(z.string()),
});
export type SemaphoreView = z.infer<typeof semaphoreView>;

export const barrierView = z.object({ name: z.string(), parties: z.int(), waiting: z.int() });
export type BarrierView = z.infer<typeof barrierView>;

const ownName = name.refine((text) => !text.startsWith('_'), {
  error: 'a leading underscore is reserved for the pools of `map`',
});
const flag = z.boolean().default(false);
const parties = z.int().min(1).max(LIMITS.partiesMax);
const waitMs = z.int().min(1).max(LIMITS.timeoutMsMax);
const selection = z.object({
  pool: name,
  ids: z.array(jobId).max(1_000).optional().describe('all that apply if omitted'),
  dryRun: flag,
});
const changed = z.object({ count: z.int() });
const drain = z.object({
  pool: name,
  worker: z.string().max(200).optional().describe('a worker or a node; all if omitted'),
  dryRun: flag,
});
const drained = z.object({ workers: z.array(z.string()) });
const jobQuery = z.object({
  pool: name,
  ids: z.array(jobId).max(1_000).optional(),
  state: z.enum(JOB_STATES).optional(),
});
const poolQuery = z.object({ pool: name.optional() });
const placed = z.object({ nodes: z.array(z.string()) });
const comparison = z.object({
  pool: name,
  jobs: z
    .array(z.tuple([jobId, z.string().max(64)]))
    .max(1_000)
    .describe('ids with the digests of their inputs'),
});
const compared = z.object({ same: z.int(), changed: z.array(z.string()) });

export const contract = {
  highRiskCommands: {
    'pools.grant': {
      summary: 'Let the workers of one deployment run with more than the sandbox allows.',
      risk: 'policy',
      input: workerGrant,
    },
  },
  api: {
    'pools.dependants': dependantsMethod,
    'pools.submit': {
      summary: 'Add jobs to a pool. Returns when they are durable.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'run pool jobs',
      isFrequent: true,
      input: z.strictObject({ pool: ownName, jobs: z.array(jobRequest), ...jobOptions.shape }),
      output: z.null(),
    },
    'pools.compare': {
      summary: 'Which of these ids a pool has, with the same input or another.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: comparison,
      output: compared,
    },
    'pools.run': {
      summary: 'Submit the jobs in the body, one `{id, input}` a line, and stream batches of their results.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'run pool jobs',
      isFrequent: true,
      upload: true,
      input: z.strictObject({ pool: ownName, ...jobOptions.shape }),
      output: z.array(jobView),
      streams: 'items',
    },
    'pools.map': {
      summary: 'As `pools.run`, on a temporary pool whose sandboxed workers end with the request.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'run pool jobs',
      isFrequent: true,
      upload: true,
      input: z.strictObject({
        workers: deployment,
        ...jobOptions.shape,
        id: z
          .string()
          .regex(/^[0-9a-f]{8}$/)
          .optional()
          .describe('a request with the same id and workers continues in the same pool, on any node'),
      }),
      output: z.array(jobView),
      streams: 'items',
    },
    'pools.status': {
      summary: 'Pools with their workers and job counts.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: poolQuery,
      output: poolList,
    },
    'pools.jobs': {
      summary: 'The jobs of a pool, in batches.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: jobQuery,
      output: z.array(jobView),
      streams: 'items',
    },
    'pools.cancel': {
      summary: 'Cancel waiting, running and parked jobs.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'cancel jobs of the pool {pool}',
      input: selection,
      output: changed,
    },
    'pools.retry': {
      summary: 'Queue failed and parked jobs again.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'retry jobs of the pool {pool}',
      input: selection,
      output: changed,
    },
    'pools.drain': {
      summary: 'Tell workers to finish their jobs and leave.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'drain workers of the pool {pool}',
      input: drain,
      output: drained,
    },
    'pools.work': {
      summary: "A worker's connection. The body carries its messages, one a line.",
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'work for pools',
      isFrequent: true,
      upload: true,
      input: hello,
      output: coordinatorMessage,
      streams: 'items',
    },
    'pools.place': {
      summary: 'The nodes that would run these workers.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: deployment,
      output: placed,
    },
    'pools.deploy': {
      summary: 'Keep a sandboxed worker running on every matching node.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'start the workers of the pool {pool}',
      input: z.strictObject({ pool: ownName, workers: deployment }),
      output: placed,
    },
    'pools.undeploy': {
      summary: 'Drain and remove the workers of `pools.deploy`.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'stop the workers of the pool {pool}',
      input: z.strictObject({ pool: name, dryRun: flag }),
      output: z.null(),
    },
    'pools.acquire': {
      summary: 'Wait for a slot of a semaphore, and hold it until the body ends. Sends an item every second.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'acquire semaphores',
      isFrequent: true,
      input: z.strictObject({ name, limit: parties, timeoutMs: waitMs.optional() }),
      output: z.object({ token: z.number().nullable().describe('fencing token; null while waiting') }),
      streams: 'items',
    },
    'pools.semaphores': {
      summary: 'Semaphores in use. Needs no quorum.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(semaphoreView),
    },
    'pools.barriers': {
      summary: 'Barriers at which parties wait. Needs no quorum.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(barrierView),
    },
    'pools.barrier': {
      summary: 'Wait until all parties have arrived. The first timeout fails all of them.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'wait at barriers',
      isFrequent: true,
      input: z.strictObject({ name, parties, timeoutMs: waitMs }),
      output: z.null(),
    },
  },
  rpc: {
    'pools.add-jobs': {
      summary: 'Add jobs at the coordinator.',
      access: 'work',
      touches: 'unprotected',
      activity: 'tasks',
      input: submission,
      output: z.null(),
    },
    'pools.compare-jobs': {
      summary: 'Compare jobs at the coordinator.',
      access: 'read',
      touches: 'unprotected',
      input: comparison,
      output: compared,
    },
    'pools.cancel-jobs': {
      summary: 'Cancel jobs at the coordinator.',
      access: 'work',
      touches: 'unprotected',
      input: selection,
      output: changed,
    },
    'pools.retry-jobs': {
      summary: 'Queue jobs again at the coordinator.',
      access: 'work',
      touches: 'unprotected',
      input: selection,
      output: changed,
    },
    'pools.drain-workers': {
      summary: 'Drain workers at the coordinator.',
      access: 'work',
      touches: 'unprotected',
      input: drain,
      output: drained,
    },
    'pools.list': {
      summary: "The coordinator's pools.",
      access: 'read',
      touches: 'unprotected',
      input: poolQuery,
      output: z.array(poolView),
    },
    'pools.refusal': {
      summary: 'Why this node would not run a program as a worker, or null.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ name: word, path: word }),
      output: z.string().nullable(),
    },
  },
  streams: {
    'pools.worker': {
      summary: 'Leases for a worker, and its reports.',
      access: 'read',
      touches: 'unprotected',
      input: hello,
      upload: workerMessage,
      output: coordinatorMessage,
    },
    'pools.results': {
      summary: 'The result of each uploaded POOL/ID, once it is committed.',
      access: 'read',
      touches: 'unprotected',
      input: nothing.loose(),
      upload: z.array(z.string()),
      output: z.array(z.tuple([z.string(), jobStatus])),
    },
    'pools.list-jobs': {
      summary: "A pool's jobs at the coordinator.",
      access: 'read',
      touches: 'unprotected',
      input: jobQuery,
      output: z.array(jobStatus),
    },
  },
  errors,
  events: {
    POOL_WORKERS_SUSPENDED: 'whoever started the workers of a pool has lost their rights, so they were stopped',
    POOL_WORKERS_CHANGED: 'the workers that the agents run for a pool were started or stopped',

    POOL_PARKED: 'a job crashed its workers three times and is not run again until it is retried',
    POOL_NO_WORKERS: 'jobs wait in a pool that has no workers',
    POOL_WORKER_HEALTH: 'a worker became slow or failed jobs that others completed, or it recovered',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    pools: typeof contract;
  }
  interface Provided {
    pools: Pools;
  }
}
