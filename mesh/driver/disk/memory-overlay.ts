/** Disk calls that read the real files and keep every change in memory, for looking at a state folder that cannot be written. */
import * as fs from 'node:fs';
import type { DiskCalls, FileStat } from '#core/node/disk.ts';

interface File {
  bytes: Uint8Array;
}

export function createMemoryOverlay(): DiskCalls {
  /** The contents of each file that was accessed, by path; null for a file that is missing or was removed. */
  const files = new Map<string, File | null>();
  const open = new Map<number, File>();
  let descriptors = 0;

  const find = (path: string): File | null => {
    if (!files.has(path))
      files.set(
        path,
        fs.lstatSync(path, { throwIfNoEntry: false })?.isFile() === true ? { bytes: fs.readFileSync(path) } : null,
      );
    return files.get(path) ?? null;
  };
  const existing = (path: string): File => find(path) ?? fail('ENOENT');
  const opened = (descriptor: number): File => open.get(descriptor) ?? fail('EBADF');
  const statOf = ({ bytes }: File): FileStat => ({
    size: bytes.length,
    mtimeMs: 0,
    isFile: () => true,
    isDirectory: () => false,
  });

  return {
    openSync(path, flags) {
      const isFolder = (flags & fs.constants.O_DIRECTORY) !== 0;
      if ((flags & fs.constants.O_CREAT) !== 0 && find(path) === null) files.set(path, { bytes: new Uint8Array(0) });
      descriptors += 1;
      open.set(descriptors, isFolder ? { bytes: new Uint8Array(0) } : existing(path));
      return descriptors;
    },
    closeSync: (descriptor) => void open.delete(descriptor),
    readSync(descriptor, buffer, offset, length, position) {
      const part = opened(descriptor).bytes.subarray(position, position + length);
      buffer.set(part, offset);
      return part.length;
    },
    writeSync(descriptor, buffer, offset, length, position) {
      const file = opened(descriptor);
      const at = position ?? file.bytes.length;
      const bytes = new Uint8Array(Math.max(file.bytes.length, at + length));
      bytes.set(file.bytes);
      bytes.set(buffer.subarray(offset, offset + length), at);
      file.bytes = bytes;
      return length;
    },
    fstatSync: (descriptor) => statOf(opened(descriptor)),
    lstatSync(path, options) {
      const file = files.get(path);
      if (file === undefined) return fs.lstatSync(path, options);
      return file === null ? undefined : statOf(file);
    },
    fsyncSync: () => undefined,
    fdatasyncSync: () => undefined,
    ftruncateSync: (descriptor, length) => {
      opened(descriptor).bytes = opened(descriptor).bytes.subarray(0, length);
    },
    renameSync: (path, newPath) => void files.set(newPath, existing(path)).set(path, null),
    linkSync: (path, newPath) => void files.set(newPath, find(newPath) === null ? existing(path) : fail('EEXIST')),
    unlinkSync: (path) => void files.set(path, null),
    mkdirSync: () => undefined,
    readdirSync: (path) => fs.readdirSync(path),
  };
}

function fail(code: string): never {
  throw Object.assign(new Error(code), { code });
}
