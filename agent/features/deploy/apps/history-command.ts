/** `robonet app history`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { findSubject } from './find-app.ts';

const COLUMNS = ['VERSION', 'DEPLOYED', 'STATE', 'SNAPSHOT', 'DATA OF', 'IMAGES'];

export async function showHistory(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { name } = (await findSubject(client, invocation.arguments, context)).app;
  const versions = await client.call('services.versions', { name }, { signal });
  output.document('app-history', { name, versions });
  const rows = versions.map(({ version, at, state, snapshot, images }) => [
    version.slice(0, 7),
    at === null ? '-' : formatTimestamp(at),
    state,
    snapshot?.id ?? '-',
    snapshot === null ? '-' : formatTimestamp(snapshot.at),
    printable([...new Set(images.map(({ image, digest }) => `${image} (${digest?.slice(7, 14) ?? '?'})`))].join(', ')),
  ]);
  output.table(COLUMNS, rows);
}
