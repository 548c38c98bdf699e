/** Words the plan and the outcome of a transfer, for every client. */
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { TransferReport } from './transfer.ts';

/** The plan of a transfer, with the exit code that the real run would have. `verb` is an infinitive. */
export function transferPlan(
  steps: readonly string[],
  verb: string,
  failed: TransferReport['failed'],
): { readonly steps: readonly string[]; readonly exitCode: ExitCode } {
  const failures = failed.map(({ name, error }) => `fail to ${verb} ${itemWords(name)}: ${error}`);
  return { steps: [...steps, ...failures], exitCode: failed.length > 0 ? EXIT.partlyFailed : EXIT.ok };
}

/** Describes a transfer as "VERB what (size)SUFFIX", with its failures. `verb` is a past participle. */
export function transferOutcome(report: TransferReport, verb: string, suffix = ''): Outcome<TransferReport> {
  const { done, unchanged, failed, removed = [], volumes = [] } = report;
  const count = done.length + unchanged.length + failed.length + removed.length;
  const only = count === 1 ? (done[0]?.name ?? unchanged[0]) : undefined;
  const size = formatBytes(done.reduce((sum, object) => sum + object.size, 0));
  const files = done.length === 0 ? [] : [`${only ?? counted(done.length, 'object')} (${size})`];
  const moved = [...files, ...(volumes.length === 0 ? [] : [counted(volumes.length, 'volume')])];
  const rest = [
    ...(unchanged.length === 0 ? [] : [`${String(unchanged.length)} unchanged`]),
    ...(removed.length === 0 ? [] : [`${String(removed.length)} deleted`]),
    ...(failed.length === 0 ? [] : [`${counted(failed.length, 'item')} could not be ${verb}`]),
  ];
  let message = [
    moved.length === 0 ? `no files were ${verb}${suffix}` : `${verb} ${listOf(moved)}${suffix}`,
    ...rest,
  ].join('; ');
  if (only !== undefined && moved.length === 0) message = `${only} is unchanged`;
  return {
    message,
    skipped: failed.map(({ name, error }) => `failed: ${itemWords(name)}: ${error}`),
    result: report,
  };
}
