import { hasMovedBulkData } from '#core/node/buffer-collection.ts';
import { garbageCollector } from '#core/node/garbage-collector.ts';

/**
 * The run time up to which the collection at exit is skipped. Without bulk data, such a run stays far below the heap's
 * first limit, and a collection would add a tenth to its time.
 */
const SHORT_RUN_SECONDS = 2;

/**
 * Collects garbage just before the process exits, which raises the heap's allocation limit. `process.exit` waits for
 * V8's worker threads. If the heap is at that limit, a compiler on such a thread waits for the main thread to collect
 * garbage, and the process never ends (nodejs/node#54918).
 */
export function preventExitDeadlock(): void {
  process.on('exit', () => {
    const mayBeAtLimit = hasMovedBulkData() || process.uptime() > SHORT_RUN_SECONDS;
    if (mayBeAtLimit) garbageCollector()();
  });
}
