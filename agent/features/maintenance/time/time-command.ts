/** `robonet node time`. */
import { clientFor } from '#agent/cli/connection.ts';
import { parseMoment } from '#agent/cli/moment.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { Millis } from '#core/time/time.ts';
import { offsetText, sourceText, utcText } from './describe.ts';

export async function show(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const nodes = await clientFor(invocation).call('time.list', {}, { signal });
  const now = systemClock.wall();
  const rows = nodes.map(({ node, clock, error }) =>
    clock === null
      ? [node, error ?? '', '', '']
      : [node, utcText(clock.wall), offsetText(clock.wall - now), sourceText(clock)],
  );
  output.document('node-time', { nodes });
  output.table(
    ['NODE', 'TIME', 'FROM THIS COMPUTER', 'SET BY'],
    rows.map((row) => row.map(printable)),
  );
  return undefined;
}

/**
 * Parses a typed time, which defaults to now. It must have both a date and a time, because this computer's date may be
 * wrong too.
 */
export function timeOf(typed: string | undefined): Millis {
  if (typed === undefined || typed === 'now') return systemClock.wall();
  const moment = parseMoment(typed);
  if (moment.kind === 'value' && /\d-\d\d[T ]\d+:/.test(typed)) return moment.value;
  throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(typed)}' is not a date and time`, {
    next: 'Write both, as in "2027-03-01 14:30".',
  });
}
