import { afterEach, beforeEach, expect, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { objectOf } from './library.ts';
import { digestOf, plainManifest } from './public/manifests.ts';

let mesh, a;
beforeEach(async () => {
  mesh = await startAgents(['a']);
  [a] = mesh.agents;
});
afterEach(() => mesh.stop());

async function putBlob(content) {
  const bytes = Buffer.from(content);
  const digest = digestOf(bytes);
  await a.client.call('images.put-blob', { digest }, { body: [bytes] });
  return { digest, size: bytes.length, mediaType: '' };
}

/** All images have the same configuration and first layer. */
async function push(image, content) {
  const config = await putBlob(JSON.stringify({ os: 'linux', architecture: process.arch }));
  const base = await putBlob('base');
  const layer = await putBlob(content);
  const { digest } = await putBlob(plainManifest({ config, layers: [base, layer] }));
  const pin = await a.client.call('images.tag', { image, digest });
  return { pin, own: [digest, layer.digest], shared: [config.digest, base.digest] };
}

const missing = (digests) => a.client.call('images.missing', { digests });
const prune = async (input) => (await a.client.call('images.prune', input)).map(({ digest }) => digest);

test('pruning keeps the layers that another image shares, until that one is pruned too', async () => {
  const web = await push('localhost/web:1', 'web');
  const db = await push('localhost/db:1', 'db');
  await prune({ image: 'localhost/web:1' });
  expect(await missing([...web.own, ...db.own, ...db.shared])).toEqual(web.own);
  await prune({ image: 'localhost/db:1' });
  expect(await missing(db.shared)).toEqual(db.shared);
});

test('pruning without a name keeps a pushed image that has a tag, and a dry run removes nothing', async () => {
  const replaced = await push('localhost/web:1', 'old');
  const current = await push('localhost/web:1', 'new');
  const digests = [...replaced.own, ...current.own];
  expect(await prune({ dryRun: true })).toEqual([replaced.pin.digest]);
  expect(await missing(digests)).toEqual([]);
  expect(await prune({})).toEqual([replaced.pin.digest]);
  expect(await missing(digests)).toEqual(replaced.own);
});

test('an image whose manifest is missing can be pruned, and keeps no other image from being pruned', async () => {
  const broken = await push('localhost/broken:1', 'broken');
  const web = await push('localhost/web:1', 'web');
  const db = await push('localhost/db:1', 'db');
  const objects = await (await a.platform('images').use('objects')).open();
  await objects.purge(objectOf(broken.pin.digest));
  expect(await prune({ image: 'localhost/web:1' })).toEqual([web.pin.digest]);
  expect(await prune({ image: 'localhost/broken:1' })).toEqual([broken.pin.digest]);
  expect(await missing([...web.own, ...db.own, ...db.shared])).toEqual(web.own);
});

test('an image that a service uses is not pruned', async () => {
  const image = 'localhost/web:1';
  const { pin, own } = await push(image, 'web');
  const spec = { command: [], replicas: 0, containers: { web: { image, pin } } };
  await a.client.call('services.apply', { name: 'web', spec });
  await expect(prune({ image })).rejects.toThrow('is in use');
  expect(await missing(own)).toEqual([]);
});

test('content that does not match its digest is not stored', async () => {
  const digest = digestOf(Buffer.from('layer'));
  const stored = a.client.call('images.put-blob', { digest }, { body: [Buffer.from('other')] });
  await expect(stored).rejects.toThrow('does not match its digest');
  expect(await missing([digest])).toEqual([digest]);
});
