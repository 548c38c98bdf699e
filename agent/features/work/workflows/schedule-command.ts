/** `robonet schedule`: lists, shows and runs schedules. */
import { localTime } from './public/schedule-words.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { LastRun, ScheduleView } from './schedule.ts';
import { concludeFrom } from './public/plans/conclusion.ts';
import { stepWords } from './public/plans/graph.ts';
import { conclusionDocument, printConclusion } from './public/plans/print-conclusion.ts';
import { graphFault } from './public/plans/type-check.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import { findSchedule, runScheduleNow } from './changes.ts';
import { nextRuns } from './next-runs.ts';
import { installedVerbs } from './run-query.ts';
const POLL_MS = 250;

export async function listSchedules(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const schedules = await client.call('schedules', {}, { signal });
  const { workflows } = await client.call('workflows.list', {}, { signal });
  const runs = nextRuns(workflows);
  output.document('schedules', { schedules });
  if (schedules.length + runs.length === 0)
    output.line(
      'no schedules. For example: robonet do "every night run a security scan and tell me if anything is odd"',
    );
  if (schedules.length > 0) output.line(...table(schedules, output.palette.dim));
  if (runs.length > 0)
    output.line(
      'Scheduled workflows, which `robonet workflow` shows and removes:',
      ...runs.map((run) => printable(`  ${run}`)),
    );
}

function table(schedules: readonly ScheduleView[], dim: (text: string) => string): readonly string[] {
  const rows = schedules.map(({ id, sentence, nextAt, suspended, running, last }) => [
    id.slice(0, 8),
    running ? 'running' : suspended === undefined ? localTime(nextAt) : 'suspended',
    last === null ? '-' : `${STATES[last.state]}, ${formatRelative(last.at, systemClock.wall())}`,
    printable(sentence),
  ]);
  return renderTable(['SCHEDULE', 'NEXT', 'LAST', 'WHAT'], rows, dim);
}

function nextWords({ running, suspended, nextAt }: ScheduleView): string {
  if (running) return 'running now';
  return suspended === undefined ? `next at ${localTime(nextAt)}` : printable(`suspended: ${suspended}`);
}

const STATES = { well: 'well', told: 'notification', failed: 'failed' } as const;

/** Runs `robonet schedule show`, which prints a schedule's steps and its last result. */
export async function showSchedule(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const shown = await read(invocation, context);
  context.output.document('schedule', shown.fields);
  printSchedule(shown, context);
  return exitCodeOf(shown.schedule);
}

function printSchedule({ schedule, conclusion, verbs }: Awaited<ReturnType<typeof read>>, context: VerbContext): void {
  const { output } = context;
  output.line(
    ...renderPairs([
      ['schedule', schedule.id],
      ['sentence', printable(schedule.sentence)],
      ['when', `${schedule.when}; ${nextWords(schedule)}`],
      ['last run', lastWords(schedule.last)],
      ...(schedule.told === null
        ? []
        : [['notification', printable(`${schedule.told.text} (since ${localTime(schedule.told.since)})`)] as const]),
    ]),
    ...schedule.steps.map((step) => printable(`  ${stepWords(step)}`)),
  );
  if (conclusion !== null && conclusion.answered.length > 0) {
    output.line('');
    printConclusion(schedule.steps, conclusion, context, verbs);
  }
}

function exitCodeOf({ last }: ScheduleView): ExitCode {
  return last === null || last.state === 'well' ? EXIT.ok : EXIT.failed;
}

function lastWords(last: LastRun | null): string {
  return last === null
    ? 'none yet'
    : printable(`${localTime(last.at)}, ${formatDuration(last.tookMs)}, ${STATES[last.state]}: ${last.text}`);
}

async function read(invocation: Invocation, { signal }: VerbContext) {
  const client = clientFor(invocation);
  const { schedule, answers } = await findSchedule(client, invocation.argument(0) ?? '', { signal });
  const verbs = await installedVerbs(client, schedule.steps);
  // The plugin of its query may have been removed.
  const isReadable = answers !== null && graphFault(schedule.steps, verbs) === undefined;
  const conclusion = isReadable ? concludeFrom(schedule.steps, new Map(answers), verbs) : null;
  const fields = { ...schedule, ...(conclusion === null ? {} : conclusionDocument(conclusion, verbs)) };
  return { schedule, verbs, conclusion, fields };
}

/** Runs `robonet schedule run`, which starts a schedule now and waits until it ends. */
export function runSchedule(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  let ended: Awaited<ReturnType<typeof read>> | undefined;
  const run: typeof runScheduleNow.run = async (schedule, runContext) => {
    const { hints = [] } = await runScheduleNow.run(schedule, runContext);
    runContext.output.note(...hints);
    ended = await read(invocation, context);
    while (ended.schedule.running) {
      await systemClock.sleep(POLL_MS);
      ended = await read(invocation, context);
    }
    return { message: '', result: ended.fields };
  };
  return runChange({ ...runScheduleNow, run }, { schedule: invocation.argument(0) ?? '' }, invocation, context, {
    document: 'schedule',
    print: () => ended && printSchedule(ended, context),
    exitCode: () => ended && exitCodeOf(ended.schedule),
  });
}
