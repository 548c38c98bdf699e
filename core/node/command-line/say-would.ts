/** The output of every `--dry-run`. */
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

/**
 * Prints "would …" for each action of a dry run. Each action starts with an infinitive: "send …", "delete …". A list of
 * any length can be passed as an array.
 */
export function sayWould(
  { output }: Pick<VerbContext, 'output'>,
  ...things: readonly (string | readonly string[])[]
): undefined {
  const would = things.flat();
  for (const text of would) output.line(printable(`would ${text}`));
  output.document('dry-run', { would });
  return undefined;
}
