/** Mirrors a remote task's output until the task ends, so that the result exists on two nodes and can be read here. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import type { Peers } from './public/peers.ts';
import { interrupted, type Task, type TaskView } from './public/task.ts';
import { HEAD_BYTES } from './public/transcript.ts';

/** The largest valid transcript. */
const TRANSCRIPT_BYTES_MAX = LIMITS.outputBytesMax + HEAD_BYTES;
const PAUSE_MS = SECOND / 2;
/**
 * The number of polling calls before a stream is opened. Most tasks are over by then, and calls cost less than opening
 * a stream.
 */
const CALLS_BEFORE_STREAM = 2;

export interface FollowOptions {
  /**
   * True if the followed node may hold only a copy of the task. The local copy then follows the task into its later
   * attempts.
   */
  readonly isCopy?: boolean;
  readonly msMax?: Millis;
}

/**
 * Copies a task's output and state from the node `source` into `task`. Resolves with null when the task ends or moves.
 * Otherwise resolves with the reason for giving up: `source` stopped responding, forgot the task, sent invalid data or
 * exceeded `msMax`. Later responses are ignored.
 */
export async function follow(
  peers: Peers,
  source: string,
  task: Task,
  { isCopy = false, msMax = Infinity }: FollowOptions = {},
): Promise<string | null> {
  const { id, node, attempt } = task.view;
  const isSettled = (): boolean => task.isOver || (!isCopy && task.view.attempt !== attempt);
  const beganAt = systemClock.mono();
  let heardAt = beganAt;
  let bytesMax = peers.pieceBytes(source);
  for (let reads = 0; !isSettled(); reads += 1) {
    try {
      const start = task.transcript.length;
      const askedAt = systemClock.mono();
      for await (const { task: view, output } of peers.follow(
        source,
        id,
        start,
        bytesMax,
        reads >= CALLS_BEFORE_STREAM,
      )) {
        if (isSettled()) return null;
        heardAt = systemClock.mono();
        if (heardAt - beganAt > msMax)
          return `${node.name} did not send the full output within ${formatDuration(msMax)}`;
        if (view === null || (!isCopy && view.attempt !== attempt))
          return interrupted(`${node.name} restarted and no longer has the task`);
        if (isCopy && hasMoved(task, view)) break;
        if (task.transcript.length + output.length > TRANSCRIPT_BYTES_MAX)
          return `${node.name} reported more output than the limit allows`;
        if (output.length > 0) task.copy(output);
        if (!isCopy && view.state === 'unknown')
          return interrupted(`${node.name} was stopped or lost power while running it`);
        const { state, exitCode, reason, tookMs, outputBytes } = view;
        if (state !== 'waiting' && state !== 'running' && task.transcript.length >= outputBytes)
          task.end({ state, exitCode, reason, tookMs });
      }
      // A source that returns at once without new output must not cause a busy loop.
      if (!isSettled() && task.transcript.length === start && systemClock.mono() - askedAt < PAUSE_MS)
        await systemClock.sleep(PAUSE_MS);
    } catch (error) {
      if (!isFault(error)) throw error;
      if (peers.isClosed) return 'this node is stopping';
      // A link that opened while the peer was not trusted yet accepts only small responses until it reconnects.
      if (error.code === ERROR_CODE.peerRefused && bytesMax > LIMITS.pieceBytesNewcomer)
        bytesMax = LIMITS.pieceBytesNewcomer;
      else if (systemClock.mono() - heardAt > LIMITS.silentMsMax)
        return `${node.name} has not responded for ${formatDuration(LIMITS.silentMsMax)}`;
      else await systemClock.sleep(PAUSE_MS);
    }
  }
  return null;
}

/**
 * Moves the copy to the task's latest attempt, never to an earlier one. Returns true if it restarted; this response's output then belongs to another attempt.
 */
function hasMoved(copy: Task, now: TaskView): boolean {
  const { view } = copy;
  const state = now.state === 'waiting' ? 'waiting' : 'running';
  if (
    view.attempt === now.attempt &&
    view.state === state &&
    view.position === now.position &&
    view.node.aid === now.node.aid
  )
    return false;
  if (now.attempt < view.attempt) return false;
  copy.move({
    state,
    node: now.node,
    startedAt: Math.min(now.startedAt, systemClock.wall()),
    attempt: now.attempt,
    position: now.position,
  });
  return view.attempt !== now.attempt;
}

/** Ends the task with an unknown outcome. */
export function giveUp(task: Task, reason: string): void {
  task.end({ state: 'unknown', exitCode: null, reason: `${reason}: the outcome is unknown`, tookMs: null });
}
