/** Writes a download to a local file, whole or not at all. */
import { hash } from 'node:crypto';
import { type Stats, writeFileSync } from 'node:fs';
import { type FileHandle, lstat, open, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { ignoreUnsupported } from '#core/node/local-path.ts';
import { HAS_LOCKS, waitForLock } from '#core/node/process-lock.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';

/** Written data is synced to disk after this many bytes, so that the sync at the end of the download is short. */
const SYNC_BYTES = 32 * 1024 * 1024;

interface Target {
  readonly path: string;
  /** The source file's mode. A newly created file takes its execute bits from this mode. */
  readonly mode: number;
  readonly signal: AbortSignal;
}

type Fill = (write: (chunk: Uint8Array) => void) => Promise<void>;

/**
 * Writes the chunks from `fill` to a temporary file and renames it into place. An existing file keeps its owner and
 * mode. A symbolic link is replaced, not followed, so that a name chosen by a remote node cannot lead elsewhere.
 */
export async function writeLocalFile(target: Target, fill: Fill): Promise<void> {
  const { path, signal } = target;
  try {
    const { dev, ino } = await stat(dirname(path), { bigint: true });
    // The temporary name is stable, so the next attempt removes what a killed attempt has left. On a system without
    // locks it includes the process id, because two commands must not share the name.
    const id = hash('sha256', `${basename(path)}/${HAS_LOCKS ? '' : process.pid}`).slice(0, 32);
    const release = await waitForLock(`download-${dev}-${ino}-${id}`, signal);
    await writeThrough(join(dirname(path), `.robonet-${id}.part`), target, fill).finally(release);
  } catch (error) {
    const { syscall, code } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    const why = code === 'EACCES' ? 'this user may not write there' : fileTrouble(error);
    throw new Fault(ERROR_CODE.localFileInaccessible, `${path}: ${why}`, { cause: error });
  }
}

export function notRegular(path: string): Fault {
  return new Fault(ERROR_CODE.localFileInaccessible, `${path} is not a regular file`, {
    next: 'Choose another path, or - for standard output.',
  });
}

async function writeThrough(partial: string, { path, mode }: Target, fill: Fill): Promise<void> {
  const replaced = await existingFile(path);
  await rm(partial, { force: true });
  const file = await open(partial, 'wx', 0o600);
  try {
    await writeAll(file, fill);
    if (replaced !== undefined) await file.chown(replaced.uid, replaced.gid).catch(ignoreUnsupported);
    const permissions = replaced === undefined ? (0o666 | (mode & 0o111)) & ~process.umask() : replaced.mode & 0o777;
    await file.chmod(permissions).catch(ignoreUnsupported);
    await file.sync();
    await rename(partial, path);
  } finally {
    await file.close();
    await rm(partial, { force: true });
  }
}

/**
 * Returns the stats of the regular file at `path`, or undefined if the path is missing or a symbolic link. Throws for a
 * device, a pipe or a folder, which a rename would destroy.
 */
async function existingFile(path: string): Promise<Stats | undefined> {
  const found = await lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  if (found === undefined || found.isSymbolicLink()) return undefined;
  if (!found.isFile()) throw notRegular(path);
  return found;
}

async function writeAll(file: FileHandle, fill: Fill): Promise<void> {
  let unsyncedBytes = 0;
  let syncing: Promise<void> = Promise.resolve();
  await fill((chunk) => {
    writeFileSync(file.fd, chunk);
    unsyncedBytes += chunk.length;
    if (unsyncedBytes < SYNC_BYTES) return;
    unsyncedBytes = 0;
    syncing = syncing.then(() => file.datasync());
    syncing.catch(() => undefined); // awaited below
  });
  await syncing;
}
