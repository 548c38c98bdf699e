/** Prints the report of a transfer. */
import type { LocalPlan } from '#agent/features/cluster/changes/public/terminal.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { TransferReport } from './transfer.ts';

/** Prints "VERB what (size)SUFFIX" and the failures. */
export function finish({ output }: VerbContext, report: TransferReport, verb: string, suffix = ''): ExitCode {
  const { done, unchanged, failed, removed = [], volumes = [] } = report;
  const count = done.length + unchanged.length + failed.length + removed.length;
  const only = count === 1 ? (done[0]?.name ?? unchanged[0]) : undefined;
  const size = formatBytes(done.reduce((sum, object) => sum + object.size, 0));
  const rest = Object.entries({ unchanged, deleted: removed, failed })
    .flatMap(([word, { length }]) => (length > 0 ? [`; ${length} ${word}`] : []))
    .join('');
  output.document('store-transfer', report);
  if (only !== undefined && done.length === 0) output.line(printable(`${only} is unchanged`));
  else if (count === 0 && volumes.length > 0)
    output.line(printable(`${verb} ${counted(volumes.length, 'volume')}${suffix}`));
  else output.line(printable(`${verb} ${only ?? counted(done.length, 'object')} (${size})${suffix}${rest}`));
  if (!output.json) for (const { name, error } of failed) output.complain(printable(`failed: ${name}: ${error}`));
  return failed.length > 0 ? EXIT.partlyFailed : EXIT.ok;
}

/** The plan of a transfer, with the exit code that the real run would have. `verb` is an infinitive. */
export function transferPlan(
  steps: readonly string[],
  verb: string,
  failed: TransferReport['failed'],
): Required<Pick<LocalPlan, 'steps' | 'exitCode'>> {
  const failures = failed.map(({ name, error }) => `fail to ${verb} ${name}: ${error}`);
  return { steps: [...steps, ...failures], exitCode: failed.length > 0 ? EXIT.partlyFailed : EXIT.ok };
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
