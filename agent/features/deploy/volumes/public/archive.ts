import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { mkdir, realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { TAR_OPTIONS } from './tar-options.ts';
import { refused } from './errors.ts';

const PROGRESS_MS = 5_000;

/**
 * Streams a local folder, or a single file under its own name, as a tar archive. Throws if something could not be read, or a file changed meanwhile, so that
 * the import is cancelled.
 */
export function archiveOf(path: string): AsyncGenerator<Uint8Array> {
  const file = existsSync(path) && statSync(path).isFile() ? basename(path) : undefined;
  return process.platform === 'linux' ? archiveWithOwners(path, file) : archiveWithoutOwners(path, file);
}

/**
 * Archives a folder on macOS or Windows. Their users do not exist in a container, so each file that everybody may read
 * is also made writable for everybody.
 */
async function* archiveWithoutOwners(folder: string, name = '.'): AsyncGenerator<Uint8Array> {
  const { packPath } = await import('#core/node/local-archive.ts');
  try {
    yield* packPath(folder, name, { mapMode: (mode) => ((mode & 0o004) === 0 ? mode : mode | 0o022) });
  } catch (error) {
    throw refused(printable(`cannot read all of ${folder}: ${messageOf(error)}`), 'Stop the program that uses it.');
  }
}

async function* archiveWithOwners(folder: string, file: string | undefined): AsyncGenerator<Uint8Array> {
  const members =
    file === undefined ? ['-C', folder, '.'] : ['--dereference', '--no-unquote', '-C', dirname(folder), `./${file}`];
  const tar = spawn('tar', [...TAR_OPTIONS, '-c', '-f', '-', ...members], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(tar, 'close').then(([code]: unknown[]) => code, messageOf);
  try {
    yield* tar.stdout as AsyncIterable<Uint8Array>;
    if ((await closed) !== 0)
      throw refused(
        printable(`GNU tar could not read all of ${folder}`),
        'Stop the program that uses the folder, and run this command as root.',
      );
  } finally {
    tar.kill();
  }
}

export async function* withProgress(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { output }: WorkContext,
  total: { bytes: number },
): AsyncGenerator<Uint8Array> {
  const timer = systemClock.every(PROGRESS_MS, () => output.note(`${formatBytes(total.bytes)} copied`)).unref();
  try {
    for await (const piece of source) {
      total.bytes += piece.length;
      yield piece;
    }
  } finally {
    clearInterval(timer);
  }
}

/** Unpacks an archive of the file or folder `path` into `folder`, and returns the unpacked entry's path. */
export async function extractEntry(archive: AsyncIterable<Uint8Array>, folder: string, path: string): Promise<string> {
  const entry = join(folder, path);
  if (process.platform === 'win32') {
    await mkdir(dirname(entry), { recursive: true });
    const [skipped] = await (await import('#core/node/local-archive.ts')).unpackTo(folder, archive, 0);
    if (skipped !== undefined) throw new Error(`${skipped} cannot be unpacked on Windows; get the other files by name`);
    return entry;
  }
  // The tar of macOS has these options too.
  const tar = spawn(
    'tar',
    ['-x', '--ignore-zeros', '--no-same-owner', '--no-same-permissions', '-f', '-', '-C', folder],
    { stdio: ['pipe', 'ignore', 'ignore'] },
  );
  await Promise.all([once(tar, 'close'), pipeline(archive, tar.stdin)]);
  if (tar.exitCode !== 0) throw new Error('tar could not unpack it; check the free space');
  if ((await realpath(dirname(entry))) !== dirname(entry)) throw new Error('its path contains a link');
  return entry;
}
