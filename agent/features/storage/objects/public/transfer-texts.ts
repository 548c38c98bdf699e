/** Words the plan and the outcome of a transfer, for every client. */
import type { Outcome } from '#agent/platform/changes/change.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { TransferReport } from './transfer.ts';

/** The plan of a transfer, with the exit code that the real run would have. `verb` is an infinitive. */
export function transferPlan(
  steps: readonly string[],
  verb: string,
  failed: TransferReport['failed'],
): { readonly steps: readonly string[]; readonly exitCode: ExitCode } {
  const failures = failed.map(({ name, error }) => `fail to ${verb} ${name}: ${error}`);
  return { steps: [...steps, ...failures], exitCode: failed.length > 0 ? EXIT.partlyFailed : EXIT.ok };
}

/** Describes a transfer as "VERB what (size)SUFFIX", with its failures. */
export function transferOutcome(report: TransferReport, verb: string, suffix = ''): Outcome<TransferReport> {
  const { done, unchanged, failed, removed = [], volumes = [] } = report;
  const count = done.length + unchanged.length + failed.length + removed.length;
  const only = count === 1 ? (done[0]?.name ?? unchanged[0]) : undefined;
  const size = formatBytes(done.reduce((sum, object) => sum + object.size, 0));
  const rest = Object.entries({ unchanged, deleted: removed, failed })
    .flatMap(([word, { length }]) => (length > 0 ? [`; ${length} ${word}`] : []))
    .join('');
  let message = `${verb} ${only ?? counted(done.length, 'object')} (${size})${suffix}${rest}`;
  if (only !== undefined && done.length === 0) message = `${only} is unchanged`;
  if (count === 0 && volumes.length > 0) message = `${verb} ${counted(volumes.length, 'volume')}${suffix}`;
  return { message, skipped: failed.map(({ name, error }) => `failed: ${name}: ${error}`), result: report };
}
