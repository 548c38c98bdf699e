/**
 * Packs files and folders into one upload, so that one approval covers them. Each entry is a line `KIND MODE SIZE SHA256 ./NAME/` and
 * its bytes; the line `end` follows the last. Unlike tar, the format cannot carry links, devices or owners.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, realpath, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { unusable } from '#agent/features/work/files/public/command-support.ts';
import { FILE_LIMITS as LIMITS } from '#agent/features/work/files/public/limits.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';

export interface Source {
  readonly path: string;
  /** The destination, relative to the target folder; `.` is that folder itself. */
  readonly name: string;
}

interface Entry extends Source {
  readonly mode: number;
  /** The file's size in bytes; null for a folder. */
  readonly size: number | null;
}

export function modeText(mode: number): string {
  return `0${(mode & 0o755).toString(8).padStart(3, '0')}`;
}

export async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

export async function writeBundle(sources: readonly Source[], to: string, signal: AbortSignal): Promise<void> {
  const entries: Entry[] = [];
  for (const source of sources) await collect(source, [], entries);
  const bytes = entries.reduce((sum, { size }) => sum + (size ?? 0), 0);
  if (bytes > LIMITS.fileBytesMax)
    throw new Fault(
      ERROR_CODE.localFileInaccessible,
      `the files have ${formatBytes(bytes)}; the limit is ${formatBytes(LIMITS.fileBytesMax)}`,
    );
  async function* chunks(): AsyncGenerator<Uint8Array | string> {
    for (const { path, name, mode, size } of entries) {
      if (size === null) {
        // Windows reports no search permission on folders.
        yield `folder ${modeText(mode | ((mode & 0o444) >> 2))} 0 - ${name}/\n`;
        continue;
      }
      yield `file ${modeText(mode)} ${String(size)} ${await digestOf(createReadStream(path, { signal }))} ${name}/\n`;
      yield* createReadStream(path, { signal });
    }
    yield 'end\n';
  }
  await writeFile(to, chunks()).catch(unusable);
}

async function collect({ path, name }: Source, ancestors: readonly string[], entries: Entry[]): Promise<void> {
  if (entries.length >= LIMITS.putEntriesMax)
    throw new Fault(
      ERROR_CODE.localFileInaccessible,
      `more than ${String(LIMITS.putEntriesMax)} files and folders; put an archive instead`,
    );
  if (/\p{Cc}/u.test(name))
    throw new Fault(ERROR_CODE.localFileInaccessible, `${JSON.stringify(path)} has a control character in its name`);
  const stats = await stat(path).catch(unusable);
  if (!stats.isFile() && !stats.isDirectory())
    throw new Fault(ERROR_CODE.localFileInaccessible, `${path} is not a regular file`);
  entries.push({ path, name, mode: stats.mode, size: stats.isFile() ? stats.size : null });
  if (stats.isFile()) return;
  const real = await realpath(path);
  if (ancestors.includes(real))
    throw new Fault(ERROR_CODE.localFileInaccessible, `${path} links to a folder that contains it`);
  for (const child of (await readdir(path).catch(unusable)).sort())
    await collect({ path: join(path, child), name: `${name}/${child}` }, [...ancestors, real], entries);
}
