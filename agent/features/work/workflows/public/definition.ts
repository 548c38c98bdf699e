/** The workflow file format. The published JSON Schema is generated from it; `check.ts` has the rules that span fields. */
import * as z from 'zod';
import { grantSchema } from '#agent/platform/sandbox/grant.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parseBytes } from '#core/terminal/size.ts';
import type { Millis } from '#core/time/time.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';

const NAME = /^[A-Za-z][\w-]{0,62}$/;
const NAME_RULE = 'a name of letters, digits, - and _ that starts with a letter';
const name = z.string().regex(NAME).describe(NAME_RULE);
const text = z.string().min(1);
const texts = z.union([text, z.array(text)]);
const duration = z
  .union([z.number().min(0), z.string().refine((typed) => parseDuration(typed).kind === 'value')])
  .describe('a duration such as 30s, 15m, 1h30m or 2d');

const conditions = z
  .array(
    z.strictObject({
      question: text,
      column: text,
      is: z.enum(['>=', '<=', '>', '<', '=', 'exists']),
      value: z.number(),
      match: z.record(text, text).optional(),
      rows: z.enum(['all', 'none']).optional(),
    }),
  )
  .describe('conditions such as { question: temperature, column: temperature, is: ">", value: 60 }');

const query = z
  .strictObject({
    ask: z.array(text).optional().describe('questions from `robonet verbs`; without any, the step only selects nodes'),
    where: conditions.optional(),
    where_any: z
      .array(z.strictObject({ on: z.array(text).optional(), where: conditions.optional() }))
      .optional()
      .describe('alternatives, of which a node must meet one'),
    rank: z
      .strictObject({
        question: text,
        column: text,
        order: z.enum(['top', 'bottom']),
        count: z.int().min(1),
        of: z.literal('rows').optional(),
      })
      .optional(),
    as: z.enum(['table', 'count', 'anomalies', 'presence']).optional(),
    alert: z
      .strictObject({ if: z.enum(['failed', 'odd', 'any']), where: conditions.optional() })
      .optional()
      .describe('when `output.alert` is true: a node did not answer, stands out, or matches'),
  })
  .describe('questions for the nodes that `on` and `needs` select');

/** The keys that select what a step does. A step has exactly one of them. */
export const KINDS = [
  'run',
  'skill',
  'pool',
  'call',
  'action',
  'operation',
  'query',
  'notify',
  'approval',
  'sleep',
] as const;
export type Kind = (typeof KINDS)[number];

export const activity = z.strictObject({
  run: z
    .union([text, z.array(z.string()).min(1)])
    .optional()
    .meta({
      description: 'a shell script, or a program and its arguments as a list',
      verbatim: true,
      aliases: ['command', 'script'],
    }),
  skill: text.optional().meta({ description: 'the name of a skill or plugin', aliases: ['plugin'] }),
  pool: text.optional().describe('the name of a worker pool; `with` is the job'),
  call: text.optional().describe('an API method, such as kv.put; `with` is its input'),
  action: text.optional().describe('a high-risk action from `robonet verbs`, such as reboot'),
  operation: text.optional().describe('a declared high-risk command; `with` is its input'),
  query: query.optional(),
  notify: text.optional().describe('a message for the owner'),
  approval: text.optional().describe('a question that a person must answer'),
  sleep: duration.optional(),

  args: z.array(z.string()).optional().describe('a list of arguments for a skill or an action'),
  with: z
    .unknown()
    .optional()
    .meta({ description: 'the input of a pool job, a call or an operation', spelling: 'check' }),
  on: texts.optional().describe('the name of a node; for an action, operation or query also a list'),
  needs: texts.optional().describe('what a node must have, as with `robonet run --needs`'),
  all: z.boolean().optional().describe('true, for an action on every node'),
  except: z.array(text).optional().describe('a list of nodes that an action or query leaves out'),
  without: z.array(text).optional().describe('a list of needs; an action or query leaves out nodes that have one'),
  any_of: z
    .array(z.strictObject({ on: texts.optional(), needs: texts.optional() }))
    .min(1)
    .optional()
    .describe('alternatives, of which a node must fit one'),
  env: z
    .record(z.string().regex(/^[A-Za-z_]\w{0,63}$/), z.string())
    .optional()
    .describe('environment variables, as NAME: value'),
  image: text.optional().describe('the container image in which `run` runs'),
  stdin: z.string().optional().describe('text for standard input'),
  memory: z
    .string()
    .refine((typed) => parseBytes(typed).kind === 'value')
    .optional()
    .describe('a memory limit such as 256M'),
  download: z
    .record(text, text)
    .optional()
    .describe('stored files to put into the working directory, as FILE: STORED-NAME; /dev/stdin streams one'),
  upload: z
    .record(text, text)
    .optional()
    .describe('files to store afterwards, as FILE: STORED-NAME; /dev/stdout streams the output'),
  default: z
    .enum(['approve', 'reject'])
    .optional()
    .describe('approve or reject: the answer when an approval times out'),
  timeout: duration.optional(),
  retry: z
    .union([
      z.int().min(0).max(LIMITS.retriesMax),
      z.strictObject({ limit: z.int().min(0).max(LIMITS.retriesMax), delay: duration.optional() }),
    ])
    .optional()
    .meta({
      description: `up to ${String(LIMITS.retriesMax)} retries, as a number or as { limit: 3, delay: 10s }`,
      aliases: ['retries'],
    }),
  repeatable: z
    .boolean()
    .optional()
    .describe('true if the step may start again elsewhere while its node is unreachable'),
  grant: grantSchema.optional().describe('what a command gets beyond the sandbox: user, devices, write and workdir'),
  secrets: z
    .record(z.string().regex(/^[A-Za-z_]\w{0,63}$/), text.max(128))
    .optional()
    .describe('secrets for the environment of a command, as VARIABLE: SECRET-NAME'),
});

