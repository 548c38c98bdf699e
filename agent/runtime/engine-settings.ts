/**
 * How the JavaScript engine is set for the long run. Made once the start is over: with these settings nothing that was compiled ahead counts any more,
 * Node's own modules included, which would cost every start 15 to 35 ms (docs/internals/decisions/0019-wire-performance.md).
 */
import { setFlagsFromString } from 'node:v8';
import { BUFFER_COLLECTION_FLAG } from '#core/node/buffer-collection.ts';

export const LONG_RUN_FLAGS: readonly string[] = [
  // When many large messages begin to come in, most of their objects outlive the first, small nursery. From then on the engine would make all like
  // them among the old ones, and collect those once a second for 30 ms, which every call under way waits for.
  '--no-allocation-site-pretenuring',
  // A shape is many small verbs of reader and writer. They disappear into it whatever its size, but not within the usual budget (920).
  '--max-inlined-bytecode-size-cumulative=4000',
  BUFFER_COLLECTION_FLAG,
];

/** Set them, for whatever is compiled from now on. */
export function settleEngine(): void {
  for (const flag of LONG_RUN_FLAGS) setFlagsFromString(flag);
}
