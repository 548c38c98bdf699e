/** What the tasks feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import type { SiteView } from '#mesh/driver/federation.ts';
import { PRIORITIES } from '#mesh/queue/job.ts';
import type { SharedOutput, TaskResult } from './attach.ts';
import type { TaskOutput } from './public/task-output.ts';
import type { SkillProvider } from './execution.ts';
import { TASK_LIMITS } from './public/limits.ts';
import { MESSAGES } from './public/messages.ts';
import { orderFields, type Privileges, privileges, skillGrant } from './public/order.ts';
import type { PlacementView } from './placement.ts';
import type { SiteOutcome } from './public/site-codec.ts';
import type { SiteRequest } from './site-command.ts';
import type { Cancelled, TaskView } from './public/task.ts';
import type { RunAllAnswer } from './public/run-all-request.ts';
import type { RunAnswer, TaskReading } from './tasks.ts';
import type { HandOver } from './public/hand-over.ts';

const taskNumber = z
  .string()
  .regex(/^[0-9a-f]{4,16}$/, { error: 'expected a 16-digit task ID or at least its first 4 digits' });

const needs = z.string().max(1_000).default('').describe('requirements, as in `robonet run --needs`');
const prefers = z.string().max(1_000).default('').describe('preferences, as in `robonet run --prefer`');

/** The fields of a task order with defaults, for the API. Orders between nodes and on disk always have every field. */
const order = {
  ...orderFields,
  environment: orderFields.environment.default({}),
  timeoutMs: orderFields.timeoutMs.default(TASK_LIMITS.timeoutMsDefault),
  memoryBytes: orderFields.memoryBytes.default(null).describe("null uses the node's default"),
  input: orderFields.input.default(false).describe('keep standard input open for `tasks.input`'),
  needs,
};

export interface TasksInterface {
  /** Adds skills that are not commands from the configuration. The providing feature announces them. */
  provideSkills(provider: SkillProvider): void;
  /**
   * Allows one run with extra privileges, to be submitted by the member `from`. The caller must have checked that the
   * voters approved it.
   */
  grantRun(run: Privileges & { readonly command: string; readonly digest: string }, from: string): Promise<void>;
  /** Handles a request about tasks from a federated mesh. */
  answerSite(site: SiteView, body: Uint8Array): Promise<Uint8Array>;
  /** While this node drains, it starts no task. */
  setDraining(isDraining: boolean): void;
  /** Returns what copies this node's results to other nodes, or null if this node has never handled tasks. */
  handOver(): Promise<HandOver | null>;
  /** Runs a command for another mesh to completion. */
  runForSite(request: SiteRequest): Promise<SiteOutcome | 'failed' | 'unknown-outcome'>;
}

export const grantList = z.object({
  grants: z.array(skillGrant.extend({ node: z.string() })),
  unreached: z.array(z.string()),
});

