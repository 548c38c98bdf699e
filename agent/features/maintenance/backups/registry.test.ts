import { expect, onTestFinished, test, vi } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

test("a run is dated by the majority's clock if its node's clock is wrong", async () => {
  const mesh = await startAgents(['a', 'b', 'c']);
  onTestFinished(() => mesh.stop());
  const [a] = mesh.agents;
  const { clock } = a.platform('backups');
  const now = clock.now.bind(clock);
  vi.spyOn(clock, 'now').mockImplementation(() => ({ ...now(), wall: now().wall + 30 * DAY }));
  const status = await a.platform('backups').use('status');
  await eventually(async () => expect(clock.now().wall - (await status.agreedWall())).toBeGreaterThan(29 * DAY));

  const good = { mountPoint: '/mnt', generation: 1, objects: 1, bytes: 1 };
  await a.client.call('backups.record', { computer: 'laptop', path: '/mnt/backup', outcome: { good } });
  const [{ lastGood }] = await a.client.call('backups.list', {});
  expect(Math.round((clock.now().wall - lastGood.at) / DAY)).toBe(30);
});
