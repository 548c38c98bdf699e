import { expect, test, vi } from 'vitest';
import { outcomeOf } from '#agent/features/maintenance/backups/public/replacement-change.ts';
import { findBoard } from '#agent/features/maintenance/backups/public/replacement-plan.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { DAY } from '#core/time/time.ts';
import { stub } from '#test/kit/stub.ts';
import { returnApp, returnNodeSet } from './apps.ts';
import { giveVote, restoreSecret } from './node.ts';
import { until } from './parts.ts';
import { restoreFromBackup } from './restore.ts';
import { replacementSteps } from './steps.ts';

const board = { aid: 'new', formerAid: 'old', name: 'attic', fingerprint: 'AAAA' };
const SECRET = 'app.wiki.0123456789ab';
const ANSWERS = {
  ...{ 'volumes.list': [], 'volumes.inventory': { volumes: [] }, 'volumes.recover': [], 'backups.apps': [] },
  ...{ 'backups.restores': [], 'backups.locate': { from: '/backup', node: { aid: 'a' } } },
  'services.definitions': [{ name: 'wiki', spec: { on: ['old'] } }],
};
const LOST = {
  'volumes.list': [{ service: 'wiki', kind: 'local' }],
  'volumes.inventory': { volumes: [{ service: 'wiki', holder: 'old' }] },
};

/** `changes` has the requests that it makes for approval. A restore from a backup reports `failed`. */
function contextWith(answers, { dataDisk, failed = [], status } = {}) {
  const changes = [];
  const responses = { ...ANSWERS, ...answers };
  const events = [
    { kind: 'plan', id: '1', summary: { operators: [] } },
    { kind: 'report', part: { failed } },
    { kind: 'end' },
  ];
  const api = { call: async (method) => responses[method], stream: () => events };
  const context = stub({
    input: { board: { ...board, dataDisk } },
    platform: stub({ api, node: stub({ status: () => status }) }),
    callApproved: async (method) => changes.push(method),
    checkpoint: undefined,
    signal: new AbortController().signal,
  });
  return { context, changes };
}

/** Each wait takes a minute of the clock, and no time. */
function fastClock() {
  let now = 0;
  const mono = vi.spyOn(systemClock, 'mono').mockImplementation(() => now);
  const sleep = vi.spyOn(systemClock, 'sleep').mockImplementation(async () => {
    now += 60_000;
    expect(now).toBeLessThan(DAY);
  });
  return { [Symbol.dispose]: () => [mono, sleep].forEach((spy) => spy.mockRestore()) };
}

const withPath = [{ name: 'wiki', spec: { on: ['old'], grant: { write: ['/srv/photos'] } } }];

test.each([
  ['no copy has its data', LOST, undefined, 'no disk, standby or backup has its data'],
  ['its data disk is absent', { ...LOST, 'disks.list': { path: null } }, '0', 'on the data disk'],
  [
    'a host path is missing',
    { 'services.definitions': withPath, 'services.missing-paths': ['/srv/photos'] },
    undefined,
    'attic lacks /srv/photos',
  ],
  ['it has changed since the plan', {}, undefined, 'changed meanwhile'],
])('an app does not return to a new board if %s', async (_, answers, dataDisk, message) => {
  const { context, changes } = contextWith(answers, { dataDisk });
  await expect(returnApp(context, { name: 'wiki', digest: 'planned' })).rejects.toThrow(message);
  expect(changes).toEqual([]);
});

test('volumes that the new system has begun since the plan are not replaced', async () => {
  const volumes = ['old', 'new'].map((holder) => ({ service: `agent@${holder}`, holder }));
  const { context } = contextWith({ 'volumes.inventory': { volumes } });
  await expect(returnNodeSet(context, { name: 'agent@old', hasSubstitute: false })).rejects.toThrow(
    'has begun the volumes',
  );
});

test('a node that may be running, or is not the one in the plan, is not replaced', async () => {
  const reflashed = (formerAid, former) => contextWith({ 'config.reflashed': [{ aid: 'new', formerAid, former }] });
  const running = reflashed('old', { name: 'attic', mayBeRunning: true });
  await expect(findBoard(running.context.platform.api, board)).rejects.toThrow('may still be running');
  const { context, changes } = reflashed('other', {});
  await expect(replacementSteps.perform('confirm', context)).rejects.toThrow('the plan has changed');
  expect(changes).toEqual([]);
});

test('the new board is not made a voter while the mesh is adding one', async () => {
  using _clock = fastClock();
  const status = { nodes: [], approvals: [{ operation: 'voter-add' }] };
  const { context, changes } = contextWith({}, { status });
  context.callApproved = async (method) => status.nodes.push({ aid: 'new', voter: changes.push(method) > 0 });
  await expect(giveVote(context)).rejects.toThrow('it has not become a voter');
});

test('a step that takes too long fails', async () => {
  using _clock = fastClock();
  const isDone = vi.fn(() => isDone.mock.calls.length > 100);
  await expect(until(contextWith({}).context, 'too slow', isDone)).rejects.toThrow('too slow');
});

test('a part that the backup does not give is reported', async () => {
  const { context } = contextWith({}, { failed: [{ name: 'wiki', error: 'damaged in the backup' }] });
  await expect(restoreFromBackup(context, { app: 'wiki', from: '/backup' })).rejects.toThrow('damaged in the backup');
  const lacking = contextWith({ 'services.node-needs': { secrets: [{ name: SECRET, from: null }] } });
  await expect(restoreSecret(lacking.context, SECRET)).rejects.toThrow('the backup lacks them');
});

test.each(['RN-BACKUP-019', 'RN-CONFIG-003'])('a replacement reports the failure %s as a skipped part', (code) => {
  const outcome = outcomeOf({ input: { board } }, { failures: [{ code, text: 'It has failed.' }] });
  expect(outcome).toMatchObject({ message: '', skipped: ['It has failed.'] });
});
