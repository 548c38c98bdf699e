/** Tells whether this process waits for anything but virtual timers. */
import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';

/** A real `Timeout` belongs to `expect.poll` or `vi.waitFor`, which would miss a state that passes too quickly. */
const PENDING_WORK = new Set(['Immediate', 'Timeout']);

const children = new Set<ChildProcess>();
subscribe('child_process', (message) => {
  const child = (message as { process: ChildProcess }).process;
  children.add(child);
  child.once('close', () => children.delete(child));
});

/** A process that outlives its test file must not keep later files in real time. */
export function forgetChildren(): void {
  children.clear();
}

function statOf(thread: string): string {
  try {
    return readFileSync(`/proc/self/task/${thread}/stat`, 'utf8');
  } catch {
    return ''; // The thread has ended.
  }
}

// An asynchronous call, because the first one starts the pool.
const threads = await readdir('/proc/self/task').catch(() => []);
const poolThreads = threads.filter((thread) => statOf(thread).includes('(libuv-worker)'));

/** Node's list of active resources lacks compression and cryptography, and keeps some file requests after they have ended. */
function isThreadPoolAsleep(): boolean {
  return poolThreads.length > 0 && poolThreads.every((thread) => statOf(thread).includes(') S '));
}

/** Always false on systems other than Linux. */
export function isIdle(): boolean {
  if (children.size > 0) return false;
  return !process.getActiveResourcesInfo().some((kind) => PENDING_WORK.has(kind)) && isThreadPoolAsleep();
}

/** Grows whenever a socket, a pipe or the thread pool reports something. */
export function eventCount(): number {
  return performance.nodeTiming.uvMetricsInfo.events;
}
