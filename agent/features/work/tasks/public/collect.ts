import type { AgentClient } from '#agent/api/client.ts';
import type { TaskView } from './task.ts';
import { type Stream, TranscriptReader } from './transcript.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { TaskOutput } from './task-output.ts';
import type { ResultFiles } from './result-files.ts';

const NAMES = { 1: 'stdout', 2: 'stderr' } as const satisfies Record<Stream, string>;

/** A finished task with its output. */
export interface Collected {
  readonly task: TaskView;
  readonly stdout: string;
  readonly stderr: string;
}

interface OutputListener {
  readonly files: ResultFiles | undefined;
  readonly onData: (stream: 'stdout' | 'stderr', data: Uint8Array) => void;
  /**
   * Called when the task's queue position changes or, with `isAnew`, when it restarts on another node; its output then
   * starts again.
   */
  readonly onMove: (task: TaskView, isAnew: boolean) => void;
  /**
   * Resolves when the listener has passed on the output so far. Only a listener that defines this, instead of keeping
   * output in memory, gets unlimited output.
   */
  readonly drained?: (() => Promise<void>) | undefined;
}

export async function readAll(
  source: AsyncIterable<TaskOutput>,
  first: TaskView,
  { onData, onMove, drained, files }: OutputListener,
): Promise<{ readonly task: TaskView; readonly truncated: boolean }> {
  const newReader = (): TranscriptReader =>
    new TranscriptReader((stream, data) =>
      onData(NAMES[stream], stream === 1 && files !== undefined ? files.push(data) : data),
    );
  let reader = newReader();
  let last = { task: first, truncated: false };
  try {
    for await (const { task, output, truncated = false } of source) {
      const isAnew = task.attempt !== last.task.attempt;
      if (isAnew || task.position !== last.task.position) onMove(task, isAnew);
      if (isAnew) {
        reader = newReader();
        files?.end();
      }
      reader.push(Buffer.from(output, 'base64'));
      last = { task, truncated };
      await drained?.();
    }
  } catch (error) {
    files?.end();
    throw error;
  }
  const { rest = new Uint8Array(0), isComplete = true } = files?.end() ?? {};
  if (rest.length > 0) onData('stdout', rest);
  return isComplete || exitOf(last.task) !== 0
    ? last
    : { ...last, task: { ...last.task, exitCode: EXIT.failed, reason: 'its result files are missing or incomplete' } };
}

/** Waits for the task and returns all its output. */
export async function collect(
  source: AsyncIterable<TaskOutput>,
  first: TaskView,
  files?: ResultFiles,
): Promise<Collected> {
  const parts = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  const onMove = (_task: TaskView, isAnew: boolean): void => {
    if (isAnew) for (const part of Object.values(parts)) part.length = 0;
  };
  const { task } = await readAll(source, first, { onData: (stream, data) => parts[stream].push(data), onMove, files });
  return { task, stdout: Buffer.concat(parts.stdout).toString(), stderr: Buffer.concat(parts.stderr).toString() };
}

const CANCEL_MS_MAX = 1_900;

/** Cancels the task after Ctrl-C or a closed pipe. Returns it unchanged if the cancellation is not confirmed in time. */
export async function cancelNow(client: AgentClient, task: TaskView): Promise<TaskView> {
  try {
    return (await client.call('task-cancel', { task: task.id }, { timeoutMs: CANCEL_MS_MAX })).task;
  } catch (error) {
    if (isFault(error)) return task;
    throw error;
  }
}

/**
 * Returns the exit code that `robonet` uses for a task: the task's own if it exited, `unavailable` if its outcome is
 * unknown, and otherwise `failed`.
 */
export function exitOf({ state, exitCode }: TaskView): number {
  if (state === 'done') return exitCode ?? EXIT.failed;
  return state === 'unknown' ? EXIT.unavailable : EXIT.failed;
}
