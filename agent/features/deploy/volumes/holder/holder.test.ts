import { expect, onTestFinished, test, vi } from 'vitest';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { Holder } from './holder.ts';
import { keptSnapshots } from '../public/records.ts';

/** The holder `a` after a restart in epoch 2, with a valid lease. Its standby `b` has not been asked yet. */
function restarted(own, standby, pool = {}, guard = {}) {
  const record = { epoch: 2, holder: 'a', standbys: ['b'], base: '1-9-0', waitMs: 0, volumes: { data: 'replicated' } };
  const members = [{ aid: 'b', name: 'attic', liveness: 'up' }];
  const open = vi.fn(async function* () {});
  const start = vi.fn();
  const read = vi.fn(async () => ({ value: record }));
  const write = async (change) => {
    const next = { ...change(record) };
    delete record.trial;
    Object.assign(record, next);
  };
  const platform = {
    members: { list: () => members, online: () => members },
    rpc: { call: async () => ({ isPromised: true, snapshots: standby, failure: null }) },
    streams: { open },
    settings: { tasks: true },
    node: { ownStatus: () => ({ mesh: { quorum: 1 } }) },
    workloads: { services: { stop: vi.fn() } },
    clock: { now: () => ({ wall: 0 }) },
    signal: new AbortController().signal,
  };
  const snapshot = async () => own[own.push('2-7-90') - 1];
  const onPromised = vi.fn();
  const fence = { start, revoke: vi.fn(), unit: 'fence', renewedUntil: 0 };
  const holder = new Holder({
    service: 'db',
    self: 'a',
    record,
    entry: { value: record, revision: 1 },
    parts: {
      leases: { renew: () => platform.rpc.call() },
      gates: { attach: vi.fn(), exempt: vi.fn(), state: () => ({}) },
      platform,
      pool: { ...pool, budget: { windowMs: () => 2_000, charge: vi.fn() } },
      plans: new Map(),
    },
    lease: { waitLeftMs: () => 0, hasWritten: () => true, mayStart: () => true, onPromised },
    copy: {
      findNested: async () => [],
      flatten: vi.fn(),
      snapshots: own,
      lives: [2],
      load: vi.fn(),
      livePath: () => '/live',
      snapshot,
      send: vi.fn(),
    },
    guard: { onResponse: vi.fn(), review: vi.fn(), supersededBy: vi.fn(), awaited: () => [], ...guard },
    delegate: vi.fn(),
    noteSnapshots: vi.fn(),
    disk: { runExclusive: (work) => work() },
    fence,
    ...{ applyLease: vi.fn(), retireLives: vi.fn(), publish: vi.fn(), edit: write, write, read },
  });
  return { holder, open, start, read, record, fence, platform, onPromised };
}

test('a holder whose disk has gone back in time neither starts the service nor overwrites the newer copy', async () => {
  const { holder, open, start } = restarted(['2-3-30'], ['2-3-30', '2-5-50']);
  expect(await holder.attach({})).toMatchObject({ reason: 'standby' });
  await holder.renewal.askStandbys();
  const refusal = {
    message: 'the holder of db has lost changes that the copy on attic has',
    next: expect.stringContaining('--to attic --accept-loss'),
  };
  await expect(holder.attach({})).rejects.toMatchObject(refusal);
  // Its own new snapshot has a higher number, and must not hide the loss.
  await expect(holder.replicate()).rejects.toMatchObject(refusal);
  await expect(holder.attach({})).rejects.toMatchObject(refusal);
  expect([open.mock.calls, start.mock.calls]).toEqual([[], []]);
});

test('a holder that is ahead of its standby starts once it has compared, and sends what is new', async () => {
  const { holder, open } = restarted(['2-3-30', '2-5-50'], ['2-3-30']);
  await holder.renewal.askStandbys();
  expect(await holder.attach({})).toEqual({ paths: {}, fence: 'fence' });
  await holder.replicate();
  expect(open).toHaveBeenCalledOnce();
});

test('a holder whose disk is full sends what it has, and reports that it is broken', async () => {
  const { holder, open } = restarted(['2-3-30'], ['2-3-30'], { isDiskFull: true });
  await holder.renewal.askStandbys();
  await expect(holder.replicate()).rejects.toThrow('is full');
  expect([open.mock.calls.length, holder.replicator.brokenSince]).toEqual([1, expect.any(Number)]);
});

