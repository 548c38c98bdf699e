/** The names of stored files as words of a sentence. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { NameType } from '#agent/platform/contract/vocabulary.ts';

const VERSIONS_READ_MAX = 1_000;

/** Returns the names on the first page of the file store's listing. */
export async function currentNames(api: ApiCaller): Promise<readonly string[]> {
  return (await api.call('objects.list', {})).objects.map(({ name }) => name);
}

/**
 * Returns the names of the deleted files under a prefix. Empty if the prefix has too many versions to read them all.
 */
export async function deletedNames(api: ApiCaller, prefix: string): Promise<readonly string[]> {
  if (typeof (await api.call('objects.list', prefix === '' ? {} : { prefix })).next === 'string') return [];
  const isDeleted = new Map<string, boolean>();
  let count = 0;
  for await (const { name, deleted } of api.stream('objects.versions', { name: prefix, isPrefix: true })) {
    count += 1;
    if (count > VERSIONS_READ_MAX) return [];
    if (!isDeleted.has(name)) isDeleted.set(name, deleted);
  }
  return [...isDeleted.keys()].filter((name) => isDeleted.get(name));
}

/** Stored files as names in a sentence. A file that is not listed can be named by its path. */
export const FILE: NameType = {
  nouns: 'file, object, stored file, stored object, document, doc, photo, picture',
  list: async (api) => [...(await currentNames(api)), ...(await deletedNames(api, ''))],
  isExact: true,
  aliases: (name) => {
    const base = name.replace(/.*\//, '');
    const stem = base.replace(/\.\w+$/, '');
    return [base, stem, stem.replace(/(?<=x)es$|(?<=\w{3})s$/, '')];
  },
  unlisted: /^[^/.].*(\/\w|\.(?!(local|internal|service)$)[a-z])/,
};
