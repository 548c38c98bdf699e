/** Shell scripts that need root's capabilities, which the agent's unit lacks. Under systemd each is a unit of its own. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { spawnConfined } from '../sandbox/execution.ts';
import { SANDBOX_LIMITS } from '../sandbox/limits.ts';
import { inProcessGroup } from '../sandbox/process-group.ts';
import { PATH } from '../sandbox/sandbox.ts';
import { killLeftovers } from '../sandbox/systemd-run.ts';
import { attachedUnit } from '../sandbox/systemd-sandbox.ts';

const ERROR_CHARACTERS_MAX = 500;

export interface RootScript {
  /** Runs with `sh -eu`. Its last lines on standard error become the message of a failure. */
  readonly script: string;
  readonly words: readonly string[];
  readonly input?: AsyncIterable<Uint8Array>;
  /** For a script that reads untrusted input: it gets no network, and can write only this folder. */
  readonly confinedTo?: string;
}

/** A script of an earlier agent may still be copying into a folder that the next one uses. */
let leftoversKilled: Promise<void> | undefined;

export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

/** Yields the output. Throws if the script or its input fails; leaving the loop stops the script. */
export async function* streamAsRoot({ script, words, input, confinedTo }: RootScript): AsyncGenerator<Uint8Array> {
  if (hasSystemd())
    await (leftoversKilled ??= killLeftovers('robonet-root-*.service')).catch((error: unknown) => {
      leftoversKilled = undefined;
      throw error;
    });
  const command = ['/bin/sh', '-euc', script, 'sh', ...words];
  const confinement = confinedTo === undefined ? [] : ['ProtectSystem=strict', `ReadWritePaths="${confinedTo}"`, 'RestrictAddressFamilies=AF_UNIX'];
  // Without default dependencies it can also start during a shutdown.
  const properties = ['DefaultDependencies=no', 'LogLevelMax=notice', ...confinement];
  const name = `robonet-root-${randomBytes(8).toString('hex')}.service`;
  const child = spawnConfined(
    hasSystemd()
      ? attachedUnit({ name, description: 'roboNet storage', properties, command }, undefined)
      : inProcessGroup({ argv: command, cwd: '/', environment: { PATH, LANG: 'C.UTF-8' } }, SANDBOX_LIMITS.graceMs),
    input !== undefined,
  );
  let complaint = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (complaint = (complaint + text).slice(-ERROR_CHARACTERS_MAX)));
  const exited = child.exited.catch((error: unknown) => void (complaint = String(error)));
  const feed = async (): Promise<void> => {
    const { stdin } = child;
    if (stdin === null || input === undefined) return;
    try {
      for await (const piece of input) {
        if (stdin.destroyed) return;
        await new Promise((resolve) => stdin.write(piece, resolve)); // the exit code tells of a failure
      }
    } finally {
      stdin.end();
    }
  };
  const fed = feed().then(
    () => undefined,
    (error: unknown) => ({ error }),
  );
  let isRead = false;
  try {
    yield* child.stdout as AsyncIterable<Uint8Array>;
    isRead = true;
  } finally {
    if (!isRead) child.stop();
    await exited;
  }
  if ((await exited) !== 0) throw new Error(complaint.trim().replaceAll('\n', '; ') || `a script ${child.describeExit()}`);
  const failure = await fed;
  if (failure !== undefined) throw failure.error;
}

export async function runAsRoot(script: RootScript): Promise<string> {
  return Buffer.concat(await Array.fromAsync(streamAsRoot(script))).toString();
}
