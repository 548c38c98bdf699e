import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { isOutdated, rollingUpgrader } from './upgrade.ts';

const agent = {
  running: true,
  sha256: 'old',
  version: '0.9.0',
  state: 'member',
  fingerprint: null,
  meshId: null,
  meshName: null,
  ledger: true,
};
const image = { arch: 'x64', bytes: 1, gzipBytes: 1, sha256: 'new' } as const;

test('older versions and other builds are outdated; newer ones are not', () => {
  expect(['0.10.0', '0.9.0', '0.8.0'].map((version) => isOutdated(agent, image, version))).toEqual([true, true, false]);
  expect(isOutdated({ ...agent, sha256: 'new' }, image, '0.9.0')).toBe(false);
});

test('a declined upgrade and a dry run change nothing', async () => {
  const upgrade = vi.fn();
  expect(await rollingUpgrader(async () => false, false)('a', agent, upgrade)).toBe('available');
  expect(await rollingUpgrader(async () => true, true)('a', agent, upgrade)).toBe('planned');
  expect(upgrade).not.toHaveBeenCalled();
});

test('hosts are upgraded one at a time, and a failure stops the rest', async () => {
  const upgrader = rollingUpgrader(async () => true, false);
  const log: string[] = [];
  const results = await Promise.allSettled(
    ['a', 'b', 'c'].map((label) =>
      upgrader(label, agent, async () => {
        log.push(`start ${label}`);
        await setImmediate();
        if (label === 'b') throw new Error('rolled back');
        log.push(`end ${label}`);
      }),
    ),
  );
  expect(log).toEqual(['start a', 'end a', 'start b']);
  expect(results).toMatchObject([{ value: 'done' }, { status: 'rejected' }, { reason: { code: 'RN-PROV-081' } }]);
});
