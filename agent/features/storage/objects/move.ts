/** The store's part in a move to another data disk. It keeps running for all but the last step. */
import type { Lifecycle } from './lifecycle.ts';
import { StoreCopy } from './store-files.ts';
import { isSameFolder } from './public/same-folder.ts';

export interface StoreMove {
  /** Copies the chunks to the new disk while the store runs. It may be repeated. */
  copy(signal: AbortSignal): Promise<void>;
  /** Whether chunks could not be read. After the move, a scrub replaces them. */
  hasLeftChunks(): boolean;
  /** Stops the store, and copies the rest. The store has moved once `change` has changed the data disk. */
  finish(change: () => Promise<void>): Promise<void>;
}

/** Prepares to move the file store to the disk at `path`, or to the system disk if that is null. */
export function beginMove(lifecycle: Lifecycle, path: string | null): StoreMove {
  const { location, storeId: id } = lifecycle;
  const from = id === undefined ? undefined : location.folderIfPresent(id);
  const to = location.folderOn(path, id);
  const copy = from === undefined || isSameFolder(from, to) ? undefined : new StoreCopy(from, to);
  // An empty mount point would be copied as an empty store.
  const checkSource = (): void => {
    if (lifecycle.storeId !== id) throw new Error('the store was created meanwhile');
    if (copy !== undefined && location.folderIfPresent(id ?? '') !== from)
      throw new Error('the old disk was unmounted');
  };
  return {
    copy: async (signal) => copy?.copyChunks(signal),
    hasLeftChunks: () => (copy?.unreadable.size ?? 0) > 0,
    finish: async (change) => {
      await lifecycle.whileStopped(async () => {
        checkSource();
        await copy?.finish();
        checkSource();
        await location.leave(copy === undefined ? undefined : from, change);
      });
    },
  };
}
