import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { readArchive } from './public/archive.ts';
import { digestOf, hexOf, OCI, plainManifest } from './public/manifests.ts';
import { parseMirrors } from './mirrors.ts';
import { tarOf } from './push-command.ts';

let mesh, client;
beforeAll(async () => {
  mesh = await startAgents(['a']);
  client = mesh.agents[0].client;
});
afterAll(() => mesh.stop());

function imageOf(layers, architecture = process.arch) {
  const blobs = new Map();
  const add = (bytes) => {
    blobs.set(digestOf(bytes), bytes);
    return { digest: digestOf(bytes), size: bytes.length, mediaType: '' };
  };
  const platform = { os: 'linux', architecture };
  const config = add(Buffer.from(JSON.stringify(platform)));
  return { blobs, manifest: { ...add(plainManifest({ config, layers: layers.map(add) })), platform } };
}

/** `intercept` may answer a request for the first layer itself. */
async function registryOf(layers, intercept?) {
  const { blobs, manifest } = imageOf(layers);
  const starts = [];
  const server = createServer(({ url, headers }, response) => {
    const bytes = blobs.get(url.split('/').at(-1)) ?? blobs.get(manifest.digest);
    const from = Number(/\d+/.exec(headers.range ?? '0'));
    if (bytes === layers[0]) starts.push(from);
    if (bytes === layers[0] && intercept?.(response, starts.length)) return;
    if (from > 0) response.writeHead(206, { 'content-range': `bytes ${from}-${bytes.length - 1}/${bytes.length}` });
    response.end(bytes.subarray(from));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { server, starts, host: `127.0.0.1:${server.address().port}` };
}

const newLayer = () => gzipSync(randomBytes(10_000));
const pull = (host) => Array.fromAsync(client.stream('images.pull', { image: `${host}/app:1` }));
const configure = async (name, value) =>
  expect(await mesh.agents[0].robonet(['config', 'set', `images.${name}`, value, '--yes'])).toMatchObject({ code: 0 });

/** Sends `part` and breaks the connection, and then refuses once. */
const breakingAfter = (part) => (response, attempt) => {
  if (attempt === 1) response.socket.end(Buffer.concat([Buffer.from('HTTP/1.0 200 OK\r\n\r\n'), part]));
  if (attempt === 2) response.writeHead(400).end();
  return attempt <= 2;
};

test.each([
  ['continues a layer', (layer) => layer.subarray(0, 6_144), [0, 6_144, 6_144]],
  ['fetches a layer again if its first part is damaged', () => Buffer.alloc(6_144), [0, 6_144, 6_144, 0]],
])('a repeated pull %s', async (_title, partOf, expected) => {
  const layer = newLayer();
  const { host, starts } = await registryOf([layer], breakingAfter(partOf(layer)));
  await expect(pull(host)).rejects.toThrow('HTTP status 400');
  expect((await pull(host))[0].text).toMatch(/layer 1 of 1, 6\S* \w+ of/);
  expect(starts).toEqual(expected);
});

test('two pulls at once fetch a layer once', async () => {
  const { host, starts } = await registryOf([newLayer()]);
  await Promise.all([pull(host), pull(host)]);
  expect(starts).toEqual([0]);
});

test('a check for a newer image runs in the background, only for tags that were pulled, and reports a failure', async () => {
  const { server, host } = await registryOf([newLayer()]);
  const newest = async (image) => (await client.call('images.newest', { images: [image] }))[image];
  const { pin } = (await pull(host)).at(-1);
  await Array.fromAsync(client.stream('images.pull', { image: `${host}/app:gone` }));
  const { blobs, manifest } = imageOf([newLayer()]);
  server.removeAllListeners('request').on('request', ({ url }, response) => {
    response.statusCode = url.endsWith('gone') ? 404 : 200;
    response.end(blobs.get(url.split('/').at(-1)) ?? blobs.get(manifest.digest));
  });

  expect(await newest(`${host}/other:1`)).toMatchObject({ state: 'failed' });
  expect(await newest(`${host}/other@${pin.digest}`)).toEqual({ state: 'known', digest: pin.digest });
  expect(await newest(`${host}/app:1`)).toEqual({ state: 'checking' });
  await eventually(async () => expect(await newest(`${host}/app:gone`)).toMatchObject({ state: 'failed' }));
  await eventually(async () =>
    expect(await newest(`${host}/app:1`)).toEqual({ state: 'known', digest: manifest.digest }),
  );
});

test('a mirror is asked first, and the registry continues where the mirror fails', async () => {
  const layer = newLayer();
  const mirror = await registryOf([layer], breakingAfter(layer.subarray(0, 100)));
  const registry = await registryOf([layer]);
  await configure('mirrors', `${registry.host}=http://${mirror.host}/`);
  await pull(registry.host);
  expect([mirror.starts, registry.starts]).toEqual([[0, 100], [100]]);
});

test('a pull goes through the configured proxy', async () => {
  const { server, host } = await registryOf([]);
  await configure('proxy', `http://${host}`);
  const stopped = new AbortController();
  const pulled = Array.fromAsync(
    client.stream('images.pull', { image: 'registry.invalid/app' }, { signal: stopped.signal }),
  );
  const [{ url }, socket] = await once(server, 'connect');
  stopped.abort();
  socket.destroy();
  await Promise.allSettled([pulled]);
  expect(url).toBe('registry.invalid:443');
});

test.each([
  ['https://Cache.test/v2/', [{ upstream: 'docker.io', registry: 'cache.test', prefix: '', isPlain: false }]],
  [' ghcr.io=http://nas:5000/gh, ', [{ upstream: 'ghcr.io', registry: 'nas:5000', prefix: 'gh/', isPlain: true }]],
  ['kim:pw@nas', undefined],
  ['nas:99999', undefined],
])('reads the mirrors %j', (text, mirrors) => expect(parseMirrors(text)).toEqual(mirrors));

function sparseLayer(version) {
  const script = `cd "$(mktemp -d)"; head -c 900000 /dev/urandom >first; truncate -s 1G holes
    tar -cz --format=posix --sparse --sparse-version=${version} first holes; rm -r "$PWD"`;
  return execFileSync('sh', ['-ec', script]);
}

const ZEROS = Buffer.alloc(10_000_000);
test.each([
  ['gzip', () => [Buffer.concat(Array(10).fill(gzipSync(ZEROS)))]],
  ['zstd', () => [Buffer.concat(Array(10).fill(zstdCompressSync(ZEROS)))]],
  ['a sparse file', () => [sparseLayer('1.0')]],
  ['a sparse file in the older format', () => [sparseLayer('0.1')]],
  ['many small layers', () => Array(10).fill(gzipSync(ZEROS))],
])('an image that unpacks a thousandfold is refused: %s', async (_title, layers) => {
  const { host } = await registryOf(layers());
  await expect(pull(host)).rejects.toThrow('unpacks to more than 200 times');
  expect(JSON.stringify(await client.call('images.list', {}))).not.toContain(host);
});

test.each(['cat', 'gzip', 'zstd', 'xz'])(
  'an archive through %s gives every platform that was saved',
  async (program) => {
    const [other, own, absent] = ['s390x', process.arch, process.arch].map((each) => imageOf([newLayer()], each));
    const index = Buffer.from(JSON.stringify({ manifests: [absent, other, own].map(({ manifest }) => manifest) }));
    const manifests = ['localhost/app:1', 'localhost/app:latest'].map((name) => ({
      mediaType: `${OCI}.index.v1+json`,
      digest: digestOf(index),
      size: index.length,
      annotations: { 'io.containerd.image.name': name },
    }));
    const tar = pack();
    for (const bytes of [index, ...other.blobs.values(), ...own.blobs.values()])
      tar.entry({ name: `./blobs/sha256/${hexOf(digestOf(bytes))}` }, bytes);
    tar.entry({ name: 'index.json' }, JSON.stringify({ manifests }));
    tar.entry({ name: 'manifest.json' }, '[]');
    tar.finalize();
    const folder = mkdtempSync(join(tmpdir(), 'archive-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const whole = await buffer(tar);
    // Parallel compressors write several frames.
    const frames = [whole.subarray(0, 999), whole.subarray(999)].map((input) => execFileSync(program, { input }));
    const { images, blobs } = await readArchive(tarOf(Readable.from([Buffer.concat(frames)])), folder);
    expect(images).toMatchObject([{ names: ['localhost/app:1', 'localhost/app:latest'] }]);
    for (const { digest, file } of blobs)
      await client.call('images.put-blob', { digest }, { body: createReadStream(file) });
    const pin = await client.call('images.tag', { image: 'localhost/app:1', digest: images[0].digest });
    expect(pin.architectures).toEqual([process.arch]);
  },
);
