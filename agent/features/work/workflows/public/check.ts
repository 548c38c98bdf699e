/** The mistakes in a workflow that can be found without a mesh. */
import { wordsFault } from '#agent/features/work/actions/public/orderable.ts';
import { actionOf, ACTIONS } from '#agent/features/work/actions/public/registry.ts';
import { assumingInstalled, graphFault } from './plans/type-check.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { isTimeZone } from '#core/node/time-zone.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import type { WorkflowProblem } from './schemas.ts';
import {
  type Activity,
  activityOf,
  hasSelection,
  isGranted,
  type Kind,
  kindOf,
  KINDS,
  listOf,
  millisOf,
  ROLES,
  type Step,
  STREAMS,
  type Trigger,
  TRIGGER_KINDS,
  type Workflow,
} from './definition.ts';
import { hasTemplate } from './expressions.ts';
import { planOfQuery } from './from-plan.ts';
import { CycleError, graphOf, type Path, referencesIn, templatesOf } from './graph.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';
import { isTimed, nextAfter } from './timing.ts';

const COMMAND_KEYS = ['on', 'needs', 'env', 'stdin', 'memory', 'download', 'upload', 'repeatable', 'timeout', 'retry'];
const SELECTION_KEYS = ['on', 'needs', 'except', 'without', 'any_of'];
const KEYS: Readonly<Record<Kind, readonly string[]>> = {
  run: [...COMMAND_KEYS, 'image', 'grant', 'secrets'],
  skill: [...COMMAND_KEYS, 'args'],
  pool: ['with', 'timeout', 'retry'],
  call: ['with', 'on', 'needs', 'repeatable', 'timeout', 'retry'],
  action: ['args', 'all', ...SELECTION_KEYS, 'timeout', 'retry'],
  operation: ['with', 'on', 'timeout', 'retry'],
  query: [...SELECTION_KEYS, 'timeout', 'retry'],
  notify: ['timeout', 'retry'],
  approval: ['default', 'timeout'],
  sleep: [],
};
const FIELDS = new Map([
  ['steps', ['output', 'state', 'error', 'node']],
  ['run', ['id', 'workflow', 'date']],
]);

const ROOT_ADVICE = new Map([
  ['secrets', 'give the step `secrets: { VARIABLE: NAME }`, and write "$VARIABLE"'],
  ['env', 'write "$NAME" in the script, or use inputs.NAME'],
  ['matrix', 'give the step `for_each`, and write ${{ item }}'],
  ['needs', 'write steps.NAME.output'],
]);

export function suggest(typed: string, known: readonly string[]): string {
  const near = nearest(typed, known);
  return near === undefined
    ? known.length === 0
      ? ''
      : `; known: ${known.slice(0, 12).join(', ')}`
    : `; did you mean ${near}?`;
}

/** The activities of all steps, with their paths in the file. */
export function activitiesOf({ steps }: Workflow): readonly (readonly [Path, Activity])[] {
  return Object.entries(steps).flatMap(([name, step]) =>
    ROLES.flatMap((role) => {
      const activity = activityOf(step, role);
      return activity === undefined
        ? []
        : [[['steps', name, ...(role === 'main' ? [] : [role])], activity] as [Path, Activity]];
    }),
  );
}

export function checkWorkflow(workflow: Workflow): readonly WorkflowProblem[] {
  const steps = Object.entries(workflow.steps);
  if (steps.length === 0 || steps.length > LIMITS.stepsMax)
    return [{ path: ['steps'], text: `a workflow has 1 to ${String(LIMITS.stepsMax)} steps` }];
  if (Buffer.byteLength(JSON.stringify(workflow)) > LIMITS.definitionBytesMax)
    return [
      {
        path: [],
        text: `the workflow is larger than ${String(LIMITS.definitionBytesMax)} bytes; move long scripts into stored files or skills`,
      },
    ];
  const problems = [
    ...(workflow.triggers ?? []).flatMap((trigger, index) => under(['triggers', index], checkTrigger(trigger))),
    ...(workflow.triggers?.length ? checkInputs(workflow, {}, 'a trigger cannot supply it, so give it a default') : []),
    ...activitiesOf(workflow).flatMap(([path, activity]) => under(path, checkActivity(activity))),
    ...checkOwnUploads(workflow),
    ...steps.flatMap(([name, step]) => under(['steps', name], checkStep(step, workflow))),
  ];
  try {
    if (problems.length === 0) graphOf(workflow);
  } catch (error) {
    if (!(error instanceof CycleError)) throw error;
    return [{ path: ['steps', error.steps[0] ?? '', 'after'], text: error.message }];
  }
  return problems;
}