const step = z
  .strictObject({
    ...activity.shape,
    description: z.string().optional(),
    after: z
      .array(text)
      .optional()
      .meta({
        description: 'a list of steps that must finish first, such as [build, test]',
        aliases: ['depends', 'depends_on'],
      }),
    if: text.optional().describe("a condition such as steps.check.output == 'ok'"),
    when: z
      .enum(['success', 'failure', 'always'])
      .optional()
      .describe('success, failure or always: the outcome of earlier steps that starts this one'),
    for_each: z
      .union([text, z.array(z.unknown())])
      .optional()
      .meta({
        description: 'a list, or an expression that gives one; the step runs once for each `item`',
        spelling: 'keep',
      }),
    concurrency: z.int().min(1).max(LIMITS.itemsMax).optional().describe('how many items run at once'),
    fallback: activity.optional().describe('what to do once all retries have failed, such as { run: ./plan-b }'),
    compensate: activity
      .optional()
      .describe('what undoes this step if the run fails or is cancelled, such as { run: ./undo }'),
  })
  .describe('a step such as { run: echo hello }');

export const TRIGGER_KINDS = ['cron', 'every', 'at', 'node_joined', 'file_stored', 'alert'] as const;

const trigger = z
  .strictObject({
    cron: text.optional().describe('minute, hour, day, month and weekday, such as "0 3 * * *"'),
    every: duration.optional(),
    at: z.iso
      .datetime({ offset: true })
      .optional()
      .describe('one time with its offset, such as 2027-01-31T08:00:00+01:00'),
    timezone: text.optional().meta({ description: 'a time zone such as Europe/Berlin', aliases: ['tz'] }),
    catch_up: z.enum(['once', 'none']).optional().describe('once (one run for all missed times) or none'),
    node_joined: z.literal(true).optional().describe('true'),
    file_stored: text.optional().describe('the beginning of stored file names, such as clips/'),
    alert: text.optional().describe('the name of an alert rule, or any'),
  })
  .describe('a trigger such as { cron: "0 3 * * *" }');

export const workflowSchema = z.strictObject({
  name,
  description: z.string().optional(),
  inputs: z
    .record(
      name,
      z.union([z.string(), z.strictObject({ default: z.string().optional(), description: z.string().optional() })]),
    )
    .optional()
    .describe('inputs as NAME: DEFAULT; one without a default is required'),
  triggers: z.array(trigger).max(8).optional().describe('a list of up to 8 triggers, each line starting with -'),
  steps: z.record(name, step).describe(`steps as NAME: { run: COMMAND }, each with ${NAME_RULE}`),
});

export type Workflow = z.output<typeof workflowSchema>;
export type Step = z.output<typeof step>;
/** What a step, its fallback or its compensation does. */
export type Activity = z.output<typeof activity>;
export type Trigger = z.output<typeof trigger>;
export type Query = z.output<typeof query>;

export function kindOf(checked: Activity): Kind {
  return KINDS.find((kind) => checked[kind] !== undefined) ?? 'run';
}

/** Converts a validated duration to milliseconds. A bare number counts seconds. */
export function millisOf(checked: string | number): Millis {
  const reading = parseDuration(String(checked));
  return reading.kind === 'value' ? reading.value : 0;
}

export function listOf(value: string | readonly string[] | undefined): readonly string[] {
  return typeof value === 'string' ? [value] : (value ?? []);
}

export function isGranted({ grant, secrets }: Activity): boolean {
  return (grant ?? secrets) !== undefined;
}

/** The file names in `download` and `upload` that stand for the command's standard input and output. */
export const STREAMS = { download: '/dev/stdin', upload: '/dev/stdout' } as const;

export const ROLES = ['main', 'fallback', 'compensate'] as const;
export type Role = (typeof ROLES)[number];

/** Returns whether an activity restricts its nodes in any way. */
export function hasSelection({ on, needs, except, without, any_of: alternatives }: Activity): boolean {
  return alternatives !== undefined || [on, needs, except, without].some((value) => listOf(value).length > 0);
}

/**
 * Returns a step's main activity, its fallback or its compensation, according to `role`. The main activity is the step
 * without the keys that place it in the graph.
 */
export function activityOf(from: Step, role: Role): Activity | undefined {
  if (role !== 'main') return from[role];
  return Object.fromEntries(Object.entries(from).filter(([key]) => Object.hasOwn(activity.shape, key)));
}
