import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { canFailOver } from '../lease/choices.ts';
import { TakeoverGuard } from '../sets/takeover-guard.ts';
import { takeOverFrom } from './takeover.ts';
import { LIST_EARLIER } from '../disk/shell/scripts.ts';
import { touchesOf } from '../rights.ts';

const clock = vi.hoisted(() => ({ now: 0 }));
vi.mock('#agent/platform/workloads/fence.ts', () => ({ sinceBoot: () => clock.now }));

const record = { epoch: 3, holder: 'a', standbys: ['b'], isPinned: true, volumes: { data: 'replicated' } };

test.each([
  ['two nodes, the holder votes', ['a'], 1, false],
  ['two nodes, the standby votes', ['b'], 1, false],
  ['a third node has the only vote', ['c'], 1, true],
  ['the laptop is awake', ['a', 'b', 'laptop'], 2, true],
  ['the laptop sleeps', ['a', 'b'], 2, false],
])('failover: %s', (_, voters, quorum, expected) => {
  expect(canFailOver(['a', 'b'], voters, quorum)).toBe(expected);
});

/** Each call of the result boots the holder and only voter `a`, with the same disk. */
function holderMachine() {
  let value;
  const writeJson = (json) => {
    value = json;
  };
  const state = { file: () => ({ isInUse: true, readJson: () => ({ value }), writeJson }) };
  return ({ isStandbyDown }) => {
    const runDirectory = mkdtempSync(join(tmpdir(), 'guard-'));
    onTestFinished(() => rmSync(runDirectory, { recursive: true }));
    const members = {
      list: () => [{ aid: 'a', self: true, voter: true }, { aid: 'b' }],
      hasFailed: () => isStandbyDown,
      isRefused: () => false,
    };
    return new TakeoverGuard({ platform: { state, members, runDirectory } }, '1');
  };
}

test.each([
  [false, ['b']],
  [true, []],
])('a holder boots alone only if it has outlived its standby: %s', (isStandbyDown, awaited) => {
  const boot = holderMachine();
  const first = boot({ isStandbyDown });
  first.onResponse(record, 'b', false);
  first.review(record, true);
  const second = boot({ isStandbyDown: true });
  expect(second.awaited(record, true)).toEqual(['b']);
  clock.now += 60_000;
  second.review(record, true);
  expect(second.awaited(record, true)).toEqual(awaited);
});

test('a holder remembers across a reboot that it was superseded, for that epoch', () => {
  const boot = holderMachine();
  boot({ isStandbyDown: false }).onResponse(record, 'b', true);
  const guard = boot({ isStandbyDown: true });
  expect([guard.supersededBy(record), guard.supersededBy({ ...record, epoch: 5 })]).toEqual(['b', undefined]);
});

test.each([
  [false, 'unreachable', 'not known to be offline'],
  [true, 'closed', 'still answers'],
])('no takeover from a machine that may be on: %s, %s', async (hasFailed, port, message) => {
  const lost = { aid: 'a', name: 'a', address: '192.0.2.1:7411' };
  const platform = {
    members: { find: () => lost, list: () => [lost], hasFailed: () => hasFailed },
    node: { probePort: async () => port },
  };
  await expect(takeOverFrom({ platform }, [], { node: 'a' })).rejects.toThrow(message);
});

test.each([
  { dryRun: true, hasFailed: false, needs: [] },
  { dryRun: true, hasFailed: true, needs: ['admin'] },
  { dryRun: false, hasFailed: false, needs: ['admin'] },
])('a takeover that is planned too early asks for no key: %o', ({ dryRun, hasFailed, needs }) => {
  const entries = [{ key: 'db', value: { holder: 'a', volumes: { data: 'replicated' } } }];
  const holder = { aid: 'a', voter: true, liveness: 'suspect' };
  const platform = {
    members: { find: () => holder, list: () => [holder], hasFailed: () => hasFailed },
    node: { status: () => ({ mesh: { quorum: 1 }, nodes: [holder] }) },
  };
  const touches = touchesOf({ platform, sets: { local: { list: () => ({ entries }) } } });
  expect(touches['volumes.take-over-from']({ node: 'a', dryRun }).map(({ kind }) => kind)).toEqual(needs);
});

test('a takeover of volumes needs an admin, both on the requesting node and on the node that takes over', async () => {
  const entries = [{ key: 'db', value: { holder: 'a', volumes: { data: 'replicated' } } }];
  const platform = { members: { find: (aid) => ({ aid }) } };
  const touches = touchesOf({ platform, sets: { local: { list: () => ({ entries }) } } });
  expect(touches['volumes.take-over-from']({ node: 'a', dryRun: false })).toMatchObject([{ kind: 'admin' }]);
  expect(touches['volumes.take-over-from']({ node: 'b', dryRun: false })).toEqual([]);
  expect(touches['volumes.take-over']({ service: 'db', isHolderOff: true })).toMatchObject([{ kind: 'admin' }]);
});

test("recovery from a standby's disk skips the snapshot that was being received", () => {
  const cwd = mkdtempSync(join(tmpdir(), 'old-disk-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const disk = `(mkdir -p pool/db.1; cd pool/db.1; mkdir -p partial snapshots/1-9-0/data snapshots/1-10-0/data snapshots/1-11-0/data
    ln -s earlier: partial/1-11-0)`;
  expect(execFileSync('sh', ['-euc', `${disk}\n${LIST_EARLIER}`, 'sh', './pool', '.'], { cwd, encoding: 'utf8' })).toBe(
    './pool/db.1/snapshots/1-10-0/data\n',
  );
});
