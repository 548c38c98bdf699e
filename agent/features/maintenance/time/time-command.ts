/** `robonet node time`. */
import { clientFor } from '#agent/cli/connection.ts';
import { parseMoment } from '#agent/cli/moment.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { Millis } from '#core/time/time.ts';
import { offsetText, sourceText, utcText } from './describe.ts';
import { timeSetting } from './kind.ts';
import { doneText, planTime } from './plan.ts';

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

export async function set(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const time = timeOf(invocation.argument(0));
  const plan = await planTime(client, time);
  const { input, steps, skipped } = plan;
  if (invocation.flag('dryRun')) {
    // Without a key, the real command would be refused.
    if ((await currentAdmin(client, context)) === undefined) await client.call('time.set', { time, dryRun: true });
    output.line(...[...steps.map((step) => `Would ${step}.`), ...skipped].map(printable));
    output.document('dry-run', { would: steps });
    return undefined;
  }
  output.note(...[...steps.map((step) => `About to ${step}.`), ...skipped].map(printable));
  if (!invocation.flag('yes')) await confirm(signal);
  const result = await operate(client, timeSetting, input, context);
  output.line(printable(doneText(plan, result)));
  output.document('time-set', { nodes: input.clocks.map(({ name }) => name), skipped });
  return undefined;
}

/** It must be complete, because this computer's date may be wrong too. */
function timeOf(typed: string | undefined): Millis {
  if (typed === undefined || typed === 'now') return systemClock.wall();
  const moment = parseMoment(typed);
  if (moment.kind === 'value' && /\d-\d\d[T ]\d+:/.test(typed)) return moment.value;
  throw new Fault('RN-CLI-001', `'${printable(typed)}' is not a date and time`, {
    next: 'Write both, as in "2027-03-01 14:30".',
  });
}
