import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { counted, redundancy, STATE_WORDS, summary } from './wording.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'objects.status',
      phrases: ['store status', 'is [my] data safe', 'how full is store'],
      input: () => ({}),
      answer: (status) => ({
        text: `The store has ${summary(status)}.`,
        rows: status.nodes.map(({ name, state, usedBytes, freeBytes }) => ({
          node: name,
          state: STATE_WORDS[state],
          used: formatBytes(usedBytes),
          free: formatBytes(freeBytes),
        })),
      }),
    }),
    intent({
      method: 'objects.list',
      phrases: ['stored (file|object)', 'stored (file|object) (in|under) {folder}'],
      slots: { folder: 'word' },
      input: ({ folder = '' }) => ({ prefix: folder.replace(/([^/])$/, '$1/'), delimiter: '/' }),
      answer: ({ objects, folders, next }) => ({
        text: `${next === null ? '' : 'At least '}${counted(objects.length, 'object')} and ${counted(folders.length, 'folder')}.`,
        rows: [
          ...folders.map((name) => ({ name, size: null, copies: null })),
          ...objects.map((object) => ({ name: object.name, size: formatBytes(object.size), copies: redundancy(object) })),
        ],
      }),
    }),
    intent({
      method: 'objects.where',
      phrases: ['where is {name} stored'],
      slots: { name: 'word' },
      input: ({ name = '' }) => ({ name }),
      answer: ({ object, holders }) => ({
        text: `${object.name} is on ${holders.map(({ name }) => name).join(', ') || 'no reachable node'}: ${redundancy(object)}.`,
      }),
    }),
    intent({
      method: 'objects.conflicts',
      phrases: ['store conflict'],
      input: () => ({}),
      answer: (copies) => ({
        text: `${counted(copies.length, 'conflict')}.`,
        rows: copies.map(({ name, conflictOf }) => ({ name: conflictOf, 'kept as': name })),
      }),
    }),
    intent({
      method: 'objects.restore',
      phrases: ['restore stored (file|object) {name}'],
      slots: { name: 'word' },
      input: ({ name = '' }) => ({ name }),
      answer: ({ from }) => ({ text: `Restored the previous version of ${from.name}.` }),
    }),
  ],
};
