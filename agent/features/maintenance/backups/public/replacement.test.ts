import { expect, test, vi } from 'vitest';
import { replace } from './replacement.ts';
import { endRecovery, returnApp } from './replacement-apps.ts';

const BOARD = { aid: 'new', formerAid: 'old', name: 'attic' };
const spec = { on: ['old'], grant: { write: ['/srv/photos'] } };
const APP = { name: 'photos', spec, volumes: 'lost', backup: { from: '/backup', at: 1 } };
const OWN_DISK = { 'volumes.recover': [{ folder: '/mnt/a/robonet/old/volumes/data' }] };

function performerWith(changes) {
  const results = {
    'volumes.recover': [],
    'services.missing-paths': [],
    'services.definitions': [APP],
    'disks.list': { path: null },
    ...changes,
  };
  return {
    api: { call: async (name) => results[name] },
    callApproved: vi.fn(),
    restore: vi.fn(),
  };
}

test.each([
  ['its data disk is missing', { dataDisk: '1234' }, {}, 'on the data disk'],
  ['a host path is on a disk that is not mounted', {}, { 'services.missing-paths': ['/mnt/usb'] }, 'lacks'],
  [
    'the backup of a host path would replace newer volumes',
    {},
    { ...OWN_DISK, 'services.missing-paths': ['/srv/photos'] },
    'lacks',
  ],
  [
    'its definition differs from the plan',
    {},
    { 'services.definitions': [{ ...APP, spec: { ...spec, grant: { write: ['/'] } } }] },
    'changed meanwhile',
  ],
])('an app waits if %s', async (_, board, results, text) => {
  const performer = performerWith(results);
  await expect(returnApp(performer, { ...BOARD, ...board }, APP)).rejects.toThrow(text);
  for (const name of ['callApproved', 'restore']) expect(performer[name]).not.toHaveBeenCalled();
});

test("another installation's folder does not stand in for the backup", async () => {
  const performer = performerWith({ 'volumes.recover': [{ folder: '/mnt/a/robonet/other/volumes/data' }] });
  await returnApp(performer, BOARD, APP);
  expect(performer.restore).toHaveBeenCalledWith({ volume: 'photos', from: '/backup' });
});

test('a node that has returned since the plan is not replaced', async () => {
  const performer = performerWith({
    'config.reflashed': [{ ...BOARD, former: { name: 'attic', mayBeRunning: true } }],
  });
  await expect(replace(performer, { board: BOARD, apps: [] })).rejects.toThrow('may still be running');
});

test.each([
  ['stays on offer while it has data that the mesh lacks', null, false, false],
  ['stays on offer while a volume has no holder', 'recovered', true, false],
  ['is no longer offered once the mesh has all of it', 'recovered', false, true],
])('the old folder %s', async (_, skipped, isOrphaned, isEnded) => {
  const { api } = performerWith({
    'volumes.recover': [{ skipped }],
    'volumes.inventory': { volumes: [{ isOrphaned }] },
  });
  const call = vi.spyOn(api, 'call');
  await endRecovery(api, BOARD);
  expect(call.mock.calls.some(([name, { dryRun }]) => name === 'volumes.recover' && !dryRun)).toBe(isEnded);
});
