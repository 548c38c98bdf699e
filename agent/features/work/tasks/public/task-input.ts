/** Sends a task its input: files, then standard input. */
import { closeSync, constants, createReadStream, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { basename } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import type { GivenFile } from './task.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';

/** A local file that is sent with a command. */
export interface LocalFile extends GivenFile {
  readonly path: string;
}

/**
 * Returns the local files named with `--file`, after checking that they exist, have distinct names and fit the size
 * limit.
 */
export async function filesAt(paths: readonly string[]): Promise<readonly LocalFile[]> {
  const files = await Promise.all(paths.map(fileAt));
  const twice = files.find(({ name }, at) => files.findIndex((other) => other.name === name) !== at);
  if (twice !== undefined)
    throw new Fault(ERROR_CODE.invalidTask, `two files are called ${twice.name}, and both would be in the same folder`);
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  if (bytes > LIMITS.filesBytesMax)
    throw new Fault(
      ERROR_CODE.invalidTask,
      `the files total ${formatBytes(bytes)}; the limit for one command is ${formatBytes(LIMITS.filesBytesMax)}`,
    );
  return files;
}

async function fileAt(path: string): Promise<LocalFile> {
  try {
    await access(path, constants.R_OK);
    const { size, mode } = statSync(path);
    if (!statSync(path).isFile()) throw new Error('it is not a file');
    if (size === 0 && firstBytesOf(path).length > 0) throw new Error('it does not report its size; send a copy of it');
    return { path, name: basename(path), bytes: size, isExecutable: (mode & 0o111) !== 0 };
  } catch (error) {
    throw new Fault(ERROR_CODE.invalidTask, `${path} cannot be sent with the command: ${fileTrouble(error)}`);
  }
}

const FIRST_LINE_BYTES_MAX = 256;

function firstBytesOf(path: string): Buffer {
  const file = openSync(path, 'r');
  try {
    const head = Buffer.alloc(FIRST_LINE_BYTES_MAX);
    return head.subarray(0, readSync(file, head, 0, head.length, 0));
  } finally {
    closeSync(file);
  }
}

/** The command that runs a script: the interpreter from its first line, then its name. The task's folder may forbid direct execution. */
export function interpreterOf(path: string): readonly string[] {
  const [, line] = /^#!\s*(\S.*)/.exec(firstBytesOf(path).toString()) ?? [];
  // The line is split as the kernel splits it: the program, and the rest as one argument.
  const [, program = 'sh', word] = /^(\S+)\s*(.*?)\s*$/.exec(line ?? 'sh') ?? [];
  return [program, ...(word === undefined || word === '' ? [] : [word]), `./${basename(path)}`];
}

/** The file list for the task order. */
export function given(files: readonly LocalFile[]): { readonly files?: readonly GivenFile[] } {
  return files.length === 0
    ? {}
    : { files: files.map(({ name, bytes, isExecutable }) => ({ name, bytes, isExecutable })) };
}

/**
 * Returns whether a stream is /dev/null, as standard input is under cron or systemd. Such input need not be forwarded,
 * because a task without input reads the same.
 */
export function isNullDevice({ fd }: { readonly fd?: number }): boolean {
  const stats = fd === undefined || process.platform === 'win32' ? undefined : fstatSync(fd);
  return stats?.isCharacterDevice() === true && stats.rdev === statSync('/dev/null').rdev;
}

/** Sends the files and then `rest`, until all is sent or the command stops reading. */
export async function sendInput(
  client: AgentClient,
  task: string,
  files: readonly LocalFile[],
  rest: AsyncIterable<Uint8Array> | null,
  complain: (text: string) => void,
): Promise<void> {
  try {
    await client.call('tasks.input', { task }, { body: inputOf(files, rest) });
  } catch (error) {
    // A lost node or agent is reported in the task's outcome. After a local read error the task is cancelled, because
    // it would wait for input until its timeout.
    if (!isFault(error, ERROR_CODE.invalidTask)) return;
    complain(error.message);
    await client.call('task-cancel', { task }).catch(() => undefined);
  }
}

/**
 * Yields exactly the announced bytes of each file, and then `rest`. If a file is missing or shorter, the input ends
 * there and the command does not start.
 */
async function* inputOf(
  files: readonly LocalFile[],
  rest: AsyncIterable<Uint8Array> | null,
): AsyncGenerator<Uint8Array> {
  for (const { path, bytes } of files.filter((file) => file.bytes > 0)) {
    const source = createReadStream(path, { end: bytes - 1, highWaterMark: LIMITS.pieceBytesLocal });
    try {
      yield* source;
    } catch (error) {
      if (!(error instanceof Error && 'syscall' in error)) throw error;
    }
    if (source.bytesRead < bytes) return;
  }
  try {
    if (rest !== null) yield* rest;
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    throw new Fault(ERROR_CODE.invalidTask, `standard input cannot be forwarded: ${fileTrouble(error)}`, {
      cause: error,
    });
  }
}
