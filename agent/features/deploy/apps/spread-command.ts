/** `robonet app spread`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { SpreadMove } from '#agent/features/deploy/services/contract.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

const describe = ({ name, from, to, needsCopy }: SpreadMove): string =>
  printable(`${name} from ${from} to ${to}${needsCopy ? ', after copying its volumes there' : ''}`);

export async function spread(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const dryRun = invocation.flag('dryRun');
  const moves: SpreadMove[] = [];
  for await (const move of clientFor(invocation).stream('services.spread', { dryRun }, { signal })) {
    if (move.state === 'moving') {
      output.note(`Moving ${describe(move)}.`);
      continue;
    }
    moves.push(move);
    output.line(dryRun ? `would move ${describe(move)}` : printable(`${move.name} runs on ${move.to}.`));
  }
  if (moves.length === 0) output.line('No move of a healthy app would even out the nodes.');
  if (dryRun) output.document('dry-run', { would: moves.map((move) => `move ${describe(move)}`) });
  else output.document('app-spread', { moves });
}
