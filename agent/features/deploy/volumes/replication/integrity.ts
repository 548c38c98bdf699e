/**
 * Finds damaged files in this node's copies. btrfs verifies checksums only on a read, so a copy is read when btrfs has
 * counted an error, monthly, more often on a standby, and when a standby has become the holder.
 */
import * as z from 'zod';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { MINUTE } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import type { Parts } from '../sets/parts.ts';

/** The pause between a standby's checks, as a multiple of the time that a check took. */
const PAUSE_PER_READ = 200;
/** How long after a planned move's check a new holder need not read its copy again. */
const JUST_READ_MS = 10 * MINUTE;

/**
 * The saved state of the checks: btrfs's error count and the running time when every copy was last intact, and the
 * running time at which the standbys' copies are due.
 */
const lastCheck = z.object({ errors: z.number(), at: z.number(), standbysDueAt: z.number().default(0) });
type LastCheck = z.infer<typeof lastCheck>;

const isStandby = ({ record, self }: LocalSet): boolean => record.holder !== self;

export class Integrity {
  readonly #parts: Parts;
  readonly #file: StateFile;
  #last: LastCheck | undefined;
  /** Sets that had damage, and have not been read in full since it was gone. */
  readonly #suspects = new WeakSet<LocalSet>();
  readonly #formerStandbys = new WeakSet<LocalSet>();
  readonly #readForMoveAt = new WeakMap<LocalSet, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#file = parts.platform.state.file({ name: 'last-check.json', isCache: true });
  }

  /** Reads a whole copy, and returns whether it is undamaged. Runs on the target of a planned move. */
  async isIntact(set: LocalSet): Promise<boolean> {
    const found = await set.findDamage([]);
    this.#readForMoveAt.set(set, sinceBoot());
    return found.length === 0;
  }

  async round(all: readonly LocalSet[]): Promise<void> {
    const { pool, platform } = this.#parts;
    for (const set of all.filter(isStandby)) this.#formerStandbys.add(set);
    const sets = all.filter((set) => set.currentPath !== undefined);
    if (sets.length === 0 || pool.hasFailed) return;
    const at = platform.state.retention.elapsed();
    this.#last ??=
      this.#file.readJson((json) => lastCheck.parse(json)).value ??
      this.#save({ errors: 0, at, standbysDueAt: at + LIMITS.verifyStandbyMsMin });
    const last = this.#last;
    const isDue = pool.disk.errorCount() !== last.errors || at - last.at >= LIMITS.verifyMs;
    const areStandbysDue = at >= last.standbysDueAt && sets.some(isStandby);
    const hadDamage = sets.some((set) => this.#suspects.has(set));
    for (const set of sets) {
      await set.recheckDamage();
      const isWanted =
        isDue || this.#suspects.has(set) || this.#isUnreadHolder(set) || (areStandbysDue && isStandby(set));
      if (set.damage.length === 0 && isWanted) await set.findDamage([]);
      if (!isStandby(set)) this.#formerStandbys.delete(set);
      if (set.damage.length > 0) this.#suspects.add(set);
      else this.#suspects.delete(set);
    }
    if (!isDue && !areStandbysDue && !hadDamage) return;
    const pauseMs = Math.max(LIMITS.verifyStandbyMsMin, PAUSE_PER_READ * (platform.state.retention.elapsed() - at));
    // These reads have raised the count. It is not saved while there is damage, so that the next agent finds that too.
    this.#last = {
      errors: isDue || hadDamage ? pool.disk.errorCount() : last.errors,
      at: isDue ? at : last.at,
      standbysDueAt: areStandbysDue ? at + Math.min(pauseMs, LIMITS.verifyStandbyMsMax) : last.standbysDueAt,
    };
    if (sets.every(({ damage }) => damage.length === 0)) this.#save(this.#last);
  }

  /**
   * Whether this node has become the holder without just having read its copy, as after a failover. Another node may
   * then still have the files intact.
   */
  #isUnreadHolder(set: LocalSet): boolean {
    return (
      !isStandby(set) &&
      this.#formerStandbys.has(set) &&
      sinceBoot() - (this.#readForMoveAt.get(set) ?? -Infinity) > JUST_READ_MS
    );
  }

  #save(check: LastCheck): LastCheck {
    this.#file.writeJson(check);
    return check;
  }
}
