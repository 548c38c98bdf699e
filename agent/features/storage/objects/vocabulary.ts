/** Sentences about the object store. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import {
  counted,
  isWithin,
  listing,
  listOf,
  momentWords,
  rangeWords,
  unknownFor,
  withLead,
} from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  type Cell,
  commandFrame,
  frame,
  LATEST_WORDS,
  type NameType,
  type Restatement,
  restatedFrame,
  STATE_WORDS,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Listing, ScrubReport } from './contract.ts';
import { currentNames, deletedNames, FILE } from './public/file-names.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { DATA, STORE, statusAnswer } from './public/status-answer.ts';
import { redundancy } from './public/wording.ts';

/**
 * The stored files that a sentence may delete without the word "store". Only listed files qualify: any other name may
 * be that of a local file.
 */
const STORED_FILE: NameType = {
  nouns: FILE.nouns,
  list: currentNames,
  isExact: true,
  aliases: (name) => name.match(/[^/]+\.\w+$/) ?? [],
};
const LOCAL_PATH: NameType = { nouns: 'file, folder, directory', list: () => Promise.resolve([]), unlisted: /[/.]\w/ };
const FOLDER: NameType = {
  nouns: 'folder, directory, bucket',
  list: async (api) =>
    (await api.call('objects.list', { delimiter: '/' })).folders.map((folder) => folder.slice(0, -1)),
  isExact: true,
  unlisted: /^[^/.].*\/$|^[^/.][^.]*\/[^.]*$/,
};
const TOP_FOLDER: NameType = { nouns: FOLDER.nouns, list: (api) => FOLDER.list(api), isExact: true };
/** A folder is no longer listed once its last file is deleted. */
const PRESENT_OR_EMPTIED_FOLDER: NameType = {
  ...TOP_FOLDER,
  list: async (api) => {
    const emptied = (await deletedNames(api, '')).flatMap((file) => file.match(/^[^/]+(?=\/)/) ?? []);
    return [...new Set([...(await FOLDER.list(api)), ...emptied])];
  },
};
const name = { type: FILE, isRequired: true, after: 'file, object' } as const;

const FILE_ORDERS = {
  size: 'biggest, largest, most space, most room',
  time: 'newest, latest, most recent, added, changed, modified, new',
};
const RESTORE_TO = 'restore, recover, revert, roll back, rollback, put back, bring back, get back';
const AS_OF = `${STORE}, from, at, as of, as, state, version, how, what, way, it was, its, back, like, they were, was, were, it looked, whole, everything, copy, me`;
const REMOVE = 'delete, remove, rm, erase, trash, get rid of, throw away, throw out, discard, bin, chuck, drop, del';

async function removed(
  result: { readonly removed: boolean },
  { name }: { readonly name: string },
  { api }: AnswerContext,
): Promise<Answer> {
  if (result.removed) return { text: `Deleted ${name}; \`robonet store restore\` brings it back.` };
  const { objects, folders } = await api.call('objects.list', listInput({ folder: name }));
  if (objects.length + folders.length === 0) return { text: `${name} does not exist.` };
  return { text: `Nothing was deleted: ${name} is a folder. \`robonet store rm -r\` deletes a folder with its files.` };
}

function removalIfListed(name: string, folder: string | undefined): Restatement {
  return {
    sentences: async (api) => {
      const isThere = (await currentNames(api)).includes(name) && name.startsWith(listInput({ folder }).prefix);
      return isThere ? [`delete the stored file ${name}`] : [];
    },
    ifNone: `no such file is listed. If it is in the store, say "delete ${name} from the store"`,
  };
}

function put({ path, folder }: { readonly path: string; readonly folder: string | undefined }): readonly string[] {
  return ['store', 'put', path, ...(folder === undefined ? [] : [listInput({ folder }).prefix])];
}

function whereAnswer({ object, holders, unreachable }: OutputOf<Api['objects.where']>): Answer {
  return {
    text: `${object.name} is on ${listOf(holders.map(({ name }) => name)) || 'no reachable node'}: ${redundancy(object)}.${unknownFor(unreachable)}`,
  };
}

