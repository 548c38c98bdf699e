/** Mesh-wide barriers. One transaction decides for all parties of a round, so they all learn the same outcome. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { BarrierView } from './contract.ts';
import { errors } from './errors.ts';
import { splitKey } from './job.ts';
import { WaitList } from './wait-list.ts';

const PREFIX = 'barriers/';
/**
 * One party's record at a barrier. `arrived` is set to the number of arrivals when the round is decided; the barrier
 * has opened if that equals `parties`.
 */
const arrival = z.object({ parties: z.int(), arrived: z.int().optional() });

interface Request {
  readonly name: string;
  readonly parties: number;
  readonly timeoutMs: number;
}

export async function passBarrier(
  platform: Platform,
  { name, parties, timeoutMs }: Request,
  signal: AbortSignal,
): Promise<null> {
  const deadline = systemClock.mono() + timeoutMs;
  const store = platform.store.at(PREFIX, arrival);
  const list = await WaitList.join(store, name, { parties });
  try {
    for (;;) {
      signal.throwIfAborted();
      const { own, all } = list.read();
      const { arrived } = own.value;
      if (arrived === parties) return null;
      if (arrived !== undefined)
        throw new Fault(
          errors.poolWaitFailed,
          `barrier ${name} failed: ${String(arrived)} of ${String(parties)} parties arrived in time`,
          {
            effect: 'Every waiting party was told.',
            next: inTerminal('Start the missing parties, or raise --timeout.'),
          },
        );
      const undecided = all.filter(({ value }) => value.arrived === undefined);
      const expected = undecided[0]?.value.parties;
      if (expected !== parties)
        throw new Fault(errors.poolRequestRefused, `barrier ${name} waits for ${String(expected)} parties`, {
          next: 'Give the same number of parties on every node that waits at this barrier.',
        });
      const round = undecided.filter(({ value }) => value.parties === parties).slice(0, parties);
      if (own === round[parties - 1] || systemClock.mono() > deadline)
        await store.transact({
          checks: round.map(({ key, revision }) => ({ kind: 'revision', key, equals: revision })),
          writes: round.map(({ key, lease }) => ({
            kind: 'put',
            key,
            lease,
            value: { parties, arrived: round.length },
          })),
        });
      else await list.changed(signal);
    }
  } finally {
    void list.lease.release();
  }
}

export function listBarriers({ store }: Platform): BarrierView[] {
  const undecided = store
    .at(PREFIX, arrival)
    .local.list('')
    .entries.filter(({ value }) => value.arrived === undefined);
  return [...Map.groupBy(undecided, ({ key }) => splitKey(key)[0])].map(([name, entries]) => ({
    name,
    parties: entries[0]?.value.parties ?? 0,
    waiting: entries.length,
  }));
}
