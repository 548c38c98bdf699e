/** Starts a confined command as a child process. */
import { type ChildProcessByStdio, execFile, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE } from '#core/time/time.ts';
import { inheritedDescriptorMask } from './descriptors.ts';
import { type Confined, PATH } from './sandbox.ts';
import { withWatchdog } from './watchdog.ts';

const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;

export interface Execution {
  readonly stdin: Writable | null;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves with the exit code once both outputs have been read to their end. Rejects if the program could not be started. */
  readonly exited: Promise<number | null>;
  /** Sends SIGTERM, then SIGKILL, to every process that the command started. */
  stop(): void;
}

export interface Spawned extends Execution {
  /** The process id, or 0 if the process did not start. */
  readonly pid: number;
  /** Describes how the process ended, such as "exited with code 1". Call it only after the exit. */
  describeExit(): string;
  killedBy(): NodeJS.Signals | null;
}

export function spawnConfined(confined: Confined, hasInput: boolean): Spawned {
  const { argv, diesWithParent = false } = confined;
  const [program = '', ...words] = diesWithParent ? ['/bin/sh', ...withWatchdog(argv)] : argv;
  const mask = inheritedDescriptorMask();
  let child: ChildProcessByStdio<Writable | null, Readable, Readable>;
  try {
    child = spawn(program, words, {
      cwd: confined.cwd,
      env: confined.environment,
      stdio: [
        hasInput ? 'pipe' : 'ignore',
        'pipe',
        'pipe',
        ...(diesWithParent ? ['pipe' as const, ...mask.slice(1)] : mask),
      ],
      detached: true,
    }) as typeof child;
  } catch (error) {
    confined.cleanUp();
    throw new Fault(ERROR_CODE.invalidTask, `the command cannot be started: ${messageOf(error)}`);
  }
  if (child.pid !== undefined) confined.started?.(child.pid);
  let hasExited = false;
  child.stdin?.on('error', () => undefined); // a command need not read all of its input
  const onExit = (): void => {
    hasExited = true;
    confined.cleanUp();
  };
  child.on('exit', (_code, signal) => {
    // Stopping the agent's unit also kills `systemd-run`. The command then runs, and can be stopped, until its outputs close.
    if (signal !== null && confined.outlivesLauncher === true) child.prependOnceListener('close', onExit);
    else onExit();
  });
  const exited = new Promise<number | null>((resolve, reject) => {
    child.on('close', resolve);
    child.on('error', (error) => {
      confined.cleanUp();
      reject(error);
    });
  });
  const stop = (): void => {
    if (child.pid !== undefined && !hasExited) confined.stop(child.pid);
  };
  const describeExit = (): string =>
    child.exitCode === null
      ? `was killed by ${String(child.signalCode)}`
      : `exited with code ${String(child.exitCode)}`;
  return {
    pid: child.pid ?? 0,
    stdin: child.stdin,
    stdout: child.stdout,
    stderr: child.stderr,
    exited,
    stop,
    describeExit,
    killedBy: () => child.signalCode,
  };
}

export interface ProgramOutput {
  /** The exit code, or null if the program did not start or was killed. `stderr` then has the cause. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program of this machine to its end, with the agent's own rights. A timeout of 0 is none. */
export function outputOf([program = '', ...words]: readonly string[], timeoutMs = MINUTE): Promise<ProgramOutput> {
  return new Promise((resolve) => {
    execFile(
      program,
      words,
      { cwd: '/', env: { PATH, LANG: 'C.UTF-8' }, timeout: timeoutMs, maxBuffer: OUTPUT_BYTES_MAX },
      (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : null;
        resolve({ code, stdout, stderr: code === null && stderr === '' ? (error?.message ?? '') : stderr });
      },
    );
  });
}