function listInput({ folder = '' }: { readonly folder: string | undefined }): { prefix: string; delimiter: string } {
  return { prefix: folder.replace(/([^/])$/, '$1/'), delimiter: '/' };
}

function listAnswer({ objects: all, folders, next }: Listing): Answer {
  // A folder's own marker is not part of its content.
  const objects = all.filter(({ name }) => !name.endsWith('/'));
  const names = [...folders, ...objects.map((object) => object.name)];
  const lead =
    objects.length === 0 && folders.length > 0 ? 'All files are in subfolders, so their number is unknown. ' : '';
  const [largest] = objects.length < 2 || next !== null ? [] : objects.toSorted((a, b) => b.size - a.size);
  const notes =
    (largest === undefined ? '' : ` The largest is ${largest.name} (${formatBytes(largest.size)}).`) +
    (folders.length === 0 ? '' : ' What the folders hold is not counted.');
  return {
    text: `${lead}${next === null ? '' : 'At least '}${counted(objects.length, 'object')}${objects.length === 0 ? '' : ` of ${formatBytes(objects.reduce((sum, { size }) => sum + size, 0))}`} and ${counted(folders.length, 'folder')}${names.length === 0 ? '' : `: ${listOf(names, 5)}`}.${notes}`,
    rows: [
      ...folders.map((name) => ({ name, size: null, copies: null })),
      ...objects.map((object) => ({ name: object.name, size: formatBytes(object.size), copies: redundancy(object) })),
    ],
  };
}

/** Describes a folder's listing. If all its files are in subfolders and fit one page, they are listed too. */
async function deepListAnswer(
  top: Listing,
  asked: { readonly folder: string | undefined },
  { api }: AnswerContext,
): Promise<Answer> {
  if (top.objects.length > 0 || top.folders.length === 0) return listAnswer(top);
  const all = await api.call('objects.list', { prefix: listInput(asked).prefix });
  if (all.next !== null) return listAnswer(top);
  const files = all.objects.map(({ name }) => name).filter((name) => !name.endsWith('/'));
  return { ...listAnswer(all), text: `${listing('folder', top.folders)} ${listing('file', files)}` };
}

const FORGOTTEN = 'Purged versions and those beyond the retention period are not listed.';

function changeWords({ name, deleted, author, storedBy, storedAt }: ObjectInfo): string {
  return `${name} was ${deleted ? 'deleted' : 'written'} by ${author ?? `an unknown user of ${storedBy}`} on ${momentWords(storedAt)}`;
}

function versionRow({ name, version, storedAt, storedBy, author, size, deleted }: ObjectInfo): Record<string, Cell> {
  return {
    name,
    version,
    stored: momentWords(storedAt),
    by: storedBy,
    author: author ?? null,
    size: deleted ? 'deleted' : formatBytes(size),
  };
}

/** The newest version of each file, latest first. */
function newestOf(versions: readonly ObjectInfo[]): readonly ObjectInfo[] {
  return [...Map.groupBy(versions, ({ name }) => name).values()]
    .flatMap((own) => own.slice(0, 1))
    .sort((a, b) => b.storedAt - a.storedAt);
}

/**
 * Summarizes a folder's files and latest changes. `versions` are those of its files at any depth, with each file's
 * newest first.
 */
function folderAnswer(folder: string, versions: readonly ObjectInfo[]): Answer {
  const current = newestOf(versions);
  const kept = current.filter(({ deleted }) => !deleted);
  const size = formatBytes(kept.reduce((sum, one) => sum + one.size, 0));
  const deletion = current.find(({ deleted }) => deleted);
  const changes = current.filter((one) => one === current[0] || one === deletion).map(changeWords);
  const gone = deletion === undefined ? '' : `, and ${counted(current.length - kept.length, 'deleted object')}`;
  const [weakest] = kept.toSorted((a, b) => a.copies - b.copies);
  const copies = weakest === undefined ? '' : ` Lowest redundancy: ${redundancy(weakest)}.`;
  return {
    text: `The folder ${folder} has ${counted(kept.length, 'object')} of ${size}${gone}. Most recently, ${listOf(changes)}.${copies}`,
    rows: current.map(versionRow),
  };
}

