/** What a command is given from here: files, then standard input. */
import { closeSync, constants, createReadStream, openSync, readSync, statSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { basename } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { TASK_LIMITS as LIMITS } from '#agent/features/tasks/limits.ts';
import type { GivenFile } from '#agent/features/tasks/task.ts';
import { Fault } from '#core/errors/fault.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { SECOND } from '#core/time/time.ts';

const START_MS_MAX = 30 * SECOND;

/** A file of this machine that goes with a command. */
export interface LocalFile extends GivenFile {
  readonly path: string;
}

/** `--file`: each must be there and have a name of its own, and all together are so large at most. */
export async function filesAt(paths: readonly string[]): Promise<readonly LocalFile[]> {
  const files = await Promise.all(paths.map(fileAt));
  const twice = files.find(({ name }, at) => files.findIndex((other) => other.name === name) !== at);
  if (twice !== undefined) throw new Fault('RN-TASK-003', `two files are called ${twice.name}; both would lie in the same folder`);
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  if (bytes > LIMITS.filesBytesMax)
    throw new Fault('RN-TASK-003', `the files have ${formatBytes(bytes)}; ${formatBytes(LIMITS.filesBytesMax)} go with a command`);
  return files;
}

async function fileAt(path: string): Promise<LocalFile> {
  try {
    await access(path, constants.R_OK);
    const { size, mode } = statSync(path);
    if (!statSync(path).isFile()) throw new Error('it is not a file');
    return { path, name: basename(path), bytes: size, isExecutable: (mode & 0o111) !== 0 };
  } catch (error) {
    throw new Fault('RN-TASK-003', `${path} cannot be given to a command: ${fileTrouble(error)}`);
  }
}

const FIRST_LINE_BYTES_MAX = 256;

/** How a script is run: what its first line names, and its own name. The folder of a command may hold nothing that is run by itself. */
export function interpreterOf(path: string): readonly string[] {
  const file = openSync(path, 'r');
  try {
    const head = Buffer.alloc(FIRST_LINE_BYTES_MAX);
    const [, line] = /^#!\s*(\S.*)/.exec(head.toString('utf8', 0, readSync(file, head, 0, head.length, 0))) ?? [];
    // As the kernel reads it: the program, and the rest as one word.
    const [, program = 'sh', word] = /^(\S+)\s*(.*?)\s*$/.exec(line ?? 'sh') ?? [];
    return [program, ...(word === undefined || word === '' ? [] : [word]), `./${basename(path)}`];
  } finally {
    closeSync(file);
  }
}

/** As the node that runs the command is told of them. */
export function given(files: readonly LocalFile[]): { readonly files?: readonly GivenFile[] } {
  return files.length === 0 ? {} : { files: files.map(({ name, bytes, isExecutable }) => ({ name, bytes, isExecutable })) };
}

/** Piece by piece, until everything is there or the command does not want more. `rest`: standard input, where it is wanted. */
export async function sendInput(client: AgentClient, task: string, files: readonly LocalFile[], rest: NodeJS.ReadableStream | null): Promise<void> {
  let offset = 0;
  const send = async (data: Buffer | null): Promise<void> => {
    while (!(await client.call('task-write', { task, offset, data: data === null ? null : data.toString('base64') }, { timeoutMs: START_MS_MAX })).taken);
    offset += data?.length ?? 0;
  };
  const sendAll = async (source: NodeJS.ReadableStream): Promise<void> => {
    for await (const part of source) {
      const bytes = Buffer.from(part as Buffer); // without an encoding a stream brings bytes
      for (let at = 0; at < bytes.length; at += LIMITS.inputPieceBytes) await send(bytes.subarray(at, at + LIMITS.inputPieceBytes));
    }
  };
  // What was added to a file meanwhile is not taken for the next one, nor the next one for what is missing of it.
  const sendFiles = async (): Promise<boolean> => {
    for (const { path, bytes } of files) {
      const end = offset + bytes;
      try {
        if (bytes > 0) await sendAll(createReadStream(path, { end: bytes - 1 }));
      } catch (error) {
        if (!(error instanceof Error && 'syscall' in error)) throw error; // else it is gone, or cannot be read any more
      }
      if (offset < end) return false;
    }
    return true;
  };
  try {
    // Input that ends within a file: the command does not begin, and names it.
    if ((await sendFiles()) && rest !== null) await sendAll(rest);
    await send(null);
  } catch (error) {
    // The end of the command says what there is to say.
    if (!(error instanceof Error)) throw error;
  }
}
