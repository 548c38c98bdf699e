/** When a move from Docker may begin, and when it must end (docs/internals/deployments.md#moving-in). */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { tryLock, waitForLock } from '#core/node/process-lock.ts';
import { SECOND } from '#core/time/time.ts';
import { printReport } from './move-in-reports.ts';

const HEARTBEAT_MS = SECOND;

/** Waits until no other move of this app runs on this machine. That includes one which is restarting Docker's containers. */
export async function lockMove(name: string, { output, signal }: VerbContext): Promise<Disposable> {
  const lock = `move-in-${name}`;
  const release = await tryLock(lock);
  if (release !== undefined) return { [Symbol.dispose]: release };
  output.note(`Another command is moving ${name} on this machine. Waiting until it has ended.`);
  return { [Symbol.dispose]: await waitForLock(lock, signal) };
}

interface Caller extends Disposable {
  /** Aborted by Ctrl-C or another signal to this process. */
  readonly interrupted: AbortSignal;
  /** Also aborted when nobody reads the output any more, or the remote shell has ended. */
  readonly lostOrInterrupted: AbortSignal;
}

/**
 * Watches whoever has started the move. A remote caller gets empty reports as a heartbeat, because `robonet shell` notices
 * only at a write that the command which reads it was killed.
 */
export function watchCaller(context: VerbContext, isRemote: boolean): Caller {
  const { signal } = context;
  const interrupt = new AbortController();
  signal.addEventListener('abort', () => {
    if (signal.reason !== 'output-closed') interrupt.abort(signal.reason);
  });
  const loss = new AbortController();
  const shell = process.ppid;
  let timer: NodeJS.Timeout | undefined;
  const beat = (): void => {
    if (process.ppid !== shell) return loss.abort('output-closed');
    printReport({}, context);
    timer = systemClock.after(HEARTBEAT_MS, beat);
  };
  if (isRemote) beat();
  return {
    interrupted: interrupt.signal,
    lostOrInterrupted: AbortSignal.any([signal, loss.signal]),
    [Symbol.dispose]: () => clearTimeout(timer),
  };
}