/**
 * Finds the versions for a name that may be a folder, a deleted file, or a file without its folder; no list of names
 * has those. Each file's newest version comes first.
 */
async function lookUp(
  exact: readonly ObjectInfo[],
  name: string,
  { api }: AnswerContext,
): Promise<{ isFolder: boolean; versions: readonly ObjectInfo[] }> {
  const { prefix } = listInput({ folder: name });
  const inFolder: ObjectInfo[] = [];
  if (exact.length === 0 || name === prefix)
    for await (const one of api.stream('objects.versions', { name: prefix, isPrefix: true })) inFolder.push(one);
  if (inFolder.length > 0) return { isFolder: true, versions: inFolder };
  const versions = [...exact];
  if (exact.length === 0)
    for await (const one of api.stream('objects.versions', { name: '', isPrefix: true }))
      if (one.name.endsWith(`/${name}`)) versions.push(one);
  return { isFolder: false, versions: versions.sort((a, b) => b.storedAt - a.storedAt) };
}

/** Answers "where is this file?" for a name that no current file has. */
async function absentAnswer({ name }: { readonly name: string }, context: AnswerContext): Promise<Answer> {
  const { api } = context;
  const { isFolder, versions } = await lookUp(
    await Array.fromAsync(api.stream('objects.versions', { name })),
    name,
    context,
  );
  if (isFolder) return folderAnswer(name, versions);
  const present = versions.find((one) => !one.deleted && one === versions.find((other) => other.name === one.name));
  if (present !== undefined) return whereAnswer(await api.call('objects.where', { name: present.name }));
  return withLead(fileAnswer(name, versions), versions.length === 0 ? '' : `${name} is no longer in the store.`);
}

async function versionsAnswer(
  exact: readonly ObjectInfo[],
  { name }: { readonly name: string },
  context: AnswerContext,
): Promise<Answer> {
  const { isFolder, versions } = await lookUp(exact, name, context);
  return isFolder ? folderAnswer(name, versions) : fileAnswer(name, versions);
}

function fileAnswer(name: string, versions: readonly ObjectInfo[]): Answer {
  const [latest] = versions;
  if (latest === undefined) return { text: `The store has no version of ${name}. ${FORGOTTEN}` };
  const own = versions.filter((one) => one.name === latest.name);
  const deletion = latest.deleted ? undefined : own.find(({ deleted }) => deleted);
  const isRestorable = latest.deleted && own.some(({ deleted }) => !deleted);
  const undo = isRestorable ? ` "Restore ${latest.name}" brings it back.` : '';
  const size = latest.deleted ? '' : ` (${formatBytes(latest.size)})`;
  return {
    text: `${changeWords(latest)}${size}, and has ${counted(own.length, 'version')}.${undo}${deletion === undefined ? '' : ` Before, ${changeWords(deletion)}.`}`,
    rows: versions.map(versionRow),
  };
}

function scrubAnswer(reports: readonly ScrubReport[]): Answer {
  const report = reports.at(-1);
  if (report?.done !== true) return { text: 'The check did not finish, so the result is unknown.' };
  const damaged = counted(
    report.damaged.reduce((sum, { copies }) => sum + copies, 0),
    'damaged part',
  );
  const names = report.unavailable.map((name) =>
    report.onlyOldVersions?.includes(name) === true ? `an old version of ${name}` : name,
  );
  const unlisted =
    (report.unlisted ?? 0) === 0 ? '' : ` The same holds for ${counted(report.unlisted ?? 0, 'more name')}.`;
  const lost = names.length === 0 ? '' : ` No intact copy is reachable of ${listOf(names)}.${unlisted}`;
  return {
    text: `Checked ${formatBytes(report.checkedBytes)}, and found ${damaged}.${lost}${unknownFor(report.skipped)}`,
    rows: report.damaged,
  };
}

