/** Replays a task's output on the original streams until it ends, and turns its result into an exit code. */
import type { AgentClient } from '#agent/api/client.ts';
import { isInterrupted, type TaskView } from './task.ts';
import { type Stream, TranscriptReader } from './transcript.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { TaskOutput } from './attach.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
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
  /** The task moved in the queue or, with `isAnew`, restarted on another node; its output then starts again. */
  readonly onMove: (task: TaskView, isAnew: boolean) => void;
  /** Given by a listener that passes output on instead of keeping it in memory; only such a listener gets unlimited output. */
  readonly drained?: (() => Promise<void>) | undefined;
}

async function readAll(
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

/**
 * Streams the task's output until it ends, and returns its exit code. `extra` is added to the JSON document. With `live`, each chunk is its own document and
 * the final one omits the output.
 */
export async function replay(
  client: AgentClient,
  first: TaskView,
  { output, signal }: VerbContext,
  { live, extra, files }: { live: boolean; extra: object; files?: ResultFiles | undefined },
): Promise<number> {
  const written = { stdout: '', stderr: '' };
  // A chunk may end inside a character, so each stream has its own streaming decoder.
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  const onMove = (moved: TaskView, isAnew: boolean): void => {
    if (isAnew) {
      output.note('its node went offline: the task is restarting, so disregard the output so far');
      for (const stream of ['stdout', 'stderr'] as const) written[stream] = '';
    }
    if (moved.position !== null) output.note(output.notePalette.dim(waitWords(moved)));
  };
  if (first.position !== null) output.note(output.notePalette.dim(waitWords(first)));
  const onData = (stream: 'stdout' | 'stderr', data: Uint8Array): void => {
    output.passOn(stream, data);
    if (!output.json) return;
    const text = decoders[stream].decode(data, { stream: true });
    if (live) output.document('task-output', { task: first.id, stream, text });
    else written[stream] += text;
  };
  const drained = output.json && !live ? undefined : () => output.drained(signal);
  const source = client.stream('tasks.output', { task: first.id, live: drained !== undefined }, { signal });
  const { task, truncated } = await readAll(source, first, { onData, onMove, drained, files });
  for (const path of files?.saved ?? []) output.note(output.notePalette.dim(printable(`saved ${path}`)));
  output.document('task', { ...task, ...extra, ...(live ? {} : written) });
  if (truncated)
    output.complain(`the output is incomplete: only its first ${formatBytes(LIMITS.outputBytesMax)} are stored`);
  const code = exitOf(task) || (truncated ? EXIT.failed : EXIT.ok);
  if (task.state === 'done' && task.reason === null) output.note(output.notePalette.dim(endWords(task)));
  else if (!output.json) output.complain(output.notePalette.bad(endWords(task)));
  return code;
}

const CANCEL_MS_MAX = 1_900;

/** Cancels the task after Ctrl-C or a closed pipe. Returns it unchanged if the cancellation is not confirmed in time. */
export async function endNow(client: AgentClient, task: TaskView): Promise<TaskView> {
  try {
    return (await client.call('task-cancel', { task: task.id }, { timeoutMs: CANCEL_MS_MAX })).task;
  } catch (error) {
    if (isFault(error)) return task;
    throw error;
  }
}

/** The exit code of a command that got SIGKILL. The kernel does not tell the agent why. */
const KILLED = 137;

/** The message for a queued task. */
export function waitWords({ id, position }: TaskView): string {
  return `all suitable nodes are busy: queued at position ${String(position ?? '?')} (cancel with \`robonet task cancel ${id}\`)`;
}

/** "attic, exit code 0, 0.4 s; again: `robonet task 3fa9…`". */
function endWords({ id, node, state, exitCode, reason, tookMs }: TaskView): string {
  const how =
    state === 'done' ? `exit code ${String(exitCode ?? '?')}` : state === 'unknown' ? 'outcome unknown' : state;
  const parts = [
    ...(isInterrupted({ state, reason }) ? [] : [how]),
    ...(exitCode === KILLED && reason === null ? ['killed, as at its memory limit (see --memory)'] : []),
    ...(tookMs === null ? [] : [formatDuration(tookMs)]),
    ...(reason === null ? [] : [reason]),
  ];
  return printable(`${node.name}: ${parts.join(', ')} (replay with \`robonet task ${id}\`)`);
}

/** The task's own exit code, if it has one. */
export function exitOf({ state, exitCode }: TaskView): number {
  if (state === 'done') return exitCode ?? EXIT.failed;
  return state === 'unknown' ? EXIT.unavailable : EXIT.failed;
}
