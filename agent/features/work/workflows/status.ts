/** What a finished run changes in the status of its saved workflow. Pure. */
import { stepOf } from './public/plans/graph.ts';
import type { Millis } from '#core/time/time.ts';
import { absentWords, ended, type QueryOutput } from './judge.ts';
import type { RunRecord, ScheduleRecord, Status, StepRecord } from './public/records.ts';
import type { RunEnd } from './schedule.ts';

type Records = ReadonlyMap<string, StepRecord>;

interface ActionOutput {
  readonly nodes: readonly string[];
  readonly skipped: QueryOutput['unreachable'];
  readonly summary?: string;
}

const SCHEDULE_EVENTS = { told: 'SCHEDULE_TELLS', failed: 'SCHEDULE_FAILED', well: 'SCHEDULE_RAN' } as const;

export function describeFailure(records: Records): string {
  const [name, step] = [...records].find(([, { state }]) => state === 'failed') ?? [];
  return step === undefined ? 'it could not be run' : `step ${name ?? ''}: ${step.note ?? 'failed'}`;
}

/**
 * Returns a saved workflow's status after a run. A failed manual run raises no notification, because it reports to
 * whoever started it.
 */
export function workflowStatus(before: Status, run: RunRecord, records: Records): Status {
  if (run.state === 'succeeded') return { ...before, told: null };
  if (run.state !== 'failed' || run.trigger.kind === 'manual') return before;
  const text = `run ${run.id} of ${run.workflow} failed at ${describeFailure(records)}`;
  return {
    ...before,
    told: { since: before.told?.since ?? run.endedAt ?? 0, text },
    event: { id: run.id, code: 'WORKFLOW_FAILED', text, at: run.endedAt ?? undefined },
  };
}

export function scheduleStatus(before: Status, schedule: ScheduleRecord, run: RunRecord, records: Records): Status {
  const now = run.endedAt ?? 0;
  const isAction = stepOf(schedule.steps, 'act') !== undefined;
  const hasTell = stepOf(schedule.steps, 'tell') !== undefined;
  const end =
    run.state === 'cancelled'
      ? ended('failed', 'the run was cancelled')
      : isAction
        ? actionEnd(records, hasTell)
        : queryEnd(records, before);
  // A user who asked for a notification also needs to know when the check itself failed.
  const isShown = end.state === 'told' || (end.state === 'failed' && hasTell);
  const isSame =
    before.last?.state === end.state &&
    before.last.nodes.join(' ') === end.nodes.join(' ') &&
    (before.told !== null) === isShown;
  return {
    ...before,
    last: { ...end, nodes: [...end.nodes], at: run.startedAt, tookMs: Math.max(0, now - run.startedAt) },
    told: isShown ? { since: before.told?.since ?? now, text: end.text } : null,
    event:
      isSame && !isAction
        ? before.event
        : { id: run.id, code: SCHEDULE_EVENTS[end.state], text: `"${schedule.sentence}": ${end.text}`, at: now },
  };
}

const SKIP_REASONS = { late: 'no node could start it in time', running: 'the run before it had not ended' };

export function missedStatus(
  before: Status,
  name: string,
  schedule: ScheduleRecord | undefined,
  at: Millis,
  now: Millis,
  reason: keyof typeof SKIP_REASONS = 'late',
): Status {
  const why = SKIP_REASONS[reason];
  const text = `the run at ${new Date(at).toISOString()} was skipped, because ${why}`;
  const id = String(at);
  const skipped = { count: (before.skipped?.count ?? 0) + 1, at, why };
  if (schedule === undefined)
    return { ...before, skipped, event: { id, code: 'WORKFLOW_MISSED', text: `${name}: ${text}`, at: now } };
  const told =
    stepOf(schedule.steps, 'tell') === undefined || reason === 'running'
      ? before.told
      : { since: before.told?.since ?? now, text };
  return {
    ...before,
    told,
    skipped,
    event: { id, code: 'SCHEDULE_MISSED', text: `"${schedule.sentence}": ${text}`, at: now },
  };
}

const named = (names: readonly string[] = []): readonly { readonly name: string }[] => names.map((name) => ({ name }));

function queryEnd(records: Records, { told, last }: Status): RunEnd {
  const query = records.get('query');
  const output = query?.output as QueryOutput | undefined;
  if (query?.state !== 'succeeded' || output === undefined)
    return ended('failed', query?.note ?? 'the answers were too large', named(output?.concerns));
  // A condition has not cleared just because its node stopped responding: a node that was too hot may still be.
  const silent = output.unreachable.filter(({ name }) => told !== null && last?.nodes.includes(name) === true);
  if (!output.alert && silent.length > 0)
    return ended(
      'failed',
      `cannot tell whether the condition has cleared: no answer from ${absentWords(silent)}`,
      silent,
    );
  return ended(output.alert ? 'told' : 'well', output.summary, named(output.concerns));
}

function actionEnd(records: Records, hasTell: boolean): RunEnd {
  const query = records.get('query');
  const action = records.get('action');
  if (query?.state === 'failed') return ended('failed', query.note ?? '');
  const output = action?.output as ActionOutput | undefined;
  if (action?.state === 'failed')
    return ended(hasTell && output !== undefined ? 'told' : 'failed', action.note ?? '', named(output?.nodes));
  const unreachable = (query?.output as QueryOutput | undefined)?.unreachable ?? [];
  const absent = [...unreachable, ...(output?.skipped ?? [])];
  const text = `${output?.summary ?? 'no node matches, so nothing was done'}${unreachable.length === 0 ? '' : `; no answer from ${absentWords(unreachable)}`}`;
  return ended(hasTell && absent.length > 0 ? 'told' : 'well', text, absent.length > 0 ? absent : named(output?.nodes));
}
