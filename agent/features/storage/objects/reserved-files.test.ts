import { text } from 'node:stream/consumers';
import { S3 } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { expire } from '#agent/features/storage/s3/expiry.ts';
import { changeSetting } from '#agent/features/storage/s3/public/bucket-settings.ts';
import { Fault } from '#core/errors/fault.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { addOperator } from '#test/kit/operators.ts';
import { checkMayChange } from './reserved-check.ts';

const RELEASE = 'robonet-releases/robonet-update.tar';
const VALUE = '.workflow-values/0123';
const REFUSAL = /roboNet keeps .* for itself/;
const upload = '0'.repeat(32);
const bodyOf = (content) => ({ body: [Buffer.from(content)] });

/** `a` is the only voter, through which every caller passes most checks for an admin. `b` is a member without a key. */
let mesh, a, b, user, admin;
const apiOf = (principal) => a.platform('objects').as(principal).api;
const read = (name) => text(a.client.stream('objects.get', { name }));

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
  user = (await addOperator(mesh, 'kim', 'user')).principalOn(0);
  admin = (await addOperator(mesh, 'ann', 'admin')).principalOn(0);
  for (const name of [RELEASE, VALUE])
    for (const content of ['earlier', 'genuine']) await apiOf(admin).call('objects.put', { name }, bodyOf(content));
});
afterAll(() => mesh.stop());

test.each([
  ['objects.put', {}],
  ['objects.remove', {}],
  ['objects.remove', { purge: true }],
  ['objects.restore', {}],
  ['objects.upload-begin', { upload, metadata: {} }],
  ['objects.upload-part', { upload, number: 1 }],
  ['objects.upload-complete', { upload, parts: [{ number: 1, etag: '' }] }],
  ['objects.upload-abort', { upload }],
])('%s %j changes a file that roboNet keeps only for an admin', async (method, input) => {
  await eventually(async () => expect(await b.client.call('objects.stat', { name: VALUE })).not.toBeNull());
  const options = ['objects.put', 'objects.upload-part'].includes(method) ? bodyOf('other') : {};
  for (const name of [RELEASE, VALUE]) {
    await expect(apiOf(user).call(method, { name, ...input }, options)).rejects.toThrow(REFUSAL);
    await expect(b.client.call(method, { name, ...input }, options)).rejects.toThrow(REFUSAL);
    expect(await read(name)).toBe('genuine');
  }
});

test("a user adds no release, a node's own user does, and only an admin deletes it", async () => {
  const name = 'robonet-releases/new.tar';
  await expect(apiOf(user).call('objects.put', { name }, bodyOf('x'))).rejects.toThrow(REFUSAL);
  await b.client.call('objects.put', { name }, bodyOf('x'));
  await eventually(async () => expect(await read(name)).toBe('x'));
  expect(await apiOf(admin).call('objects.remove', { name })).toEqual({ removed: true });
  await apiOf(user).call('objects.put', { name: 'mine/robonet-releases/x' }, bodyOf('x'));
});

test.each(['run', 'run-all'])('%s stores no results of a user among the releases', async (method) => {
  const order = { command: ['true'], outputs: ['robonet-update.tar'], toStore: 'robonet-releases/' };
  await expect(apiOf(user).call(method, order)).rejects.toThrow(REFUSAL);
});

test('a command of a user is refused before it changes anything', async () => {
  const client = { checkRole: vi.fn().mockRejectedValue(new Fault('RN-MESH-131', 'kim is a user')) };
  await expect(checkMayChange(client, ['letter', RELEASE])).rejects.toThrow(REFUSAL);
  await expect(checkMayChange(client, ['letter'])).resolves.toBeUndefined();
});

test('an S3 client reads the releases, and changes none', async () => {
  const { urls, region, ...credentials } = await a.client.call('s3.enable', { listen: { host: '127.0.0.1', port: 0 } });
  const s3 = new S3({ endpoint: urls[0], region, credentials, maxAttempts: 1 });
  const object = { Bucket: 'robonet-releases', Key: 'robonet-update.tar' };
  const Rules = [{ Status: 'Enabled', Filter: {}, Expiration: { Days: 1 } }];
  const requests = [
    () => s3.putObject({ ...object, Body: 'other' }),
    () => s3.copyObject({ ...object, CopySource: 'mine/robonet-releases/x' }),
    () => s3.createMultipartUpload(object),
    () => s3.deleteObject(object),
    () => s3.deleteObjects({ Bucket: object.Bucket, Delete: { Objects: [{ Key: object.Key }] } }),
    () => s3.putBucketLifecycleConfiguration({ Bucket: object.Bucket, LifecycleConfiguration: { Rules } }),
  ];
  for (const request of requests) await expect(request()).rejects.toThrow(REFUSAL);
  expect(await text((await s3.getObject(object)).Body)).toBe('genuine');
});

test('an expiry rule that an earlier release accepted deletes no release', async () => {
  const store = await (await a.platform('s3').use('objects')).open();
  const rules = [{ id: 'all', isEnabled: true, prefix: '', tags: [], days: 1 }];
  for (const bucket of ['robonet-releases', 'mine']) await changeSetting(store, bucket, 'expiry', rules);
  await expire(store, () => Infinity);
  expect([store.has('mine/robonet-releases/x'), store.has(RELEASE)]).toEqual([false, true]);
});

test("a user's purge through the only voter stays restorable", async () => {
  for (const name of ['by-user', 'by-admin']) await a.client.call('objects.put', { name }, bodyOf(name));
  expect(await apiOf(user).call('objects.remove', { name: 'by-user', purge: true })).toMatchObject({
    freeing: 'unsigned',
  });
  await a.client.call('objects.remove', { name: 'by-admin', purge: true });
  await eventually(async () => {
    const held = await Array.fromAsync(a.client.stream('objects.purged', { prefix: 'by-' }));
    expect(held.map(({ object }) => object.name)).toEqual(['by-user']);
  });
});
