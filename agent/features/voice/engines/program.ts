/** Runs a speech program without root's rights and without leaving files behind. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, existsSync, fchmodSync, fstatSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mayBecomeOthers } from '#agent/platform/sandbox/this-machine.ts';
import { Fault } from '#core/errors/fault.ts';
import { literalWords } from '#core/node/systemd-words.ts';
import { errors } from '../common/errors.ts';
import { VOICE_LIMITS } from '../common/limits.ts';

const NOBODY = 65_534;

/** The program opens its result as `OUTPUT` and its inputs as `inputPath(index)`. */
export const OUTPUT = '/dev/fd/3';

export function inputPath(index: number): string {
  return `/dev/fd/${4 + index}`;
}

/** Returns what the program wrote to `OUTPUT` or to its standard output. */
export async function runProgram(program: string, args: readonly string[], inputs: readonly (string | Uint8Array)[], signal: AbortSignal): Promise<Buffer> {
  const isRoot = process.getuid?.() === 0;
  // The agent's own unit has no right to change the user.
  const needsUnit = isRoot && !mayBecomeOthers();
  const contents = inputs.map((input) => Buffer.from(input));
  const output = anonymousFile('');
  const files = [output, ...(needsUnit ? [Buffer.concat(contents)] : contents).map(anonymousFile)];
  const [command = '', ...words] = needsUnit ? asTransientUnit([program, ...args], contents) : [program, ...args];
  try {
    await new Promise<void>((resolve, reject) => {
      const child = spawn(command, words, {
        stdio: needsUnit ? [files[1], output, 'pipe'] : ['ignore', output, 'pipe', ...files],
        cwd: '/',
        env: { PATH: process.env['PATH'], LC_ALL: 'C.UTF-8' },
        timeout: VOICE_LIMITS.engineMsMax,
        killSignal: 'SIGKILL',
        signal,
        ...(isRoot && !needsUnit ? { uid: NOBODY, gid: NOBODY } : {}),
      });
      let log = '';
      const fail = (why: string): void => reject(new Fault(errors['RN-VOICE-004'], `${program} ${why}`));
      child.stderr?.on('data', (chunk: Buffer) => (log = (log + chunk.toString()).slice(-1_000)));
      child.on('error', (error) => fail(`did not run: ${error.message}`));
      child.on('close', (code) => (code === 0 ? resolve() : fail(code === null ? 'was stopped' : `ended with ${code}: ${log.trim().split('\n').at(-1)}`)));
    });
    const result = Buffer.alloc(fstatSync(output).size);
    readSync(output, result, 0, result.length, 0);
    return result;
  } finally {
    for (const file of files) closeSync(file);
  }
}

/** systemd passes on only the standard streams, so a shell splits standard input into files on a tmpfs that ends with the unit. */
function asTransientUnit(command: readonly string[], inputs: readonly Uint8Array[]): readonly string[] {
  const split = inputs.map(({ length }, index) => `head -c ${length} >/dev/shm/${index}; exec ${4 + index}</dev/shm/${index}`);
  const script = [...split, 'exec "$@" 3>&1'].join('; ');
  const properties = ['DynamicUser=yes', 'TemporaryFileSystem=/dev/shm:mode=1777', `RuntimeMaxSec=${VOICE_LIMITS.engineMsMax}ms`, 'LogLevelMax=notice'];
  const options = ['--quiet', '--pipe', '--wait', '--collect', '--description=roboNet speech engine', '--setenv=LC_ALL=C.UTF-8'];
  return ['systemd-run', ...options, ...properties.map((each) => `--property=${each}`), '--', ...literalWords(['/bin/sh', '-ec', script, 'sh', ...command])];
}

/** The programs need seekable files. These live in memory and lose their name before they hold data, so even a crash leaves no audio. */
function anonymousFile(content: string | Uint8Array): number {
  const path = join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), `robonet-${randomUUID()}`);
  const file = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  fchmodSync(file, 0o666);
  const bytes = Buffer.from(content);
  writeSync(file, bytes, 0, bytes.length, 0);
  return file;
}
