import { expect, onTestFinished, test, vi } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { Registry } from './registry.ts';

const place = { computer: 'laptop', path: '/mnt/backup' };
const good = { mountPoint: '/mnt', generation: 1, objects: 1, bytes: 1 };

test("a run is dated by the majority's clock if its node's clock is wrong", async () => {
  const mesh = await startAgents(['a', 'b', 'c']);
  onTestFinished(() => mesh.stop());
  const [a] = mesh.agents;
  const { clock } = a.platform('backups');
  const now = clock.now.bind(clock);
  vi.spyOn(clock, 'now').mockImplementation(() => ({ ...now(), wall: now().wall + 30 * DAY }));
  const status = await a.platform('backups').use('status');
  await eventually(async () => expect(clock.now().wall - (await status.agreedWall())).toBeGreaterThan(29 * DAY));

  await a.client.call('backups.record', { ...place, outcome: { good } });
  const [{ lastGood }] = await a.client.call('backups.list', {});
  expect(Math.round((clock.now().wall - lastGood.at) / DAY)).toBe(30);
});

test("a backup is not scheduled on a node that does not get the store's key", async () => {
  const mesh = await startAgents(['a', 'b'], { join: 'token' });
  onTestFinished(() => mesh.stop());
  const [a] = mesh.agents;
  const settings = { path: place.path, everyMs: DAY, keep: 3, systemDisk: true, dryRun: true };
  expect(await a.client.call('backups.schedule', { ...settings, node: 'a' })).toEqual({ request: null });
  await expect(a.client.call('backups.schedule', { ...settings, node: 'b' })).rejects.toThrow(
    "b does not get the store's key",
  );
});

test('a failed run keeps the record of the last good one', async () => {
  const mesh = await startAgents(['a']);
  onTestFinished(() => mesh.stop());
  const [a] = mesh.agents;
  const failure = { cause: 'the disk is full', next: 'Free some space.' };
  await a.client.call('backups.record', { ...place, outcome: { good } });
  await a.client.call('backups.record', { ...place, outcome: { failure } });
  expect(await a.client.call('backups.list', {})).toMatchObject([{ lastGood: good, lastFailure: failure }]);
});

test.each([
  ['began before the key was replaced', { sealedTo: 'B'.repeat(43) }, [true, true]],
  ['has no secrets', { sealedTo: null }, [undefined, undefined]],
  ['was made by release 0.3', {}, [true, undefined]],
])('the key of a run that %s', async (_case, fields, expected) => {
  const mesh = await startAgents(['a']);
  onTestFinished(() => mesh.stop());
  const [a] = mesh.agents;
  const outcome = { good: { ...good, lacksSecrets: false, ...fields } };
  const needsFormerKey = async () => (await a.client.call('backups.find', place)).lastGood.needsFormerKey;
  await a.client.call('backups.record', { ...place, outcome });
  expect((await a.robonet(['backup', 'key', '--new'])).code).toBe(0);
  const before = await needsFormerKey();
  await a.client.call('backups.record', { ...place, outcome });
  expect([before, await needsFormerKey()]).toEqual(expected);
});

test('without a good run, a restore reads the scheduled backup that failed, which may have some apps', () => {
  const failed = { schedule: {}, lastGood: null, lastFailure: {} };
  const proven = { ...failed, lastGood: good };
  const readable = (...all) => Registry.prototype.readable.call({ list: () => all }, undefined);
  expect(readable(failed, { ...failed, lastFailure: null })).toEqual([failed]);
  expect(readable(failed, proven)).toEqual([proven]);
});
