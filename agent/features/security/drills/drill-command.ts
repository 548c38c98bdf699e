/** The subcommands of `robonet drill`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { injectFault, seconds } from './changes.ts';
import type { FaultName, Report } from './contract.ts';

export function runDrill(fault: FaultName, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const input = { fault, node: invocation.argument(0), reason: invocation.text('reason') };
  return runChange(injectFault, input, invocation, context, {
    asks: 'always',
    document: 'drill-report',
    print: ({ result }) => result && printReport(result, context),
  });
}

function printReport({ results }: Report, { output }: VerbContext): void {
  const rows = results.map(({ text, promisedMs, measuredMs, met }) => [
    printable(text),
    seconds(promisedMs),
    measuredMs === null ? 'not observed' : seconds(measuredMs),
    met ? output.palette.good('met') : output.palette.bad('missed'),
  ]);
  output.line(...renderTable(['CHECK', 'PROMISED', 'MEASURED', 'RESULT'], rows, output.palette.dim));
}
