/** Tells whether quiet volumes have changed: with one script for all of them, and with none while the kernel shows no activity in the pool. */
import { existsSync, readFileSync } from 'node:fs';
import { Semaphore } from '#agent/platform/control/concurrency.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { POOL, type Pool } from './pool.ts';

const LIST = `btrfs filesystem sync ${POOL}; btrfs subvolume list -o ${POOL}`;

interface Reading {
  /** The generations were current at this time. */
  readonly at: number;
  /** By the path of each holder's subvolume. */
  readonly generations: ReadonlyMap<string, number>;
}

export class ChangeWatch {
  readonly #pool: Pool;
  readonly #queue = new Semaphore(1);
  #last: (Reading & { readonly transaction: string | undefined }) | undefined;

  constructor(pool: Pool) {
    this.#pool = pool;
  }

  read(): Promise<Reading> {
    const askedAt = sinceBoot();
    return this.#queue.run(async () => {
      // Read before the sync, which ends that transaction. Any later change then shows as pending data or as another transaction.
      const at = sinceBoot();
      const transaction = this.#transaction();
      const last = this.#last;
      if (last !== undefined && askedAt - last.at < LIMITS.roundMs / 2) return last;
      if (transaction !== undefined && transaction === last?.transaction && at - last.at < LIMITS.quietCheckMs)
        return { ...last, at };
      const lines = (await runAsRoot({ script: LIST, words: [] })).matchAll(
        / gen (\d+) .* path (?:.*\/)?([^/\n]+\/live-\d+)$/gm,
      );
      this.#last = {
        at,
        transaction,
        generations: new Map([...lines].map(([, generation, path = '']) => [`${POOL}/${path}`, Number(generation)])),
      };
      return this.#last;
    });
  }

  /** The newest transaction. Undefined if written data has not joined one yet, or if the kernel does not tell (before Linux 5.11). */
  #transaction(): string | undefined {
    const { sysfs, mounts } = this.#pool;
    if (sysfs === undefined || !['generation', 'allocation/data'].every((name) => existsSync(`${sysfs}/${name}`)))
      return undefined;
    // In the order in which a write passes through them.
    const [delayed, reserved, generation] = [
      'allocation/data/bytes_may_use',
      'allocation/data/bytes_reserved',
      'generation',
    ].map((name) => Number(readFileSync(`${sysfs}/${name}`, 'utf8')));
    return delayed === 0 && reserved === 0 ? `${String(mounts)} ${String(generation)}` : undefined;
  }
}
