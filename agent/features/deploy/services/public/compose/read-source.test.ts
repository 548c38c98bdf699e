import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { editSource } from './edit-source.ts';
import { readSource } from './read-source.ts';

const sourceOf = (web, files?) => ({
  files: { 'compose.yaml': JSON.stringify({ services: { web: { image: 'web', ...web } } }), ...files },
});
const errorsOf = (source) =>
  readSource('shop', source, [])
    .findings.errors.map(({ text }) => text)
    .join();
const range = (length) => Array.from({ length }, (_, index) => index);

test.each([
  ['are one tree', ['./a/b:/1', './a:/2'], [], ['dir.a b', 'dir.a']],
  ['are one tree if only one is writable', ['./a/b:/1', './a:/2:ro'], [], ['dir.a b', 'dir.a']],
  ['are copied if none is', ['./a/b:/1:ro', './a:/2:ro'], [], ['files', 'files']],
  ['keep volumes that exist apart', ['./a/b:/1', './a:/2'], ['dir.a', 'dir.a.b'], ['dir.a.b', 'dir.a.b', 'dir.a']],
  ['keep their data when the outer one is removed', ['./a/b:/1'], ['dir.a'], ['dir.a b']],
])('nested mounts %s', (_, volumes, existing, expected) => {
  const { mounts } = readSource('shop', sourceOf({ volumes }, { 'a/b/c': '' }), existing).app.spec.containers.web;
  expect(
    mounts.map(({ type, source, subpath = '' }) => (type === 'volume' ? `${source} ${subpath}`.trim() : type)),
  ).toEqual(expected);
});

test('references that multiply at each level are refused or resolved at once', () => {
  const files = range(30).map((level) => [`${level}.yaml`, `include: [${level + 1}.yaml, ${level + 1}.yaml]`]);
  expect(
    errorsOf({ composeFiles: ['0.yaml'], files: { ...Object.fromEntries(files), '30.yaml': 'services: {}' } }),
  ).toContain('remove repeated references');
  const services = range(30).map((level) => `  s${level + 1}: {image: web, volumes_from: [s${level}, 's${level}:ro']}`);
  expect(
    errorsOf({ files: { 'compose.yaml': ['services:', '  s0: {image: web, volumes: [/d]}', ...services].join('\n') } }),
  ).toBe('');
});

test('each size limit is reported without a mesh', () => {
  expect(errorsOf(sourceOf({ command: ['x'.repeat(100_000)] }))).toContain('definition is larger than');
  expect(errorsOf(sourceOf({ command: range(600).map((index) => hash('sha256', String(index))) }))).toContain(
    'after compression',
  );
  expect(errorsOf(sourceOf({ env_file: '.env' }, { '.env': `A=${'x'.repeat(17_000)}` }))).toContain('exceed 16');
});

test('an edited variable reaches the app as it is, and the others stay', async () => {
  const source = sourceOf({ environment: ['A', 'B'] }, { '.env': `export A='1\n2' # note\r\nB="x\nA=3"` });
  const values = fc.string({ minLength: 1, unit: fc.constantFrom(...'a ${}"\'\\\n\r#=ü&'.split('')) });
  await fc.assert(
    fc.property(values, (A) => {
      expect(Object.fromEntries(readSource('shop', editSource(source, {}, { A }), []).app.privateValues)).toEqual({
        A,
        B: 'x\nA=3',
      });
    }),
    { seed: 1 },
  );
});

test('volumes_from passes on the secrets and configs that come from files, also through another container', () => {
  const project = {
    services: {
      app: { image: 'web', secrets: ['key', 'token'], configs: ['site', 'inline'] },
      web: { image: 'web', volumes_from: ['app'] },
      cron: { image: 'web', volumes_from: ['web:ro'], secrets: [{ source: 'token', target: 'key' }] },
    },
    secrets: { key: { file: 'key' }, token: { environment: 'TOKEN' } },
    configs: { site: { file: 'site' }, inline: { content: 'text' } },
  };
  const files = { 'compose.yaml': JSON.stringify(project), key: 'secret', site: 'page', '.env': 'TOKEN=other' };
  const { app, web, cron } = readSource('shop', { files }, []).app.spec.containers;
  const at = ({ mounts }, path) => mounts.find(({ target }) => target === path);
  expect(web.mounts).toEqual([at(app, '/site'), at(app, '/run/secrets/key')]);
  expect(cron.mounts).toEqual([at(app, '/site'), { ...at(app, '/run/secrets/token'), target: '/run/secrets/key' }]);
});
