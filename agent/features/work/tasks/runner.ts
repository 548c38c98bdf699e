/** Runs commands in this machine's sandbox, up to its slot limit. A command's child processes end with it. */
import { availableParallelism, loadavg } from 'node:os';
import type { Readable } from 'node:stream';
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import type { Launch } from '#agent/platform/workloads/workloads.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { coalesce } from './coalesce.ts';
import { type SkillProvider, type StoreAttacher, usesStore } from './execution.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { LiveOutput } from './live-output.ts';
import type { Access } from './grants.ts';
import { markerOf, withOutputs } from './public/result-files.ts';
import { MASKED, secretMask } from './public/secret-mask.ts';
import { commandFor, type Skills } from './skills.ts';
import { interrupted, type Task, type TaskOrder } from './public/task.ts';
import type { TaskEnd } from './public/task-states.ts';

interface Running {
  readonly child: Execution;
  readonly live: LiveOutput;
  readonly finished: Promise<void>;
  /** The bytes of standard input accepted so far. */
  taken: number;
  /** The state and reason with which the task is being stopped; null if it is not being stopped. */
  ending: { readonly state: TaskEnd; readonly reason: string } | null;
}

export class Runner {
  readonly #launcher: () => Promise<Launch>;
  readonly #skills: Skills;
  readonly #provided: SkillProvider;
  readonly #attachStore: StoreAttacher | undefined;
  readonly #running = new Map<string, Running>();
  readonly slots = Math.max(2, LIMITS.tasksPerCore * availableParallelism());

  /**
   * `launcher` locates the sandbox. It is called when a task starts, so a failure is reported to that task's caller.
   */
  constructor(
    launcher: () => Promise<Launch>,
    skills: Skills = {},
    provided: SkillProvider = () => undefined,
    attachStore?: StoreAttacher,
  ) {
    this.#attachStore = attachStore;
    this.#provided = provided;
    this.#skills = skills;
    this.#launcher = launcher;
  }

  get runningCount(): number {
    return this.#running.size;
  }

