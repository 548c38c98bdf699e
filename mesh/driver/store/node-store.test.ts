import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { utf8 } from '#core/bytes/bytes.ts';
import { encodeHeader } from '#mesh/encryption/envelope.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { createMeshNode } from '../create-mesh-node.ts';
import type { MeshNode } from '../mesh-node.ts';

const binding = { kind: 'none', digest: new Uint8Array(32), secret: new Uint8Array(32), facts: new Map() } as const;
const SOON = { timeout: 30_000 };

function folder() {
  const path = mkdtempSync(join(tmpdir(), 'robonet-store-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function start(name: string, stateDirectory = folder()) {
  const node = createMeshNode({ stateDirectory, binding, name, port: 0, listenHosts: ['127.0.0.1'] });
  await node.start();
  onTestFinished(async () => node.stop());
  return node;
}

async function found(stateDirectory = folder()) {
  const node = await start('founder', stateDirectory);
  await node.found({ name: 'attic', admission: 'token', trustProfile: 'home' });
  return node;
}

async function admit(founder: MeshNode) {
  const { token } = await founder.invite({ role: 'member', uses: 1, expiresInMs: 600_000, label: null });
  const node = await start('member');
  await node.join({ mode: 'token', token, peers: [`127.0.0.1:${founder.port}`] });
  return node;
}

test('an encrypted value of the largest size reaches a new member, and is not in its log', async () => {
  const founder = await found();
  founder.store.encryptBy(() => ({ scope: '' }));
  const value = utf8('planted.'.repeat(8_192));
  await founder.store.put('app/a', value);
  await expect(founder.store.put('app/a', new Uint8Array(65_537))).rejects.toThrow('the value has 65537 bytes');
  const member = await admit(founder);
  expect((await member.store.get('app/a'))!.value).toEqual(value);
  expect(Buffer.concat(member.log()).includes('planted.')).toBe(false);
});

test('E-11: a transaction for approval has the same limit with encryption as without', async () => {
  const { store } = await found();
  store.encryptBy((key) => (key.startsWith('app/') ? { scope: 'app/a-long-name' } : undefined));
  const writesOf = (bytes: number) =>
    Array.from({ length: 200 }, (_, index) => ({ kind: 'put', key: `app/${index}`, value: new Uint8Array(bytes) }));
  await (await store.requestApproval({ writes: writesOf(310) }, '')).result();
  expect(store.local.list('app/').entries).toHaveLength(200);
  await expect(store.requestApproval({ writes: writesOf(320) }, '')).rejects.toThrow(/the value has \d+ bytes/);
});

test('E-13: an unencrypted value that resembles an encrypted one is read as written, or refused', async () => {
  const { store } = await found();
  const envelope = encodeHeader(new Uint8Array(8), '', new Uint8Array(12), new Uint8Array(0)).slice();
  await store.put('app/a', envelope.subarray(0, 10));
  await expect(store.put('app/a', envelope)).rejects.toThrow('the format of');
  expect((await store.get('app/a'))!.value).toEqual(envelope.subarray(0, 10));
});

test('a new member writes at once, in order, with many transactions in one entry', async () => {
  const founder = await found();
  const { store } = await admit(founder);
  const before = founder.status().mesh!.commitIndex;
  const results = await Promise.all(
    Array.from({ length: 500 }, async (_, index) => store.put('app/a', utf8(String(index)), { ifRevision: index })),
  );
  expect(results.every(({ succeeded }) => succeeded)).toBe(true);
  expect(founder.status().mesh!.commitIndex - before).toBeLessThan(5);
  expect(await founder.store.get('app/a')).toMatchObject({ value: utf8('499'), revision: 500 });
  const watch = founder.store.watch('app/', { after: 499 })[Symbol.asyncIterator]();
  expect((await watch.next()).value).toMatchObject({ revision: 500 });
  const [next] = await Promise.all([watch.next(), store.put('other', utf8('')), store.delete('app/a')]);
  expect(next.value).toEqual({ key: 'app/a', revision: 502, entry: null });
  await expect(store.put('app/trusted/a', utf8(''))).rejects.toMatchObject({ code: STORE_ERRORS.forbidden });
});

test('large writes keep the log small, end a slow watch, and survive a restart and a late join', async () => {
  const directory = folder();
  const founder = await found(directory);
  const slow = founder.store.watch('app/')[Symbol.asyncIterator]();
  for (let index = 0; index < 200; index += 1)
    await founder.store.put(`app/${index % 10}`, new Uint8Array(65_536).fill(index));
  await expect(slow.next()).rejects.toMatchObject({ code: STORE_ERRORS.compacted });
  expect(statSync(join(directory, 'ledger.journal')).size).toBeLessThan(6_000_000);
  await founder.stop();
  const { store } = await admit(await start('founder', directory));
  const { entries, more } = await store.list('app/', { after: 'app/1', limit: 3 });
  expect([entries.map(({ value }) => value[0]), more]).toEqual([[192, 193, 194], true]);
});

test('a flood of writes is refused beyond the queue, and the rest commit', async () => {
  const { store } = await found();
  const results = await Promise.allSettled(
    Array.from({ length: 140 }, async () => store.put('a', new Uint8Array(65_536))),
  );
  expect(results.at(-1)).toMatchObject({ reason: { code: STORE_ERRORS.busy } });
  expect(store.local.get('a')?.revision).toBe(results.filter(({ status }) => status === 'fulfilled').length);
});

test('a holder keeps its lease by renewing, and gives it up when the leader is gone', async () => {
  const founder = await found();
  const { store } = await admit(founder);
  const lease = await store.lease(3_000);
  await store.put('held', utf8(''), { lease: lease.id });
  await store.put('expiring', utf8(''), { ttlMs: 3_000 });
  await expect.poll(() => store.local.list('').entries.map(({ key }) => key), SOON).toEqual(['held']);
  expect(lease.signal.aborted).toBe(false);
  await founder.stop();
  await expect.poll(() => lease.signal.aborted, SOON).toBe(true);
});

test('a protected key changes only after approval', async () => {
  const founder = await found();
  const { store } = await admit(founder);
  await founder.verify('member');
  const value = new Uint8Array(10_000);
  await expect(founder.store.put('app/approved/a', value)).rejects.toMatchObject({ code: STORE_ERRORS.forbidden });
  const pending = await store.requestApproval({ writes: [{ kind: 'put', key: 'app/approved/a', value }] }, 'test');
  expect(founder.highRiskRequest(pending.request).what).toBe('change protected data of app');
  expect(await store.get('app/approved/a')).toBeUndefined();
  await founder.answerRequest(pending.request, true, '');
  const { revision } = await pending.result();
  expect(await founder.store.get('app/approved/a')).toMatchObject({ revision });
});
