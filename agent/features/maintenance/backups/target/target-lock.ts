/** One run at a time writes to a remote target. S3 has no lock, so the mesh holds a lease for the run. */
import { once } from 'node:events';
import type { AgentClient } from '#agent/api/client.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { errors } from '../storage/errors.ts';
import { secretOf } from '../model/keys.ts';

export const LEASE_MS = 60 * SECOND;

/** Takes the lock on a remote target, and yields once. Ends when the caller disconnects or the lease is lost. */
export async function* holdLock(
  { store, clock }: Platform,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<boolean> {
  const lease = await store.lease(LEASE_MS);
  try {
    const take = async (): Promise<boolean> =>
      (await store.put(`trusted/locks/${secretOf(path)}`, true, { ifRevision: 0, lease: lease.id })).succeeded;
    // A run that has just ended may still be releasing the lock.
    const isTaken = (await take()) || (await clock.sleep(SECOND, { signal }).then(take));
    if (!isTaken) throw new Fault(errors.backupFolderBusy, `another backup is writing to ${path}`);
    yield true;
    const ended = AbortSignal.any([signal, lease.signal]);
    if (!ended.aborted) await once(ended, 'abort');
  } finally {
    await lease.release();
  }
}

/**
 * Runs `work` while the mesh holds the lock on a remote target. `work` must stop when its signal is aborted, as it is
 * if the lock is lost.
 */
export async function withLock<Result>(
  client: AgentClient,
  path: string,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const ending = new AbortController();
  const held = AbortSignal.any([signal, ending.signal]);
  const lock = client.stream('backups.lock', { path }, { signal: held })[Symbol.asyncIterator]();
  await lock.next();
  const lose = (): void =>
    ending.abort(
      new Fault(ERROR_CODE.agentNotRunning, `the mesh no longer holds the lock on ${path}, so the run has stopped`, {
        effect: 'Earlier generations can be restored.',
        next: advise`Check ${listing('status')}, and run the backup again to resume.`,
      }),
    );
  lock.next().then(lose, lose);
  try {
    return await work(held);
  } catch (error) {
    if (!signal.aborted) ending.signal.throwIfAborted();
    throw error;
  } finally {
    ending.abort();
  }
}
