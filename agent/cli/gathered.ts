/** Turns the results from many nodes into one exit code and a short summary. */
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { printable } from '#core/terminal/table.ts';

/** A node that failed or did not respond. */
export interface Missing {
  readonly name: string;
  readonly why: string;
}

/**
 * Prints the nodes that failed or did not respond; `well` counts those that succeeded. Returns the exit code: 0 if all
 * succeeded, 2 if some failed, 1 if all failed, 75 if some did not respond and none failed.
 */
export function reportMissing(
  output: Output,
  well: number,
  failed: readonly Missing[],
  silent: readonly Missing[],
): ExitCode {
  const paint = output.notePalette;
  for (const { name, why } of failed) output.note(`${paint.bad('failed')} ${printable(`${name}: ${why}`)}`);
  for (const { name, why } of silent) output.note(`${paint.warn('silent')} ${printable(`${name}: ${why}`)}`);
  if (failed.length > 0) return well + silent.length === 0 ? EXIT.failed : EXIT.partlyFailed;
  return silent.length > 0 ? EXIT.tryAgain : EXIT.ok;
}

const NAMED_MAX = 6;

/** Joins names and shortens a long list, such as "attic, cellar, shed and 9 more". */
export function someNames(names: readonly string[]): string {
  const more = names.length - NAMED_MAX;
  return printable(more > 1 ? `${names.slice(0, NAMED_MAX).join(', ')} and ${String(more)} more` : names.join(', '));
}
