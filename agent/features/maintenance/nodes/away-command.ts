/** `robonet node away`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { allowAbsence } from '#agent/features/cluster/members/public/absence-change.ts';

export async function runAway(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const forMs = invocation.flag('undo') ? 0 : invocation.number('for');
  const nodes = invocation.arguments;
  if ((forMs === undefined) !== (nodes.length === 0))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'name nodes together with --for or --undo', {
      next: 'For example, run `robonet node away van --for 7d`.',
    });
  if (forMs !== undefined)
    return runChange(allowAbsence, { nodes: [...nodes], forMs }, invocation, context, {
      document: 'node-away',
      print: ({ result }) => printAbsences(result?.absences ?? [], context),
    });
  const absences = await clientFor(invocation).call('status.absences', {}, { signal: context.signal });
  context.output.document('node-away', { absences });
  printAbsences(absences, context);
  return EXIT.ok;
}

function printAbsences(absences: OutputOf<Api['status.absences']>, { output }: VerbContext): void {
  const rows = absences.map((each) => [
    printable(each.node),
    formatDuration(each.forMs),
    each.awayMs === null ? 'online' : `away for ${formatDuration(each.awayMs)}`,
  ]);
  if (rows.length === 0) output.line('No node is expected to be away.');
  else output.table(['NODE', 'REPORTED AFTER', 'STATE'], rows);
}
