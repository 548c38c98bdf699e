import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { purgeEffects } from './purge.ts';

function machineWith(...paths) {
  const root = mkdtempSync(join(tmpdir(), 'purge-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of ['state', ...paths]) mkdirSync(join(root, path), { recursive: true });
  return { root, state: join(root, 'state'), pool: join(root, 'pool'), homes: [join(root, 'homes')] };
}
const image = 'state/features/volumes/data/pool.img';
const chunks = 'state/features/objects/1/chunks';

test.each([
  ['a held volume', 'member', [image, 'pool/photos.0a/live-1/data'], 'photos/data'],
  ['a local volume', 'outside-mesh', ['state/features/volumes/data/local/db.0a/dir.data'], 'db/dir.data'],
  ['an unmounted image', 'silent', [image], 'copies of volumes'],
  ["a stopped agent's store", 'silent', [chunks], 'stored files'],
  ["a former member's chunks", 'outside-mesh', [`${chunks}/a`], 'stored files'],
])('a purge names %s', (_, kind, paths, text) => {
  expect(purgeEffects(machineWith(...paths), { kind, copies: [] }).copies).toMatchObject([
    { text: expect.stringContaining(text) },
  ]);
});

test("a member's copies count only if the mesh has no others", () => {
  const places = machineWith(image, 'pool/photos.0a/snapshots/1/data', `${chunks}/a`);
  for (const copies of [[], [{ kind: 'volume' }, { kind: 'objects' }, { kind: 'unknown' }]])
    expect(purgeEffects(places, { kind: 'member', copies }).copies).toEqual(copies);
});

test('a purge lists what it leaves', () => {
  const places = machineWith('usb/volumes/data/pool.img', 'pool/photos.0a/live-1/data', 'homes/db/files');
  const root = join(places.root, 'usb');
  writeFileSync(join(places.state, 'data-disk.json'), JSON.stringify({ root }));
  expect(purgeEffects(places, { kind: 'silent' })).toEqual({ copies: [], keptFolders: [root, ...places.homes] });
});

test('a purge names the key of a disk that is missing', () => {
  const places = machineWith();
  writeFileSync(join(places.state, 'data-disk.json'), JSON.stringify({ root: join(places.root, 'usb') }));
  expect(purgeEffects(places, { kind: 'member', copies: [] }).copies).toMatchObject([{ kind: 'objects' }]);
});