export const vocabulary: Vocabulary = {
  topic: 'stored files',
  frames: [
    frame({
      method: 'objects.list',
      commands: ['store ls'],
      examples: [
        '(list|show [me]) [the|my] stored files [in {folder}]',
        'what (is|files are) in the (store|{folder} folder)',
        '(list|show [me]) my files',
      ],
      nouns: [
        `file, object, stored, in store, in object store, in storage, contents, folder, ls, documents, bucket, directory, listing, i saved, i got saved, i uploaded,
        we saved, store list, list store`,
      ],
      also: `${STORE}, storage, under, inside, saved, kept, put, uploaded, top level, big, large, size, was, storing, keep, keeping, name, root`,
      slots: { folder: { type: FOLDER, after: 'in, under' } },
      input: listInput,
      answer: deepListAnswer,
    }),
    frame({
      method: 'objects.list',
      commands: ['store ls'],
      examples: ['what is in {folder}'],
      nouns: ['in, under, inside, list, show, browse, look, see, open, how many, much space, much room'],
      also: `${STORE}, saved, kept, stuff, use, using, take, take up`,
      slots: { folder: { type: FOLDER, isRequired: true } },
      input: listInput,
      answer: listAnswer,
    }),
    frame({
      method: 'objects.list',
      commands: ['store ls'],
      examples: ['what is the largest file in {folder}'],
      nouns: ['file, object, document', 'biggest, largest'],
      also: `${STORE}, under, inside`,
      slots: { folder: { type: FOLDER, isRequired: true } },
      input: listInput,
      answer: listAnswer,
    }),
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['status of the store', 'how full is the store', 'how much space is left in the store'],
      nouns: [
        STORE,
        `${STATE_WORDS}, full, space, room, free, left, big, size, capacity, usage, used, using, how, how much, large, stats, statistics, filling up, running out, fit, df,
        du`,
      ],
      coversNegation: true,
      also: `${ABOUT_STATE}, ${DATA}, take up, taken, disk, total, much more, many more, for more, any more, enough, remaining, low, out of, nearly, almost, storing, gb, gigabytes, hold, storage, per, node,
        each node, available, occupied, spare, keep, remain, consumed, percent, disks, utilization`,
      precedes: true,
      answer: statusAnswer,
    }),
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['how much data is stored'],
      nouns: [DATA, `${STATE_WORDS}, how much, space, room, size, take up, how big, space left, room left`],
      coversNegation: true,
      also: `${STORE}, ${ABOUT_STATE}, storing, total, use, using, saved, left, free, remaining, available, much more, many more, for more, any more, fit, disk`,
      answer: statusAnswer,
    }),
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['how much is in the store'],
      nouns: ['how much', 'in store, in object store, stored'],
      also: `${DATA}, total`,
      answer: statusAnswer,
    }),
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['status of the storage'],
      nouns: ['storage', STATE_WORDS],
      precedes: FILE,
      answer: statusAnswer,
    }),
    frame({
      method: 'objects.where',
      commands: ['store where'],
      examples: ['where is the file {name} stored'],
      nouns: [
        `where, copy, replica, hold, which node, which machine, which pi, which disk, who has, safe, replicated, location, find, search, look for, locate, redundancy, protected, exist, there, in store,
          stored, i have, we have, you have, have got, still have, end up, duplicated, still around, more than one, what machine, what node, what pi, what disk`,
      ],
      also: `${STORE}, kept, live, saved, located, keep, enough, properly, fully, times, disk, sitting, was, put, go, went, spread, many, replica count, physically, machines,
        second, spare, more than one`,
      slots: { name },
      input: ({ name }) => ({ name }),
      ifFault: { code: ERROR_CODE.storedFileNotFound, answer: absentAnswer },
      answer: whereAnswer,
    }),
    frame({
      method: 'objects.where',
      commands: ['store where'],
      examples: ['status of the file {name}'],
      nouns: [`${STATE_WORDS}, about, stat, intact`],
      also: STORE,
      slots: { name: { type: STORED_FILE, isRequired: true } },
      input: ({ name }) => ({ name }),
      ifFault: { code: ERROR_CODE.storedFileNotFound, answer: absentAnswer },
      answer: whereAnswer,
    }),
    frame({
      method: 'objects.versions',
      isStream: true,
      commands: ['store versions'],
      examples: ['versions of the file {name}'],
      nouns: [
        `version, revision, history, changed, modified, updated, edited, overwritten, uploaded, written, deleted, how big, how large, size, older copies, old copies, how old,
        earlier copies, previous copies, changes, last saved, who saved, who stored, who put, who removed, who overwrote, who wrote, happened to, touched,
        removed, erased, gone, missing, lost, recoverable, in trash, in bin, when, added, much space`,
      ],
      also: `${STORE}, ${LATEST_WORDS}, old, older, earlier, previous, past, prior, available, kept, saved, was, were, who, stored, go back, made, change log`,
      slots: { name },
      input: ({ name }) => ({ name }),
      coversPast: true,
      answer: versionsAnswer,
    }),
    frame({
      method: 'objects.versions',
      isStream: true,
      commands: ['store versions'],
      examples: ['which stored files were deleted [from {folder}] [{range}]'],
      nouns: [
        '=deleted, =removed, anyone delete, someone delete, anybody delete, i delete, we delete, i remove, =erased, =deletions, in trash, in bin, in recycle bin, =trash, recycle bin, missing from, files missing, i undelete, recoverable',
        `was, were, did, who, which, what, has, have, got, any, anything, show, list`,
      ],
      also: `${STORE}, from, file, object, document, recently, lately, last, latest, recent, accidentally, by accident, by mistake, when, photo, picture`,
      slots: { range: { type: 'range' }, folder: { type: TOP_FOLDER } },
      input: ({ folder }) => ({ name: listInput({ folder }).prefix, isPrefix: true }),
      answer: (versions, { range }) => {
        const deletions = versions
          .filter(({ deleted, storedAt }) => deleted && isWithin(storedAt, range))
          .toSorted((a, b) => b.storedAt - a.storedAt);
        const none = `The store has no deletion of a file on record${rangeWords(range)}. ${FORGOTTEN}`;
        return {
          text: deletions.length === 0 ? none : `${listOf(deletions.map(changeWords), 4)}.`,
          rows: deletions.map(versionRow),
        };
      },
    }),
    frame({
      method: 'objects.versions',
      isStream: true,
      commands: ['store ls'],
      examples: ['what are the {order} stored files [{range}]'],
      nouns: [`${STORE}, to store, file, object, document`],
      also: 'take up, using',
      isUnspoken: true,
      slots: { order: { type: { choices: FILE_ORDERS }, isRequired: true }, range: { type: 'range' } },
      input: () => ({ name: '', isPrefix: true }),
      answer: (versions, { order, range }) => {
        const files = newestOf(versions).filter(({ deleted, storedAt }) => !deleted && isWithin(storedAt, range));
        const sorted = order.includes('size') ? files.toSorted((a, b) => b.size - a.size) : files;
        const names = sorted.map(
          ({ name, size, storedAt }) => `${name} (${formatBytes(size)}, ${momentWords(storedAt)})`,
        );
        return { text: names.length === 0 ? `No file was stored${rangeWords(range)}.` : `${listOf(names, 5)}.` };
      },
    }),
    restatedFrame({
      method: 'objects.restore',
      commands: ['store restore'],
      examples: ['restore the deleted file [from {folder}]'],
      verbs: 'restore, recover, undelete, bring back, get back, put back, undo',
      nouns: ['=deleted, =removed, =deletion, last delete'],
      also: 'file, document, that, what, whatever, i, was, got, last, from, accidentally, by accident, by mistake',
      slots: { folder: { type: PRESENT_OR_EMPTIED_FOLDER } },
      restate: ({ folder }) => ({
        sentences: async (api) =>
          (await deletedNames(api, listInput({ folder }).prefix)).map((name) => `restore the file ${name}`),
        ifNone: 'no deleted file was found; `robonet store versions NAME` looks for one by its name',
      }),
    }),
    frame({
      method: 'objects.conflicts',
      commands: ['store conflicts'],
      examples: ['(list|show|are there any) [store] conflicts'],
      nouns: ['conflict'],
      also: `${STORE}, ${DATA}, sync, version, storage, copy, write, unresolved, edit, was, were, conflicting, open, pending`,
      answer: (copies) => ({
        text: listing(
          'conflict',
          copies.map(({ conflictOf, name }) => conflictOf ?? name),
        ),
        rows: copies.map(({ name, conflictOf }) => ({ name: conflictOf, 'kept as': name })),
      }),
    }),
    frame({
      method: 'objects.retention',
      commands: ['store retention'],
      examples: ['how long are old versions kept'],
      nouns: ['retention, how long', 'retention, version, deleted'],
      slots: { folder: { type: FOLDER } },
      also: `${STORE}, old, file, object, kept, keep, retained, stay, around, policy, period, time, setting, will, before, gone, stick around, hang around, last, remain, trash, recoverable, days, history`,
      answer: ({ keepMs, folders }) => ({
        text: `Replaced and deleted versions are kept for ${formatDuration(keepMs)}${folders.length === 0 ? '' : `, except in ${listOf(folders.map((one) => `${one.folder} (${formatDuration(one.keepMs)})`))}`}.`,
        rows: folders.map((one) => ({ folder: one.folder, kept: formatDuration(one.keepMs) })),
      }),
    }),
    frame({
      method: 'objects.restore',
      commands: ['store restore'],
      examples: ['restore the previous version of the file {name}'],
      verbs: `restore, recover, undelete, un-delete, revert, roll back, rollback, bring back, get back, put back, go back, undo, give back, resurrect, rescue, unerase, return,
        undo delete, un-erase`,
      also: `${STORE}, previous, earlier, old, older, prior, last, version, revision, copy, its, deleted, delete, from, change, edit, deletion, overwrite, trash, me, one,
        before, how it was, way it was, as it was, lost, i deleted, accidentally, by accident, by mistake, removed, missing, bin, out of, that i deleted, back, most recent, latest change`,
      slots: { name },
      input: ({ name }) => ({ name }),
      answer: ({ from }) => ({ text: `Restored the previous version of ${from.name}.` }),
    }),
    frame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete the stored file {name}'],
      verbs: REMOVE,
      nouns: [`${STORE}, object`],
      also: 'from',
      slots: { name: { type: FILE, isRequired: true } },
      input: ({ name }) => ({ name }),
      answer: removed,
    }),
    frame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete the stored file {name}'],
      verbs: REMOVE,
      slots: { name: { type: STORED_FILE, isRequired: true } },
      input: ({ name }) => ({ name }),
      answer: removed,
    }),
    restatedFrame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete the file {name}'],
      verbs: REMOVE,
      nouns: ['=file, =photo, =picture, =document'],
      slots: { name: { type: FILE, isRequired: true } },
      restate: ({ name }) => removalIfListed(name, undefined),
    }),
    restatedFrame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete {name} from {folder}'],
      verbs: REMOVE,
      nouns: ['=from, =in'],
      slots: { name: { type: FILE, isRequired: true }, folder: { type: TOP_FOLDER, isRequired: true } },
      restate: ({ name, folder }) => removalIfListed(name, folder),
    }),
    commandFrame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete the folder {folder}'],
      verbs: REMOVE,
      nouns: ['=folder, =directory'],
      also: 'stored, from store, from storage, whole, entire',
      // "The folder in docs" is another one.
      slots: { folder: { type: TOP_FOLDER, isRequired: true, notAfter: /\b(?:in|(?<!rid )of|on|for|to)\b/ } },
      command: ({ folder }) => ['store', 'rm', '-r', folder],
    }),
    restatedFrame({
      method: 'objects.remove',
      commands: ['store rm'],
      examples: ['delete the stored folder {folder}'],
      verbs: REMOVE,
      also: `${STORE}, from, whole, entire`,
      slots: { folder: { type: FOLDER, isRequired: true } },
      restate: ({ folder }) => ({
        sentences: () => Promise.resolve([]),
        ifNone: `a sentence deletes only a file, or a top-level folder that it calls a folder; \`robonet store rm -r ${folder}\` deletes a stored folder`,
      }),
    }),
    restatedFrame({
      method: 'objects.free',
      commands: ['store prune'],
      examples: ['free the old versions [of {name}] [in {folder}]'],
      verbs: `${REMOVE}, prune, purge, free, free up, clean up, clean out, clear, clear out`,
      nouns: ['version, revision', 'old, older, previous, earlier, past, replaced, deleted'],
      also: `${STORE}, ${DATA}, all, from`,
      slots: { name: { type: FILE }, folder: { type: FOLDER } },
      restate: ({ name, folder }) => ({
        sentences: () => Promise.resolve([]),
        ifNone: `this cannot be undone, so it has no sentence. \`${['robonet store prune --old-versions', name ?? folder ?? []].flat().join(' ')}\` frees the old versions and keeps the current files`,
      }),
    }),
    frame({
      method: 'objects.scrub',
      isStream: true,
      commands: ['store scrub'],
      examples: ['scrub the store'],
      verbs: 'scrub, start scrub, kick off scrub, trigger scrub',
      also: `${STORE}, ${DATA}, storage, disk, all, every, everything, whole, full`,
      answer: scrubAnswer,
    }),
    frame({
      method: 'objects.scrub',
      isStream: true,
      commands: ['store scrub'],
      examples: ['verify the stored files'],
      verbs: 'verify, validate, fsck',
      nouns: [`${STORE}, ${DATA}, copies, checksum`],
      also: 'all, every, whole, integrity, damage, corruption, bit rot, storage',
      answer: scrubAnswer,
    }),
    frame({
      method: 'objects.scrub',
      isStream: true,
      commands: ['store scrub'],
      examples: ['check the stored files for damage'],
      verbs: 'check, scan, test, look, search, inspect, run integrity check, do integrity check',
      nouns: [
        `${STORE}, ${DATA}, copies, storage`,
        'damage, corruption, corrupt, integrity, bit rot, bitrot, checksum, corrupted, damaged, errors, rot',
      ],
      also: 'all, every, whole',
      answer: scrubAnswer,
    }),
    commandFrame({
      method: 'objects.get',
      commands: ['store get'],
      examples: ['download the stored file {name}'],
      verbs: 'download, get, fetch, grab, retrieve, pull, store get',
      also: `${STORE}, from, out of, me, copy, here, my computer, this computer, this machine, locally, latest, current, version`,
      slots: { name: { type: FILE, isRequired: true } },
      command: ({ name }) => ['store', 'get', name],
    }),
    commandFrame({
      method: 'objects.get',
      commands: ['store get'],
      examples: ['download the stored folder {folder}'],
      verbs: 'download',
      also: `${STORE}, from, everything, all, whole, file, under, here`,
      slots: { folder: { type: FOLDER, isRequired: true } },
      command: ({ folder }) => ['store', 'get', folder],
    }),
    commandFrame({
      method: 'objects.put',
      commands: ['store put'],
      examples: ['put {path} into the store [under {folder}]'],
      verbs: 'put, upload, save, add, copy, store put, send, push, stash, stick, drop off, keep',
      nouns: [
        `to store, in store, into store, to object store, in object store, into object store, to mesh, in mesh, to storage, in storage, into storage, into mesh, on mesh,
        on store, to shared storage, in shared storage`,
      ],
      also: 'under, into',
      slots: { path: { type: LOCAL_PATH, isRequired: true }, folder: { type: FOLDER } },
      command: put,
    }),
    commandFrame({
      method: 'objects.put',
      commands: ['store put'],
      examples: ['store {path} in {folder}'],
      verbs: 'store, upload, put, save',
      also: 'under, into',
      slots: { path: { type: LOCAL_PATH, isRequired: true }, folder: { type: FOLDER, isRequired: true } },
      command: put,
    }),
    commandFrame({
      method: 'objects.restore',
      commands: ['store restore'],
      examples: ['restore the folder {folder} to {time}'],
      verbs: RESTORE_TO,
      also: AS_OF,
      slots: { folder: { type: FOLDER, isRequired: true }, time: { type: 'moment', isRequired: true } },
      command: ({ folder, time }) => ['store', 'restore', folder, '--as-of', new Date(time).toISOString()],
    }),
    commandFrame({
      method: 'objects.restore',
      commands: ['store restore'],
      examples: ['restore the file {name} to {time}'],
      verbs: RESTORE_TO,
      also: AS_OF,
      slots: { name, time: { type: 'moment', isRequired: true } },
      command: ({ name, time }) => ['store', 'restore', name, '--as-of', new Date(time).toISOString()],
    }),
  ],
};