export function defaultsOf({ inputs = {} }: Workflow): Record<string, string> {
  const values = Object.entries(inputs).map(
    ([name, input]) => [name, typeof input === 'string' ? input : input.default] as const,
  );
  return Object.fromEntries(values.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])));
}

export function checkInputs(
  workflow: Workflow,
  given: Readonly<Record<string, string>>,
  advice?: string,
): readonly WorkflowProblem[] {
  const declared = Object.keys(workflow.inputs ?? {});
  const values = Object.keys({ ...defaultsOf(workflow), ...given });
  return [
    ...values.flatMap((name) =>
      declared.includes(name)
        ? []
        : [{ path: ['inputs'], text: `there is no input '${name}'${suggest(name, declared)}` }],
    ),
    ...declared.flatMap((name) =>
      values.includes(name)
        ? []
        : [{ path: ['inputs', name], text: `has no value; ${advice ?? `pass --input ${name}=VALUE`}` }],
    ),
  ];
}

function* checkOwnUploads(workflow: Workflow): Generator<WorkflowProblem, undefined, undefined> {
  const prefixes = (workflow.triggers ?? []).flatMap(({ file_stored: prefix }) => prefix ?? []);
  for (const [path, { upload = {} }] of activitiesOf(workflow))
    for (const [file, name] of Object.entries(upload))
      if (prefixes.some((prefix) => name.startsWith(prefix)))
        yield {
          path: [...path, 'upload', file],
          text: 'this would trigger the workflow again without end; store it under another prefix',
        };
}

function* checkStep(step: Step, workflow: Workflow): Generator<WorkflowProblem, undefined, undefined> {
  const names = Object.keys(workflow.steps);
  for (const [index, name] of (step.after ?? []).entries())
    if (!names.includes(name))
      yield { path: ['after', index], text: `there is no step '${name}'${suggest(name, names)}` };
  if (step.when === 'failure' && step.after === undefined)
    yield { path: ['when'], text: 'list the steps that may fail in `after`' };
  if (step.concurrency !== undefined && step.for_each === undefined)
    yield { path: ['concurrency'], text: 'applies only with `for_each`' };
  if (typeof step.for_each === 'string' && !hasTemplate(step.for_each))
    yield {
      path: ['for_each'],
      text: 'expected a list such as [a, b], or an expression such as ${{ steps.list.output }}',
    };
  if (Array.isArray(step.for_each) && step.for_each.length > LIMITS.itemsMax && step.compensate !== undefined)
    yield { path: ['for_each'], text: `at most ${String(LIMITS.itemsMax)} items can have a compensation` };
  for (const [path, text] of templatesOf(step))
    try {
      const hasItem = step.for_each !== undefined && path[0] !== 'for_each' && path[0] !== 'if';
      for (const reference of referencesIn(path, text)) checkReference(reference, workflow, hasItem);
    } catch (error) {
      yield { path, text: messageOf(error) };
    }
}

function checkReference(
  [root = '', name = '', field]: readonly string[],
  { steps, inputs = {} }: Workflow,
  hasItem: boolean,
): void {
  const expect = (what: string, typed: string, known: readonly string[]): void => {
    if (!known.includes(typed)) throw new Error(`there is no ${what} '${typed}'${suggest(typed, known)}`);
  };
  if ((root === 'item' || root === 'index') && !hasItem)
    throw new Error(`'${root}' exists only for the items of a \`for_each\` step`);
  if (ROOT_ADVICE.has(root)) throw new Error(`'${root}' is unknown; ${ROOT_ADVICE.get(root) ?? ''}`);
  if (!['steps', 'inputs', 'trigger', 'run', 'item', 'index'].includes(root))
    throw new Error(`'${root}' is unknown; write steps.NAME.output or inputs.NAME, and put text in single quotes`);
  if (root === 'inputs') expect('input', name, Object.keys(inputs));
  if (root === 'steps') expect('step', name, Object.keys(steps));
  const fields = FIELDS.get(root);
  if (fields !== undefined) expect('field', root === 'steps' ? (field ?? '') : name, fields);
}

