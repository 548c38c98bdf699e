import { expect, test } from 'vitest';
import { useVirtualTime } from '#test/kit/virtual-time.ts';
import { observeSentinel } from './observe-defences.ts';

useVirtualTime();

test("the target of Sentinel's drill has recovered only when every node that was linked with it accepts it again", async () => {
  const begin = performance.now();
  const isBetween = (from, to) => performance.now() - begin >= from && performance.now() - begin < to;
  const accepts = { late: () => !isBetween(3_000, 14_000), 'never-linked': () => false };
  const platform = {
    signal: new AbortController().signal,
    use: async () => ({ drillStageOf: () => (isBetween(3_000, 10_000) ? 'alert' : 'normal') }),
    node: { memberView: () => ({ liveness: 'up', link: 'open' }) },
    members: { online: () => ['target', ...Object.keys(accepts)].map((aid) => ({ aid })) },
    rpc: { call: async (aid) => accepts[aid]() },
  };
  expect((await observeSentinel(platform, { node: { aid: 'target' } })).recovery).toBeGreaterThan(3_000);
});