test.each([
  [{ supersededBy: () => 'b' }, 'its volumes were taken over, according to attic'],
  [{ awaited: () => ['b'] }, 'waiting for attic to confirm that it has not taken over'],
])('a holder with a valid lease does not start if a standby may have taken over', async (guard, reason) => {
  const { holder } = restarted(['2-3-30'], ['2-3-30'], {}, guard);
  await holder.renewal.askStandbys();
  expect(await holder.attach({})).toMatchObject({ detail: reason });
});

const update = { from: 'old', to: 'new', isTrial: true };

test('a version on trial gets no snapshots, and its undo starts an epoch from the marked one', async () => {
  const own = ['2-3-30'];
  const { holder, record } = restarted(own, []);
  await holder.beginUpdate(update);
  await holder.checkpoint();
  expect(own).toEqual(['2-3-30', '2-7-90']);
  await holder.undoUpdate();
  expect(record).toMatchObject({ epoch: 3, base: '2-7-90', forks: [{ epoch: 3, base: '2-7-90' }] });
  expect(record.trial).toBeUndefined();
});

test('a committed update is never undone, even if the local record still shows its trial', async () => {
  const { holder, record, read } = restarted(['2-3-30'], []);
  await holder.beginUpdate(update);
  read.mockResolvedValueOnce({ value: {} });
  await holder.undoUpdate();
  await holder.commitUpdate('new');
  await holder.undoUpdate();
  expect(record).toMatchObject({ epoch: 2, version: 'new' });
});

test("a node that took over neither commits the former holder's trial nor returns to its snapshot", async () => {
  const { holder, record } = restarted(['2-3-30'], []);
  record.trial = { ...update, epoch: 1, snapshot: '1-5-0' };
  await expect(holder.commitUpdate('new')).rejects.toThrow('from before this update');
  await holder.undoUpdate();
  expect([record.base, record.trial]).toEqual(['1-9-0', undefined]);
});

test('a restore keeps the data that it replaces', async () => {
  const { holder, record } = restarted(['2-3-30'], []);
  expect([await holder.restore('2-3-30'), record.base]).toEqual(['2-7-90', '2-3-30']);
});

test('a rollback with data marks the data that it replaces', async () => {
  const { holder, record } = restarted(['2-3-30'], []);
  await holder.beginUpdate({ ...update, restore: '2-3-30' });
  expect(record).toMatchObject({ base: '2-3-30', marks: [{ snapshot: '2-7-90' }], trial: { epoch: 3 } });
});

test("failing updates push out no earlier version's snapshot", async () => {
  const { holder, record } = restarted(['2-3-30'], []);
  record.marks = [{ snapshot: '1-1-0', from: 'oldest', to: 'old' }];
  for (let attempt = 0; attempt < 20; attempt += 1) await holder.beginUpdate(update);
  expect(keptSnapshots(record, 0)).toEqual(['1-1-0', '2-7-90']);
});

test("a holder begins an epoch after its standby's, if that one's takeover was undone", async () => {
  const { holder, record } = restarted(['2-3-30'], ['2-3-30', '1002-4-50']);
  await holder.renewal.askStandbys();
  await holder.follow();
  expect(record).toMatchObject({ holder: 'a', epoch: 2002, forks: [{ epoch: 2002, base: '2-7-90' }] });
});

test('a holder postpones changes of the record while its fence renews the lease', async () => {
  const { holder, record, fence } = restarted(['2-3-30'], ['2-3-30']);
  fence.renewedUntil = sinceBoot() + 10_000;
  await holder.renewal.step();
  expect(record).not.toHaveProperty('isDegraded');
  fence.renewedUntil -= 4_000;
  await holder.renewal.step();
  expect(record).toHaveProperty('isDegraded');
});

test('a promise that arrives after its round still counts', async () => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const { holder, platform, onPromised } = restarted(['2-3-30'], ['2-3-30']);
  const response = Promise.withResolvers();
  platform.rpc.call = () => response.promise;
  await Promise.all([holder.renewal.askStandbys(), vi.advanceTimersByTimeAsync(3_000)]);
  expect(onPromised).not.toHaveBeenCalled();
  response.resolve({ isPromised: true, snapshots: null });
  await vi.waitFor(() => expect(onPromised).toHaveBeenCalledOnce());
});
