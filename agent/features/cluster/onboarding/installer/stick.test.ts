import { expect, test, vi } from 'vitest';
import { diskOf } from '#test/kit/pc-disks.ts';
import { planSeed } from '../seed/plan.ts';
import { openStick } from './stick.ts';

const SEED = { install: true, name: 'stick', invitation: 'rnj1.x' };
const EMPTY = diskOf('sda', 'empty');

async function start(seed, disks, { state = 'unjoined', install = vi.fn() } = {}) {
  const ports = { seed: () => seed, disks: async () => disks, install, request: vi.fn(async () => undefined) };
  const node = { ownStatus: () => ({ state }) };
  const stick = await openStick({ node, machine: { use: () => ports }, clock: { sleep: vi.fn() }, log: vi.fn() });
  return { stick, ...ports };
}

test('a personalised stick installs an empty PC on its best disk, and keeps its invitation', async () => {
  const best = diskOf('nvme0n1', 'empty', { kind: 'nvme' });
  const { install, request } = await start(SEED, [EMPTY, best]);
  expect(install.mock.calls).toEqual([[best, { invitation: 'rnj1.x' }]]);
  await vi.waitFor(() => expect(request).toHaveBeenCalledWith('reboot'));
  expect(planSeed(SEED, true).map(({ kind }) => kind)).toEqual(['write', 'offer-setup']);
});

test.each([
  ['a plain stick', {}, [EMPTY], {}],
  ['a PC with a used disk', SEED, [EMPTY, diskOf('sdb', 'used')], {}],
  ['a PC with an unreadable disk', SEED, [EMPTY, diskOf('sdb', 'unreadable')], {}],
  ['an external disk', SEED, [{ ...EMPTY, kind: 'external' }], {}],
  ['a member', SEED, [EMPTY], { state: 'member' }],
])('nothing is installed unasked for %s', async (_, seed, disks, options) => {
  expect((await start(seed, disks, options)).install).not.toHaveBeenCalled();
});

test('an unfinished installation starts over, and its failure is shown instead of a restart', async () => {
  const install = vi.fn().mockRejectedValue(new Error('I/O error'));
  const { stick, request } = await start({}, [diskOf('sda', 'used'), diskOf('sdb', 'unfinished')], { install });
  await vi.waitFor(() => expect(stick.state.error).toContain('I/O error'));
  expect(install.mock.calls[0][0].name).toBe('sdb');
  expect(request).not.toHaveBeenCalled();
});
