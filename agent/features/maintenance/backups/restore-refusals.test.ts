import { createHash } from 'node:crypto';
import { describe, expect, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { stub } from '#test/kit/stub.ts';
import { restoreApp } from './operations/app-restore.ts';
import { checkNeeds } from './drill/drill-needs.ts';
import { adoptRestores } from './public/migrations.ts';
import { restoreObjects } from './restore/object-restore.ts';
import { requireBackup } from './target/open-backup.ts';
import { chooseGeneration } from './format/choose-generation.ts';
import { planOnNode, runRestore } from './public/follow-restore.ts';
import { chooseVolumes } from './restore/restore-choice.ts';
import { applySteps, planRestore } from './restore/restore-plan.ts';
import { restoreHandlers } from './restore-service.ts';
import { restoreSteps } from './operations/restore-steps.ts';
import { backupGone } from './storage/errors.ts';

const { signal } = new AbortController();
const context = { output: stub(), signal };
const item = (kind, name, more = {}) => ({ kind, name, value: {}, needs: [], blobs: [], omitted: [], ...more });

describe('opening a backup', () => {
  test.each([
    ['other-key', false, 'from another mesh'],
    ['empty', true, 'from another mesh'],
    ['empty', false, 'holds no backup'],
    ['other-files', false, 'holds no backup'],
  ])('a folder that is %s (nested: %s) is refused', (found, isNested, message) => {
    expect(() => requireBackup({ found, isNested }, '/backup', undefined)).toThrow(message);
  });

  const folderWith = ({ vanished = [], versions = [] }) => ({
    ...{ path: '/backup', numbers: async () => [], vanished: async () => vanished, readGeneration: async () => ({}) },
    storage: { name: '/backup' },
    data: { versions: async () => versions },
  });

  test.each([
    [{ vanished: [1] }, 'the generations of /backup are missing'],
    [{ versions: ['a'] }, 'the generations of /backup are missing'],
    [{}, 'its first run did not finish'],
  ])('lost generations are told from a first run: %j', async (contents, message) => {
    await expect(chooseGeneration(folderWith(contents), undefined)).rejects.toThrow(message);
  });

  test('a backup without volumes says so', async () => {
    const backup = { path: '/backup', volumes: () => folderWith({}) };
    await expect(chooseVolumes(backup, 'db', undefined, undefined)).rejects.toThrow('/backup holds no volumes');
  });
});

describe('a restore of stored files', () => {
  const entry = { name: 'photo', version: '1', etag: 'a', size: 0, metadata: {} };

  function restore({ files = '', stored = null, isFinished = true, onlyMissing = false }) {
    const responses = { 'objects.stat': stored, 'backups.unknown-versions': [] };
    const client = { call: async (method) => (method in responses ? responses[method] : {}) };
    const folder = { path: '/backup', storage: {}, data: { present: async () => new Set(), read: () => [] } };
    const generation = { number: 1, isFinished, entries: [entry], fallbacks: [] };
    const options = { files, onlyMissing, acceptRisk: false, isDryRun: true };
    return restoreObjects(client, folder, { generation, skipped: [] }, options, context);
  }

  test('refuses a name that the backup lacks', async () => {
    expect((await restore({ files: 'photo' })).would).toEqual(['restore photo']);
    await expect(restore({ files: 'video' })).rejects.toThrow('has no object "video"');
  });

  test.each([
    [
      'over a newer version on offline nodes',
      { onlyMissing: true, stored: { version: '2', copies: 0 } },
      'newer version',
    ],
    ['that an interrupted run did not copy', { isFinished: false }, 'was interrupted'],
  ])('restores no file %s', async (_, situation, message) => {
    const { report, would } = await restore(situation);
    expect([report.failed, would]).toEqual([[{ name: 'photo', error: expect.stringContaining(message) }], []]);
  });
});

describe('the plan of a restore', () => {
  const secret = item('secret', 'token');

  async function failuresOf({ unlisted = [], attempt, items = [secret], plan = async () => ({ grants: ['root'] }) }) {
    const state = { kind: 'secret', schema: { safeParse: (data) => ({ success: true, data }) }, plan };
    const client = {
      call: async () => ({ nodes: [], self: {} }),
      stream: () => unlisted.map((kind) => ({ kind, error: 'no quorum' })),
    };
    const saved = { manifest: { items, parts: [], omitted: [], outdated: [], nodes: [] } };
    const features = [{ backup: async () => ({ kinds: [state] }) }];
    const { failed } = await planRestore({ client, request: {}, features, saved, attempt }, context);
    return failed.map(({ error }) => error);
  }

  test('fails for an item if the mesh cannot tell whether the item already exists', async () => {
    expect(await failuresOf({})).toEqual([]);
    expect(await failuresOf({ unlisted: ['secret'] })).toEqual(['the mesh cannot tell whether it exists: no quorum']);
  });

  test('gives no rights beyond those that were confirmed', async () => {
    const attempt = { applied: [], grants: { 'secret token': [] } };
    expect(await failuresOf({ attempt })).toEqual([expect.stringContaining('its rights differ')]);
  });

  test('does not deploy the app of an offline remote device on another node', async () => {
    const app = item('service', 'meter');
    function planWith(access) {
      const answers = {
        status: { nodes: [{ aid: 'c', name: 'cabin', liveness: 'down', access }], self: { name: 'attic' } },
        'services.definitions': [{ name: 'meter', spec: { on: ['cabin'], volumes: { data: {} } } }],
      };
      const client = { call: async (method) => answers[method], stream: () => [] };
      const saved = { manifest: { items: [app], parts: [], omitted: [], outdated: [], nodes: [] } };
      return planRestore({ client, request: { app: 'meter' }, features: [], saved, volumes: stub() }, context);
    }
    expect(await planWith({ remote: false })).toMatchObject({ loss: 'all' });
    await expect(planWith({ remote: true })).rejects.toThrow('meter runs on the remote device cabin, which is offline');
  });

  const stepsFailingWith = (error) => [
    { item: secret, isLast: false, step: { apply: () => Promise.reject(error) } },
    { item: item('service', 'wiki', { needs: ['secret token'] }), isLast: false, step: { apply: vi.fn() } },
  ];

  test('starts no app whose secret has failed', async () => {
    const failed = [];
    expect(await applySteps(stepsFailingWith(new Error('damaged')), failed, stub(), context)).toEqual([]);
    expect(failed.map(({ error }) => error)).toEqual(['damaged', 'it needs the secret token']);
  });

  test('ends when the backup is gone, so that it can be resumed', async () => {
    await expect(applySteps(stepsFailingWith(backupGone('/backup')), [], stub(), context)).rejects.toThrow('/backup');
  });
});

describe('a node', () => {
  test.each([
    [{ from: 'backup' }],
    [{ from: '/backup', as: 'copy' }],
    [{ from: '/backup', app: 'wiki', volume: 'wiki' }],
  ])('plans no restore for %j', (request) => {
    const platform = stub({ members: { self: () => ({}) }, authority: { ofPeer: () => ({}) } });
    const plan = restoreHandlers({ platform }).streams['backups.plan-here'];
    expect(() => plan({ request }, { principal: {}, signal })).toThrow('a folder must be absolute');
  });

  const order = { plan: '1', request: { from: '/backup', app: 'wiki' } };

  test.each([
    ['differs from its plan', {}, { ...order, plan: '2' }, [], 'not the plan which the node has made'],
    ['has ended', { hasEnded: true }, order, [], 'not the plan which the node has made'],
    ['has a running rival', {}, order, [{ id: '2', request: order.request }], 'is under way'],
  ])('starts no restore that %s', async (_, plan, planned, all, message) => {
    const calls = [];
    const plans = stub({ find: () => plan, orderOf: () => planned });
    const restores = stub({ all: () => all, isRunning: () => true }, calls);
    const acting = stub({ use: async () => ({ plans, restores }) });
    await expect(restoreSteps.check(order, acting)).rejects.toThrow(message);
    expect(calls).toEqual([]);
  });

  test.each([
    [[], 'wiki is not deployed'],
    [[{ name: 'wiki', spec: {} }], 'wiki has no volumes'],
  ])('returns only an app with volumes to a backup', async (definitions, message) => {
    const platform = { as: () => ({ api: { call: async () => definitions } }) };
    await expect(
      restoreApp({ platform, registry: { schedules: () => [] } }, { name: 'wiki', dryRun: true }, {}),
    ).rejects.toThrow(message);
  });

  test.each([
    ['its own', 'a', ['earlier.list', 'put']],
    ["another node's", 'b', []],
  ])('ends only its own restores of an earlier release whose plan is lost: %s', async (_, node, expected) => {
    const calls = [];
    const record = (owner) => ({ id: owner, node: owner, failure: null });
    const earlier = {
      local: { list: () => ({ entries: [{ value: record(node) }] }) },
      list: async () => ({
        entries: [record(node), record('c')].map((value) => ({ value })),
        at: calls.push('earlier.list'),
      }),
      put: async () => calls.push('put'),
    };
    await adoptRestores(earlier, 'a', [], stub());
    expect(calls).toEqual(expected);
  });
});

describe('a client', () => {
  const failure = { code: 'RN-BACKUP-011', message: 'the disk has failed' };
  const follower = stub({ signer: async () => undefined, session: async () => undefined, signal });

  test('does not take a restore that has failed for one that is done', async () => {
    const api = { call: async () => ({}), stream: () => [{ kind: 'end', error: failure }] };
    await expect(runRestore(api, { node: 'a', id: '1' }, { operators: [] }, follower)).rejects.toThrow(failure.message);
  });

  test.each([
    ['damaged in the backup; zeros stand in for the damaged part', false],
    ['it is not healthy', true],
  ])('after the failure "%s", ends the report in status: %s', async (error, isEnded) => {
    const call = vi.fn(async () => ({}));
    const stream = () => [{ kind: 'report', part: { failed: [{ name: 'notes', error }] } }, { kind: 'end' }];
    await runRestore({ call, stream }, { node: 'a', id: '1' }, { operators: [] }, follower);
    expect(call.mock.calls.some(([method]) => method === 'backups.cancel-restore')).toBe(isEnded);
  });

  test('does not take the plan of a node that then failed', async () => {
    const api = {
      stream: () => [
        { kind: 'plan', id: '1', summary: {} },
        { kind: 'end', error: failure },
      ],
    };
    await expect(planOnNode(api, { node: 'a', request: {} })).rejects.toThrow(failure.message);
  });

  /** Follows a restore whose node fails `count` times with `code`. Returns `done`, or the error as text. */
  async function followDespite(code, count, ownSignal) {
    let now = 0;
    using _mono = vi.spyOn(systemClock, 'mono').mockImplementation(() => now);
    using _sleep = vi.spyOn(systemClock, 'sleep').mockImplementation(async (ms) => {
      now += ms;
    });
    const stream = vi.fn(() => {
      if (stream.mock.calls.length <= count) throw new Fault(code, 'no answer');
      return [{ kind: 'end' }];
    });
    const client = stub({ signer: follower.signer, session: follower.session, signal: ownSignal });
    const report = runRestore({ call: async () => [], stream }, { id: '1' }, { operators: [] }, client);
    return await report.then(() => 'done', String);
  }

  test('follows again after a short failure', async () => {
    expect(await followDespite('RN-MESH-023', 1, signal)).toBe('done');
  });

  test.each([
    ['it is interrupted', 'RN-MESH-023', 1, AbortSignal.abort()],
    ['it is not permitted', 'RN-MESH-131', 1, signal],
    ['the node stays offline', 'RN-MESH-023', 1_000, signal],
  ])('stops following when %s', async (_, code, count, ownSignal) => {
    expect(await followDespite(code, count, ownSignal)).toContain('no answer');
  });
});

describe('a drill', () => {
  const blob = (id) => ({ id, access: 'private', on: ['a'] });
  const digest = `sha256:${createHash('sha256').update('layer').digest('hex')}`;
  const secret = item('secret', 'token', { blobs: [blob('1')] });
  const image = (id) => item('image', 'wiki', { blobs: [{ id }] });
  const app = item('service', 'wiki', { needs: ['secret token', 'image wiki'] });

  function drill({ items = [secret, image(digest)], current = [secret], recoveryKey = 'key', secretsKeys }) {
    const saved = {
      manifest: { items },
      ...{ read: () => ['layer'], verify: vi.fn(), readPrivate: async () => 'value' },
      envelope: async () => ({ readers: [{ key: 'key' }] }),
    };
    const client = { call: async (method) => (method === 'status' ? { nodes: [{ aid: 'a', liveness: 'down' }] } : []) };
    return checkNeeds(app, { client, saved, current, recoveryKey, secretsKeys });
  }

  test('passes if a restore would find all that the app needs', async () => {
    expect((await drill({})).caveats).toEqual(['only a drill with the recovery key opens its secrets']);
  });

  test.each([
    ['an image is missing', { items: [secret] }, 'the backup lacks the image wiki'],
    ['an image is damaged', { items: [secret, image('sha256:0')] }, 'does not match its digest'],
    ['a secret has changed', { current: [{ ...secret, blobs: [blob('2')] }] }, 'has changed since the backup'],
    ['the recovery key has changed', { recoveryKey: 'new' }, 'sealed to an earlier recovery key'],
    ["a secret's readers are offline", { secretsKeys: ['key'] }, 'no online node may read'],
  ])('fails if %s', async (_, situation, message) => {
    await expect(drill(situation)).rejects.toThrow(message);
  });
});
