/** A client's connection to a task: its whole output and its standard input. */
import { PassThrough } from 'node:stream';
import { isFault } from '#core/errors/fault.ts';
import type { TaskOutput } from './public/task-output.ts';
import { coalesce } from './coalesce.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import type { Peers } from './public/peers.ts';
import { isOver, type Task } from './public/task.ts';
import { TranscriptReader } from './public/transcript.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { sharedOutput, taskResult } from './public/outputs.ts';

export type SharedOutput = JsonOf<typeof sharedOutput>;

export type TaskResult = JsonOf<typeof taskResult>;

/**
 * The output size at which a client's node opens the stream for live output. Small tasks then need no stream, and large
 * tasks never wait for it.
 */
const CLAIM_BYTES = 32 * 1024;

/**
 * Yields a task's stored output as it grows and, if `isLive`, the output beyond the stored limit. Ends when the task is
 * over.
 */
export async function* attachOutput(
  peers: Peers,
  task: Task,
  isLive: boolean,
  signal: AbortSignal,
): AsyncGenerator<TaskOutput> {
  for (;;) {
    const { transcript } = task;
    const isCurrent = (): boolean => task.transcript === transcript;
    const live = isLive && !task.isOver ? new LiveClaim(peers, task, signal) : undefined;
    try {
      let truncated: boolean | undefined;
      for (let offset = 0; ;) {
        await task.beyond(offset, LIMITS.waitMsMax);
        signal.throwIfAborted();
        if (!isCurrent()) break;
        const { view } = task;
        const bytes = transcript.read(offset, LIMITS.pieceBytesLocal);
        offset += bytes.length;
        yield { task: view, output: base64(bytes) };
        if (truncated === undefined && offset >= task.storedBytesMax && offset === transcript.length)
          truncated = live === undefined || !(yield* live.read());
        if (!isOver(view) || offset < view.outputBytes) continue;
        if (truncated === true && view.state !== 'overflow') yield { task: view, output: '', truncated };
        return;
      }
    } finally {
      live?.release();
    }
  }
}

/** The output of several tasks, in the order in which it arrives. */
export function mergeOutputs(
  ids: readonly string[],
  outputOf: (id: string) => AsyncIterable<TaskOutput>,
): AsyncIterable<SharedOutput> {
  const merged = new PassThrough({ objectMode: true, highWaterMark: 1 });
  const write = (output: SharedOutput): Promise<unknown> => new Promise((resolve) => merged.write(output, resolve));
  const copy = async (id: string): Promise<void> => {
    for await (const item of outputOf(id)) {
      if (merged.destroyed) return;
      await write({ id, item });
    }
    await write({ id, item: null });
  };
  Promise.all(ids.map(copy)).then(
    () => merged.end(),
    (error: unknown) => merged.destroy(error as Error),
  );
  return merged;
}

export async function awaitResult(task: Task, signal: AbortSignal): Promise<TaskResult> {
  while (!task.isOver) {
    await task.beyond(Infinity, LIMITS.waitMsMax);
    signal.throwIfAborted();
  }
  const { transcript } = task;
  const stdout: Uint8Array[] = [];
  const stderr: Uint8Array[] = [];
  new TranscriptReader((stream, data) => (stream === 1 ? stdout : stderr).push(data)).push(
    transcript.read(0, transcript.length),
  );
  const truncated = transcript.length >= task.storedBytesMax || task.view.state === 'overflow';
  return {
    task: task.view,
    stdout: Buffer.concat(stdout).toString(),
    stderr: Buffer.concat(stderr).toString(),
    truncated,
  };
}

/**
 * Opens the stream for the live output of a task's current attempt in time, however far the client lags behind in the
 * stored output.
 */
class LiveClaim {
  readonly #task: Task;
  readonly #released = new AbortController();
  #stream:
    | { readonly chunks: AsyncGenerator<Uint8Array, void>; readonly first: Promise<IteratorResult<Uint8Array, void>> }
    | undefined;
  readonly #unwatch: () => void;
  readonly #attempt: number;

  constructor(peers: Peers, task: Task, signal: AbortSignal) {
    this.#task = task;
    this.#attempt = task.view.attempt;
    const check = (): void => {
      const { id, node, state, attempt, outputBytes } = task.view;
      if (attempt !== this.#attempt || state === 'unknown') return this.#released.abort();
      if (this.#stream !== undefined || state !== 'running' || outputBytes < CLAIM_BYTES) return;
      const chunks = peers.streams.open(
        node.aid,
        'tasks.live',
        { id },
        { signal: AbortSignal.any([signal, this.#released.signal]) },
      );
      this.#stream = { chunks, first: chunks.next() };
      // A failure matters only if the output gets that far, and `read` reports it then.
      this.#stream.first.catch(() => undefined);
    };
    this.#unwatch = task.watch(check);
    check();
  }

  /** Yields the output beyond the stored limit, and returns whether all of it was received. */
  async *read(): AsyncGenerator<TaskOutput, boolean> {
    if (this.#stream === undefined) return false;
    const { chunks, first } = this.#stream;
    try {
      for (let next = await first; next.done !== true; next = await chunks.next()) {
        if (this.#task.view.attempt !== this.#attempt) return false;
        yield { task: this.#task.view, output: base64(next.value) };
      }
      return true;
    } catch (error) {
      if (isFault(error) || this.#released.signal.aborted) return false;
      throw error;
    }
  }

  release(): void {
    this.#unwatch();
    if (this.#stream !== undefined) this.#released.abort();
  }
}

/** Sends `chunks` to the task's standard input once the task runs, and then closes that input. */
export async function attachInput(
  peers: Peers,
  task: Task,
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  while (task.view.state === 'waiting' && !signal.aborted) await task.beyond(Infinity, LIMITS.waitMsMax);
  const { id, node, state } = task.view;
  if (state !== 'running') return;
  for await (const _closed of peers.streams.open(
    node.aid,
    'tasks.input',
    { id },
    { upload: coalesce(chunks), signal },
  ));
}

function base64({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('base64');
}
