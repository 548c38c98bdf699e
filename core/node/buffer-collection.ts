import { setFlagsFromString } from 'node:v8';

/**
 * Makes V8 run a minor collection after every 8 MB of new buffers. By default that threshold is 64 MB, where a full collection
 * starts first: bulk transfers then spend most of their CPU time marking the heap, and hold 60 MB of dead buffers. Set at run time,
 * the flag does not change the size of the young generation.
 */
export const BUFFER_COLLECTION_FLAG = '--scavenger-max-new-space-capacity-mb=4';

/**
 * A V8 flag that lets the heap double between full collections. New buffers count towards the old generation's limit,
 * which V8 may otherwise set only 8 MB above a small heap.
 */
const HEAP_HEADROOM_FLAG = '--heap-growing-percent=100';

let isSet = false;

/**
 * Tunes V8's garbage collector for bulk transfers; call it when a transfer starts. Programs do not call it at startup,
 * because setting any flag invalidates the code cache.
 */
export function collectBuffersEarly(): void {
  if (!isSet) for (const flag of [BUFFER_COLLECTION_FLAG, HEAP_HEADROOM_FLAG]) setFlagsFromString(flag);
  isSet = true;
}

export function hasMovedBulkData(): boolean {
  return isSet;
}
