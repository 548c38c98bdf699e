/** Root shells that run one command after another, because starting a unit takes more CPU time than most commands do. */
import { Mutex } from 'async-mutex';
import { randomBytes } from 'node:crypto';
import { systemClock } from '../time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import { quoted } from './container-arguments.ts';
import { type RootUnit, scriptError, startRootUnit } from './root-unit.ts';

/** How long an idle root shell is kept. It is longer than the time between two snapshots of a busy volume. */
const IDLE_MS = 5 * SECOND;
/** The longest that a command waits for a busy shell, once it is the next to get one. */
const WAIT_MS_MAX = SECOND;

/**
 * Returns the shell line that runs a command and prints `MARK output MARK code stderr MARK`. The mark is random, so no
 * output can contain it. The braces keep the shell from running the first part of a line whose writer was killed.
 */
const lineFor = (command: readonly string[], mark: string): string =>
  `{ printf ${mark}; stderr=$(${quoted(command)} 2>&1 >&3 3>&- </dev/null); printf '${mark}%s %s${mark}' $? "$stderr"; } 3>&1\n`;

class ShellEnded extends Error {}

class RootShell {
  timer: NodeJS.Timeout | undefined;
  readonly #unit: RootUnit;
  readonly #output: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);

  constructor(unit: RootUnit) {
    this.#unit = unit;
    this.#output = unit.child.stdout[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  /** Resolves once the command has begun. */
  async begin(command: readonly string[], mark: string): Promise<void> {
    this.#unit.child.stdin?.write(lineFor(command, mark));
    await Array.fromAsync(this.readUntil(mark));
  }

  async *readUntil(mark: string): AsyncGenerator<Buffer> {
    for (;;) {
      const at = this.#unread.indexOf(mark);
      const piece = this.#unread.subarray(0, at === -1 ? startOfPartialMark(this.#unread, mark) : at);
      this.#unread = this.#unread.subarray(piece.length + (at === -1 ? 0 : mark.length));
      if (piece.length > 0) yield piece;
      if (at !== -1) return;
      const next = await this.#output.next();
      if (next.done === true) throw new ShellEnded((await this.#unit.ended)?.message ?? 'a script was interrupted');
      this.#unread = this.#unread.length === 0 ? next.value : Buffer.concat([this.#unread, next.value]);
    }
  }

  async close(isBusy: boolean): Promise<void> {
    if (isBusy) this.#unit.child.stop();
    this.#unit.child.stdin?.end();
    await this.#output.return?.();
    await this.#unit.ended;
  }
}

/** Returns the offset at which an incomplete mark begins at the end of the bytes, or their length if there is none. */
function startOfPartialMark(bytes: Buffer, mark: string): number {
  let tail = bytes.toString('latin1', Math.max(0, bytes.length - mark.length));
  while (!mark.startsWith(tail)) tail = tail.slice(1);
  return bytes.length - tail.length;
}

export class RootShells {
  /** The idle shells, most recently used last. That one is reused first, so that the others expire. */
  readonly #idle: RootShell[] = [];
  /** One shell starts at a time, so that most commands of a burst find one that has become idle. */
  readonly #beginning = new Mutex();
  #busyCount = 0;
  #lastStartMs = 0;
  #onRelease: (() => void) | undefined;
  readonly #lastIdleMs: number;
  readonly #limits: readonly string[];

  /** The last idle shell ends after `lastIdleMs`. `limits` are properties of each shell's unit. */
  constructor(lastIdleMs: number, limits: readonly string[] = []) {
    this.#lastIdleMs = lastIdleMs;
    this.#limits = limits;
  }

  async run(command: readonly string[]): Promise<Buffer> {
    return Buffer.concat(await Array.fromAsync(this.stream(command)));
  }

  async #begin(command: readonly string[], mark: string): Promise<RootShell> {
    for (;;) {
      const reused = this.#idle.pop();
      clearTimeout(reused?.timer);
      const beganAt = systemClock.mono();
      const shell = reused ?? new RootShell(await startRootUnit(['/bin/sh', '-s'], undefined, this.#limits));
      try {
        await shell.begin(command, mark);
        if (reused === undefined) this.#lastStartMs = systemClock.mono() - beganAt;
        this.#busyCount += 1;
        return shell;
      } catch (error) {
        await shell.close(true);
        // Stopping the agent's unit ends the idle shells, and the agent then still hands over its volumes.
        if (reused === undefined || !(error instanceof ShellEnded)) throw error;
      }
    }
  }

  /**
   * Waits for a busy shell to become idle, for as long as starting a new one would take. On a busy node most commands
   * end sooner, and each new shell slows it further.
   */
  async #awaitIdle(): Promise<void> {
    if (this.#idle.length > 0 || this.#busyCount === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onRelease = resolve;
    const timer = systemClock.after(Math.ceil(Math.min(this.#lastStartMs, WAIT_MS_MAX)), resolve);
    await promise;
    clearTimeout(timer);
  }

  #release(shell: RootShell): void {
    this.#idle.push(shell);
    this.#onRelease?.();
    const close = (): void => {
      this.#idle.splice(this.#idle.indexOf(shell), 1);
      void shell.close(false);
    };
    shell.timer = systemClock
      .after(IDLE_MS, () => {
        if (this.#idle.length > 1 || this.#lastIdleMs <= IDLE_MS) close();
        else shell.timer = systemClock.after(this.#lastIdleMs - IDLE_MS, close).unref();
      })
      .unref();
  }

  /** Runs a command in a root shell and yields its output. Throws if the command fails; leaving the loop stops it. */
  async *stream(command: readonly string[]): AsyncGenerator<Uint8Array> {
    if (command.some((word) => word.includes('\0')))
      throw new Error('an argument of a script contains a NUL character');
    const mark = randomBytes(16).toString('hex');
    const begin = (): Promise<RootShell> => this.#begin(command, mark);
    const shell = await (this.#idle.length > 0
      ? begin()
      : this.#beginning.runExclusive(() => this.#awaitIdle().then(begin)));
    let result: string | undefined;
    try {
      yield* shell.readUntil(mark);
      result = Buffer.concat(await Array.fromAsync(shell.readUntil(mark))).toString();
    } finally {
      this.#busyCount -= 1;
      if (result === undefined) await shell.close(true);
      else this.#release(shell);
    }
    const code = result.slice(0, result.indexOf(' '));
    if (code !== '0') throw scriptError(result.slice(code.length), `exited with code ${code}`);
  }
}

export const rootShells: RootShells = new RootShells(IDLE_MS);
