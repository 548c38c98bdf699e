/** `robonet volume files`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { ALL_LEVELS, isPattern, matchingFiles, pathInVolume } from './public/fetch-files.ts';

const MARKS = { file: '', folder: '/', link: '@', other: '=' };

export async function listFiles(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const [volume = '', typed = ''] = invocation.arguments;
  const path = pathInVolume(typed);
  const depth = invocation.flag('recursive') ? ALL_LEVELS : Number(!isPattern(path));
  const query = { volume, path, depth, at: invocation.number('at'), snapshot: invocation.text('snapshot') };
  const entries = await Array.fromAsync(matchingFiles(clientFor(invocation), query, signal));
  const files = entries
    .filter((entry) => entry.path !== path || entry.type !== 'folder')
    .sort((a, b) => (a.path < b.path ? -1 : 1));
  output.document('volume-files', { files });
  const rows = files.map(({ path: name, type, bytes, modifiedAt }) => [
    formatTimestamp(modifiedAt),
    type === 'file' ? formatBytes(bytes) : '-',
    printable(name + MARKS[type]),
  ]);
  if (rows.length === 0) output.note(isPattern(path) ? 'Nothing matches.' : 'The folder is empty.');
  else output.table(['MODIFIED', 'SIZE', 'PATH'], rows);
}
