/** What the two kinds of plugin, JavaScript and executable, have in common. */
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { type Tier, TIERS } from '../model/tiers.ts';

export const KILLED = 137;
const ABORTED = 134;

export interface SkillCall {
  readonly args: readonly string[];
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly signal: AbortSignal;
}

/** One version of a plugin, ready for calls. */
export interface Runtime {
  /** Runs one of the plugin's skills, and resolves with its exit code. */
  runSkill(name: string, call: SkillCall): Promise<number>;
  query(name: string, signal: AbortSignal): Promise<unknown>;
  /** Stops the plugin, and ends the calls in progress. */
  stop(): Promise<void>;
}

/** Runs a function as a task. An error becomes exit code 1 and a line on standard error. */
export function asExecution(
  args: readonly string[],
  hasInput: boolean,
  run: (call: SkillCall) => Promise<number>,
): Execution {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const stopping = new AbortController();
  if (!hasInput) stdin.end();
  const exited = run({ args, stdin, stdout, stderr, signal: stopping.signal })
    .catch((error: unknown) => {
      if (!stopping.signal.aborted) stderr.write(`${messageOf(error)}\n`);
      return EXIT.failed;
    })
    .then(async (code) => {
      stdin.destroy();
      await Promise.all([finished(stdout.end()), finished(stderr.end())]);
      return code;
    });
  return {
    stdin: hasInput ? stdin.on('error', () => undefined) : null,
    stdout,
    stderr,
    exited,
    stop: () => stopping.abort(),
  };
}

/** Connects a process to a call, and resolves with its exit code. */
export async function attach(
  child: Execution,
  { stdin, stdout, stderr, signal }: Omit<SkillCall, 'args'>,
): Promise<number> {
  const stop = (): void => child.stop();
  if (signal.aborted) stop();
  signal.addEventListener('abort', stop);
  if (child.stdin !== null) stdin.pipe(child.stdin);
  child.stdout.pipe(stdout, { end: false });
  child.stderr.pipe(stderr, { end: false });
  try {
    return (await child.exited) ?? KILLED;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

export function describeExit(code: number | null, tier: Tier): string {
  if (code === null || code === KILLED)
    return `it was killed at its memory limit of ${formatBytes(TIERS[tier].memoryBytes)}`;
  if (code === ABORTED) return 'it aborted, usually for lack of memory';
  return `it exited with code ${String(code)}`;
}

/**
 * Returns a factory of writable streams that share one limit: together they pass on at most `bytesMax` bytes, and
 * further output calls `onExceeded`.
 */
export function outputLimit(bytesMax: number, onExceeded: () => void): (take: (chunk: Buffer) => void) => Writable {
  let room = bytesMax;
  return (take) =>
    new PassThrough().on('data', (chunk: Buffer) => {
      if (room > 0) take(chunk.subarray(0, room));
      room -= chunk.length;
      if (room < 0) onExceeded();
    });
}
