import { appendFileSync, mkdtempSync, rmSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '#agent/platform/time/clock.ts';
import { entriesOf } from '#core/node/local-archive.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { buildImages } from './build-images.ts';
import { ContextFiles } from './context-files.ts';
import { dockerignoreOf } from './ignore-rules.ts';
import { collectSource, readApp } from './load.ts';

const LARGE_BYTES = 8 * 1024 * 1024;

function folderWith(files) {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-context-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  stageFacts(folder, files);
  return folder;
}

const filesIn = (path) => new ContextFiles([{ path, isIgnored: dockerignoreOf(path, join(path, 'Dockerfile')) }]);
const listingOf = (files) => files.at(Array(100).keys()).slice(1);

async function contentsOf(upload) {
  const contents = {};
  for await (const entry of entriesOf(upload)) contents[entry.header.name] = await buffer(entry);
  return contents;
}

test.each([
  [{ '.dockerignore': '\uFEFF.*\r\n# note\r\nc++/\r\nA.py\r\n' }, 'a.py src src/.env src/c.py'],
  [{ '.dockerignore': Buffer.from('\uFEFF**.py\r\n.*', 'utf16le') }, 'c++ src src/.env'],
  [{ '.dockerignore': '**/.*\n/*/*.py' }, 'a.py c++ src'],
  [{ '.dockerignore': '*\n!*.py' }, 'a.py'],
  [{ '.dockerignore': '*\n!./src/c.py' }, 'src src/c.py'],
  [{ '.dockerignore': '*\n!**/b.py' }, 'c++ c++/b.py'],
  [{ '.dockerignore': 'a.py', 'Dockerfile.dockerignore': '*\n!a.py' }, 'a.py'],
])('the ignore file number %# leaves the right files', (files, expected) => {
  const folder = folderWith({ '.env': '', 'a.py': '', 'c++/b.py': '', 'src/.env': '', 'src/c.py': '', ...files });
  const paths = listingOf(filesIn(folder)).map(([path]) => path.slice('0/'.length));
  expect(paths.sort().join(' ')).toBe(expected);
});

test("a file's stamp changes with its content, even if its size and time stay", async () => {
  const folder = folderWith({ page: 'one' });
  const page = join(folder, 'page');
  const stampOf = () => listingOf(filesIn(folder))[0].at(-1);
  utimesSync(page, 1, 1);
  expect(stampOf(), 'a file that was just written').not.toBe(stampOf());
  vi.spyOn(systemClock, 'wall').mockReturnValue(Date.now() + 60_000);
  onTestFinished(() => void vi.restoreAllMocks());
  const settled = stampOf();
  expect(stampOf()).toBe(settled);
  const { ctimeMs } = statSync(page);
  while (statSync(page).ctimeMs === ctimeMs) writeFileSync(page, 'two');
  utimesSync(page, 1, 1);
  expect(stampOf()).not.toBe(settled);
});

/** Uploads all files of a folder, and calls `meanwhile` after the first piece. */
async function* uploadDuring(files, meanwhile) {
  let act = meanwhile;
  for await (const piece of files.upload(listingOf(files))) {
    act();
    act = () => undefined;
    yield piece;
  }
}

test('a file may grow or vanish while the files are sent', async () => {
  const folder = folderWith({ log: Buffer.alloc(LARGE_BYTES), temporary: '' });
  const files = filesIn(folder);
  rmSync(join(folder, 'temporary'));
  const sent = await contentsOf(uploadDuring(files, () => appendFileSync(join(folder, 'log'), 'more')));
  expect(sent['0/log']).toHaveLength(LARGE_BYTES);
  expect(JSON.parse(sent['listing.json']).map(([path]) => path)).toEqual(['0', '0/log']);
});

test('a file that becomes shorter while it is sent is named', async () => {
  const folder = folderWith({ log: Buffer.alloc(LARGE_BYTES) });
  const upload = uploadDuring(filesIn(folder), () => truncateSync(join(folder, 'log')));
  await expect(buffer(upload)).rejects.toThrow(`${folder}/log could not be sent: it became shorter`);
});

/** Builds a project with an agent that takes the first word after FROM for the only image of a Dockerfile. */
function projectWith(services, files = {}, more = {}) {
  const folder = folderWith({ 'compose.yaml': JSON.stringify({ name: 'p', services, ...more }), ...files });
  const reading = readApp({
    workingDirectory: folder,
    files: [],
    environment: { TOKEN: 'from the shell' },
    profiles: [],
  });
  const requests = [];
  const tagged = [];
  const client = {
    call: (_method, { image, digest }) => tagged.push(`${image} = ${digest}`),
    async *stream(_method, request, { body }) {
      await buffer(body);
      requests.push(request);
      const typed = request.dockerfile.split(/\s/)[1];
      const base = request.imageContexts[typed] ?? typed;
      if (base === 'bad') throw new Error('the build failed');
      const built = request.siblings[base];
      yield built === null ? { text: '', missingSibling: base } : { text: '', digest: `on ${built ?? base}` };
    },
  };
  const context = { output: { note: () => undefined, complain: () => undefined } };
  const build = () => buildImages(client, { ...reading.app, lookup: reading.project.lookup }, {}, context);
  return { reading, requests, tagged, build };
}

const from = (base, more = {}) => ({ build: { dockerfile_inline: `FROM ${base}`, ...more } });

test('an image is built after the siblings that it needs, also if they run no container', async () => {
  const { build, tagged } = projectWith({
    top: from('named', { additional_contexts: { named: 'service:middle' } }),
    middle: from('p-bot_tom'),
    bot_tom: { ...from('tiny'), scale: 0 },
    unneeded: { ...from('bad'), scale: 0 },
  });
  await build();
  expect(tagged).toEqual([
    'localhost/p-bot-tom = on tiny',
    'localhost/p-middle = on on tiny',
    'localhost/p-top = on on on tiny',
  ]);
});

test.each([
  ['a later build fails', { a: from('tiny'), b: from('bad') }, 'the build failed'],
  ['images need each other', { a: from('localhost/p-b'), b: from('localhost/p-a') }, 'a -> b -> a'],
])('no image gets its name if %s', async (_title, services, cause) => {
  const { build, tagged } = projectWith(services);
  await expect(build()).rejects.toThrow(cause);
  expect(tagged).toEqual([]);
});

test("a request names its image, so that the mesh can find that image's latest build", async () => {
  const { build, requests } = projectWith({ a: from('tiny') });
  await build();
  expect(requests.map(({ image }) => image)).toEqual(['localhost/p-a']);
});

test('a Dockerfile may be in UTF-16', async () => {
  const { build, tagged } = projectWith(
    { a: { build: '.' } },
    { Dockerfile: Buffer.from('\uFEFFFROM tiny\r\n', 'utf16le') },
  );
  await build();
  expect(tagged).toEqual(['localhost/p-a = on tiny']);
});

test("a build's secrets reach the builder, and not the app's source", async () => {
  const secrets = { key: { file: 'key' }, token: { environment: 'TOKEN' } };
  const services = { a: from('tiny', { secrets: ['key', { source: 'token', target: 'renamed' }] }) };
  const { build, requests, reading } = projectWith(services, { key: 'from a file' }, { secrets });
  expect(JSON.stringify([collectSource(reading), reading.findings.warnings])).not.toMatch(
    /from a file|from the shell|not applied/,
  );
  await build();
  expect(requests[0].secrets).toEqual({ key: btoa('from a file'), renamed: btoa('from the shell') });
});
