/** Sentences about the key-value store. */
import { counted, listing } from '#agent/platform/contract/answers.ts';
import { frame, type NameType, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

const KEY: NameType = {
  isExact: true,
  nouns: 'key',
  list: async (api) => (await api.call('kv.list', { local: true })).entries.map(({ key }) => key),
};
/** The name type of a key that does not exist yet. Only a key is set to a value and has a slash in its name. */
const NEW_KEY: NameType = { nouns: 'key', list: () => Promise.resolve([]), unlisted: /^[\w-]+(\/[\w-]+)+$/ };
const KV = 'kv, kv store, key-value, key-value store, key value store, key value, key/value, key/value store';
const key = { type: KEY, isRequired: true, after: 'key, kv get, kv put, kv set' } as const;

export const vocabulary: Vocabulary = {
  topic: 'keys and values',
  frames: [
    frame({
      method: 'kv.list',
      commands: ['kv list'],
      examples: ['list the keys'],
      nouns: [`keys, ${KV}`, `list, show, which, what, any, all, how many, dump, print, display, see, stored, ${KV}`],
      also: 'value, entry, stored, set, contents, pair, store, saved, exist, defined, inside',
      slots: { prefix: { type: 'word', after: 'starting with, beginning with, prefix, under' } },
      input: ({ prefix }) => ({ prefix }),
      answer: ({ entries }) => ({
        text: listing(
          'key',
          entries.map(({ key }) => key),
        ),
        rows: entries.map(({ key, value }) => ({ key, value })),
      }),
    }),
    frame({
      method: 'kv.get',
      commands: ['kv get'],
      examples: ['value of the key {key}'],
      nouns: [
        `key, value, set to, get, read, look up, stored under, what is, show, print, ${KV}, say, contain, hold, fetch, lookup`,
      ],
      also: 'stored, under, store, saved, written',
      slots: { key },
      input: ({ key }) => ({ key }),
      answer: ({ key, value, encoding }) => ({
        text: `${key} is ${encoding === 'utf8' ? `"${value}"` : 'binary data'}.`,
      }),
    }),
    frame({
      method: 'kv.put',
      commands: ['kv put'],
      examples: ['set the key {key} to {value}'],
      verbs: 'set, change, update, put, kv set, kv put, write, save, store',
      also: `${KV}, value`,
      slots: { key, value: { type: 'word', isRequired: true, after: 'to, =' } },
      input: ({ key, value }) => ({ key, value }),
      change: ({ key, value }) => ({ name: 'kv.put', input: { key, value } }),
      answer: ({ key }) => ({ text: `${key} is set.` }),
    }),
    frame({
      method: 'kv.put',
      commands: ['kv put'],
      examples: ['set the key {key} to {value}'],
      verbs: 'set',
      slots: { key: { type: NEW_KEY, isRequired: true }, value: { type: 'word', isRequired: true, after: 'to, =' } },
      isUnspoken: true,
      input: ({ key, value }) => ({ key, value }),
      change: ({ key, value }) => ({ name: 'kv.put', input: { key, value } }),
      answer: ({ key }) => ({ text: `${key} is set.` }),
    }),
    frame({
      method: 'kv.delete',
      commands: ['kv delete'],
      examples: ['delete the key {key}'],
      verbs: 'delete, remove, unset, drop, clear, erase, rm, del, forget, get rid of, kv delete, kv del, kv rm',
      nouns: [`key, ${KV}`],
      also: 'from',
      slots: { key: { type: KEY, isRequired: true } },
      input: ({ key }) => ({ key }),
      change: ({ key }) => ({ name: 'kv.delete', input: { key } }),
      answer: ({ deleted }) => ({ text: `Deleted ${counted(deleted, 'key')}.` }),
    }),
  ],
};
