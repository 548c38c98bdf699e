/** Sentences about the object store. */
import { counted, listOf, momentWords, unknownFor } from '#agent/platform/answers.ts';
import { type Answer, frame, type NameType, STATE_WORDS, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Listing, ScrubReport, StoreStatus } from './contract.ts';
import { redundancy, STATE_WORDS as DISK_WORDS, summary } from './wording.ts';

/** The first page of names. Any other file is named by its path. */
const FILE: NameType = {
  nouns: 'file, object, stored file, stored object, document',
  list: async (api) => (await api.call('objects.list', {})).objects.map(({ name }) => name),
  aliases: (name) => [name.replace(/.*\//, ''), name.replace(/.*\//, '').replace(/\.\w+$/, '')],
  unlisted: /^[^/.].*[/.]\w/,
};
const FOLDER: NameType = {
  nouns: 'folder, directory, bucket',
  list: async (api) => (await api.call('objects.list', { delimiter: '/' })).folders.map((folder) => folder.slice(0, -1)),
  unlisted: /^[^/.].*\/$|^[^/.][^.]*\/[^.]*$/,
};
const STORE = 'store, object store, stored, mesh storage, object storage, shared storage, file store';
const name = { type: FILE, isRequired: true, after: 'file, object' } as const;

function listInput({ folder = '' }: { readonly folder: string | undefined }): { prefix: string; delimiter: string } {
  return { prefix: folder.replace(/([^/])$/, '$1/'), delimiter: '/' };
}

function listAnswer({ objects, folders, next }: Listing): Answer {
  const names = [...folders, ...objects.map((object) => object.name)];
  return {
    text: `${next === null ? '' : 'At least '}${counted(objects.length, 'object')} and ${counted(folders.length, 'folder')}${names.length === 0 ? '' : `: ${listOf(names, 5)}`}.`,
    rows: [
      ...folders.map((name) => ({ name, size: null, copies: null })),
      ...objects.map((object) => ({ name: object.name, size: formatBytes(object.size), copies: redundancy(object) })),
    ],
  };
}

function scrubAnswer(reports: readonly ScrubReport[]): Answer {
  const report = reports.at(-1);
  if (report?.done !== true) return { text: 'The check did not finish, so the result is unknown.' };
  const damaged = counted(
    report.damaged.reduce((sum, { copies }) => sum + copies, 0),
    'damaged part',
  );
  const lost = report.unavailable.length === 0 ? '' : ` No intact copy is reachable of ${listOf(report.unavailable)}.`;
  return { text: `Checked ${formatBytes(report.checkedBytes)}, and found ${damaged}.${lost}${unknownFor(report.skipped)}`, rows: report.damaged };
}

function statusAnswer(status: StoreStatus): Answer {
  return {
    text: `The store has ${summary(status)}.`,
    rows: status.nodes.map(({ name, state, usedBytes, freeBytes }) => ({
      node: name,
      state: DISK_WORDS[state],
      used: formatBytes(usedBytes),
      free: formatBytes(freeBytes),
    })),
  };
}

export const vocabulary: Vocabulary = {
  topic: 'stored files',
  frames: [
    frame({
      method: 'objects.list',
      commands: ['store ls'],
      examples: ['(list|show [me]) [the|my] stored files [in {folder}]', 'what (is|files are) in the (store|{folder} folder)', '(list|show [me]) my files'],
      nouns: ['file, object, stored, in store, in object store, contents, folder, ls, documents'],
      also: `${STORE}, storage, under, inside, saved, kept, put`,
      slots: { folder: { type: FOLDER, after: 'in, under' } },
      input: listInput,
      answer: listAnswer,
    }),
    frame({
      method: 'objects.list',
      commands: ['store ls'],
      examples: ['what is in {folder}'],
      nouns: ['in, under, inside, list, show'],
      also: STORE,
      slots: { folder: { type: FOLDER, isRequired: true } },
      input: listInput,
      answer: listAnswer,
    }),
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['status of the store', 'how full is the store', 'how much space is left in the store'],
      nouns: [STORE, `${STATE_WORDS}, full, space, room, free, left, big, size, capacity, usage, used, using, how, how much`],
      also: 'data, available, take up, disk',
      precedes: true,
      input: () => ({}),
      answer: statusAnswer,
    }),
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['is my data safe', 'are [all] my files (safe|replicated)'],
      nouns: [
        'safe, replicated, replication, under-replicated, redundant, redundancy, protected, intact, at risk, degraded, enough copies, copies, lose, lost, corrupt, corrupted, damaged',
      ],
      also: `${STORE}, ${STATE_WORDS}, data, file, object, storage, stuff, fully, properly, enough, missing, not, keep, kept`,
      input: () => ({}),
      answer: statusAnswer,
    }),
    frame({
      method: 'objects.where',
      commands: ['store where'],
      examples: ['where is the file {name} stored'],
      nouns: ['where, copy, replica, hold, which node, which machine, who has, safe, replicated, location, find'],
      also: `${STORE}, kept, live, saved, located, keep`,
      slots: { name: { ...name, after: 'file, object, where is' } },
      input: ({ name }) => ({ name }),
      answer: ({ object, holders, unreachable }) => ({
        text: `${object.name} is on ${listOf(holders.map(({ name }) => name)) || 'no reachable node'}: ${redundancy(object)}.${unknownFor(unreachable)}`,
      }),
    }),
    frame({
      method: 'objects.versions',
      isStream: true,
      commands: ['store versions'],
      examples: ['versions of the file {name}'],
      nouns: ['version, revision, history, changed, modified, updated, how big, size, older copies, old copies'],
      also: `${STORE}, old, older, earlier, previous, last, when, available, kept`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: (versions, { name }) => {
        const rows = versions.map(({ version, storedAt, storedBy, size, deleted }) => ({
          version,
          stored: momentWords(storedAt),
          by: storedBy,
          size: deleted ? 'deleted' : formatBytes(size),
        }));
        const [latest] = rows;
        return {
          text: `${name} has ${counted(rows.length, 'version')}${latest === undefined ? '' : `; the latest is from ${latest.stored} (${latest.size})`}.`,
          rows,
        };
      },
    }),
    frame({
      method: 'objects.conflicts',
      commands: ['store conflicts'],
      examples: ['(list|show|are there any) [store] conflicts'],
      nouns: ['conflict'],
      also: `${STORE}, file, sync, version, storage, copy`,
      input: () => ({}),
      answer: (copies) => ({
        text: `${counted(copies.length, 'conflict')}.`,
        rows: copies.map(({ name, conflictOf }) => ({ name: conflictOf, 'kept as': name })),
      }),
    }),
    frame({
      method: 'objects.retention',
      commands: ['store retention'],
      examples: ['how long are old versions kept'],
      nouns: ['retention, how long', 'retention, version, deleted'],
      also: `${STORE}, old, file, kept, keep, policy, period`,
      input: () => ({}),
      answer: ({ keepMs, folders }) => ({
        text: `Replaced and deleted versions are kept for ${formatDuration(keepMs)}${folders.length === 0 ? '' : `, except in ${listOf(folders.map(({ folder }) => folder))}`}.`,
        rows: folders.map((one) => ({ folder: one.folder, kept: formatDuration(one.keepMs) })),
      }),
    }),
    frame({
      method: 'objects.restore',
      commands: ['store restore'],
      examples: ['restore the previous version of the file {name}'],
      verbs: 'restore, recover, undelete, revert, roll back, rollback, bring back, get back, put back, undo',
      also: `${STORE}, previous, earlier, old, older, prior, version, its, deleted, from, last change, deletion`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ({ from }) => ({ text: `Restored the previous version of ${from.name}.` }),
    }),
    frame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete the stored file {name}'],
      verbs: 'delete, remove, rm',
      nouns: [`${STORE}, object`],
      also: 'from',
      slots: { name: { type: FILE, isRequired: true } },
      input: ({ name }) => ({ name }),
      answer: ({ removed }, { name }) => ({ text: removed ? `Deleted ${name}; \`robonet store restore\` brings it back.` : `${name} does not exist.` }),
    }),

    frame({
      method: 'objects.scrub',
      isStream: true,
      commands: ['store scrub'],
      examples: ['scrub the store'],
      verbs: 'scrub, verify, run scrub',
      nouns: [`${STORE}, file, data, copies, storage`],
      also: 'all, every, whole, integrity, damage, corruption, bit rot',
      input: () => ({}),
      answer: scrubAnswer,
    }),
    frame({
      method: 'objects.scrub',
      isStream: true,
      commands: ['store scrub'],
      examples: ['check the stored files for damage'],
      verbs: 'check, scan, test',
      nouns: [`${STORE}, file, data, copies`, 'damage, corruption, integrity, bit rot, bitrot'],
      also: 'all, every, whole',
      input: () => ({}),
      answer: scrubAnswer,
    }),
  ],
};
