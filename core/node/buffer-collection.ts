import { setFlagsFromString } from 'node:v8';
import { memoryBudget } from './memory-budget.ts';

/**
 * Returns the V8 flag that sets how much the heap may grow between full collections. New buffers count towards the old
 * generation's limit, which V8 may otherwise set only 8 MB above a small heap.
 */
const heapHeadroomFlag = (): string => `--heap-growing-percent=${memoryBudget().heapGrowthPercent}`;

const SMALL_HEAP_FLAGS: readonly string[] = [
  // The limit of the young generation cannot change after the start. Without growth it takes 2 MB instead of 8.
  '--semi-space-growth-factor=1',
  '--optimize-for-size',
];

/**
 * Sets the heap's growth for a process that runs for long, and makes V8 prefer a small heap to speed if this machine
 * has little memory.
 */
export function fitHeapToMachine(): void {
  setFlagsFromString(heapHeadroomFlag());
  if (memoryBudget().keepsHeapSmall) for (const flag of SMALL_HEAP_FLAGS) setFlagsFromString(flag);
}

let isSet = false;

/**
 * Tunes V8's garbage collector for bulk transfers; call it when a transfer starts. Programs do not call it at startup,
 * because setting any flag invalidates the code cache of Node's own modules.
 */
export function tuneHeapForTransfers(): void {
  if (!isSet) setFlagsFromString(heapHeadroomFlag());
  isSet = true;
}

export function hasMovedBulkData(): boolean {
  return isSet;
}
