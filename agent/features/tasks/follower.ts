/** Copies a task that another node has, while it grows, until it is over: the result then is in two places, and people read it here. */
import { isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import type { Peers } from './peers.ts';
import { interrupted, type Task, type TaskView } from './task.ts';
import { HEAD_BYTES } from './transcript.ts';

/** What a command that writes as much as it may, and a little more, leaves behind. */
const TRANSCRIPT_BYTES_MAX = LIMITS.outputBytesMax + HEAD_BYTES;
const PAUSE_MS = SECOND / 2;
/** Most tasks are over after this many calls, which cost less than opening a stream. */
const CALLS_BEFORE_STREAM = 2;

export interface FollowOptions {
  /** `source` does not run it, but has its result: where the task begins again, so does the copy. */
  readonly isCopy?: boolean;
  readonly msMax?: Millis;
}

/**
 * Resolves with null when the task is over, or runs elsewhere by now; else with the reason why it is given up: `source` fell silent, has forgotten it, tells what cannot be, or takes longer
 * than `msMax`. What it says after that is not heard.
 */
export async function follow(peers: Peers, source: string, task: Task, { isCopy = false, msMax = Infinity }: FollowOptions = {}): Promise<string | null> {
  const { id, node, attempt } = task.view;
  const isSettled = (): boolean => task.isOver || (!isCopy && task.view.attempt !== attempt);
  const beganAt = performance.now();
  let heardAt = beganAt;
  let bytesMax = peers.pieceBytes(source);
  for (let reads = 0; !isSettled(); reads += 1) {
    try {
      const [start, askedAt] = [task.transcript.length, performance.now()];
      for await (const { task: view, output } of peers.follow(source, id, start, bytesMax, reads >= CALLS_BEFORE_STREAM)) {
        if (isSettled()) return null;
        heardAt = performance.now();
        if (heardAt - beganAt > msMax) return `${node.name} did not send the full output within ${formatDuration(msMax)}`;
        if (view === null || (!isCopy && view.attempt !== attempt)) return interrupted(`${node.name} restarted and no longer has the task`);
        if (isCopy && hasMoved(task, view)) break;
        if (task.transcript.length + output.length > TRANSCRIPT_BYTES_MAX) return `${node.name} reported more output than the limit allows`;
        if (output.length > 0) task.copy(output);
        if (!isCopy && view.state === 'unknown') return interrupted(`${node.name} was stopped or lost power while running it`);
        const { state, exitCode, reason, tookMs, outputBytes } = view;
        if (state !== 'waiting' && state !== 'running' && task.transcript.length >= outputBytes) task.end({ state, exitCode, reason, tookMs });
      }
      // A source that returns at once without news must not cause a busy loop.
      if (!isSettled() && task.transcript.length === start && performance.now() - askedAt < PAUSE_MS)
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    } catch (error) {
      if (!isFault(error)) throw error;
      if (peers.isClosed) return 'this node is stopping';
      // A link that was made while the peer was a newcomer takes small answers only, until it is made anew.
      if (error.code === 'RN-MESH-022' && bytesMax > LIMITS.pieceBytesNewcomer) bytesMax = LIMITS.pieceBytesNewcomer;
      else if (performance.now() - heardAt > LIMITS.silentMsMax) return `${node.name} has not responded for ${formatDuration(LIMITS.silentMsMax)}`;
      else await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
  return null;
}

/** A copy goes where the task goes, and never back. True where it has begun anew: what came with this answer belongs to another output. */
function hasMoved(copy: Task, now: TaskView): boolean {
  const { view } = copy;
  const state = now.state === 'waiting' ? 'waiting' : 'running';
  if (view.attempt === now.attempt && view.state === state && view.position === now.position && view.node.aid === now.node.aid) return false;
  if (now.attempt < view.attempt) return false;
  copy.move({ state, node: now.node, startedAt: Math.min(now.startedAt, Date.now()), attempt: now.attempt, position: now.position });
  return view.attempt !== now.attempt;
}

/** Nobody will know what became of it. */
export function giveUp(task: Task, reason: string): void {
  task.end({ state: 'unknown', exitCode: null, reason: `${reason}: the outcome is unknown`, tookMs: null });
}
