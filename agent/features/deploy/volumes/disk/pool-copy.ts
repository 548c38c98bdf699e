/** The port that copies the mounted pool to another disk. */
import type { Port } from '#agent/platform/machine/machine.ts';
import { runWithOwnMounts } from '#agent/platform/workloads/root-script.ts';
import { DAY, HOUR } from '#core/time/time.ts';
import { POOL } from './calls.ts';
import { run } from './run.ts';
import { COPY_POOL, END_COPY_POOL } from './shell/scripts.ts';

export interface PoolCopy {
  /**
   * Brings the pool in `folder` up to date, and creates it with `bytes` if there is none. Only a final pass makes the
   * writable subvolumes; nothing may change the mounted pool meanwhile. It can be repeated after any interruption.
   */
  copy(folder: string, bytes: number, isFinal: boolean, signal: AbortSignal): Promise<void>;
  /** Frees what the passes have kept in the mounted pool. */
  end(): Promise<void>;
}

const NO_GROWTH = String(Number.MAX_SAFE_INTEGER);

export const POOL_COPY: Port<PoolCopy> = {
  name: 'the copy of the volumes',
  deadlines: { copy: 14 * DAY, end: HOUR },
  linux: () => ({
    copy: async (folder, bytes, isFinal, signal) => {
      const words = [`${POOL}.next`, folder, String(bytes), NO_GROWTH, POOL, String(isFinal)];
      await runWithOwnMounts(COPY_POOL, words, signal);
    },
    end: () => run(END_COPY_POOL, POOL),
  }),
};
