/** Runs a program that turns input files into one output, without root's rights and without writing them to a disk. It needs no agent. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, existsSync, fchmodSync, fstatSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SANDBOX_LIMITS } from '../sandbox/limits.ts';
import { memoryOf } from '../sandbox/sandbox.ts';
import { systemdRun } from '../sandbox/systemd-run.ts';
import { ISOLATION } from '../sandbox/systemd-unit.ts';
import { mayBecomeOthers } from '../sandbox/this-machine.ts';

const NOBODY = 65_534;

/** The path to which the program writes its result. It reads its inputs from `inputPath(index)`. */
export const OUTPUT = '/dev/fd/3';

export function inputPath(index: number): string {
  return `/dev/fd/${4 + index}`;
}

interface Filter {
  readonly command: readonly string[];
  readonly inputs: readonly (string | Uint8Array)[];
  readonly timeoutMs: number;
}

/** Returns what the program wrote to `OUTPUT` or to its standard output. An error's message says how the program failed. */
export async function runFilter({ command, inputs, timeoutMs }: Filter, signal: AbortSignal): Promise<Buffer> {
  const isRoot = process.getuid?.() === 0;
  // The agent's own unit has no right to change the user.
  const needsUnit = isRoot && !mayBecomeOthers();
  const contents = inputs.map((input) => Buffer.from(input));
  const output = anonymousFile('');
  const files = [output, ...(needsUnit ? [Buffer.concat(contents)] : contents).map(anonymousFile)];
  const [program = '', ...words] = needsUnit ? asTransientUnit(command, contents, timeoutMs) : command;
  try {
    await new Promise<void>((resolve, reject) => {
      const child = spawn(program, words, {
        stdio: needsUnit ? [files[1], output, 'pipe'] : ['ignore', output, 'pipe', ...files],
        cwd: '/',
        env: { PATH: process.env['PATH'], LC_ALL: 'C.UTF-8' },
        timeout: timeoutMs,
        killSignal: 'SIGKILL',
        signal,
        ...(isRoot && !needsUnit ? { uid: NOBODY, gid: NOBODY } : {}),
      });
      let log = '';
      const fail = (why: string): void => reject(new Error(`${command[0] ?? ''} ${why}`));
      child.stderr?.on('data', (chunk: Buffer) => {
        log = (log + chunk.toString()).slice(-1_000);
      });
      child.on('error', (error) => fail(`did not run: ${error.message}`));
      child.on('close', (code) =>
        code === 0
          ? resolve()
          : fail(code === null ? 'was stopped' : `ended with ${code}: ${log.trim().split('\n').at(-1)}`),
      );
    });
    const result = Buffer.alloc(fstatSync(output).size);
    readSync(output, result, 0, result.length, 0);
    return result;
  } finally {
    for (const file of files) closeSync(file);
  }
}

/**
 * Returns a command line that runs the program as a systemd unit. systemd passes on only the standard streams, so a
 * shell splits standard input into files on a tmpfs that ends with the unit.
 */
function asTransientUnit(
  command: readonly string[],
  inputs: readonly Uint8Array[],
  timeoutMs: number,
): readonly string[] {
  const split = inputs.map(
    ({ length }, index) => `head -c ${length} >/dev/shm/${index}; exec ${4 + index}</dev/shm/${index}`,
  );
  const script = [...split, 'exec "$@" 3>&1'].join('; ');
  const properties = [
    ...ISOLATION,
    'TemporaryFileSystem=/dev/shm:mode=1777',
    `MemoryMax=${memoryOf({ memoryBytes: null })}`,
    `TasksMax=${SANDBOX_LIMITS.processesMax}`,
    'LimitCORE=0',
    `RuntimeMaxSec=${timeoutMs}ms`,
    'LogLevelMax=notice',
  ];
  const words = ['/bin/sh', '-ec', script, 'sh', ...command];
  return systemdRun({
    description: `roboNet ${command[0] ?? ''}`,
    mode: 'attached',
    properties,
    variables: { LC_ALL: 'C.UTF-8' },
    command: words,
  });
}

/**
 * Returns the descriptor of a seekable in-memory file with this content. It is unlinked before it holds data, so even a
 * crash leaves nothing.
 */
function anonymousFile(content: string | Uint8Array): number {
  const path = join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), `robonet-${randomUUID()}`);
  const file = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  fchmodSync(file, 0o666);
  const bytes = Buffer.from(content);
  writeSync(file, bytes, 0, bytes.length, 0);
  return file;
}
