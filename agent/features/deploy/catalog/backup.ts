import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { fileOf } from './casaos.ts';
import { Library } from './library.ts';

const saved = z.object({ source: z.string() });

/**
 * Backs up and restores catalogues. A catalogue's source may disappear, so its apps are saved in a blob, in the format
 * of the body of `catalog.add`.
 */
const catalogs: StateKind<z.infer<typeof saved>> = {
  kind: 'catalogue',
  schema: saved,
  list: (platform) =>
    new Library(platform)
      .list()
      .map(({ name, source, addedAt }) => ({ name, value: { source }, blobs: [{ id: `${name} ${addedAt}` }] })),
  async *readBlob(platform, id) {
    const [name = ''] = id.split(' ');
    for (const entry of await new Library(platform).entriesOf(name))
      yield Buffer.from(`${JSON.stringify({ folder: entry.id, text: fileOf(entry) })}\n`);
  },
  plan: ({ name, value: { source }, blobs = [] }, { api, read }) => {
    const body = read(blobs[0]?.id ?? '');
    return { apply: () => api.call('catalog.add', { name, source }, { body }) };
  },
};

export const kinds: readonly StateKind[] = [catalogs];
