/** The disk space of the volumes that this node holds. */
import { MINUTE } from '#core/time/time.ts';
import { pathOf } from './contents.ts';
import type { LocalSet } from './local-set.ts';

const VALID_MS = 2 * MINUTE;

export class Sizes {
  /** By path. `bytes` is null until a measurement has succeeded. */
  readonly #known = new Map<string, { readonly startedAt: number; bytes: number | null }>();

  /** Returns the last measurements at once, and renews old ones in the background. */
  of(set: LocalSet): Record<string, number | null> {
    return Object.fromEntries(
      Object.entries(set.record.volumes).map(([name, kind]) => [name, this.#sizeOf(set, pathOf(set, name, kind))]),
    );
  }

  #sizeOf(set: LocalSet, path: string): number | null {
    const now = set.parts.platform.clock.mono();
    const before = this.#known.get(path);
    if (before !== undefined && now - before.startedAt < VALID_MS) return before.bytes;
    const entry = { startedAt: now, bytes: before?.bytes ?? null };
    this.#known.set(path, entry);
    void set.parts.pool.disk
      .size(path)
      .catch(() => null)
      .then((bytes) => {
        entry.bytes = bytes;
      });
    return entry.bytes;
  }
}
