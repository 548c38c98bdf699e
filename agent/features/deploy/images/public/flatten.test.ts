import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { entriesOf } from '#core/node/local-archive.ts';
import { flattened } from './flatten.ts';
import { tarOf } from './tar-archive.ts';

/** A name that ends in a slash is a folder, and a content that begins with `=` is a hard link. */
const layerOf = (files) => () =>
  tarOf(
    Object.entries(files).map(([name, content]) => {
      if (name.endsWith('/')) return { header: { name, type: 'directory' } };
      if (content.startsWith('=')) return { header: { name, type: 'link', linkname: content.slice(1) } };
      return { header: { name }, content: Buffer.from(content) };
    }),
  );

async function merged(...layers) {
  const files = {};
  for await (const entry of entriesOf(tarOf(flattened(layers.map(layerOf)))))
    files[entry.header.name] = (await text(entry)) || (entry.header.linkname ?? '');
  return files;
}

test('later layers replace and delete files and folders', async () => {
  const lower = { a: 'old', b: 'deleted', 'gone/x': 'x', 'emptied/x': 'x', 'replaced/x': 'x', 'kept/x': 'x' };
  const upper = {
    a: 'new',
    '.wh.b': '',
    '.wh.gone': '',
    'emptied/.wh..wh..opq': '',
    'emptied/y': 'y',
    replaced: 'file',
    'kept/': '',
  };
  expect(await merged(lower, upper)).toEqual({
    a: 'new',
    'emptied/y': 'y',
    replaced: 'file',
    'kept/': '',
    'kept/x': 'x',
  });
});

test('hard links keep their content when their target is replaced', async () => {
  const lower = { a: 'old', b: '=a', c: '=a', d: 'stays', e: '=d' };
  expect(await merged(lower, { a: 'new' })).toEqual({ a: 'new', b: 'old', c: 'b', d: 'stays', e: 'd' });
});
