/** Sentences about workflows, schedules and what waits for approval. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import {
  counted,
  droppedBefore,
  isWithin,
  listing,
  listOf,
  momentWords,
  rangeWords,
  troubleIn,
  withLead,
} from '#agent/platform/contract/answers.ts';
import {
  ABOUT_LOGS,
  ABOUT_STATE,
  type Answer,
  type AnyFrame,
  frame,
  LATEST_WORDS,
  LOG_TROUBLE,
  LOG_WORDS,
  type NameType,
  restatedFrame,
  STATE_WORDS,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import { isScheduledSentence, nextRuns } from './next-runs.ts';
import type { RunRecord } from './public/records.ts';
import { progressOf, stateOf } from './run-text.ts';
import { isScheduleName } from './public/schedule-draft.ts';

const WORKFLOW: NameType = {
  nouns: 'workflow, job, pipeline, flow, automation, routine, workflow run',
  list: async (api) => {
    const { workflows, runs } = await api.call('workflows.list', {});
    return [...new Set([...workflows.map(({ name }) => name), ...runs.map(({ workflow }) => workflow)])].filter(
      (name) => !isScheduleName(name),
    );
  },
  takesPrecedence: true,
};
/**
 * The workflows that were saved from a scheduled sentence. Any other workflow is more than its schedule, so "remove the
 * backup schedule" must not remove it.
 */
const SCHEDULED: NameType = {
  nouns: 'schedule',
  list: async (api) =>
    (await api.call('workflows.list', {})).workflows.map(({ name }) => name).filter(isScheduledSentence),
  form: /^scheduled-/,
};
const name = { type: WORKFLOW, isRequired: true } as const;
const OUTCOME = `${STATE_WORDS}, run, ran, finish, succeed, success, successful, successfully, complete, done, work, go, went, result, outcome, pass, happen, cancelled, worked out,
        turn out, end well, fired, errored`;

const TOPICS = {
  failed: 'fail, failure, error, broken, not succeed, not successful',
  unfailed: 'not fail, no failure, without failure',
  succeeded: 'succeed, succeeded, successful',
  next: 'next, scheduled',
};
const NO_RUN = {
  code: ERROR_CODE.workflowNotFound,
  answer: (asked: { readonly name: string }): Answer => ({ text: `No run of ${asked.name} is recorded.` }),
};

function ranIn({ startedAt, endedAt }: RunRecord, range: TimeRange | undefined): boolean {
  return isWithin(startedAt, range) || (startedAt < (range?.from ?? 0) && (endedAt ?? Infinity) >= (range?.from ?? 0));
}

/**
 * Returns notes about the workflows whose runs in `range` may have been deleted, because a frequent workflow keeps only
 * its latest runs.
 */
function droppedRuns(runs: readonly RunRecord[], range: TimeRange | undefined): readonly string[] {
  return [...Map.groupBy(runs, ({ workflow }) => workflow)]
    .filter(([, own]) => own.length >= LIMITS.historyPerWorkflowMax || runs.length >= LIMITS.historyRunsMax)
    .flatMap(([name, own]) =>
      droppedBefore(`Runs of ${name}`, Math.min(...own.map(({ startedAt }) => startedAt)), range),
    )
    .slice(0, 3);
}

const decision = (verbs: string, approved: boolean): AnyFrame =>
  frame({
    method: 'workflows.approve',
    commands: [approved ? 'workflow approve' : 'workflow reject'],
    examples: [`${approved ? 'approve' : 'reject'} the workflow {name}`],
    verbs,
    also: 'run, step, waiting, pending',
    slots: { name },
    input: ({ name }) => ({ run: name, approved }),
    change: ({ name }) => ({ name: 'workflows.approve', input: { run: name, approved } }),
    answer: ({ workflow, step }) => ({ text: `Step ${step} of ${workflow} is ${approved ? 'approved' : 'rejected'}.` }),
  });

