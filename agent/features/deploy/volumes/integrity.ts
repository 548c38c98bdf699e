/** Finds damaged files in this node's copies. btrfs verifies checksums only on a read, so a copy is read when btrfs has counted an error, and monthly. */
import * as z from 'zod';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalSet } from './local-set.ts';
import type { Parts } from './parts.ts';

/** The error count and the running time at which every copy was intact. */
const lastCheck = z.object({ errors: z.number(), at: z.number() });

export class Integrity {
  readonly #parts: Parts;
  readonly #file: StateFile;
  #last: z.infer<typeof lastCheck> | undefined;
  /** Sets that had damage, and have not been read in full since it was gone. */
  readonly #suspects = new WeakSet<LocalSet>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#file = parts.platform.state.file({ name: 'last-check.json', isCache: true });
  }

  async round(all: readonly LocalSet[]): Promise<void> {
    const { pool, platform } = this.#parts;
    const sets = all.filter((set) => set.currentPath !== undefined);
    if (sets.length === 0 || pool.hasFailed) return;
    const at = platform.state.retention.elapsed();
    this.#last ??= this.#file.readJson((json) => lastCheck.parse(json)).value ?? this.#save({ errors: 0, at });
    const last = this.#last;
    const isDue = pool.disk.errorCount() !== last.errors || at - last.at >= LIMITS.verifyMs;
    const wasSuspect = sets.some((set) => this.#suspects.has(set));
    for (const set of sets) {
      await set.recheckDamage();
      if (set.damage.length > 0 || !(isDue || this.#suspects.has(set))) continue;
      await set.findDamage([]);
      if (set.damage.length > 0) this.#suspects.add(set);
      else this.#suspects.delete(set);
    }
    if (!isDue && !wasSuspect) return;
    // These reads have raised the count. It is not saved while there is damage, so that the next agent finds that too.
    this.#last = { errors: pool.disk.errorCount(), at: isDue ? at : last.at };
    if (sets.every(({ damage }) => damage.length === 0)) this.#save(this.#last);
  }

  #save(check: z.infer<typeof lastCheck>): z.infer<typeof lastCheck> {
    this.#file.writeJson(check);
    return check;
  }
}