export const contract = {
  highRiskCommands: {
    'tasks.grant-run': {
      summary: 'Let one command run once with more than the sandbox allows.',
      risk: 'policy',
      input: privileges.extend({ command: z.string(), digest: z.string().length(64) }),
    },
    'tasks.grant-skill': {
      summary: 'Let a skill run with more than the sandbox allows.',
      risk: 'policy',
      input: privileges.extend({ skill: skillGrant.shape.skill }),
    },
    'tasks.revoke-skill': {
      summary: 'Return a skill to the default sandbox.',
      risk: 'policy',
      input: z.strictObject({ skill: skillGrant.shape.skill }),
    },
  },
  rpc: {
    'tasks.skill-grants': {
      summary: 'The grants of the skills on this node.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({}),
      output: z.array(skillGrant),
    },
  },
  streams: {
    'tasks.follow': {
      summary: 'The state and stored output of a task, as they change.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ id: taskNumber, offset: z.int().min(0) }),
      output: MESSAGES['task.read?'].response,
    },
    'tasks.live': {
      summary: 'The output of a running task beyond the stored limit, for one reader.',
      access: 'work',
      touches: 'unprotected',
      input: z.object({ id: taskNumber }),
      output: 'bytes',
    },
    'tasks.input': {
      summary: 'The standard input of a running task.',
      access: 'work',
      touches: 'unprotected',
      input: z.object({ id: taskNumber }),
      upload: 'bytes',
      output: z.null(),
    },
  },
  api: {
    'tasks.grants': {
      summary: 'The grants of skills on the named nodes, or on all.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ on: z.array(nodeReference).max(1_000).default([]) }),
      output: grantList,
    },
    'tasks.output': {
      summary: 'Stream the state and output of a task until it ends. With `live`, the output has no size limit.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        task: taskNumber,
        live: z.boolean().default(true),
        runsOn: nodeReference.optional().describe('if this is a federated mesh, any node can follow the task there'),
      }),
      output: z.custom<TaskOutput>(),
      streams: 'items',
    },
    'tasks.outputs': {
      summary: 'Stream the state and stored output of several tasks until all have ended.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ tasks: z.array(taskNumber).max(1_024) }),
      output: z.custom<SharedOutput>(),
      streams: 'items',
    },
    'tasks.result': {
      summary: 'Wait until a task has ended, and return it with its stored output as text.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ task: taskNumber }),
      output: z.custom<TaskResult>(),
    },
    'tasks.input': {
      summary: 'Send the request body to the standard input of a task, then close it.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'send input to tasks',
      isFrequent: true,
      upload: true,
      input: z.strictObject({ task: taskNumber }),
      output: z.null(),
    },
    run: {
      summary: 'Start a command on the best node.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'run tasks',
      isFrequent: true,
      input: z.strictObject({
        ...order,
        prefers,
        on: nodeReference.nullable().default(null).describe('a node, or a federated mesh'),
        federated: z
          .enum(['offload', 'any'])
          .optional()
          .describe('if no node meets `needs`, use a federated mesh: one with the right `offload`, or any'),
        owner: z
          .string()
          .min(1)
          .max(64)
          .optional()
          .describe('whose share of the queue it uses; the default is the caller'),
        priority: z.enum(PRIORITIES).default('normal'),
        repeatable: z.boolean().default(false).describe('restart it elsewhere if its node fails'),
        dryRun: z.boolean().default(false),
      }),
      output: z.custom<RunAnswer>(),
    },
    'run-all': {
      summary: 'Start a command on all selected nodes.',
      role: 'user',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'run tasks',
      isFrequent: true,
      input: z.strictObject({
        ...order,
        on: z.array(nodeReference).max(1_000).default([]).describe('an empty list selects all nodes that meet `needs`'),
        among: z.array(nodeReference).max(10_000).nullable().default(null),
      }),
      output: z.custom<RunAllAnswer>(),
    },
    'place-set': {
      summary: 'Rank nodes for a command without running it.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        command: orderFields.command,
        needs,
        prefers,
        size: z.strictObject({ count: z.int().min(0), isPercent: z.boolean().default(false) }),
        spread: z.string().max(63).nullable().default(null),
      }),
      output: z.custom<PlacementView>(),
    },
    'task-read': {
      summary: 'Read task output from an offset.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        task: taskNumber,
        offset: z.int().min(0).default(0),
        waitMs: z.int().min(0).max(TASK_LIMITS.waitMsMax).default(0),
      }),
      output: z.custom<TaskReading>(),
    },
    'task-write': {
      summary: 'Write base64 to the standard input of a task; null ends it.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'send input to tasks',
      isFrequent: true,
      input: z.strictObject({ task: taskNumber, offset: z.int().min(0), data: z.base64().nullable() }),
      output: z.strictObject({ taken: z.boolean().describe('if false, send it again') }),
    },
    'task-cancel': {
      summary: 'Cancel a task.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'cancel tasks',
      isFrequent: true,
      input: z.strictObject({ task: taskNumber }),
      output: z.custom<Cancelled>(),
    },
    tasks: {
      summary: 'List recent tasks.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly TaskView[]>(),
    },
  },
  events: {
    TASK_STARTED: 'this node started a task; the event names the node that submitted it',
    TASK_AGAIN: 'a node running a repeatable task failed; the task restarts on another node',
    TASK_REFUSED: 'this node was partitioned while running a task; its late result was discarded',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    tasks: typeof contract;
  }
  interface Provided {
    tasks: TasksInterface;
  }
}
