/** `robonet service history`. */
import { clientFor } from '#agent/cli/connection.ts';
import { diffOf } from './public/difference.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { describeProgram } from './public/containers.ts';

const COLUMNS = ['SERVICE', 'TIME', 'ACTION', 'AUTHOR', 'VERSION', 'OUTCOME', 'CHANGE'];

export async function showHistory(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const changes = await clientFor(invocation).call('services.history', { name: invocation.argument(0) }, { signal });
  output.document('service-history', { changes });
  const rows = changes.map(({ name, at, action, author, spec, version, outcome }, index) => {
    const before = changes[index - 1]?.name === name ? changes[index - 1]?.spec : null;
    const change = spec === null ? '' : before == null ? describeProgram(spec) : diffOf(before, spec).join('; ');
    return [
      name,
      at === null ? '-' : formatTimestamp(at),
      action,
      author ?? '-',
      version?.slice(0, 7) ?? '-',
      outcome ?? '-',
      change,
    ].map((cell) => printable(cell));
  });
  if (rows.length === 0) output.note('No changes are recorded.');
  else output.table(COLUMNS, rows);
  return undefined;
}
