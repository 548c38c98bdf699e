/** Replays a task's output on the original streams until it ends, and turns its result into an exit code. */
import type { AgentClient } from '#agent/api/client.ts';
import { readAll, exitOf } from './public/collect.ts';
import { isInterrupted, type TaskView } from './public/task.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import type { ResultFiles } from './public/result-files.ts';
import { outputOf } from './resumed-output.ts';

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
  const source = outputOf(client, first, drained !== undefined, { output, signal });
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

/** The exit code of a command that got SIGKILL. The kernel does not report why it was killed. */
const KILLED = 137;

/** The message for a queued task. */
export function waitWords({ id, position }: TaskView): string {
  return `all suitable nodes are busy: queued at position ${String(position ?? '?')} (cancel with \`robonet task cancel ${id}\`)`;
}

/**
 * Returns the line that reports a task's end, such as "attic: exit code 0, 0.4 s (replay with `robonet task 3fa9…`)".
 */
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
