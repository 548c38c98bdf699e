/** The interface that copies the mounted pool to another disk. */
import type { Port } from '#agent/platform/machine/machine.ts';
import { runWithOwnMounts } from '#agent/platform/workloads/root-script.ts';
import { DAY, HOUR } from '#core/time/time.ts';
import { POOL } from './calls.ts';
import { run } from './run.ts';
import { COPY_POOL, END_COPY_POOL } from './shell/scripts.ts';

export interface PoolDamage {
  /**
   * The kind of damage. `unreadable`: a writable subvolume cannot be read, so the pass has stopped copying that
   * service; a final pass throws instead. `salvaged`: a snapshot was copied without its unreadable files. `left-out`: a
   * snapshot was not copied.
   */
  readonly kind: 'unreadable' | 'salvaged' | 'left-out';
  /** The name of the service's folder in the pool, `SERVICE.ID`. */
  readonly copy: string;
  readonly name: string;
}

export interface Pass {
  /** The size of the destination pool, if it must be created. */
  readonly bytes: number;
  /**
   * True for the final pass, which alone creates the writable subvolumes. Nothing may change the mounted pool
   * meanwhile.
   */
  readonly isFinal: boolean;
  /**
   * The copies whose snapshots no other node has. Their damaged snapshots are salvaged, like all unreplicated changes.
   */
  readonly soleCopies: readonly string[];
}

export interface PoolCopy {
  /** Brings the pool in `folder` up to date, or creates it. It can be repeated after any interruption. */
  copy(folder: string, pass: Pass, signal: AbortSignal): Promise<readonly PoolDamage[]>;
  /** Frees what the passes have kept in the mounted pool. */
  end(): Promise<void>;
}

const NO_GROWTH = String(Number.MAX_SAFE_INTEGER);

export const POOL_COPY: Port<PoolCopy> = {
  name: 'the copy of the volumes',
  deadlines: { copy: 14 * DAY, end: HOUR },
  linux: () => ({
    copy: async (folder, { bytes, isFinal, soleCopies }, signal) => {
      const words = [`${POOL}.next`, folder, String(bytes), NO_GROWTH, POOL, String(isFinal), soleCopies.join(' ')];
      const output = await runWithOwnMounts(COPY_POOL, words, signal);
      return [...output.matchAll(/^(unreadable|salvaged|left-out) (\S+) (\S+)$/gm)].map(
        ([, kind, copy = '', name = '']) => ({ kind: kind as PoolDamage['kind'], copy, name }),
      );
    },
    end: () => run(END_COPY_POOL, POOL),
  }),
};
