/** Prints the report of a transfer. */
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { transferOutcome, transferPlan } from './transfer-texts.ts';
import type { TransferReport } from './transfer.ts';

/** Prints the outcome of a transfer from or to this computer. */
export function finish({ output }: VerbContext, report: TransferReport, verb: string, suffix = ''): ExitCode {
  const { message, skipped = [] } = transferOutcome(report, verb, suffix);
  output.document('store-transfer', report);
  output.line(printable(message));
  if (!output.json) for (const line of skipped) output.complain(printable(line));
  return skipped.length > 0 ? EXIT.partlyFailed : EXIT.ok;
}

/** Prints a transfer's plan and returns its exit code, for a command whose dry run and real run share their code. */
export function finishDryRun(
  context: VerbContext,
  would: readonly string[],
  verb: string,
  failed: TransferReport['failed'],
): ExitCode {
  const { steps, exitCode } = transferPlan(would, verb, failed);
  sayWould(context, steps);
  return exitCode;
}
