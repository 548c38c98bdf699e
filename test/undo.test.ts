/** `sentinel undo` on real agents, and the declarations that it and the timeline rely on. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { features } from '#agent/features.ts';
import { VolumeLink } from '#agent/features/deploy/services/data/volume-link.ts';
import { changeSetting, settingOf } from '#agent/features/storage/s3/public/bucket-settings.ts';
import { unpack } from '#agent/platform/codec/payload.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';
import { writePlugin } from '#test/kit/plugins.ts';
import { blobs, IMAGES, REVERTS, SET_UP, TRIED_ELSEWHERE, UNDONE } from '#test/kit/undo-examples.ts';

const specs = Object.assign({}, ...(await Promise.all(features.map(async (each) => (await contractOf(each)).api))));
const methodsWith = (fits) => Object.keys(specs).filter((method) => fits(specs[method]));
const words = (text) => text.split(/\s+/);

test('every method that changes something declares its safeguard and its entry in the timeline', () => {
  expect(
    methodsWith(({ risk, safeguard, timeline }) => risk !== 'read' && [safeguard, timeline].includes(undefined)),
  ).toEqual([]);
  expect(methodsWith(({ timeline }) => timeline === null)).toEqual(['voice.claim-alert']);
  const hasWrongField = ({ timeline, input, isFrequent }) =>
    [...(timeline ?? '').matchAll(/\{(\w+)\}/g)].some(
      ([, field]) => isFrequent || input.shape[field]?.safeParse(undefined).success !== false,
    );
  expect(methodsWith(hasWrongField)).toEqual([]);
});

test('the only exception is the one that docs/reference/security.md names', () => {
  expect(methodsWith(({ safeguard }) => typeof safeguard === 'object')).toEqual(['update.finalize']);
});

test('a method that claims an undo is in test/kit/undo-examples.ts', () => {
  const others = Object.values(TRIED_ELSEWHERE).flatMap(words);
  const claimed = methodsWith(({ safeguard }) => safeguard === 'undo').filter((method) => !others.includes(method));
  expect(new Set(claimed)).toEqual(new Set([...UNDONE, ...REVERTS].map(([method]) => method)));
  for (const [path, methods] of Object.entries(TRIED_ELSEWHERE))
    expect(words(methods).filter((method) => !readFileSync(path, 'utf8').includes(`'${method}'`))).toEqual([]);
});

describe('a member without a key', { timeout: 240_000 }, () => {
  /** Histories, and what the agents derive from definitions. */
  const BOOKKEEPING = [
    /^(store|kv-operator|members)\/|^\w+\/nodes\/|\/changed-by\//,
    /^services\/trusted\/(histories|placements|deployments|sealings)|^secrets\/trusted\/data-keys\//,
    /^workflows\/trusted\/(definitions|cursors|status|removed)/,
    /^plugins\/retained|^alerts\/trusted\/alerts|^pools\/trusted\/(journal|problems)/,
  ];
  const registry = createServer(({ url }, response) =>
    response.end(blobs.get(url.split('/').at(-1)) ?? blobs.get(IMAGES.foreign)),
  );
  const known = {};
  let mesh, a, b;

  async function call({ client }, [method, given, body]) {
    const input = typeof given === 'function' ? given(known) : given;
    const options = { timeoutMs: 0, ...(body !== undefined && { body: [Buffer.from(body)] }) };
    const result = specs[method].streams
      ? Array.fromAsync(client.stream(method, input, options))
      : client.call(method, input, options);
    known[method] = await result.catch((error) => expect.soft(error.message, method).toBeUndefined());
    if (method === 'services.deploy')
      await eventually(async () =>
        expect((await client.call('services.deployment', { name: input.name, id: known[method].id })).phase).toBe(
          'done',
        ),
      );
    return known[method];
  }

  /** The whole replicated store, so that a write to any key that no undo covers shows. */
  async function state() {
    const found = {};
    for (const { key, value: bytes, lease } of (await a.node.store.list('')).entries) {
      if (lease !== 0 || BOOKKEEPING.some((pattern) => pattern.test(key))) continue;
      const value = key.startsWith('kv/') ? Buffer.from(bytes).toString() : unpack(bytes.subarray());
      if (key.startsWith('images/')) for (const tag of value.tags) found[tag] = [key, value.isPushed, value.pushers];
      else found[key] = key.startsWith('services/trusted/definitions') ? value.spec : value;
    }
    for (const { name, etag } of (await b.client.call('objects.list', {})).objects) found[`object ${name}`] = etag;
    for (const { name, settings } of await b.client.call('backups.buckets', {}))
      for (const [setting, value] of Object.entries(settings)) found[`bucket ${name}/${setting}`] = value;
    for (const { label, standing } of await a.node.invitations())
      if (standing === 'open') found[`invitation ${label}`] = standing;
    return { ...found, source: await a.client.call('services.source', { name: 'wiki' }) };
  }
  const undo = (since, more = {}, api = a.client) =>
    api.call('sentinel.undo', { node: 'b', until: since + 1, sinceMs: 1, ...more }, { timeoutMs: 0 });
  const linesOf = ({ reports }, list) =>
    reports.flatMap((report) => report[list].map((each) => Object.values(each).join(': ')));
  const recorded = () => b.node.recentEvents(500).flatMap(({ code, text }) => (code === 'METHOD_CALLED' ? [text] : []));
  const ok = async (...line) => expect(await a.robonet(line)).toMatchObject({ code: 0 });

  beforeAll(async () => {
    await once(registry.listen(0, '127.0.0.1'), 'listening');
    known.registry = { image: `127.0.0.1:${registry.address().port}/miner:1` };
    mesh = await startAgents(['a', 'b']);
    [a, b] = mesh.agents;
    known.owner = a.node.status().self;
    await ok('config', 'set', 'ingress.proxy', 'false', '--yes');
    a.platform('apps').announce({ skills: [CONTAINERS_SKILL] });
    // In a mesh with an admin, each request waits three seconds for a signature.
    for (const operator of await a.client.call('approvals.operators', {}))
      await a.platform('apps').approvals.settled((await a.client.call('approvals.revoke-operator', operator)).request);
    for (const [digest, bytes] of blobs) await a.client.call('images.put-blob', { digest }, { body: [bytes] });
    for (const version of ['1.0.0', '1.1.0'])
      await ok(
        'plugin',
        'install',
        writePlugin(mesh.folder, 'greet', '#!/bin/sh\necho hello', { version }),
        '--on',
        'a',
      );
    await a.platform('plugins').store.put('data/greet/count', '7');
    await b.client.call('ingress.add', { name: 'printer', port: 9001, on: [] });
    for (const each of SET_UP) await call(a, each);
  }, 240_000);
  afterAll(async () => {
    registry.close();
    await mesh.stop();
  });

  test('leaves nothing after `sentinel undo`, and each of its calls is recorded', async () => {
    const { release, revision } = await b.client.call('plugins.stage', { name: 'greet', on: ['b'] });
    known.staged = { digest: release.digest, ifRevision: revision, on: ['b'] };
    const before = await state();
    const since = Date.now();
    let damaged = before;
    for (const each of UNDONE) {
      const earlier = damaged;
      await call(b, each);
      damaged = await state();
      expect.soft(damaged, each[0]).not.toEqual(earlier);
      expect.soft(recorded().join('\n')).toContain(`b asked to ${specs[each[0]].timeline.split('{')[0]}`);
    }
    expect(a.platform('plugins').store.local.list('retained/').entries).toHaveLength(2);
    const preview = await undo(since, { dryRun: true });
    expect(await state()).toEqual(damaged);
    const result = await undo(since);
    expect.soft([result.failures, linesOf(result, 'skips')]).toEqual([[], []]);
    expect.soft(linesOf(result, 'changes').sort()).toEqual(linesOf(preview, 'changes').sort());
    expect.soft(await state()).toEqual(before);
    expect(await a.client.call('images.missing', { digests: [...blobs.keys()] })).toEqual([]);
    expect(await a.client.call('catalog.search', { query: '' })).toMatchObject({ apps: [{ title: 'Wiki' }] });
    const again = await undo(since);
    expect([linesOf(again, 'changes'), linesOf(again, 'skips')]).toEqual([[], []]);
  });

  test("has changed a bucket's settings, and the undo restores them", async () => {
    const [own, theirs] = await Promise.all(
      [a, b].map(async (each) => (await each.platform('s3').use('objects')).open()),
    );
    await changeSetting(own, 'photos', 'versioning', 'Enabled');
    await eventually(() => expect(settingOf(theirs, 'photos', 'versioning')).toBe('Enabled'));
    const since = Date.now();
    await changeSetting(theirs, 'photos', 'versioning', 'Suspended');
    await changeSetting(theirs, 'photos', 'isPublic', true);
    expect(linesOf(await undo(since), 'changes')).toContain('the bucket setting photos/isPublic: delete it');
    expect(['versioning', 'isPublic'].map((name) => settingOf(own, 'photos', name))).toEqual(['Enabled', undefined]);
  });

  test('is named by an undo of the node that admitted it', async () => {
    const preview = (since) => a.client.call('members.revert-node', { node: known.owner.aid, since, dryRun: true });
    expect(await preview(0)).toMatchObject({ changes: [{ name: 'own' }], skips: [{ name: 'b' }] });
    expect(await preview(Date.now())).toMatchObject({ changes: [], skips: [] });
  });

  test("has reverted the owner's changes, and the undo brings them back", async () => {
    await a.client.call('revoke-invitation', {
      tokenId: (await a.node.invitations()).find(({ label }) => label === 'own').tokenId,
    });
    const before = await state();
    const since = Date.now();
    for (const each of REVERTS) await call(b, each);
    expect(await state()).not.toEqual(before);
    expect.soft((await undo(since)).failures).toEqual([]);
    expect(await state()).toEqual(before);
  });

  test('gets one entry an hour for frequent calls, and none for a dry run', async () => {
    const earlier = recorded();
    await b.client.call('kv.put', { key: 'door', value: 'open' });
    await b.client.call('s3.remove-key', { name: 'camera', dryRun: true });
    expect(recorded()).toEqual(earlier);
  });

  test("is counted by Sentinel, and an undo spares an operator's and later changes, also after a restart", async () => {
    const admin = b.platform('apps').as(await (await addOperator(mesh, 'ada', 'admin')).signedOn(1)).api;
    const counted = async () => {
      await a.node.store.get('s3/');
      const { activity } = await a.client.call('sentinel.explain', { node: 'b' });
      return activity.find(({ kind, operator }) => kind === 'services' && operator === null).count;
    };
    const earlier = await counted();
    const since = Date.now();
    await admin.call('s3.add-key', { name: 'signed' });
    for (const name of ['reused', 'theirs']) await b.client.call('s3.add-key', { name });
    for (const method of ['s3.remove-key', 's3.add-key']) await a.client.call(method, { name: 'reused' });
    await b.platform('ingress').store.delete('trusted/names/printer');
    // As the rollback of a failed update, this is the agent's own work.
    await b.platform('services').api.call('services.restart', { name: 'web' });
    expect(await counted()).toBe(earlier + 2);
    expect((await undo(since, {}, b.client)).failures).toMatchObject([
      { error: expect.stringContaining('need an admin') },
    ]);
    await a.stop();
    await a.start();
    await eventually(() => a.node.store.get('s3/'));
    const result = await undo(since);
    expect(linesOf(result, 'changes')).toEqual(['theirs: remove it']);
    expect(linesOf(result, 'skips')).toEqual([
      'reused: it was changed afterwards',
      expect.stringMatching(/^printer.*--unverified/),
      expect.stringMatching(/^web.*automatic change/),
    ]);
    expect(linesOf(await undo(since, { includeUnverified: true }), 'changes')).toEqual(['printer: restore it']);
  });

  test('has stopped a service that cannot start again, and the undo says so', async () => {
    await a.client.call('services.apply', { name: 'broken', spec: { command: ['false'], on: ['a'] } });
    const since = Date.now();
    await eventually(() => b.client.call('services.stop', { name: 'broken' }));
    const result = await undo(since);
    expect(result.failures).toMatchObject([{ name: 'broken', error: expect.stringContaining('does not run') }]);
    expect(linesOf(result, 'changes')).toEqual([]);
  });

  test('neither changes a program nor runs a command unless the data is kept first', async () => {
    const keep = vi.spyOn(VolumeLink.prototype, 'keepUndoPoint').mockRejectedValue(new Error('not kept'));
    const name = 'broken';
    await b.node.store.get('services/');
    await expect
      .soft(Array.fromAsync(b.client.stream('services.exec', { name, command: ['true'], input: '' })))
      .rejects.toThrow('not kept');
    await expect(b.client.call('services.apply', { name, spec: { command: ['true'] } })).rejects.toThrow('not kept');
    keep.mockRestore();
  });
});
