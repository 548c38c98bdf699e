/** `robonet logs` and `robonet timeline`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import { logLevels } from '#core/log/log.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { pad, printable } from '#core/terminal/table.ts';
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { Line } from './public/line.ts';
import { mergeShared } from './lines.ts';
import { formatLocal } from '#agent/cli/moment.ts';

const AROUND_MS = 5 * MINUTE;
const TRUNCATED = 'Older lines also match; narrow the time or raise --limit.';

function format({ at, level, text }: Pick<Line, 'at' | 'level' | 'text'>, nodes: string, { palette }: Output): string {
  const paint = level === 'error' ? palette.bad : level === 'warning' ? palette.warn : palette.dim;
  return `${formatLocal(at)}  ${pad(printable(nodes), 12)}  ${paint(pad(level, 7))}  ${printable(text)}`;
}

function selectionOf(invocation: Invocation): {
  from: number | undefined;
  to: number | undefined;
  nodes: readonly string[];
  limit: number | undefined;
} {
  const from = invocation.number('since');
  const to = invocation.number('until');
  if (from !== undefined && to !== undefined && from > to)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `--since (${formatLocal(from)}) is after --until (${formatLocal(to)})`,
    );
  return { from, to, nodes: invocation.texts('on'), limit: invocation.number('limit') };
}

export async function showLogs(invocation: Invocation, { output, signal }: VerbContext): Promise<ExitCode> {
  const client = clientFor(invocation);
  const { to, ...selection } = selectionOf(invocation);
  const query = {
    ...selection,
    text: invocation.arguments.join(' '),
    level: logLevels.find((level) => level === invocation.text('level')),
  };
  const unit = invocation.text('unit');
  if (unit !== undefined)
    return showUnit(invocation, { ...query, to, unit, follow: invocation.flag('follow') }, output, signal);
  if (invocation.flag('follow')) {
    for await (const item of client.stream('logs.follow', query, { signal })) {
      output.document('unreachable' in item ? 'log-unreachable' : 'log-line', item);
      if ('unreachable' in item) output.note(`No answer from ${printable(item.unreachable)}.`);
      else output.line(format(item, item.node, output));
      await output.drained(signal);
    }
    return EXIT.ok;
  }
  const found = await client.call('logs.search', { ...query, to }, { signal });
  output.document('logs', found);
  if (found.truncated) output.note(TRUNCATED);
  if (found.lines.length === 0) output.note('No lines match.');
  output.line(...found.lines.map((line) => format(line, line.node, output)));
  if (found.unreachable.length === 0) return EXIT.ok;
  output.note(
    `No answer from ${printable(found.unreachable.join(', '))}; only the lines that peers hold were searched.`,
  );
  return EXIT.partlyFailed;
}

async function showUnit(
  invocation: Invocation,
  query: InputOf<Api['logs.unit']>,
  output: Output,
  signal: AbortSignal,
): Promise<ExitCode> {
  let isEmpty = true;
  let isComplete = true;
  for await (const line of clientFor(invocation).stream('logs.unit', query, { signal })) {
    output.document('unit-line', line);
    if (line.isError) output.complain(printable(`no journal from ${line.node}: ${line.text}`));
    else output.line(format(line, line.node, output));
    isEmpty = false;
    isComplete = isComplete && !line.isError;
    await output.drained(signal);
  }
  if (isEmpty) output.note('No lines match. `systemctl list-units` on a node shows its units.');
  return isComplete ? EXIT.ok : EXIT.partlyFailed;
}

export async function showTimeline(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const selection = selectionOf(invocation);
  const around = invocation.number('around');
  const period =
    around === undefined
      ? { from: selection.from ?? (selection.to ?? systemClock.wall()) - HOUR }
      : { from: around - AROUND_MS, to: around + AROUND_MS };
  const timeline = await clientFor(invocation).call('logs.timeline', { ...selection, ...period }, { signal });
  output.document('timeline', timeline);
  if (timeline.truncated) output.note(TRUNCATED);
  if (timeline.lines.length === 0) output.note('No events in this period.');
  const rows = [
    ...mergeShared(timeline.lines).map(({ line, nodes }) => ({
      at: line.at,
      text: format(line, nodes.length > 1 ? `${line.node} +${String(nodes.length - 1)}` : line.node, output),
    })),
    ...timeline.gaps.map(({ node, from, to }) => {
      const reason = to === null ? 'from here on: it does not answer' : `until ${formatLocal(to)}: its agent restarted`;
      return { at: from ?? 0, text: output.palette.accent(`-- gap: no record of ${printable(node)} ${reason}`) };
    }),
  ];
  output.line(...rows.sort((a, b) => a.at - b.at).map(({ text }) => text));
  for (const { node, aheadMs } of timeline.clocks.filter((clock) => Math.abs(clock.aheadMs) >= SECOND))
    output.note(
      `Corrected: the clock of ${printable(node)} is ${formatDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}.`,
    );
  return undefined;
}
