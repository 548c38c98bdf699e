/** Stores the files that travel with an app. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { IMAGE_LIMITS } from '#agent/lib/images/limits.ts';
import type { BundledFile } from '#agent/platform/workloads/containers.ts';
import { isFault } from '#core/errors/fault.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { refusal } from '#agent/lib/compose/load.ts';
import type { LocalPath } from '#agent/lib/compose/translation/mounts.ts';

/** JSON around a path and its content. */
const ENTRY_BYTES = 48;

/** Follows symbolic links, whose targets would be missing on the node. */
export function readBundle({ path: root, at }: LocalPath): Buffer {
  const files: BundledFile[] = [];
  const refuse = (text: string): Error => refusal([{ ...at, text }]);
  let bytes = 0;
  const add = (path: string): void => {
    const full = join(root, path);
    try {
      const status = statSync(full);
      if (!status.isFile() && !status.isDirectory())
        throw refuse(`${full} is a socket, pipe or device, and cannot be copied; mount an absolute path on a node`);
      bytes += ENTRY_BYTES + Buffer.byteLength(path) + (status.isFile() ? Math.ceil(status.size / 3) * 4 : 0);
      if (bytes > IMAGE_LIMITS.bundleBytesMax)
        throw refuse(
          `${root} is larger than ${formatBytes(IMAGE_LIMITS.bundleBytesMax * 0.75)}; mount a folder without :ro to make it a volume, or an absolute path on a node`,
        );
      files.push({ path, mode: status.mode & 0o777, content: status.isFile() ? readFileSync(full, 'base64') : null });
      if (status.isDirectory()) for (const name of readdirSync(full).sort()) add(join(path, name));
    } catch (error) {
      throw isFault(error) ? error : refuse(`cannot read ${full}: ${fileTrouble(error)}`);
    }
  };
  add('');
  return Buffer.from(JSON.stringify(files));
}

/** Returns its digest. */
export async function putBundle(
  client: AgentClient,
  bundle: Buffer,
  dryRun: boolean,
  signal: AbortSignal,
): Promise<string> {
  return (await client.call('images.put-files', { dryRun }, { signal, body: Readable.from([bundle]) })).digest;
}
