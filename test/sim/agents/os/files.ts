/** Gives each machine its own root folder, and keeps what a power cut needs to undo unsynced writes. */
import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Rng } from '#core/random/random.ts';
import { currentProcess, type Host, runningProcess, systemError } from './processes.ts';
import { wallNow } from './time.ts';

/** All machines see the same files here: the owner's keys, projects and backup disk. They are always durable. */
export const SHARED_FOLDER = '/home/owner';
const PROJECT = resolve(import.meta.dirname, '../../../..');
/** Of every file system. A scenario that changes it must put it back. */
export const SPACE = { type: 0xef53, bsize: 4_096, blocks: 8e6, bfree: 5e6, bavail: 5e6, files: 2e6, ffree: 1e6 };
const TAKE_PATH =
  'access appendFile chmod chown exists lchown lstat lutimes mkdir mkdtemp open opendir readFile readdir readlink realpath rm rmdir stat statfs truncate unlink utimes writeFile';
const TAKE_TWO_PATHS = 'copyFile cp link rename';
const TAKE_DESCRIPTOR = 'close fchmod fdatasync fstat fsync ftruncate futimes read write writev';
export const FILE_CALLS = `${TAKE_PATH} ${TAKE_TWO_PATHS} ${TAKE_DESCRIPTOR} symlink`.split(' ');

const real = { ...fs };
/** Node's own functions call each other. Only the outermost call is the program's. */
let isInsideCall = false;

interface OpenFile {
  readonly path: string;
  readonly close: () => void;
}

interface UnsyncedFile {
  readonly host: Host;
  readonly descriptor: number;
  readonly durable: Buffer;
}

const openFiles = new Map<number, OpenFile>();
/** Both by inode. */
const unsynced = new Map<number, UnsyncedFile>();
const modifiedAt = new Map<number, number>();

function unpatched<Result>(work: () => Result): Result {
  const wasInside = isInsideCall;
  isInsideCall = true;
  try {
    return work();
  } finally {
    isInsideCall = wasInside;
  }
}

/** A URL or a path of the project names a source file, which belongs to no machine. */
export function realPathOf<Path>({ root }: Host, path: Path): Path | string {
  if (typeof path !== 'string' || path.startsWith(`${PROJECT}/`) || path.startsWith(dirname(root))) return path;
  if (path === process.execPath || path.startsWith('/proc/self/fd/')) return path;
  const absolute = resolve(path);
  return (absolute.startsWith(dirname(SHARED_FOLDER)) ? dirname(root) : root) + absolute;
}

const withoutRoot = ({ root }: Host, text: string): string => text.replaceAll(root, '').replaceAll(dirname(root), '');

function beforeWrite(descriptor: number): void {
  const { host } = currentProcess();
  const { ino } = real.fstatSync(descriptor);
  modifiedAt.set(ino, wallNow());
  if (unsynced.has(ino) || !openFiles.get(descriptor)?.path.startsWith(`${host.root}/var/`)) return;
  const own = real.openSync(`/proc/self/fd/${descriptor}`, 'r+');
  unsynced.set(ino, { host, descriptor: own, durable: real.readFileSync(own) });
}

function markDurable(inode: number): void {
  const file = unsynced.get(inode);
  if (file !== undefined) real.closeSync(file.descriptor);
  unsynced.delete(inode);
}

/** Without `rng`, everything reaches the disk, as in a shutdown. With it, most files return to their last sync. */
export function endUnsyncedWrites(host: Host, rng?: Rng): void {
  unpatched(() => {
    for (const [inode, { host: owner, descriptor, durable }] of unsynced) {
      if (owner !== host) continue;
      if (rng !== undefined && rng.next() < 0.8) {
        real.ftruncateSync(descriptor, durable.length);
        real.writeSync(descriptor, durable, 0, durable.length, 0);
      }
      markDurable(inode);
    }
  });
}

function open(path: string, flags: fs.OpenMode = 'r', mode?: fs.Mode): number {
  const { resources } = currentProcess();
  const descriptor = real.openSync(path, flags, mode);
  const close = (): void => {
    openFiles.delete(descriptor);
    resources.delete(close);
    real.closeSync(descriptor);
  };
  openFiles.set(descriptor, { path: String(path), close });
  resources.add(close);
  return descriptor;
}

function close(descriptor: number): void {
  const file = openFiles.get(descriptor);
  if (file === undefined) throw systemError('EBADF', 'close');
  file.close();
}

const sync = (descriptor: number): void => markDurable(real.fstatSync(descriptor).ino);

const writeWhole = (flag: string) => (file, content, options) => {
  const descriptor = typeof file === 'number' ? file : open(file, options?.flag ?? flag, options?.mode);
  beforeWrite(descriptor);
  real.writeFileSync(descriptor, content, typeof options === 'string' ? options : options?.encoding);
  if (options?.flush === true) sync(descriptor);
  if (descriptor !== file) close(descriptor);
};

const write =
  (call) =>
  (descriptor: number, ...input) => {
    beforeWrite(descriptor);
    return call(descriptor, ...input);
  };

const stat =
  (call) =>
  (...input) => {
    const found = call(...input);
    if (found === undefined) return found;
    const at = modifiedAt.get(Number(found.ino)) ?? 0;
    const isOnOtherDisk = /\/mnt\/[^/]/.test(String(input[0]));
    if (isOnOtherDisk) found.dev += typeof found.dev === 'bigint' ? 1n : 1;
    return Object.assign(found, { uid: 0, mtimeMs: at, ctimeMs: at, atimeMs: at, birthtimeMs: at });
  };

const REPLACED = {
  open,
  close,
  fsync: sync,
  fdatasync: sync,
  write: write(real.writeSync),
  writev: write(real.writevSync),
  ftruncate: write(real.ftruncateSync),
  writeFile: writeWhole('w'),
  appendFile: writeWhole('a'),
  stat: stat(real.statSync),
  lstat: stat(real.lstatSync),
  fstat: stat(real.fstatSync),
  statfs: (path: string) => real.statSync(path) && SPACE,
};

function patchCall(name: string): void {
  const original = real[`${name}Sync`];
  const call = REPLACED[name] ?? original;
  const pathIndexes = name === 'symlink' ? [1] : TAKE_TWO_PATHS.split(' ').includes(name) ? [0, 1] : [0];
  const returnsPath = ['mkdir', 'mkdtemp', 'realpath'].includes(name);
  fs[`${name}Sync`] = (...input) => {
    const caller = runningProcess();
    const isOutput = input[0] === 1 || input[0] === 2;
    if (isInsideCall || isOutput || caller === undefined) return original(...input);
    if (caller.isKilled) throw systemError('ESRCH', name);
    for (const index of pathIndexes) input[index] = realPathOf(caller.host, input[index]);
    try {
      const result = unpatched(() => call(...input));
      return returnsPath && result !== undefined ? withoutRoot(caller.host, result) || '/' : result;
    } catch (error) {
      error.message = withoutRoot(caller.host, error.message);
      error.path &&= withoutRoot(caller.host, error.path);
      throw error;
    }
  };
}

export function forgetFiles(): void {
  for (const inode of unsynced.keys()) markDurable(inode);
  modifiedAt.clear();
}

export function installFiles(): void {
  for (const name of FILE_CALLS) patchCall(name);
  process.cwd = () => SHARED_FOLDER;
}
