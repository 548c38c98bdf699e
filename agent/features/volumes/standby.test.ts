import { expect, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { Standby } from './standby.ts';

/** Whether the standby `b` takes over from `a`, which its own failure detector still finds up. */
async function takesOver({ silenceMs = 10_000, isDegraded = false, responds = false, isMissedByOther = false }) {
  const record = { epoch: 1, holder: 'a', standbys: ['b', 'c'], waitMs: 0, isPinned: false, isPaused: false, isDegraded };
  const entry = { value: record, revision: 1 };
  const members = ['a', 'b', 'c'].map((aid) => ({ aid, liveness: 'up', capabilities: { skills: { includes: () => true } } }));
  const call = async (node) => {
    if (node === 'a' && !responds) throw new Fault('RN-AGENT-002', 'no response');
    return { snapshots: ['1-1-0'], ageMs: 12_000, missesHolder: node === 'c' && isMissedByOther };
  };
  const standby = new Standby({
    service: 'db',
    self: 'b',
    record,
    entry,
    read: async () => entry,
    parts: {
      platform: { members: { list: () => members, online: () => members }, rpc: { call } },
      demandOf: () => ({ isRunning: true, candidates: ['b', 'c'] }),
    },
    lease: { isCurrent: true, silenceMs: () => silenceMs },
    disk: { run: vi.fn() },
    applyLease: vi.fn(),
  });
  const takeOver = vi.spyOn(standby, 'takeOver').mockResolvedValue(0);
  await standby.watch();
  await standby.round();
  return takeOver.mock.calls.length > 0;
}

test('a standby with a slow failure detector takes over from a silent holder', async () => {
  expect(await Promise.all([{}, { isDegraded: true, silenceMs: 5_000, isMissedByOther: true }].map(takesOver))).toEqual([true, true]);
});

test('it leaves a holder that responds, or that may still have its lease', async () => {
  expect(
    await Promise.all(
      [{ responds: true }, { silenceMs: 9_000 }, { isDegraded: true }, { isDegraded: true, silenceMs: 2_000, isMissedByOther: true }].map(takesOver),
    ),
  ).toEqual([false, false, false, false]);
});
