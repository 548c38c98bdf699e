/** `robonet image list`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { shortDigest } from './public/short-digest.ts';

const COLUMNS = ['IMAGE', 'DIGEST', 'ARCH', 'SIZE', 'USED BY'];

export async function list(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const images = await clientFor(invocation).call('images.list', {}, { signal });
  output.document('image-list', { images });
  const rows = images.map(({ name, tags, digest, architectures, bytes, isFromDocker, usedBy }) =>
    [
      tags.join(', ') || (name.includes('@') ? name : `${name} (${isFromDocker ? 'from Docker' : 'replaced'})`),
      shortDigest(digest),
      architectures.join(),
      formatBytes(bytes),
      usedBy.join(', ') || '-',
    ].map(printable),
  );
  if (rows.length === 0) output.note('No images. Fetch one with `robonet image pull IMAGE`.');
  else output.table(COLUMNS, rows);
}
