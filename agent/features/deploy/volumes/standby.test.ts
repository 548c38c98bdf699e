import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { Standby } from './standby.ts';

/** Whether the standby `b` takes over from `a`. By default its own failure detector still finds `a` up. */
async function takesOver({
  silenceMs = 10_000,
  isDegraded = false,
  responds = false,
  isMissedByOther = false,
  detector = { isDown: false },
  onRead = vi.fn(),
  rounds = 1,
}) {
  const record = {
    epoch: 1,
    holder: 'a',
    standbys: ['b', 'c'],
    waitMs: 0,
    isPinned: false,
    isPaused: false,
    isDegraded,
  };
  const entry = { value: record, revision: 1 };
  const members = ['a', 'b', 'c'].map((aid) => ({
    aid,
    liveness: 'up',
    capabilities: { skills: { includes: () => true } },
  }));
  const call = async (node) => {
    if (node === 'a' && !responds) throw new Fault('RN-AGENT-002', 'no response');
    return { snapshots: ['1-1-0'], ageMs: 12_000, missesHolder: node === 'c' && isMissedByOther };
  };
  const standby = new Standby({
    service: 'db',
    damage: [],
    self: 'b',
    record,
    entry,
    read: async () => {
      onRead(detector);
      return entry;
    },
    parts: {
      platform: {
        members: { list: () => members, online: () => members, hasFailed: () => detector.isDown },
        rpc: { call },
      },
      plans: new Map([['db', { use: 'running', layout: { successors: ['b', 'c'] } }]]),
    },
    lease: { isCurrent: true, silenceMs: () => silenceMs },
    disk: { run: vi.fn() },
    applyLease: vi.fn(),
  });
  const takeOver = vi.spyOn(standby, 'takeOver').mockResolvedValue(0);
  await standby.watch();
  await standby.round();
  if (rounds > 1) await sleep(3_100).then(() => standby.round());
  return takeOver.mock.calls.length > 0;
}

test('a standby with a slow failure detector takes over from a silent holder', async () => {
  expect(await Promise.all([{}, { isDegraded: true, silenceMs: 5_000, isMissedByOther: true }].map(takesOver))).toEqual(
    [true, true],
  );
});

test('it leaves a holder that responds, or that may still have its lease', async () => {
  expect(
    await Promise.all(
      [
        { responds: true },
        { silenceMs: 9_000 },
        { isDegraded: true },
        { isDegraded: true, silenceMs: 2_000, isMissedByOther: true },
      ].map(takesOver),
    ),
  ).toEqual([false, false, false, false]);
});

test('a standby that was cut off leaves a holder that it finds again on its return', async () => {
  const reconnect = (detector) => Object.assign(detector, { isDown: false });
  const cases = [{ onRead: reconnect }, { isDegraded: true }, {}, { isDegraded: true, rounds: 2 }];
  const results = await Promise.all(cases.map((each) => takesOver({ ...each, detector: { isDown: true } })));
  expect(results).toEqual([false, false, true, true]);
});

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
      promises: { issue: vi.fn() },
      platform: { members: { list: () => members }, clock: { now: () => ({ wall: 9e9 }) }, node: { record: vi.fn() } },
    },
    lease: { promise: () => true, beforeTakeover: () => 0 },
    copy: { snapshots: ['1-1-0'], load: vi.fn() },
    disk: { run: (work) => work() },
  });
  standby.renew('a', { epoch: 1, revision: 1, newest: '1-1-0', ageMs: 500, wall: 70_000, isBroken: false });
  expect(await standby.takeOver(1)).toBe(69_500);
  expect(swap.mock.calls[0][1].loss).toEqual(isLost ? expect.objectContaining({ node: 'a', since: 69_500 }) : null);
});
