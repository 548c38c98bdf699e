/** One command that runs or has run somewhere in the mesh, as this node knows it: who, where, what became of it, and what it wrote. */
import type { Millis } from '#core/time/time.ts';
import { type Stream, Transcript } from './transcript.ts';

/** A file that lies in the command's folder when it begins. */
export interface GivenFile {
  readonly name: string;
  readonly bytes: number;
  readonly isExecutable: boolean;
}

/** What is to be run. */
export interface TaskOrder {
  /** 16 hexadecimal digits that nobody can guess: who has them may read the result. */
  readonly id: string;
  readonly command: readonly string[];
  /** The first word is no program, but the name of a skill that the node has registered. */
  readonly isSkill?: boolean | undefined;
  /** The container image in which it runs. */
  readonly image?: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
  readonly timeoutMs: Millis;
  /** Null for the node's own measure. */
  readonly memoryBytes: number | null;
  /** Somebody will write to its standard input; else that is at its end from the beginning. */
  readonly input: boolean;
  /** Their contents are the first bytes of standard input, one after the other; the command reads what comes behind them. */
  readonly files?: readonly GivenFile[] | undefined;
  /** Files and folders in the working directory to send back. */
  readonly outputs?: readonly string[] | undefined;
  /** Objects of the store that appear in the working directory. */
  readonly fromStore?: readonly { readonly name: string; readonly version?: string | undefined }[] | undefined;
  /** A folder of the store, with a final slash. The outputs go there instead of back to the client. */
  readonly toStore?: string | undefined;
  /** Claims a grant that was approved for this run. */
  readonly grantToken?: string | undefined;
  /** Shows the node that runs it which operator asked for it. It is not written to the queue file. */
  readonly proof?: string | undefined;
  /** From 1 on; more where the node before was lost. */
  readonly attempt: number;
}

const ENDS = ['done', 'cancelled', 'timeout', 'overflow', 'unknown'] as const;

/** `unknown`: the node that ran it fell silent; nobody may run it again for that reason. */
export const TASK_STATES = ['waiting', 'running', ...ENDS] as const;
export type TaskState = (typeof TASK_STATES)[number];
export type TaskEnd = (typeof ENDS)[number];

/** Nothing more will come of it. */
export function isOver({ state }: { readonly state: TaskState }): boolean {
  return state !== 'waiting' && state !== 'running';
}

const INTERRUPTED = 'interrupted: ';

/** The reason of a task that was cut off by a restart or a power loss. Its state is `unknown`, which every release can read. */
export function interrupted(cause: string): string {
  return INTERRUPTED + cause;
}

export function isInterrupted({ state, reason }: Pick<TaskView, 'state' | 'reason'>): boolean {
  return state === 'unknown' && reason?.startsWith(INTERRUPTED) === true;
}

/** A member, as people and programs name it. */
export interface Party {
  readonly aid: string;
  readonly name: string;
}

/** What came of ending a task. */
export interface Cancelled<View = TaskView> {
  readonly task: View;
  /** Nodes that may still run it and could not be told: they stop when they are back, and their results are refused. */
  readonly unreached: readonly Party[];
}

/** What is told of a task. */
export interface TaskView {
  readonly id: string;
  readonly command: readonly string[];
  readonly state: TaskState;
  /** Where it runs; while it waits, the node at which it does. */
  readonly node: Party;
  /** The node at which it was asked for. */
  readonly by: Party;
  /** As the command ended; 128 and the signal's number where a signal ended it. Null while it runs, and where that is not known. */
  readonly exitCode: number | null;
  /** Why it ended, where it did not end by itself. */
  readonly reason: string | null;
  /** Clock of the node that runs it; while it waits, when it was asked for. */
  readonly startedAt: Millis;
  readonly tookMs: Millis | null;
  readonly outputBytes: number;
  /** From 1 on; the output is that of the last one. */
  readonly attempt: number;
  /** Place in the queue, from 1 on; null where it does not wait. */
  readonly position: number | null;
}

/** A copy of what another node has, to be filled; its clock, and what it says of its own, are not believed beyond what can be. */
export function copyOf(view: TaskView, now: Millis): Task {
  return new Task({ ...view, state: view.state === 'waiting' ? 'waiting' : 'running', startedAt: Math.min(view.startedAt, now) });
}

/** Whoever waits for more output, or for the end, is woken by it. */
export class Task {
  /** Settles when it is over. */
  readonly over: Promise<void>;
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

  /** It begins, or has to begin again elsewhere: then what it wrote there counts no more. */
  move(change: Partial<Pick<TaskView, 'state' | 'node' | 'startedAt' | 'attempt' | 'position'>>): void {
    if (this.isOver) return;
    if (change.attempt !== undefined && change.attempt !== this.#view.attempt) this.#transcript = new Transcript();
    this.#view = { ...this.#view, ...change };
    this.#wake();
  }

  /** Its place in the queue; nobody is woken by that. */
  place(position: number): void {
    this.#view = { ...this.#view, position };
  }

  write(stream: Stream, data: Uint8Array): void {
    this.transcript.write(stream, data);
    this.#wake();
  }

  copy(bytes: Uint8Array): void {
    this.transcript.copy(bytes);
    this.#wake();
  }

  /** It ended; a second end changes nothing. */
  end(end: { readonly state: TaskEnd; readonly exitCode: number | null; readonly reason: string | null; readonly tookMs: Millis | null }): void {
    if (this.isOver) return;
    this.#view = { ...this.#view, ...end, position: null };
    this.#wake();
    this.#atEnd();
  }

  /** Settles when there is output beyond `offset`, when it is over, or after so long. */
  beyond(offset: number, waitMs: Millis): Promise<void> {
    if (this.isOver || this.transcript.length > offset || waitMs <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, waitMs);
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

/** One that nobody has begun yet. */
export function newTask({ id, command, attempt }: TaskOrder, by: Party): Task {
  const ending = { exitCode: null, reason: null, tookMs: null };
  return new Task({ id, command, state: 'waiting', node: by, by, ...ending, startedAt: Date.now(), attempt, position: null });
}

export function withoutProof(order: TaskOrder): TaskOrder {
  const copy = { ...order };
  delete copy.proof;
  return copy;
}