export const vocabulary: Vocabulary = {
  topic: 'workflows',
  frames: [
    frame({
      method: 'workflows.list',
      commands: ['workflow list', 'workflow'],
      examples: [
        '(list|show [me]) [the|all|my] workflows [{range}]',
        '(what|which) workflows (are there|do i have|are running|failed)',
        'did any workflows fail [{range}]',
      ],
      nouns: [
        'workflow, pipeline, automation, automated job, automatic job, nightly jobs, scheduled jobs run, routine, workflow runs',
      ],
      coversNegation: true,
      also: `${OUTCOME}, ${ABOUT_STATE}, ${LATEST_WORDS}, saved, defined, set up, configured, history, scheduled, next, error, past, executing, in progress, available,
        installed, registered, i run, succeeded`,
      slots: { range: { type: 'range' }, topic: { type: { choices: TOPICS } } },
      answer: ({ workflows, runs: all }, { range, topic = [] }) => {
        const runs = all.filter((run) => ranIn(run, range));
        const idle = workflows
          .map(({ name }) => name)
          .filter((name) => !runs.some(({ workflow }) => workflow === name));
        const notes = [
          ...(idle.length === 0 ? [] : [`No recorded run${rangeWords(range)}: ${listOf(idle)}.`]),
          ...droppedRuns(all, range),
        ];
        const namesOf = (some: readonly RunRecord[], state: RunRecord['state']): string =>
          listOf([...new Set(some.filter((run) => run.state === state).map(({ workflow }) => workflow))]) || 'none';
        const unfailed = [...Map.groupBy(runs, ({ workflow }) => workflow)].flatMap(([name, own]) =>
          own.some(({ state }) => state === 'failed') ? [] : [name],
        );
        const parts = {
          failed: `Failed${rangeWords(range) || ' recently'}: ${namesOf(runs, 'failed')}.`,
          unfailed: `Ran without a failure${rangeWords(range) || ' recently'}: ${listOf(unfailed) || 'none'}.`,
          succeeded: `Succeeded${rangeWords(range) || ' recently'}: ${namesOf(runs, 'succeeded')}.`,
          next: `Next runs: ${listOf(nextRuns(workflows)) || 'none'}.`,
        };
        const asked = Object.entries(parts).flatMap(([key, text]) => (topic.includes(key) ? [text] : []));
        const saved = workflows.length === 0 ? '' : ` (${listOf(workflows.map(({ name }) => name))})`;
        return {
          text: [
            ...new Set([
              ...asked,
              `Saved workflows: ${String(workflows.length)}${saved}.`,
              `Running now: ${namesOf(all, 'running')}.`,
              parts.failed,
              ...notes,
            ]),
          ].join(' '),
          rows: runs.slice(0, 20).map(({ id, workflow, state, startedAt }) => ({
            run: id,
            workflow,
            state,
            started: momentWords(startedAt),
          })),
        };
      },
    }),
    frame({
      method: 'workflows.approvals',
      commands: ['workflow list'],
      examples: ['[show] [the] waiting workflows'],
      nouns: ['workflow', 'waiting, approval, approve, pending, paused'],
      also: 'step, run, blocked, stuck, needing, require, sign off, input',
      answer: (waiting) => ({
        text:
          waiting.map(({ workflow, message }) => `${workflow} asks: ${message}`).join(' ') ||
          'No workflow waits for approval.',
        rows: waiting,
      }),
    }),
    frame({
      method: 'status',
      commands: ['requests'],
      examples: [
        '[show] [the] pending approvals',
        '(is anything|what is) waiting for (approval|my approval|me)',
        '(does anything need|what needs) [my] approval',
        'are there any pending requests',
      ],
      nouns: [
        `approval, approve, request, is waiting, anything waiting, waiting on me, sign off, sign-off, signature, vote on, to join, needs ok, needs confirmation, join request, waiting for me, to approve, i approve, to confirm, to sign off, confirm, anything pending, what is pending,
        go-ahead, decision, wants to join, wanting to join, unapproved`,
      ],
      also: `stuck, blocked, held up, waiting, pending, open, outstanding, awaiting, queue, queued, new, trying, asking, join, left, should, must, required, device, board, pi, command, action, change, operation, unapproved, thing, stuff, attention,
        needing, require, have to, anyone else, authorization, permission, raspberry, unanswered, undecided`,
      answer: async ({ approvals, requests }, _, { api }) => {
        const rows = [
          ...approvals
            .filter(({ phase }) => phase === 'open')
            .map(({ id, what, by, requester = by.name }) => ({ what: `${what}, asked by ${requester}`, id })),
          ...requests.map(({ name, fingerprint }) => ({ what: `${name} asks to join`, id: fingerprint })),
          ...(await api.call('workflows.approvals', {})).map(({ run, workflow, message }) => ({
            what: `${workflow} asks: ${message}`,
            id: run,
          })),
        ];
        return {
          text:
            rows.length === 0
              ? 'Nothing is waiting for approval.'
              : listing(
                  'waiting request',
                  rows.map(({ what }) => what),
                ),
          rows,
        };
      },
    }),
    frame({
      method: 'workflows.show',
      commands: ['workflow show'],
      examples: [
        'status of the workflow {name} [{range}]',
        'did the {name} [workflow] (run|work|fail|finish|succeed) [{range}]',
        'how did the [last] {name} [workflow] go',
        'why did the {name} [workflow] fail',
        'is the {name} [workflow] [still] running',
      ],
      nouns: [`${OUTCOME}, workflow, when, how, step, last, latest`],
      coversNegation: true,
      also: `${ABOUT_STATE}, ${LATEST_WORDS}, through, far, along, nightly, error, long, take, took, stage, part, cause, reason, make, previous, executed, in progress, end,
        hit, run into, throw, duration, started, begin, began, stop, stopped, manage, break, at which, exit code, happened with, attempt, execution, yet, made`,
      slots: { name, range: { type: 'range' } },
      input: ({ name }) => ({ run: name }),
      ifFault: NO_RUN,
      answer: async (latest, { name, range }, { api }) => {
        const { runs } = await api.call('workflows.list', { name });
        const dropped = range === undefined ? [] : droppedRuns(runs, range);
        const id = [latest, ...runs].find((run) => ranIn(run, range))?.id;
        if (id === undefined)
          return withLead(
            {
              text: `No run of ${name} is recorded${rangeWords(range)}. The latest began on ${momentWords(latest.startedAt)}.`,
            },
            ...dropped,
          );
        const { state, steps, startedAt, endedAt, trigger, author, cancelledBy } =
          id === latest.id ? latest : await api.call('workflows.show', { run: id });
        const failed = steps
          .filter((step) => step.state === 'failed')
          .map((step) => ` Step ${step.name} failed${step.note == null ? '' : `: ${step.note}`}.`);
        const by = trigger.kind === 'manual' && author !== undefined ? ` It was started by ${author.name}.` : '';
        const good = state === 'succeeded' ? undefined : runs.find((run) => run.state === 'succeeded');
        const others = runs.filter((run) => run.id !== id && run.state === 'failed' && ranIn(run, range));
        const earlier =
          others.length === 0
            ? ''
            : ` ${counted(others.length, 'earlier run')}${rangeWords(range)} failed, the last on ${momentWords(others[0]?.startedAt ?? 0)}.`;
        const question = steps.find((step) => step.question !== undefined)?.question;
        const doing =
          cancelledBy !== null
            ? 'is being cancelled'
            : question === undefined
              ? 'is running'
              : `is running and needs approval (${question})`;
        const success = good === undefined ? '' : ` Its last successful run began on ${momentWords(good.startedAt)}.`;
        return {
          text: `The latest run of ${name}${rangeWords(range)} ${state === 'running' ? doing : state === 'cancelled' ? 'was cancelled' : state}; it began on ${momentWords(startedAt)}${endedAt === null ? '' : ` and took ${formatDuration(endedAt - startedAt)}`}.${failed[0] ?? ''}${earlier}${success}${[by, ...dropped].join(' ')}`,
          rows: steps.map((step) => ({ step: step.name, state: stateOf(step), note: step.note })),
        };
      },
    }),
    frame({
      method: 'workflows.list',
      commands: ['workflow list'],
      examples: ['when is the workflow {name} due', 'when does the {name} [workflow] run next'],
      nouns: [
        'next, due, schedule, scheduled, trigger, how often, history, will, past runs, previous runs, recent runs, all runs, run history, list runs, =runs, how many times',
      ],
      also: 'when, run, time, set, start, fire, kick off, go off, past, previous, again, going to, happen, supposed, planned, frequency, last, latest, recent',
      slots: { name, range: { type: 'range' } },
      input: ({ name }) => ({ name }),
      answer: ({ workflows, runs: all }, { name, range }) => {
        const runs = all.filter(({ startedAt }) => isWithin(startedAt, range));
        const { nextAt = null, triggers = [], skipped } = workflows.find((one) => one.name === name) ?? {};
        const notes = [
          ...(triggers.length === 0 ? [] : [`Triggers: ${triggers.join(', ')}.`]),
          ...(skipped === undefined
            ? []
            : [`${String(skipped.count)} skipped, last on ${momentWords(skipped.at)}, because ${skipped.why}.`]),
        ];
        return {
          text: `${name} ${nextAt === null ? 'has no scheduled run' : `runs next on ${momentWords(nextAt)}`}, and has ${counted(runs.length, 'recorded run')}${rangeWords(range)}.${['', ...notes, ...droppedRuns(all, range)].join(' ')}`,
          rows: runs
            .slice(0, 20)
            .map(({ id, state, startedAt }) => ({ run: id, state, started: momentWords(startedAt) })),
        };
      },
    }),
    frame({
      method: 'workflows.logs',
      isStream: true,
      commands: ['workflow logs'],
      examples: ['logs of the workflow {name}'],
      nouns: [LOG_WORDS],
      also: `${ABOUT_LOGS}, run, failed, step`,
      slots: { name, trouble: LOG_TROUBLE },
      coversPast: true,
      input: ({ name }) => ({ run: name }),
      ifFault: NO_RUN,
      answer: (logs, { name, trouble }) => {
        const lines = logs.flatMap(({ step, text }) =>
          text
            .trimEnd()
            .split('\n')
            .map((line) => ({ step, text: line })),
        );
        const last = lines.at(-1);
        const text = `The latest run of ${name} ${last === undefined ? 'printed nothing.' : `last printed: ${last.text}`}`;
        return withLead({ text, rows: lines.slice(-100) }, troubleIn(lines, trouble));
      },
    }),
    frame({
      method: 'workflows.run',
      commands: ['workflow run'],
      examples: ['run the workflow {name}', '(run|start) the {name} [workflow] [now]'],
      verbs: `run, start, launch, trigger, execute, kick off, fire off, fire, begin, do, invoke, set off, kick, perform, initiate, fire up, spin up, start up,
        get going, exec, play, workflow run, set going`,
      also: 'again, manually, manual, once, by hand, run, new, fresh, another, one more time, from scratch, extra, one, early, straight, ad hoc',
      slots: { name },
      input: ({ name }) => ({ workflow: name }),
      change: ({ name }) => ({ name: 'workflows.run', input: { workflow: name } }),
      answer: ({ workflow }) => ({ text: `${workflow} has started.` }),
    }),
    frame({
      method: 'workflows.retry',
      commands: ['workflow retry'],
      examples: ['retry the workflow {name}', 'retry the {name} [workflow]'],
      verbs:
        'retry, re-try, rerun, re-run, redo, resume, continue, try again, pick up, repeat, reattempt, carry on with',
      also: `failed, last, latest, run, step, part, again, that, from, where it failed, where it stopped, where it left off, only, broken, which failed, that failed, once more,
        one more time, steps, most recent`,
      slots: { name },
      input: ({ name }) => ({ run: name }),
      change: ({ name }) => ({ name: 'workflows.retry', input: { run: name } }),
      answer: ({ workflow }) => ({
        text: `${workflow} has started again, and reuses the results of its finished steps.`,
      }),
    }),
    frame({
      method: 'workflows.cancel',
      commands: ['workflow cancel'],
      examples: ['cancel the workflow {name}', 'cancel the {name} [workflow]'],
      verbs: 'cancel, abort, stop, kill, halt, terminate, call off, interrupt, end, break off, quit, scrap',
      also: 'running, current, active, ongoing, run, that is running, in progress, that, this, stuck, currently, which is running, execution, latest',
      slots: { name },
      input: ({ name }) => ({ run: name }),
      change: ({ name }) => ({ name: 'workflows.cancel', input: { run: name } }),
      answer: ({ workflow }) => ({ text: `${workflow} is being cancelled.` }),
    }),
    decision('approve, sign off', true),
    decision('reject, deny, decline, turn down', false),
    frame({
      method: 'workflows.remove',
      commands: ['workflow remove'],
      examples: ['remove the workflow {name}'],
      verbs: 'remove, delete, get rid of, drop',
      nouns: ['workflow'],
      also: 'saved',
      slots: { name },
      input: ({ name }) => ({ name }),
      change: ({ name }) => ({ name: 'workflows.remove', input: { name } }),
      answer: ({ name }) => ({ text: `${name} is removed; \`robonet workflow restore ${name}\` brings it back.` }),
    }),
    restatedFrame({
      method: 'workflows.remove',
      commands: ['workflow remove'],
      examples: ['remove the schedule {name}'],
      verbs: 'remove, delete, get rid of, drop, cancel, stop, end',
      nouns: ['=schedule'],
      slots: { name: { type: SCHEDULED, isRequired: true } },
      restate: ({ name }) => ({
        sentences: () => Promise.resolve([`remove the workflow ${name}`]),
        ifNone: `${name} is no schedule`,
      }),
    }),
    frame({
      method: 'schedules',
      commands: ['schedule'],
      examples: ['(list|show [me]) [the|my] schedules', 'what is scheduled'],
      nouns: [
        `schedule, recurring, planned, cron job, upcoming, coming up, runs automatically, periodic, timer, runs tonight, runs tomorrow, runs at night, what runs overnight, runs every, automatic,
        automatically, regularly, crontab, cron entries, will run`,
      ],
      precedes: true,
      also: `job, task, check, thing, stuff, action, run, next, set up, active, tonight, today, tomorrow, later, when, happen, reboot, will, night, day, week, due, configured,
        defined, saved, entry, rule, sentence`,
      answer: async (schedules, _, { api }) => {
        const { workflows } = await api.call('workflows.list', {});
        const all = [
          ...schedules.map(
            ({ sentence, nextAt, suspended }) =>
              `"${sentence}" ${suspended === undefined ? `on ${momentWords(nextAt)}` : `(suspended: ${suspended})`}`,
          ),
          ...nextRuns(workflows).map((run) => `the workflow ${run}`),
        ];
        return {
          text: `${listing('schedule', all)} Scheduled backups are not counted; \`robonet backup list\` lists them.`,
          rows: [
            ...schedules.map(({ id, sentence, nextAt, suspended }) => ({
              schedule: id.slice(0, 8),
              sentence,
              next: suspended === undefined ? momentWords(nextAt) : 'suspended',
            })),
            ...nextRuns(workflows).map((next) => ({ schedule: 'workflow', sentence: null, next })),
          ],
        };
      },
    }),
  ],
  progress: {
    'workflows.run': async ({ id }, _, { api }) => progressOf(await api.call('workflows.show', { run: id })),
    'workflows.retry': async ({ id }, _, { api }) => progressOf(await api.call('workflows.show', { run: id })),
    'workflows.cancel': async ({ id }, _, { api }) =>
      (await api.call('workflows.show', { run: id })).state === 'running' ? 'running' : 'done',
  },
  failures: async ({ range }, api) => {
    const { runs } = await api.call('workflows.list', {});
    const failed = runs.filter((run) => run.state === 'failed' && ranIn(run, range));
    const bound = droppedRuns(runs, range).length === 0 ? '' : 'at least ';
    const counts = [...Map.groupBy(failed, ({ workflow }) => workflow)].map(
      ([name, own]) => `${name} failed ${bound}${counted(own.length, 'time')}`,
    );
    return counts.length === 0 ? [] : [`The workflow ${listOf(counts, 3)}.`];
  },
};
