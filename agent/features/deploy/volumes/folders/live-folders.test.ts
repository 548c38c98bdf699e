import { expect, test, vi } from 'vitest';
import { LiveFolders } from './live-folders.ts';

/** A node that holds the volumes of papers. With `use: 'removed'`, its live folder must get its files back. */
function setUp(use, records = []) {
  const calls = [];
  const logged = (name) => vi.fn(async () => void calls.push(name));
  const mounts = {
    list: async () => records,
    ...Object.fromEntries(
      ['claim', 'show', 'noteCopy', 'requireSpace', 'giveBack'].map((name) => [name, logged(name)]),
    ),
  };
  const record = { id: 'id', epoch: 1, volumes: { data: 'replicated' } };
  const lease = { isCurrent: true, deadline: 1 };
  const set = { id: 'id', service: 'papers', record, lease, currentPath: '/live', copy: { livePath: () => '/live' } };
  const whileStopped = async (_activity, work) => {
    calls.push('stop');
    await work();
    calls.push('release');
  };
  const sides = { set, holder: { epoch: 1, mayWrite: true, activity: null, whileStopped } };
  const steps = [];
  const platform = {
    clock: { mono: () => 0 },
    store: { at: () => ({ local: { get: () => undefined } }) },
    health: { loop: () => ({ run: async (step) => void steps.push(step().catch(() => calls.push('failure'))) }) },
  };
  const plan = { use, volumes: { data: {} } };
  const parts = {
    platform,
    pool: {},
    plans: new Map([['papers', plan]]),
    sets: { local: { list: () => ({ entries: [{ key: 'papers', value: record }] }) } },
  };
  const folders = new LiveFolders(parts, { find: () => sides, get: () => sides }, mounts);
  return { folders, mounts, calls, plan, round: () => folders.round().then(() => Promise.all(steps)) };
}

const LIVE = {
  key: 'id.data',
  state: 'live',
  path: '/srv/papers/data',
  file: '',
  original: '',
  conflict: '',
  epoch: 0,
};
const claimWith = (proof) => ({ service: 'papers', folders: [{ volume: 'data', path: LIVE.path, since: 0 }], proof });

test("claims a folder only with a proof that begins with this node's challenge", async () => {
  const { folders, calls } = setUp('running');
  await expect(folders.claim(claimWith('0'.repeat(64)))).rejects.toThrow('proof of ownership has expired');
  expect(calls).toEqual([]);
  await folders.claim(claimWith(`${folders.challenge}1`));
  expect(calls).toEqual(['claim']);
});

test("returns a removed app's files while the app cannot run, and then accepts no earlier proof", async () => {
  const { folders, calls, round } = setUp('removed', [LIVE]);
  const earlier = folders.challenge;
  await round();
  expect(calls).toEqual(['show', 'requireSpace', 'stop', 'giveBack', 'release']);
  expect(folders.challenge).not.toBe(earlier);
});

test("returns a removed app's single file while the app cannot run, and never mounts it", async () => {
  const { calls, round } = setUp('removed', [{ ...LIVE, state: 'copied', file: 'app.db' }]);
  await round();
  expect(calls).toEqual(['noteCopy', 'requireSpace', 'stop', 'giveBack', 'release']);
});

test('keeps showing the volume if the disk lacks the space for its files', async () => {
  const { mounts, calls, round } = setUp('removed', [LIVE]);
  mounts.requireSpace.mockRejectedValue(new Error('full'));
  await round();
  expect(calls).toEqual(['show', 'failure']);
});

test.each([
  ['whose files have been returned', 'removed', { ...LIVE, state: 'returned', epoch: 1 }],
  ['that Docker may still use', 'running', { ...LIVE, state: 'claimed' }],
])('mounts nothing over a folder %s', async (_case, use, record) => {
  const { calls, plan, round } = setUp(use, [record]);
  plan.isMovingIn = record.state === 'claimed';
  await round();
  expect(calls).toEqual([]);
});
