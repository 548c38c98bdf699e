import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { ContextFiles } from '#agent/features/deploy/services/public/compose/context-files.ts';
import { entriesOf, packPath } from '#core/node/local-archive.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { pathsDownTo } from './builder/image-view.ts';
import { objectOf } from './library.ts';
import { LocalBuilder } from './local-builder.ts';
import { digestOf, hexOf, plainManifest } from './public/manifests.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';

const ID = '0'.repeat(64);
const SECRET = 'made-up secret';

/** A builder whose Podman makes another layer in each run, and finds in every image only `node.files`. */
function stage(dockerfile) {
  const directory = mkdtempSync(join(tmpdir(), 'robonet-build-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const context = join(directory, 'context');
  stageFacts(context, { page: 'one', 'src/code': 'one', notes: 'one' });
  symlinkSync('page', join(context, 'link'));

  const blobs = new Map();
  const put = (bytes) => (blobs.set(objectOf(digestOf(bytes)), bytes), digestOf(bytes));
  const blobOf = (text) => ({ digest: put(Buffer.from(text)), size: text.length, mediaType: '' });
  const baseOf = (text, config = {}) => {
    const layer = blobOf(text);
    const described = { os: 'linux', architecture: 'arm64', config, rootfs: { diff_ids: [layer.digest] } };
    return put(plainManifest({ config: blobOf(JSON.stringify(described)), layers: [layer] }));
  };
  const node = {
    runs: [],
    sent: [],
    freeBytes: Infinity,
    times: [],
    failure: '',
    cache: undefined,
    clears: 0,
    files: {},
  };
  const layersById = new Map();
  const podman = async ({ task, folder, images, options, input = [], signal }) => {
    const received = await buffer(input);
    node.tick();
    await new Promise(setImmediate);
    signal.throwIfAborted();
    const file = (name) => join(folder, name);
    const blob = (digest) => file(`layout/blobs/sha256/${hexOf(digest)}`);
    const read = (path) => JSON.parse(readFileSync(path, 'utf8'));
    if (!images.every((id) => layersById.has(id))) {
      writeFileSync(file('damaged'), '');
      throw new Error('image not known');
    }
    if (task === 'load') {
      const { config } = read(blob(read(file('layout/index.json')).manifests[0].digest));
      layersById.set(hexOf(config.digest), read(blob(config.digest)).rootfs.diff_ids);
    } else if (task === 'inspect') {
      const query = received.toString().split('\0');
      const targets = query.filter((path) => path.startsWith('/')).map((path) => join(path, '.'));
      const asked = [...targets.flatMap(pathsDownTo), ...query.map((path) => join(targets[0], path))];
      const found = asked.filter((path) => path in node.files).map((path) => [node.files[path], path]);
      const fields = ['', '', ...targets.map((path) => ['resolved', path]), ...found, ''];
      writeFileSync(file('result'), fields.flat().join('\0'));
    } else if (task === 'build') {
      node.runs.push(readFileSync(file('Dockerfile'), 'utf8') + options.join(' ') + received.toString());
      if (node.failure !== '') throw new Error(node.failure);
      const layers = [...layersById.get(images[0]), digestOf(Buffer.from(`layer ${node.runs.length}`))];
      layersById.set(`id${node.runs.length}`, layers);
      writeFileSync(file('result'), [`id${node.runs.length}`, ...layers].join(' '));
    } else
      for (const text of node.runs.map((_each, index) => `layer ${index + 1}`))
        writeFileSync(blob(digestOf(Buffer.from(text))), text);
  };
  const cacheFile = {
    readJson: (parse) => ({ value: node.cache && parse(JSON.parse(node.cache)) }),
    writeJson: (value) => Object.assign(node, { cache: JSON.stringify(value) }),
    remove: () => Object.assign(node, { cache: undefined }),
  };
  const every = (_ms, work) => void Object.assign(node, { tick: work });
  const platform = {
    directory,
    dataDisk: { folder: () => undefined },
    clock: { every, wall: Date.now, mono: () => node.times.shift() ?? 0 },
    members: { self: () => ({ name: 'a', capabilities: { arch: 'arm64', memoryBytes: node.memoryBytes } }) },
    state: { file: () => cacheFile },
    signal: new AbortController().signal,
    workloads: {
      containers: { build: podman, freeBytes: async () => node.freeBytes, clearBuildCache: async () => node.clears++ },
      refusal: () => null,
      track: (_identity, work) => work,
      imageStorage: { use: (call) => call() },
    },
  };
  const library = {
    objects: async () => blobs,
    document: async (_objects, digest) => blobs.get(objectOf(digest)),
    unverified: (_objects, digest) => [blobs.get(objectOf(digest))],
    putDocument: async (bytes) => put(bytes),
    putBlob: async (_digest, content) => put(await buffer(content)),
  };
  const builder = new LocalBuilder(platform, library);
  const defaults = { args: { A: '1' }, target: '', noCache: false, secrets: {}, imageContexts: {} };
  const order = { ...defaults, dockerfile, images: { base: baseOf('first') }, listing: { id: ID, contexts: [] } };
  const send = (changes, upload) =>
    Array.fromAsync(builder.run({ ...order, ...changes }, { principal: {}, upload, signal: platform.signal }));
  const build = async (changes = {}, removed = []) => {
    const files = new ContextFiles([{ path: context, isIgnored: () => false, removed }]);
    for (let wanted = []; ; node.sent.push(...wanted.map(([path]) => path))) {
      const { digest, missingFiles } = (await send(changes, files.upload(wanted))).at(-1);
      if (digest !== undefined) return digest;
      wanted = files.at(missingFiles);
    }
  };
  const edit = (files) => stageFacts(context, files);
  /** Returns the paths in each layer above the base. The layer of a command is 'RUN'. */
  const layersOf = (digest) =>
    Array.fromAsync(JSON.parse(blobs.get(objectOf(digest))).layers.slice(1), async (layer) => {
      const bytes = blobs.get(objectOf(layer.digest));
      if (bytes.toString().startsWith('layer ')) return 'RUN';
      return (await Array.fromAsync(entriesOf([bytes]), (entry) => entry.resume().header.name)).join(' ');
    });
  return { layersOf, node, order, context, directory, blobs, layersById, builder, baseOf, send, build, edit };
}

const relink = ({ context }) => {
  rmSync(join(context, 'link'));
  symlinkSync('notes', join(context, 'link'));
  writeFileSync(join(context, 'notes'), 'other');
};
const rewrite =
  (from, to) =>
  ({ order }) =>
    Object.assign(order, { dockerfile: order.dockerfile.replace(from, to) });
const editCode = ({ edit }) => edit({ 'src/code': 'two' });
const MOUNTS_STAGE = 'COPY src /\nFROM base\nRUN --mount=from=0,target=/m make';

test.each([
  ['a copied file', 'COPY src /\nRUN make', editCode],
  ["a file's mode", 'COPY . /', ({ context }) => chmodSync(join(context, 'page'), 0o755)],
  ["a link's target", 'COPY link /', relink],
  ['the files that a wildcard matches', 'COPY p* /', ({ edit }) => edit({ plan: '' })],
  ['the owner of a copy', 'COPY --chown=1 page /', rewrite('=1', '=2')],
  ['a here-document', 'RUN <<A\none\nA', rewrite('one', 'two')],
  ['an argument in a here-document', 'ARG A\nCOPY <<B /\n$A\nB', ({ order }) => Object.assign(order.args, { A: '2' })],
  ["a command's argument", 'ARG A\nRUN make', ({ order }) => Object.assign(order.args, { A: '2' })],
  ['the user', 'USER a\nRUN make', rewrite('USER a', 'USER b')],
  ['a mounted file', 'ARG D=src\nRUN --mount=source=$D,target=/m make', editCode],
  ['a mounted stage', MOUNTS_STAGE, editCode],
  ['a copied stage', 'COPY src /\nFROM base\nCOPY --from=0 / /', editCode],
  ['the base image', 'RUN make', ({ order, baseOf }) => Object.assign(order.images, { base: baseOf('second') })],
])('the image changes with %s, and only then', async (_title, steps, change) => {
  const given = stage(`FROM base\n${steps}`);
  const first = await given.build();
  given.edit({ 'src/code': 'one' });
  expect(await given.build()).toBe(first);
  change(given);
  expect(await given.build()).not.toBe(first);
});

test('undoing and redoing an edit returns to the image of each version', async () => {
  const { build, edit, node } = stage(`FROM base\n${MOUNTS_STAGE}`);
  const digests = [];
  for (const text of ['one', 'two', 'one', 'two']) {
    edit({ 'src/code': text });
    digests.push(await build());
  }
  expect(digests.slice(2)).toEqual(digests.slice(0, 2));
  expect(node.runs).toHaveLength(2);
});

test('later builds keep the result of no_cache, which also empties cache mounts', async () => {
  const { build, node } = stage('FROM base\nRUN --mount=type=cache,target=/c upgrade');
  const old = await build();
  const renewed = await build({ noCache: true });
  expect(renewed).not.toBe(old);
  expect(await build()).toBe(renewed);
  await build({ dockerfile: 'FROM base\nRUN --mount=type=cache,target=/c other' });
  const [first, second, third] = node.runs.map((run) => /id=([\w-]+)/.exec(run)[1]);
  expect([second === first, third === second]).toEqual([false, true]);
});

test('a build uses no step or cache mount of another scope', async () => {
  const { build, node } = stage('FROM base\nRUN --mount=type=cache,target=/c upgrade');
  const old = await build();
  const renewed = await build({ cacheScope: 'later' });
  expect(renewed).not.toBe(old);
  expect(await build({ cacheScope: 'later' })).toBe(renewed);
  expect(new Set(node.runs.map((run) => /id=([\w-]+)/.exec(run)[1])).size).toBe(2);
});

const folderStatus = (mode, entries) => `${0o40000 | mode} 0 0 0 4096 ${entries}`;
const fileStatus = (mode, size) => `${0o100000 | mode} 0 0 0 ${size} 0`;

test('a deleted file gets a whiteout only if the image has it', async () => {
  const { build, node, layersOf } = stage('FROM base\nCOPY src /www');
  const removed = ['src/gone', 'src/never'];
  expect(await layersOf(await build({}, removed))).toEqual(['www www/code']);
  node.files = { '/www': folderStatus(0o755, 1), '/www/gone': fileStatus(0o644, 1) };
  expect(await layersOf(await build({ cacheScope: 'other' }, removed))).toEqual(['www www/.wh.gone www/code']);
});

test('the mount points that Buildah leaves are removed once, after the last command', async () => {
  const { build, node, layersOf } = stage('FROM base\nRUN one\nRUN two\nCOPY page /');
  node.files = {
    '/etc': folderStatus(0o755, 3),
    '/etc/hosts': fileStatus(0o700, 0),
    '/etc/hostname': fileStatus(0o700, 5),
    '/etc/resolv.conf': fileStatus(0o644, 0),
    '/run': folderStatus(0o1755, 0),
  };
  expect(await layersOf(await build())).toEqual(['RUN', 'RUN', '.wh.run etc etc/.wh.hosts', 'page']);
});

test.each([
  ['/covered', 0o750],
  ['/new', 0o1777],
])("a tmpfs at %s has Docker's mode", async (target, mode) => {
  const { build, node } = stage(`FROM base\nRUN --mount=type=tmpfs,target=${target} make`);
  node.files = { '/covered': folderStatus(0o750, 0) };
  await build();
  expect(node.runs[0]).toContain(`${mode.toString(8).padStart(6, '0')} \0`);
});

test('a download without a checksum is repeated', async () => {
  const { build } = stage('FROM base\nADD http://nas/file /');
  expect(await build()).not.toBe(await build());
});

test('a failed command is repeated, and the steps before it are not', async () => {
  const { node, build } = stage('FROM base\nRUN first');
  await build();
  node.failure = 'RUN failed';
  for (const runs of [2, 3]) {
    await expect(build({ dockerfile: 'FROM base\nRUN first\nRUN second' })).rejects.toThrow('RUN failed');
    expect(node.runs).toHaveLength(runs);
  }
});

test('only the files that the Dockerfile uses are sent', async () => {
  const { node, build } = stage('FROM base\nCOPY src link /');
  await build();
  expect(node.sent).toEqual(['0/src/code', '0/page']);
});

test("a program's plain archive gives the same image as a listing", async () => {
  const { send, build, context } = stage('FROM base\nCOPY . /');
  expect((await send({ listing: undefined }, packPath(context, '.'))).at(-1).digest).toBe(await build());
});

test('a secret reaches only the standard input of its command', async () => {
  const { node, build, blobs, directory } = stage('FROM base\nRUN --mount=type=secret,id=key use\nRUN other');
  await build({ secrets: { key: btoa(SECRET) } });
  expect(node.runs.map((run) => run.indexOf(SECRET) > run.indexOf('ustar'))).toEqual([true, false]);
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  const kept = [
    node.cache,
    ...blobs.values(),
    ...files.map((each) => readFileSync(join(each.parentPath, each.name))),
  ].join();
  expect([kept.includes(SECRET), kept.includes(btoa(SECRET))]).toEqual([false, false]);
});

test('a secret that becomes a variable is quoted, and stays out of the options', async () => {
  const { node, build } = stage('FROM base\nRUN --mount=type=secret,id=key,env=KEY use');
  await build({ secrets: { key: btoa("it's $x") } });
  expect(node.runs[0].split('ustar').map((part) => part.includes('$x'))).toEqual([false, true]);
  expect(node.runs[0]).toContain(`export KEY='it'\\''s $x'`);
});

test('a layer that the mesh has lost is stored again', async () => {
  const { build, blobs } = stage('FROM base\nRUN make\nCOPY page /');
  const digest = await build();
  const built = JSON.parse(blobs.get(objectOf(digest)))
    .layers.slice(1)
    .map((layer) => objectOf(layer.digest));
  for (const name of built) blobs.delete(name);
  await build();
  expect(built.map((name) => blobs.has(name))).toEqual([true, true]);
});

test('a build starts again if Podman has lost its cache', async () => {
  const { node, build, edit, layersById } = stage('FROM base\nRUN make\nCOPY page /');
  await build();
  layersById.clear();
  edit({ page: 'two' });
  await build();
  expect([node.clears, node.runs.length]).toEqual([1, 2]);
});

test("a damaged copy of a context's file is sent again, and never enters an image", async () => {
  const { send, context, directory } = stage('FROM base\nCOPY page /');
  const files = new ContextFiles([{ path: context, isIgnored: () => false }]);
  const [{ missingFiles }] = await send({}, files.upload([]));
  await send({ onlyReceives: true }, files.upload(files.at(missingFiles)));
  const folder = join(directory, 'contexts', ID);
  writeFileSync(
    join(
      folder,
      readdirSync(folder).find((name) => !name.endsWith('.json')),
    ),
    'bad',
  );
  expect((await send({}, files.upload([]))).at(-1)).toEqual({ text: '', missingFiles });
});

test.each([
  ['fills the disk', { freeBytes: 1_000 }, 'left for the apps'],
  ['lists too many files for its memory', { memoryBytes: 10_000 }, 'too many files'],
  ['takes too long', { times: [0, LIMITS.buildMsMax + 1] }, 'took more than'],
])('a node stops a build that %s', async (_title, state, text) => {
  const { node, build } = stage('FROM base\nRUN make');
  Object.assign(node, state);
  await expect(build()).rejects.toThrow(text);
});

test('a build that uses too many bytes is refused before any is sent', async () => {
  const { build, context, node } = stage('FROM base\nCOPY . /');
  truncateSync(join(context, 'page'), LIMITS.contextBytesMax + 1);
  await expect(build()).rejects.toThrow('and the limit is');
  expect(node.sent).toEqual([]);
});

test('an old cache is deleted', async () => {
  const { build, builder, directory } = stage('FROM base\nRUN make');
  const first = await build();
  utimesSync(join(directory, 'build-cache'), 1, 1);
  await builder.collect();
  expect(await build()).not.toBe(first);
});