  get busyPercent(): number {
    return busyPercentOf(loadavg()[0] ?? 0, availableParallelism(), this.#running.size >= this.slots);
  }

  /** Starts the task. If this throws, nothing has run. */
  async start(order: TaskOrder & Access, task: Task): Promise<void> {
    const launch = await this.#launcher();
    const store = usesStore(order) ? await this.#attachStore?.(order) : undefined;
    const given = { ...order, ...store?.order };
    if (this.#running.has(order.id))
      throw new Fault(ERROR_CODE.invalidTask, `task ${order.id} is already running on this node`);
    if (this.#running.size >= this.slots)
      throw new Fault(ERROR_CODE.taskLimitReached, `${String(this.slots)} tasks are already running on this node`);
    const provided =
      order.isSkill === true && !Object.hasOwn(this.#skills, order.command[0] ?? '')
        ? this.#provided(order)
        : undefined;
    if (provided !== undefined && store !== undefined) {
      provided.stop();
      throw new Fault(
        ERROR_CODE.invalidTask,
        "a plugin's skill has no working directory for --from-store or --to-store",
      );
    }
    const started =
      provided ??
      launch({
        ...given,
        kind: 'task',
        name: order.id,
        principal: { kind: 'node', name: task.view.by.name },
        command: withOutputs(order, commandFor(order, this.#skills)),
        hasInput: given.input,
      });
    const child = store?.connect(started) ?? started;
    const secrets = Object.values(order.secrets ?? {});
    const masked = new Set<keyof typeof MASKED>();
    const pipes: readonly [Readable, Readable] =
      secrets.length === 0
        ? [child.stdout, child.stderr]
        : [
            child.stdout.pipe(secretMask(secrets, (where) => masked.add(where), markerOf(order.id))),
            child.stderr.pipe(secretMask(secrets)),
          ];
    const flushed =
      secrets.length === 0 ? [] : pipes.map((pipe) => new Promise((resolve) => pipe.once('close', resolve)));
    const live: LiveOutput = new LiveOutput({
      pause: () => pipes.forEach((pipe) => pipe.pause()),
      resume: () => pipes.forEach((pipe) => pipe.resume()),
      overflow: () => {
        const reason = `it wrote more than ${formatBytes(task.storedBytesMax)} with no client attached; run it without --detach or --all, and add --follow to --json`;
        if (this.#running.get(order.id)?.live === live) this.stop(order.id, 'overflow', reason);
      },
    });
    let finish = (): void => undefined;
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const running: Running = { child, live, finished, taken: 0, ending: null };
    const beganAt = systemClock.mono();
    this.#running.set(order.id, running);
    const timer = systemClock.after(order.timeoutMs, () => {
      this.stop(order.id, 'timeout', `timed out after ${formatDuration(order.timeoutMs)}`);
    });
    const take = (stream: 1 | 2) => (data: Buffer) => {
      const room = task.storedBytesMax - task.transcript.length;
      if (room > 0) task.write(stream, data.subarray(0, room));
      if (data.length > room) live.write(stream, data.subarray(Math.max(0, room)));
    };
    pipes[0].on('data', take(1));
    pipes[1].on('data', take(2));
    const over = (exitCode: number | null, fault?: Error): void => {
      clearTimeout(timer);
      this.#running.delete(order.id);
      const tookMs = Math.round(systemClock.mono() - beganAt);
      const { ending } = running;
      task.end({ state: ending?.state ?? 'done', exitCode, reason: ending?.reason ?? fault?.message ?? null, tookMs });
      finish();
    };
    void child.exited.then(
      async (code) => {
        await Promise.all(flushed);
        if (code === 0) for (const where of masked) take(2)(Buffer.from(`${MASKED[where]}\n`));
        await live.end();
        over(code);
      },
      (error: Error) => over(null, error),
    );
  }

  /**
   * Writes standard input from `offset` on; null closes it. Returns false if the task is not reading, and the caller must retry. Bytes already accepted are
   * skipped.
   */
  async write(id: string, offset: number, data: Uint8Array | null): Promise<boolean> {
    const running = this.#running.get(id);
    if (running === undefined) return true; // it has ended, so the input is dropped
    const { stdin } = running.child;
    if (stdin === null || stdin.destroyed) return true;
    if (offset !== running.taken) return offset < running.taken;
    if (data === null) stdin.end();
    else {
      if (stdin.writableLength > LIMITS.inputWaitingBytesMax) {
        await systemClock.sleep(100);
        return false;
      }
      running.taken += data.length;
      stdin.write(data);
    }
    return true;
  }

  /** Copies `chunks` to standard input and closes it. If `chunks` fails it stays open, so that partial input never looks complete. */
  async pipeInput(id: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const stdin = this.#running.get(id)?.child.stdin;
    if (stdin == null) return;
    for await (const chunk of chunks) {
      if (!stdin.writable) return;
      await new Promise((resolve) => stdin.write(chunk, resolve));
    }
    stdin.end();
  }

  liveOutput(id: string, signal: AbortSignal): AsyncIterable<Uint8Array> {
    const running = this.#running.get(id);
    if (running === undefined) throw new Fault(ERROR_CODE.taskNotFound, `task ${id} is not running on this node`);
    return coalesce(running.live.read(signal));
  }

  /** Kills the task and its children. Returns false if it does not run here. */
  stop(id: string, state: TaskEnd, reason: string): boolean {
    const running = this.#running.get(id);
    if (running === undefined) return false;
    if (running.ending === null) {
      running.ending = { state, reason };
      running.live.discard();
      running.child.stop();
    }
    return true;
  }

  /** Stops all tasks when the agent stops. */
  async close(): Promise<void> {
    const ended = [...this.#running.values()].map(({ finished }) => finished);
    for (const id of this.#running.keys())
      this.stop(id, 'unknown', interrupted("the node's agent was stopped while the task was running"));
    await Promise.all(ended);
  }
}

/**
 * Returns the processor load in percent. Only a node without a free slot reports `fullPercent`; a node that is busy
 * with other work still accepts tasks.
 */
export function busyPercentOf(load: number, processors: number, isFull: boolean): number {
  return isFull ? LIMITS.fullPercent : Math.min(LIMITS.fullPercent - 1, Math.round((100 * load) / processors));
}
