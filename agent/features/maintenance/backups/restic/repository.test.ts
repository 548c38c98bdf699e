import { execFileSync } from 'node:child_process';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { archiveOf } from './archive.ts';
import { blobsOfHeader, idOf, indexOf } from './format.ts';
import { Repository } from './repository.ts';

const uint32 = (value) => Buffer.from(Uint32Array.of(value).buffer);
const small = fc.uint8Array({ minLength: 1, maxLength: 1_100, size: 'max' });
const fileNode = (name, blobs) => ({
  name,
  type: 'file',
  mtime: '2020-01-01',
  uid: 0,
  gid: 0,
  content: blobs.map(idOf),
});

/** One pack with its index. Every second blob is compressed. */
function repositoryOf(blobs) {
  const files = {};
  const storage = {
    sizes: async (folder) => new Map([[idOf(folder), files[folder.split('/')[1]].length]]),
    read: async (path, offset, length) => files[path.split('/')[1]].subarray(offset, offset + length),
  };
  const repository = new Repository(storage, new StoreKey(Buffer.alloc(32)), 'top');
  const sealed = blobs.map((blob, at) => repository.key.seal(at % 2 === 0 ? blob : zstdCompressSync(blob)));
  const header = Buffer.concat(
    blobs.flatMap((blob, at) => [
      Buffer.of(2 * (at % 2)),
      uint32(sealed[at].length),
      ...(at % 2 === 0 ? [] : [uint32(blob.length)]),
      Buffer.from(idOf(blob), 'hex'),
    ]),
  );
  files.data = Buffer.concat([...sealed, repository.key.seal(header), uint32(header.length + 32)]);
  files.index = repository.key.seal(indexOf([{ id: idOf('top/data'), blobs: blobsOfHeader(header) }]));
  return { repository, files };
}

test('damage to a pack never gives wrong bytes, and damage to the index alone loses nothing', async () => {
  const damage = fc.record({ types: fc.subarray(['data', 'index']), at: fc.nat(), isCut: fc.boolean() });
  const property = fc.asyncProperty(fc.array(small, { minLength: 1 }), damage, async (blobs, { types, at, isCut }) => {
    const { repository, files } = repositoryOf(blobs);
    for (const type of types)
      if (isCut) files[type] = files[type].subarray(0, at % files[type].length);
      else files[type][at % files[type].length] ^= 1;
    const read = await buffer(repository.content(blobs.map(idOf))).then(idOf, ({ code }) => code);
    expect([idOf(Buffer.concat(blobs)), ...(types.includes('data') ? ['RN-OBJECT-008'] : [])]).toContain(read);
  });
  await fc.assert(property, { seed: 1, numRuns: 150 });
});

test('tar reads a file back wherever its holes are', async () => {
  const layouts = await fc.sample(fc.array(fc.option(small, { freq: 2 }), { maxLength: 6 }), { seed: 1, numRuns: 20 });
  for (const layout of layouts) {
    const blobs = layout.map((blob) => blob ?? Buffer.alloc(512 * 1024));
    const input = await buffer(archiveOf(repositoryOf(blobs).repository, fileNode('file', blobs), 'file'));
    expect(idOf(execFileSync('tar', ['-xO'], { input, maxBuffer: 1e7 }))).toBe(idOf(Buffer.concat(blobs)));
  }
});

test.each(['..', '', String.raw`..\x2fetc`, String.raw`..\x00`])('an archive refuses the name "%s"', async (name) => {
  const tree = Buffer.from(JSON.stringify({ nodes: [fileNode(name, [])] }));
  const top = { ...fileNode('top', []), type: 'dir', subtree: idOf(tree) };
  await expect(buffer(archiveOf(repositoryOf([tree]).repository, top, '.'))).rejects.toThrow('invalid name');
});
