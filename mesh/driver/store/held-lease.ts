/** Keeps a lease alive, and gives it up before the leader can expire it. */
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { type Committed, STORE_ERRORS } from '#mesh/store/types.ts';
import type { Lease } from './store.ts';

/** The share of the time to live that the holder relies on; the rest allows for clock drift. */
const SAFE_SHARE = 0.9;
const RENEWALS_PER_TTL = 4;

interface Grant {
  readonly id: number;
  readonly ttlMs: Millis;
  /** `performance.now()` before the grant was requested. The leader's timer starts later. */
  readonly requestedAt: Millis;
  readonly stopped: AbortSignal;
  renew(): Promise<Committed>;
  revoke(): Promise<unknown>;
}

/** Starts renewing a lease that was just granted. */
export function holdLease(grant: Grant): Lease {
  const { id, ttlMs, stopped } = grant;
  const ended = new AbortController();
  let expiry: NodeJS.Timeout | undefined;
  const renewals = setInterval(() => {
    const requestedAt = performance.now();
    grant.renew().then(
      ({ succeeded }) => (succeeded ? extend(requestedAt) : end('has expired')),
      () => undefined, // a later renewal may succeed; otherwise the expiry timer ends the lease
    );
  }, ttlMs / RENEWALS_PER_TTL).unref();

  function extend(from: Millis): void {
    clearTimeout(expiry);
    const leftMs = from + ttlMs * SAFE_SHARE - performance.now();
    if (leftMs <= 0) end('was confirmed too late');
    else if (!ended.signal.aborted) expiry = setTimeout(end, leftMs, 'could not be renewed in time').unref();
  }

  function end(how: string): void {
    clearTimeout(expiry);
    clearInterval(renewals);
    ended.abort(new Fault(STORE_ERRORS.leaseEnded, `lease ${id} ${how}`));
  }

  stopped.addEventListener('abort', () => end('ended because the node stopped'), { signal: ended.signal });
  extend(grant.requestedAt);
  return {
    id,
    signal: ended.signal,
    release: async () => {
      end('was released');
      await grant.revoke().catch(() => undefined); // it expires by itself
    },
  };
}
