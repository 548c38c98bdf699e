/** Runs jobs in one long-lived process that reads and writes JSON lines. The next job restarts it if it has exited. */
import { SANDBOX_LIMITS } from '#agent/platform/sandbox/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { DAY } from '#core/time/time.ts';
import { readLines } from './lines.ts';
import type { Lease } from './messages.ts';
import type { Launch, Process } from './processes.ts';
import type { Execution, Executor, Result } from './worker.ts';

const LIFETIME_MS_MAX = 365 * DAY;

interface Listener {
  /** Called with each line of standard output that is not the reply to a job. */
  stray(line: string): void;
  /** Called if the program exits before it was given any job. */
  failedAtStart(reason: string): void;
}

interface Session {
  readonly child: Process;
  /**
   * The callbacks that wait for a reply, by job id. A job can have several, because a revoked attempt may still be
   * running when the next attempt arrives.
   */
  readonly pending: Map<string, ((result: Result) => void)[]>;
}

export class LineExecutor implements Executor {
  readonly #open: () => Process;
  readonly #listener: Listener;
  #session: Session | undefined;
  #isUsed = false;

  constructor(launch: Launch, command: readonly string[], listener: Listener) {
    this.#open = () => launch(command, {}, LIFETIME_MS_MAX);
    this.#listener = listener;
    this.#current();
  }

  start({ id, input, attempt, token }: Lease): Execution {
    const { promise, resolve } = Promise.withResolvers<Result>();
    this.#isUsed = true;
    try {
      const { child, pending } = this.#current();
      pending.set(id, [...(pending.get(id) ?? []), resolve]);
      if (child.stdin.writableCorked === 0) {
        child.stdin.cork();
        process.nextTick(() => child.stdin.uncork());
      }
      child.stdin.write(
        `{"id":${JSON.stringify(id)},"input":${input},"attempt":${String(attempt)},"token":${String(token)}}\n`,
      );
      // A revoked job runs to its end, because stopping the process would stop the other jobs too.
      return { result: promise, stop: (why) => (why === 'timeout' ? child.stop() : undefined) };
    } catch (error) {
      resolve({ kind: 'crashed', reason: `did not start: ${messageOf(error)}` });
      return { result: promise, stop: () => undefined };
    }
  }

  async close(): Promise<void> {
    const child = this.#session?.child;
    this.#isUsed = true;
    if (child === undefined) return;
    child.stdin.end();
    await Promise.race([child.exit, systemClock.sleep(SANDBOX_LIMITS.graceMs, { ref: false })]);
    child.stop();
    await child.exit;
  }

  #current(): Session {
    if (this.#session === undefined) {
      this.#session = { child: this.#open(), pending: new Map() };
      void this.#read(this.#session);
    }
    return this.#session;
  }

  async #read({ child, pending }: Session): Promise<void> {
    let trouble: string | undefined;
    try {
      for await (const lines of readLines(child.stdout))
        for (const line of lines) if (line !== '' && !settle(pending, jsonOf(line))) this.#listener.stray(line);
    } catch (error) {
      trouble = messageOf(error);
      child.stop();
    }
    const { reason, stderr } = await child.exit;
    this.#session = undefined;
    for (const resolve of [...pending.values()].flat()) resolve({ kind: 'crashed', reason: trouble ?? reason, stderr });
    if (!this.#isUsed) this.#listener.failedAtStart(reason);
  }
}

/**
 * Resolves the pending job to which `reply` belongs. Returns false if there is none. A reply may omit the id while only
 * one job is pending.
 */
function settle(pending: Session['pending'], reply: unknown): boolean {
  if (typeof reply !== 'object' || reply === null) return false;
  const isAnonymous = !('id' in reply) && pending.size === 1 && ('output' in reply || 'error' in reply);
  const {
    id = isAnonymous ? pending.keys().next().value : undefined,
    output = null,
    error = null,
  } = reply as Readonly<Record<string, unknown>>;
  const key = typeof id === 'string' || typeof id === 'number' ? String(id) : '';
  const waiting = pending.get(key);
  if (waiting === undefined) return false;
  if (waiting.length === 1) pending.delete(key);
  if (error === null) waiting.shift()?.({ kind: 'succeeded', output: JSON.stringify(output) });
  else waiting.shift()?.({ kind: 'failed', reason: typeof error === 'string' ? error : JSON.stringify(error) });
  return true;
}
