/** Shell scripts that need root's capabilities. */
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { releaseIfHandedOver } from '#core/node/block-pool.ts';
import { rootShells } from './root-shell.ts';
import { startRootUnit } from './root-unit.ts';

const COMPLETE = 'complete';

export interface RootScript {
  /** The script, which runs with `sh -eu`. Its last lines on standard error become the message of a failure. */
  readonly script: string;
  readonly words: readonly string[];
  readonly input?: AsyncIterable<Uint8Array>;
  /**
   * The only folder that the script may write; it also gets no network. Set it for a script that reads untrusted input.
   */
  readonly confinedTo?: string;
}

/**
 * Runs a script as root and yields its output. Throws if the script or its input fails; leaving the loop stops the
 * script.
 */
export function streamAsRoot({ script, words, input, confinedTo }: RootScript): AsyncGenerator<Uint8Array> {
  const command = ['/bin/sh', '-euc', script, 'sh', ...words];
  return input === undefined && confinedTo === undefined
    ? rootShells.stream(command)
    : streamInOwnUnit(command, input, confinedTo);
}

async function* streamInOwnUnit(
  command: readonly string[],
  input: RootScript['input'],
  confinedTo: string | undefined,
): AsyncGenerator<Uint8Array> {
  const { child, ended } = await startRootUnit(command, confinedTo);
  let inputFailure: { readonly error: unknown } | undefined;
  const fed = feed(child.stdin, input).catch((error: unknown) => {
    inputFailure = { error };
  });
  let isRead = false;
  try {
    yield* child.stdout as AsyncIterable<Uint8Array>;
    isRead = true;
  } finally {
    if (!isRead) child.stop();
    await ended;
  }
  const error = await ended;
  if (error === undefined) await fed;
  // Input that broke off is the cause of whatever the script then reports.
  if (inputFailure !== undefined) throw inputFailure.error;
  if (error !== undefined) throw error;
}

export async function runAsRoot(script: RootScript): Promise<string> {
  return Buffer.concat(await Array.fromAsync(streamAsRoot(script))).toString();
}

/**
 * Runs a long copy script as root, and returns its output. The script's mounts are private and end with it, and its
 * unwritten data is bounded.
 */
export async function runWithOwnMounts(
  script: string,
  words: readonly string[],
  signal?: AbortSignal,
): Promise<string> {
  const whole = `(\n${script}\n)\nprintf ${COMPLETE}`;
  const command = ['unshare', '--mount', '--propagation=slave', '/bin/sh', '-euc', whole, 'sh', ...words];
  const { child, ended } = await startRootUnit(command, undefined, ['IOWeight=10', 'MemoryHigh=256M']);
  const stop = (): void => child.stop();
  signal?.addEventListener('abort', stop);
  if (signal?.aborted === true) stop();
  child.stdin?.end();
  const [output, error] = await Promise.all([text(child.stdout), ended]);
  signal?.removeEventListener('abort', stop);
  signal?.throwIfAborted();
  if (error !== undefined) throw error;
  // systemd counts an end by SIGTERM as a success.
  if (!output.endsWith(COMPLETE)) throw new Error('a script was interrupted');
  return output.slice(0, -COMPLETE.length);
}

async function feed(stdin: Writable | null, input: RootScript['input']): Promise<void> {
  if (stdin === null) return;
  try {
    for await (const piece of input ?? []) {
      if (stdin.destroyed) return;
      await new Promise((resolve) => stdin.write(piece, resolve)); // the exit code tells of a failure
      releaseIfHandedOver(piece);
    }
  } finally {
    stdin.end();
  }
}
