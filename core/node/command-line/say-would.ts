/** The output of every `--dry-run`. */
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

/** One line for each thing that would be done, each an infinitive: "send …", "delete …". */
export function sayWould({ output }: Pick<VerbContext, 'output'>, ...would: readonly string[]): undefined {
  output.line(...would.map((text) => printable(`would ${text}`)));
  output.document('dry-run', { would });
  return undefined;
}
