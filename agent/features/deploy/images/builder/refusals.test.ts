import { expect, test } from 'vitest';
import { mountOption, runStep, transferStep } from './buildah-lines.ts';
import { ContextTree } from './context-tree.ts';
import { emptyView } from './image-view.ts';
import { mountRepairOf, placedItems } from './layer-entries.ts';
import { PodmanOutput } from './podman-output.ts';
import { keyOfLayers } from './step-cache.ts';

const entry = (path, type = 'file', detail = '') => [path, type, 0o644, 0, 0, detail];
const ROOT = entry('0', 'directory');
const RUN = { command: ['x'], variables: {}, user: '', directory: '/', hasNetwork: true };

test.each([
  ['below a link', [entry('0/a', 'symlink', '/etc'), entry('0/a/passwd')]],
  ['that leads upwards', [entry('0/..', 'directory')]],
  ['that is a folder and then a link', [entry('0/a', 'directory'), entry('0/a', 'symlink', '/etc')]],
])('a listing with an entry %s is refused', (_title, entries) => {
  expect(() => new ContextTree([ROOT, ...entries], [])).toThrow('invalid entry');
});

test('a link cannot lead out of its context', () => {
  const links = [entry('0/up', 'symlink', '../1/key'), entry('0/loop', 'symlink', '/loop')];
  const tree = new ContextTree([ROOT, ...links, entry('1', 'directory'), entry('1/key')], ['other']);
  expect(() => tree.subtree('', '/up')).toThrow('is not in the context');
  expect(() => tree.subtree('', '/loop')).toThrow('form a loop');
});

test('an unreadable entry stops only a copy that would include it', () => {
  const tree = new ContextTree([ROOT, entry('0/a'), entry('0/db', 'unreadable', 'no permission')], []);
  const copy = (source, excludes = []) => tree.sourcesOf('', { sources: [source], excludes });
  expect([...copy('a'), ...copy('.', ['db'])].map(({ files }) => files.length)).toEqual([1, 1]);
  expect(() => copy('.')).toThrow('db cannot be read: no permission');
});

test.each([
  ['a field', () => mountOption({ target: '/a,source=/etc' })],
  ['an option', () => mountOption({ target: '/a --network=host' })],
  ['an instruction, through a user', () => runStep({ ...RUN, user: 'a\nRUN --network=host x' }, [])],
  ['an instruction, through a variable', () => runStep({ ...RUN, variables: { 'A\nRUN x': '' } }, [])],
])("a Dockerfile's words cannot add %s to what Buildah reads", (_title, render) => {
  expect(render).toThrow('Podman cannot take');
});

test("Buildah's cache sees the key of a copy, and expands nothing else", () => {
  const { lines } = transferStep({ keyword: 'COPY', options: {}, sources: ['/$a'], target: '/b/' }, 'key');
  expect(JSON.parse(lines[0].replace('COPY ', ''))).toEqual(['"/\\$a"', '"/b/"${_key}']);
});

test('a base image that claims the layers of another does not share its cache', () => {
  expect(keyOfLayers([{ digest: 'a', diffId: 'c' }])).not.toBe(keyOfLayers([{ digest: 'b', diffId: 'c' }]));
});

const folder = (mode = 0o755, entries = 1) => ({ isFolder: true, mode, uid: 0, gid: 0, modifiedSeconds: 0, entries });
const viewOf = (resolved, files) => ({ ...emptyView(resolved), files: new Map(Object.entries(files)) });

test.each([
  ['directory', { isFolder: false }, 'a folder cannot replace the file or symbolic link /bin'],
  ['file', folder(), 'a file cannot replace the folder /bin'],
])('a copied %s does not replace an entry of the other kind', (type, status, cause) => {
  const placement = { target: '/', owner: '', items: [{ path: 'bin', type }] };
  expect(() => placedItems(placement, viewOf(['/'], { '/bin': status }), 0)).toThrow(cause);
});

test('the folders that were created for a mount vanish, unless the command has used them', () => {
  const targets = ['/srv/a/b/cache', '/srv/used/cache', '/data'];
  const before = viewOf(targets, { '/srv': folder(0o700), '/data': folder() });
  const created = { '/srv/a': folder(0o1755), '/srv/a/b': folder(0o1755, 0), '/srv/used': folder(0o1755) };
  const { items, deleted } = mountRepairOf(before, viewOf(targets, { '/srv': folder(0o700), ...created }));
  const shown = items.map(({ path, mode }) => `${path} ${mode.toString(8)}`);
  expect(shown).toEqual(['/data 755', '/srv 700', '/srv/.wh.a 0', '/srv/used 755']);
  expect(deleted).toEqual(['/data']);
});

test("a command's output is shown, and Podman's is not", () => {
  const output = new PodmanOutput();
  const id = 'a'.repeat(64);
  const pieces = ['STEP 1/2: FR', `OM x\n${id}\nno break`, `STEP 2/2: USER 0\nCOMMIT\n--> aaa\n${id}\n`];
  const failure = 'Error: building at STEP "RUN a\nb": while running runtime: exit status 3\n';
  expect([...pieces, failure].map((text) => output.filter(text)).join('')).toBe(`${id}\nno break\n`);
  expect(output.cause).toBe('exit status 3');
});
