/**
 * Settings of the JavaScript engine that every executable of ours runs with, whatever it does; the wire benchmark's processes too.
 */
export const ENGINE_FLAGS: readonly string[] = [
  // Freed buffers are given back between two turns, not by another thread meanwhile. Each sealed or opened frame makes several
  // small ones, and waiting for that thread's lock cost more than the cipher (docs/internals/decisions/0019-wire-performance.md).
  '--no-concurrent-array-buffer-sweeping',
  // By default the young generation grows with the machine's memory, to 128 MB, and stays resident after a burst of work.
  '--max-semi-space-size=4',
];
