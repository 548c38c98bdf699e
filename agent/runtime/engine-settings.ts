/**
 * V8 flags of a running agent. They are set after the start, because V8 then rejects the code cache of Node's own
 * modules (docs/internals/decisions/0019-wire-performance.md).
 */
import { setFlagsFromString } from 'node:v8';
import { fitHeapToMachine } from '#core/node/buffer-collection.ts';

export const LONG_RUN_FLAGS: readonly string[] = [
  // After a burst of large messages, V8 would allocate all similar objects in the old space, and pause for 30 ms every second to collect them.
  '--no-allocation-site-pretenuring',
  // A codec consists of many small reader and writer calls, more than the default budget (920) inlines.
  '--max-inlined-bytecode-size-cumulative=4000',
];

export function settleEngine(): void {
  for (const flag of LONG_RUN_FLAGS) setFlagsFromString(flag);
  fitHeapToMachine();
}

/** V8's default: it drops a function's bytecode after this many full garbage collections without a call. */
const BYTECODE_AGE = 6;

/**
 * Makes `collect` also drop the bytecode of every function that is not running, about 4 MB after a start. Most of it ran
 * once or never, and V8 compiles the rest again when it is called.
 */
export function flushingBytecode(collect: () => void): void {
  setFlagsFromString('--bytecode-old-age=1');
  collect();
  setFlagsFromString(`--bytecode-old-age=${BYTECODE_AGE}`);
}
