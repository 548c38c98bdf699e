import { Mutex } from 'async-mutex';
import { open, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { LogCalls } from './calls.ts';

export function linuxLogs(): LogCalls {
  // A hung disk must not take all the threads with which the agent also writes its own state.
  const queue = new Mutex();
  return {
    readLog: (path) => queue.runExclusive(() => read(path).catch(emptyIfAbsent)),
    writeLog: (path, offset, bytes) => queue.runExclusive(() => write(path, offset, bytes)),
    deleteLog: (path) => queue.runExclusive(() => rm(path, { force: true })),
  };
}

function emptyIfAbsent(error: NodeJS.ErrnoException): Buffer {
  if (error.code !== 'ENOENT') throw error;
  return Buffer.alloc(0);
}

async function read(path: string): Promise<Buffer> {
  const file = await open(path);
  try {
    // An earlier agent may have ended between its write and its sync.
    await file.datasync();
    return await file.readFile();
  } finally {
    await file.close();
  }
}

async function write(path: string, offset: number, bytes: Uint8Array): Promise<void> {
  const file = await open(path, offset === 0 ? 'w' : 'r+', 0o600);
  try {
    if ((await file.stat()).size < offset) throw new Error(`${path} has lost records`);
    const { bytesWritten } = await file.write(bytes, 0, bytes.length, offset);
    if (bytesWritten < bytes.length) throw new Error(`the disk of ${path} is full`);
    await file.datasync();
  } finally {
    await file.close();
  }
  if (offset > 0) return;
  const folder = await open(dirname(path));
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
