import { expect, test, vi } from 'vitest';
import { timeSetting } from './kind.ts';
import { OwnClock } from './own-clock.ts';
import { planTime } from './plan.ts';
import { start } from './service.ts';

const setting = { node: 'a', boot: 'first', bootedAt: 1 };

function nodeWith(control = 'on-request') {
  const file = { readJson: () => ({ value: file.writeJson.mock.lastCall?.[0] }), writeJson: vi.fn() };
  const system = {
    jumpMs: 0,
    control: () => control,
    boot: () => ({ id: 'first', uptimeMs: Date.now() - system.jumpMs }),
    hasServer: async () => false,
    hasBattery: () => false,
    set: vi.fn(),
  };
  return {
    system,
    runDirectory: '',
    state: { file: () => file },
    machine: { use: () => system },
    members: { self: () => ({ aid: 'a', name: 'a' }) },
  };
}

test.each([
  ['none', {}, /belongs to its host/],
  ['on-request', { boot: 'other' }, /has restarted/],
  ['on-request', { node: 'b' }, /another node/],
])('a clock is not set: %s %j', async (control, other, cause) => {
  const node = nodeWith(control);
  await expect(start(node).rpc['time.set-here']({ ...setting, ...other })).rejects.toThrow(cause);
  expect(node.system.set).not.toHaveBeenCalled();
});

test('notices a clock jump across a restart, and does not follow peers just after an admin has set the clock', async () => {
  const node = nodeWith();
  const outdated = await new OwnClock(node).read();
  node.system.jumpMs = 60_000;
  const clock = new OwnClock(node);
  expect((await clock.read()).source).toBe('jumped');
  expect(await clock.follow(outdated, 60_000)).toBe(false);
  await clock.set('a', setting);
  expect(await clock.follow(await clock.read(), 60_000)).toBe(false);
});

test('a signature covers only its nodes, boots and time', () => {
  const permits = (other, method = 'time.set-here') =>
    timeSetting.permits({ clocks: [setting] }, { method, input: { ...setting, ...other } });
  expect([{}, { node: 'b' }, { boot: '' }, { bootedAt: 2 }].filter((other) => permits(other))).toEqual([{}]);
  expect(permits({}, 'forget')).toBe(false);
});

test.each([0, Number.NaN, 1_800_000_000, 1e16])('%d is no present time', async (time) => {
  await expect(planTime({ call: async () => [] }, time)).rejects.toThrow(/cannot be the present time/);
});
