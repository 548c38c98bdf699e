import { expect, test } from 'vitest';
import { costOf, countTransfer, NO_USAGE } from './cost.ts';

/** An agent that sends 1,000 and writes 100 bytes a second, and has also stored `stored` bytes for a user. */
const at = (seconds, stored = 0, nodesUp = 5) => ({
  uptimeMs: seconds * 1_000,
  nodesUp,
  agent: {
    cpuSeconds: seconds / 100,
    memoryBytes: 80e6,
    sentBytes: seconds * 1_000,
    receivedBytes: stored,
    writtenBytes: seconds * 100 + stored,
  },
});

test('a transfer is not extrapolated as the cost of the agent', () => {
  const snapshots = [at(10), at(20), at(30, 50e6), at(40, 50e6)];
  const transfers = snapshots
    .slice(1)
    .reduce((sum, after, index) => countTransfer(sum, snapshots[index]!, after), NO_USAGE);
  expect(costOf(at(40, 50e6), transfers)).toMatchObject({
    uptimeMs: 40_000,
    networkBytesPerDay: 86_400_000,
    writtenBytesPerDay: 8_640_000,
  });
});

test("the traffic of a large mesh is the agent's own", () => {
  expect(countTransfer(NO_USAGE, at(10, 0, 200), at(20, 2e6, 200))).toEqual(NO_USAGE);
  expect(countTransfer(NO_USAGE, at(10), at(20, 2e6)).ms).toBe(10_000);
});
