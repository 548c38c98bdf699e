/** This node's record of a task anywhere in the mesh: its submitter, node, state and output. */
import type * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Millis } from '#core/time/time.ts';
import { TASK_LIMITS } from './limits.ts';
import type { orderFields } from './order.ts';
import { type Stream, Transcript } from './transcript.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { cancelled, taskView } from './outputs.ts';
import type { TaskEnd, TaskState } from './task-states.ts';

/** A file that is placed in the working directory before the command starts. */
export type GivenFile = NonNullable<TaskOrder['files']>[number];

/** The specification of a task, as it is sent to the node that runs it. */
export interface TaskOrder extends Readonly<z.infer<z.ZodObject<typeof orderFields>>> {
  /** The task's ID: 16 random hexadecimal digits. Anyone who knows it may read the result. */
  readonly id: string;
  /** True if the task runs for a federated mesh, which must not learn the machine's name. */
  readonly isGuest?: boolean | undefined;
  /**
   * A signature that proves to the executing node which operator submitted the task. It is not written to the queue
   * file.
   */
  readonly proof?: string | undefined;
  /** The attempt number. It starts at 1, and increases each time the task's node is lost. */
  readonly attempt: number;
}

/** Whether the task has reached a final state. */
export function isOver({ state }: { readonly state: TaskState }): boolean {
  return state !== 'waiting' && state !== 'running';
}

const INTERRUPTED = 'interrupted: ';

/**
 * Returns the `reason` for a task that was cut off by a restart or a power loss. Such a task has the state `unknown`,
 * which every release can read.
 */
export function interrupted(cause: string): string {
  return INTERRUPTED + cause;
}

export function isInterrupted({ state, reason }: Pick<TaskView, 'state' | 'reason'>): boolean {
  return state === 'unknown' && reason?.startsWith(INTERRUPTED) === true;
}

/** A member's AID and name. */
export interface Party {
  readonly aid: string;
  readonly name: string;
}

/** The result of cancelling a task. */
export interface Cancelled<View = TaskView> extends Omit<JsonOf<typeof cancelled>, 'task'> {
  readonly task: View;
}

/** A task as the API returns it. */
export type TaskView = JsonOf<typeof taskView>;

/**
 * Returns a local copy of a remote task, without output yet. Implausible values from the remote node, such as a future
 * start time, are clamped.
 */
export function copyOf(view: TaskView, now: Millis): Task {
  return new Task({
    ...view,
    state: view.state === 'waiting' ? 'waiting' : 'running',
    startedAt: Math.min(view.startedAt, now),
  });
}

/** A task's state and transcript. Callers can wait for more output or for its end. */
export class Task {
  /** Resolves when the task has ended. */
  readonly over: Promise<void>;
  /**
   * The most output that is stored; further output is only streamed live. Only the nodes that submit and run the task
   * know of a limit below the default.
   */
  storedBytesMax: number = TASK_LIMITS.outputBytesMax;
  #transcript: Transcript;
  #view: Omit<TaskView, 'outputBytes'>;
  readonly #waiting = new Set<() => void>();
  #atEnd: () => void = () => undefined;

  constructor(view: Omit<TaskView, 'outputBytes'>, transcript = new Transcript()) {
    this.#view = view;
    this.#transcript = transcript;
    this.over = new Promise((resolve) => {
      if (this.isOver) resolve();
      else this.#atEnd = resolve;
    });
  }

  get transcript(): Transcript {
    return this.#transcript;
  }

  get view(): TaskView {
    return { ...this.#view, outputBytes: this.transcript.length };
  }

  get isOver(): boolean {
    return isOver(this.#view);
  }

  /** Records a start or a restart elsewhere. A new attempt discards the earlier output. */
  move(change: Partial<Pick<TaskView, 'state' | 'node' | 'startedAt' | 'attempt' | 'position'>>): void {
    if (this.isOver) return;
    if (change.attempt !== undefined && change.attempt !== this.#view.attempt) this.#transcript = new Transcript();
    this.#view = { ...this.#view, ...change };
    this.#wake();
  }

  /** Sets the queue position without waking waiters. */
  place(position: number): void {
    if (this.#view.state === 'waiting') this.#view = { ...this.#view, position };
  }

  write(stream: Stream, data: Uint8Array): void {
    this.transcript.write(stream, data);
    this.#wake();
  }

  copy(bytes: Uint8Array): void {
    this.transcript.copy(bytes);
    this.#wake();
  }

  /** Ends the task. Later calls are ignored. */
  end(end: Pick<TaskView, 'exitCode' | 'reason' | 'tookMs'> & { readonly state: TaskEnd }): void {
    if (this.isOver) return;
    this.#view = { ...this.#view, ...end, position: null };
    this.#wake();
    this.#atEnd();
  }

  /** Resolves when there is output beyond `offset`, the task moves or ends, or `waitMs` has passed. */
  beyond(offset: number, waitMs: Millis): Promise<void> {
    if (this.isOver || this.transcript.length > offset || waitMs <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const view = this.#view;
      const end = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const wake = (): void => (this.#view !== view || this.transcript.length > offset ? end() : undefined);
      const timer = systemClock.after(waitMs, end);
      this.#waiting.add(wake);
    });
  }

  /** Calls back on every change until the returned function is called. */
  watch(listener: () => void): () => void {
    this.#waiting.add(listener);
    return () => void this.#waiting.delete(listener);
  }

  #wake(): void {
    for (const wake of this.#waiting) wake();
  }
}

/** Returns a new task in the state `waiting`, submitted by the node `by`. */
export function newTask(
  {
    id,
    command,
    attempt,
    storedBytesMax = TASK_LIMITS.outputBytesMax,
  }: Pick<TaskOrder, 'id' | 'command' | 'attempt' | 'storedBytesMax'>,
  by: Party,
): Task {
  const ending = { exitCode: null, reason: null, tookMs: null };
  const task = new Task({
    id,
    command,
    state: 'waiting',
    node: by,
    by,
    ...ending,
    startedAt: systemClock.wall(),
    attempt,
    position: null,
  });
  return Object.assign(task, { storedBytesMax });
}

export function withoutProof(order: TaskOrder): TaskOrder {
  const copy = { ...order };
  delete copy.proof;
  return copy;
}
