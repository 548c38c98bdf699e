/** The V8 flags with which every executable runs, and the processes of the wire benchmark too. */
export const ENGINE_FLAGS: readonly string[] = [
  // Free buffers on the main thread, not on a background thread. Each encrypted or decrypted frame makes several small
  // buffers, and waiting for that thread's lock cost more than the cipher
  // (docs/internals/decisions/0019-wire-performance.md).
  '--no-concurrent-array-buffer-sweeping',
  // By default the young generation grows with the machine's memory, to 128 MB, and stays resident after a burst of work.
  '--max-semi-space-size=4',
];
