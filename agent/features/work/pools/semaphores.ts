/** Mesh-wide semaphores: the first `limit` entries of a wait list hold the slots. */
import { Readable } from 'node:stream';
import * as z from 'zod';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { fixedName } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { SemaphoreView } from './contract.ts';
import { errors } from './errors.ts';
import { splitKey } from './job.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { byArrival, WaitList } from './wait-list.ts';

const PREFIX = 'semaphores/';
const claim = z.object({ limit: z.int(), holder: z.string() });

interface Request {
  readonly name: string;
  readonly limit: number;
  readonly timeoutMs?: number | undefined;
}

export async function* acquire(
  { store, members }: Platform,
  { name, limit, timeoutMs = Infinity }: Request,
  { body, signal, principal }: ApiContext,
): AsyncGenerator<{ readonly token: number | null }> {
  const deadline = systemClock.mono() + timeoutMs;
  const released = new AbortController();
  Readable.from(body)
    .on('end', () => released.abort())
    .on('error', () => undefined) // `signal` reports a lost connection
    .resume();
  const ended = AbortSignal.any([signal, released.signal]);
  const list = await WaitList.join(store.at(PREFIX, claim), name, {
    limit,
    holder: fixedName(principal) ?? members.self().name,
  });
  let isHeld = false;
  try {
    while (!ended.aborted) {
      const { own, all } = list.read();
      const ahead = all.slice(0, all.indexOf(own));
      const other = ahead.find(({ value }) => value.limit !== limit);
      if (other !== undefined)
        throw new Fault(
          errors.poolRequestRefused,
          `semaphore ${name} is in use with a limit of ${String(other.value.limit)}`,
          {
            next: inTerminal('Give the same --limit everywhere.'),
          },
        );
      isHeld = ahead.length < limit;
      if (!isHeld && systemClock.mono() > deadline)
        throw new Fault(errors.poolWaitFailed, `no slot of ${name} became free within ${formatDuration(timeoutMs)}`, {
          effect: 'The command did not run.',
        });
      const changed = list.changed(ended);
      yield { token: isHeld ? own.created : null };
      await changed;
    }
  } finally {
    // A holder that lost its connection may run until it notices, so its slot is released only after that time.
    if (isHeld && !released.signal.aborted)
      systemClock.after(LIMITS.slotSilenceMsMax + LIMITS.heartbeatMs, () => void list.lease.release()).unref();
    else await list.lease.release();
  }
}

export function listSemaphores({ store }: Platform): SemaphoreView[] {
  return [...Map.groupBy(store.at(PREFIX, claim).local.list('').entries, ({ key }) => splitKey(key)[0])].map(
    ([name, entries]) => {
      const claims = byArrival(entries).map(({ value }) => value);
      const limit = claims[0]?.limit ?? 0;
      const holders = claims.map(({ holder }) => holder);
      return { name, limit, holders: holders.slice(0, limit), waiting: holders.slice(limit) };
    },
  );
}
