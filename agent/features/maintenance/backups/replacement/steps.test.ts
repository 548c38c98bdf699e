import { expect, test, vi } from 'vitest';
import { appsOf } from '../public/replacement-apps.ts';
import { digestOf } from '../public/replacement.ts';
import { endRecovery, returnApp, returnNodeSet } from './apps.ts';
import { replacementSteps } from './steps.ts';

const BOARD = { aid: 'new', formerAid: 'old', name: 'attic' };
const spec = { on: ['old'], grant: { write: ['/srv/photos'] } };
const PLANNED = { name: 'photos', digest: digestOf({ ...spec, on: ['new'] }) };
const OWN_DISK = { 'volumes.recover': [{ folder: '/mnt/a/robonet/old/volumes/data' }] };

/** A restore from the backup ends at its first call. */
function contextWith(changes, board = {}) {
  const results = {
    'backups.apps': ['photos', 'meter'].map((name) => ({ name, target: '/backup', backedUpAt: 1 })),
    'volumes.list': [{ service: 'photos', kind: 'local' }],
    'volumes.inventory': { volumes: [{ service: 'photos', holder: 'old' }] },
    'volumes.recover': [],
    'services.missing-paths': [],
    'services.definitions': [{ name: 'photos', spec }],
    'disks.list': { path: null },
    ...changes,
  };
  const call = vi.fn(async (name) => results[name] ?? Promise.reject(new Error(`called ${name}`)));
  return { input: { board: { ...BOARD, ...board } }, platform: { api: { call } }, callApproved: vi.fn() };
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
    { 'services.definitions': [{ name: 'photos', spec: { ...spec, grant: { write: ['/'] } } }] },
    'changed meanwhile',
  ],
])('an app waits if %s', async (_, board, results, text) => {
  const context = contextWith(results, board);
  await expect(returnApp(context, PLANNED)).rejects.toThrow(text);
  expect(context.callApproved).not.toHaveBeenCalled();
});

test("another installation's folder does not stand in for the backup", async () => {
  const context = contextWith({ 'volumes.recover': [{ folder: '/mnt/a/robonet/other/volumes/data' }] });
  await expect(returnApp(context, PLANNED)).rejects.toThrow('called backups.restores');
});

const WITH_SUBSTITUTE = {
  'volumes.inventory': {
    volumes: [
      { service: 'meter@attic', holder: 'old' },
      { service: 'meter@spare', holder: 'new' },
    ],
  },
};

test('volumes that the board has begun since the plan are not overwritten', async () => {
  const set = { name: 'meter@attic', hasSubstitute: false };
  await expect(returnNodeSet(contextWith(WITH_SUBSTITUTE), set)).rejects.toThrow('meanwhile');
});

test('the former volumes are removed only after their data has returned, which happens once', async () => {
  const set = { name: 'meter@attic', hasSubstitute: true };
  const context = { ...contextWith(WITH_SUBSTITUTE), save: vi.fn() };
  await expect(returnNodeSet(context, set)).rejects.toThrow('called backups.restores');
  expect(context.callApproved).not.toHaveBeenCalled();
  await returnNodeSet({ ...context, checkpoint: { done: ['the data of meter@attic'] } }, set);
  expect(context.callApproved.mock.calls).toMatchObject([['volumes.remove', { volume: 'meter@attic' }]]);
});

test.each(['confirm', 'remove-vote', 'remove'])(
  'a node that has returned since the plan stops the step %s',
  async (step) => {
    const context = contextWith({ 'config.reflashed': [{ ...BOARD, former: { name: 'attic', mayBeRunning: true } }] });
    await expect(replacementSteps.perform(step, context)).rejects.toThrow('may still be running');
  },
);

test.each([
  ['stays on offer while it has data that the mesh lacks', null, false, false],
  ['stays on offer while a volume has no holder', 'recovered', true, false],
  ['is no longer offered once the mesh has all of it', 'recovered', false, true],
])('the old folder %s', async (_, skipped, isOrphaned, isEnded) => {
  const context = contextWith({ 'volumes.recover': [{ skipped }], 'volumes.inventory': { volumes: [{ isOrphaned }] } });
  await endRecovery(context);
  const { calls } = context.platform.api.call.mock;
  expect(calls.some(([name, { dryRun }]) => name === 'volumes.recover' && !dryRun)).toBe(isEnded);
});

test('a replacement finds the backup on the disk of the node that it replaces', async () => {
  const backups = [{ name: 'photos', target: null, backedUpAt: null, departed: { target: '/mnt/usb', backedUpAt: 5 } }];
  const { platform } = contextWith({ 'backups.apps': backups });
  expect(await appsOf(platform.api, BOARD)).toMatchObject([{ backup: { from: '/mnt/usb', at: 5 } }]);
});
