import { expect, test, vi } from 'vitest';
import { Standby } from './standby.ts';

test.each([
  ["is dated by the former holder's clock", undefined, true],
  ["is reported if the copy lacks an update's snapshot", { snapshot: '1-2-0' }, true],
  ['is not reported during an update', { snapshot: '1-1-0' }, false],
])('a loss %s', async (_, trial, isLost) => {
  const record = {
    trial,
    epoch: 1,
    holder: 'a',
    standbys: ['b'],
    waitMs: 0,
    isPinned: false,
    isPaused: false,
    isDegraded: false,
    loss: null,
  };
  const entry = { value: record, revision: 1 };
  const swap = vi.fn();
  const members = ['a', 'b'].map((aid) => ({ aid, name: aid }));
  const standby = new Standby({
    service: 'db',
    damage: [],
    self: 'b',
    record,
    entry,
    read: async () => entry,
    swap,
    guard: { confirm: vi.fn() },
    parts: {
      sets: { local: new Map([['db', entry]]) },
      plans: new Map(),
      pool: { budget: { windowMs: () => 2_000, charge: vi.fn() } },
      promises: { issue: vi.fn() },
      platform: { members: { list: () => members }, clock: { now: () => ({ wall: 9e9 }) }, node: { record: vi.fn() } },
    },
    lease: { promise: () => true, beforeTakeover: () => 0 },
    copy: { snapshots: ['1-1-0'], logged: [], load: vi.fn() },
    disk: { runExclusive: (work) => work() },
  });
  standby.renew('a', { epoch: 1, revision: 1, newest: '1-1-0', ageMs: 500, wall: 70_000, isBroken: false });
  expect(await standby.takeOver(1)).toBe(69_500);
  expect(swap.mock.calls[0][1].loss).toEqual(isLost ? expect.objectContaining({ node: 'a', since: 69_500 }) : null);
});
