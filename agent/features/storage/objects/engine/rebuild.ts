/** Finds the owners of chunk files that the index does not know, and decides when a new index is complete. */
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import type { Context } from './context.ts';
import type { IndexState, Report } from './protocol.ts';
import { SEALED_OVERHEAD_BYTES } from '#agent/features/storage/objects/public/store-key.ts';
import { chunksOf } from '#agent/features/storage/objects/public/version.ts';

const RECORDS_PER_STEP = 200;
const CHUNKS_PER_COMMIT = 1_000;

/**
 * Whether a rebuilt index is complete. `peers` has the report of each other node whose whole log this node has just
 * copied, and undefined for the rest. Every node has all records, so one complete peer is enough. Otherwise it takes
 * all nodes, and one of them must have had an undamaged journal.
 */
export function isRebuilt(own: IndexState, peers: readonly (Pick<Report, 'index'> | undefined)[]): boolean {
  const states = peers.map((report) => report?.index);
  return (
    states.includes('complete') ||
    (!states.includes(undefined) && [own, ...states].some((state) => state !== 'partial'))
  );
}

/** Claims this node's chunk files for the records that use them. */
export async function reclaimChunks({
  env,
  log,
  keys,
  holder,
}: Pick<Context, 'env' | 'log' | 'keys' | 'holder'>): Promise<void> {
  for (
    let rows = log.since(0, RECORDS_PER_STEP);
    rows.length > 0;
    rows = log.since(rows.at(-1)?.seq ?? 0, RECORDS_PER_STEP)
  ) {
    const uses = rows.flatMap(({ record: { id, purged, body, hidden } }) => {
      const sealed = purged ? hidden : body;
      const version = sealed === undefined ? undefined : keys.openRecord({ id, purged: false, body: sealed });
      return version === undefined
        ? []
        : Array.from(chunksOf(version), (chunk) => ({
            record: id,
            chunk: chunk.id,
            size: chunk.size + SEALED_OVERHEAD_BYTES,
          }));
    });
    for (const batch of batchesOf(uses, CHUNKS_PER_COMMIT)) await holder.reclaim(batch);
    await new Promise<void>((resolve) => env.after(0, resolve));
  }
}