function* checkActivity(activity: Activity): Generator<WorkflowProblem, undefined, undefined> {
  const kinds = KINDS.filter((kind) => activity[kind] !== undefined);
  if (kinds.length !== 1)
    return yield { path: kinds.slice(1, 2), text: `a step needs exactly one of: ${KINDS.join(', ')}` };
  const kind = kindOf(activity);
  for (const key of Object.keys(activity))
    if (key !== kind && !KEYS[kind].includes(key)) yield { path: [key], text: `does not apply to \`${kind}\` steps` };
  if (['run', 'skill', 'call'].includes(kind) && listOf(activity.on).length > 1)
    yield { path: ['on'], text: 'expected one node; for several, list them in `for_each` and write on: ${{ item }}' };
  if (kind === 'run' && isGranted(activity) && activity.on === undefined)
    yield {
      path: [activity.grant === undefined ? 'secrets' : 'grant'],
      text: 'the voters approve this for one node; name it with `on: NODE`',
    };
  const timeoutMs = millisOf(activity.timeout ?? 1);
  if (timeoutMs === 0) yield { path: ['timeout'], text: 'must be more than 0' };
  if ((kind === 'run' || kind === 'skill') && timeoutMs > TASK_LIMITS.timeoutMsMax)
    yield { path: ['timeout'], text: 'a command runs for at most 24h' };
  for (const key of ['download', 'upload'] as const)
    for (const file of Object.keys(activity[key] ?? {}))
      if (file !== STREAMS[key] && !/^(?!\.\.?$)[^/$\p{Cc}]{1,200}$/u.test(file))
        yield { path: [key, file], text: 'expected a plain file name, without a folder or an expression' };
  if (activity.stdin !== undefined && activity.download?.[STREAMS.download] !== undefined)
    yield { path: ['stdin'], text: 'the download is the standard input already; remove one' };
  if (activity.query?.ask !== undefined) {
    const plan = planOfQuery(activity);
    const fault = graphFault(plan, assumingInstalled(plan));
    if (fault !== undefined) yield { path: ['query'], text: fault };
  } else if (Object.keys(activity.query ?? {}).length > 0)
    yield { path: ['query'], text: 'list the questions in `ask`' };
  if (activity.action === undefined) return;
  const action = actionOf(activity.action);
  const names = ACTIONS.map(({ name }) => name);
  if (action === undefined)
    return yield {
      path: ['action'],
      text: `there is no action '${activity.action}'${suggest(activity.action, names)}`,
    };
  const fault = hasTemplate(activity.args) ? undefined : wordsFault(action, activity.args ?? []);
  if (fault !== undefined) yield { path: ['args'], text: fault };
  if (activity.all !== true && !hasSelection(activity))
    yield {
      path: ['action'],
      text: 'choose its nodes with `on: NODE` or `needs`, or write `all: true` for every node',
    };
  if (activity.all === true && (activity.on ?? activity.needs ?? activity.any_of) !== undefined)
    yield { path: ['all'], text: 'selects every node; remove it, or remove `on`, `needs` and `any_of`' };
}

function* checkTrigger(trigger: Trigger): Generator<WorkflowProblem, undefined, undefined> {
  if (TRIGGER_KINDS.filter((kind) => trigger[kind] !== undefined).length !== 1)
    return yield { path: [], text: `a trigger needs exactly one of: ${TRIGGER_KINDS.join(', ')}` };
  const { cron, every, timezone } = trigger;
  for (const key of ['timezone', 'catch_up'] as const)
    if (trigger[key] !== undefined && !isTimed(trigger))
      yield { path: [key], text: 'applies only to `cron`, `every` and `at`' };
  if (timezone !== undefined && !isTimeZone(timezone))
    return yield {
      path: ['timezone'],
      text: `there is no time zone '${timezone}'${suggest(timezone, Intl.supportedValuesOf('timeZone'))}`,
    };
  if (every !== undefined && (millisOf(every) % MINUTE !== 0 || millisOf(every) === 0 || millisOf(every) > DAY))
    yield { path: ['every'], text: 'expected whole minutes from 1m to 24h; use `cron` for longer periods' };
  if (cron === undefined) return;
  const expected = 'expected minute, hour, day, month and weekday, such as "0 3 * * *"';
  try {
    if (cron.includes(':')) yield { path: ['cron'], text: expected };
    else if (nextAfter(trigger, systemClock.wall(), 'UTC') === Infinity)
      yield { path: ['cron'], text: 'this date never comes' };
  } catch (error) {
    yield { path: ['cron'], text: `${expected} (${messageOf(error).replace(/^Cron\w*: /, '')})` };
  }
}

function under(parent: Path, problems: Iterable<WorkflowProblem>): readonly WorkflowProblem[] {
  return [...problems].map(({ path, text }) => ({ path: [...parent, ...path], text }));
}

export function describeProblem({ path, text }: WorkflowProblem): string {
  return path.length === 0 ? text : `${path.join('.')}: ${text}`;
}
