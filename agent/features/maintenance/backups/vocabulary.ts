/** Sentences about backups. */
import { FILE } from '#agent/features/storage/objects/public/file-names.ts';
import { DATA, STORE } from '#agent/features/storage/objects/public/status-answer.ts';
import { counted, isWithin, listOf, momentWords, withLead } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  commandFrame,
  frame,
  LATEST_WORDS,
  type NameType,
  optionWords,
  type Restatement,
  restatedFrame,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { MINUTE } from '#core/time/time.ts';
import { appsAnswer } from './reports/apps-answer.ts';
import { describeTimeOfDay } from './model/timing.ts';
import { dateOfRun } from './model/newest-copy.ts';
import { safetyAnswer } from './reports/safety-answer.ts';
import type { Destination } from './model/schemas.ts';
import { isOverdue, problemOf, startOf } from './reports/report.ts';

const FOLDER: NameType = {
  nouns: 'folder, directory, disk, usb disk, drive, usb drive',
  list: () => Promise.resolve([]),
  unlisted: /^\/./,
};
const SCHEDULED: NameType = {
  nouns: 'destination',
  list: async (api) =>
    (await api.call('backups.list', {}))
      .filter(({ schedule }) => schedule !== null)
      .map(({ host, path }) => `${host}:${path}`),
};
const APP: NameType = {
  nouns: 'app, application, service',
  list: async (api) => (await api.call('services.list', {})).map(({ name }) => name),
  takesPrecedence: true,
};
const app = { type: APP, isRequired: true } as const;
const STORED: NameType = {
  ...FILE,
  nouns: `${FILE.nouns}, folder`,
  list: async (api) => {
    const { folders } = await api.call('objects.list', { delimiter: '/' });
    return [...folders.map((name) => name.slice(0, -1)), ...(await FILE.list(api))];
  },
  unlisted: /^[^/.:][^:]*[/.]\w/,
};
/**
 * A name type that matches only files that the file store lists. Any other path may be a local path, which no backup
 * covers.
 */
const LISTED: NameType = { nouns: STORED.nouns, list: (api) => STORED.list(api) };
const IN_VOLUME: NameType = { ...FOLDER, nouns: 'file, folder, photo', unlisted: /^\w[\w-]*\/[\w-]+(?:\/|$)/ };
const IN_BACKUP =
  'backup, back-up, backed up, in backup, last backup, latest backup, have backup, backup include, backup cover, backup contain, backup of';
const ABOUT_APPS = `${ABOUT_STATE}, ${LATEST_WORDS}, include, cover, contain, part, missing, left out, data, database, volume, photo, file, was, were, made, saved, nightly, usb, disk, restore, i restore, safe, protected`;
const BACK_UP = 'back up, backup store, backup files, backup data, backup everything, backup object store';
const START = 'make, start, run, take, create, do, kick off, trigger';
const CONTENTS = 'store, object store, stored, data, file, everything, all, whole, stuff, new, fresh, full';
const folder = { type: FOLDER, isRequired: true } as const;
const node = { type: 'node' } as const;

/**
 * Returns sentences about the latest runs of workflows with "backup" in their name, because people also call such a
 * workflow their backup.
 */
async function workflowSentences(api: ApiCaller): Promise<readonly string[]> {
  if (!(await api.call('status.features', {})).includes('workflows')) return [];
  const runs = (await api.call('workflows.list', {})).runs
    .filter(({ workflow }) => /back-?up/i.test(workflow))
    .toSorted((a, b) => a.startedAt - b.startedAt);
  return [...new Map(runs.map((run) => [run.workflow, run])).values()].map(
    ({ workflow, state, startedAt }) =>
      `The latest run of the workflow ${workflow} began on ${momentWords(startedAt)}: ${state}.`,
  );
}

async function overview(backups: readonly Destination[], { api, now }: AnswerContext): Promise<Answer> {
  const failedFirst = backups.toSorted((a, b) => Number(a.lastFailure === null) - Number(b.lastFailure === null));
  const sentences = failedFirst.map((backup) => {
    const { host, path, schedule, lastGood, lastFailure, failedDrills } = backup;
    const problem = problemOf(backup, now);
    const good =
      lastGood === null
        ? 'has never succeeded'
        : `last ${failedDrills === undefined ? 'succeeded' : 'finished'} on ${momentWords(dateOfRun(lastGood))} (${formatBytes(lastGood.bytes)})`;
    const faults = [
      ...(lastFailure === null ? [] : [`failed on ${momentWords(lastFailure.at)} (${lastFailure.cause})`]),
      ...(isOverdue(backup, now) ? ['is overdue'] : []),
      ...(failedDrills === undefined ? [] : [`failed the restore test of ${listOf(failedDrills)}`]),
      ...(lastGood !== null &&
      (lastGood.wasEmptied || lastGood.lostGenerations + lastGood.lostVersions + lastGood.vanished > 0)
        ? ['has lost older data']
        : []),
    ];
    const timing =
      schedule === null
        ? 'It has no schedule'
        : schedule.ended === null
          ? `It runs every ${formatDuration(schedule.everyMs)}${describeTimeOfDay(schedule)}`
          : `Its schedule has ended: ${schedule.ended}`;
    return `The store's backup in ${path} on ${host} ${listOf([...faults, good])}. ${timing}.${problem?.code === 'BACKUP_DAMAGED' ? ` Warning: ${problem.text}.` : ''}`;
  });
  return {
    text: [
      ...sentences,
      ...(await workflowSentences(api)),
      ...(backups.length === 0 ? ['The mesh has no known backup; `robonet backup run` makes one.'] : []),
    ].join(' '),
    rows: backups.map(({ host, path, lastGood }) => ({
      backup: `${host}:${path}`,
      objects: lastGood?.objects ?? null,
      size: lastGood === null ? null : formatBytes(lastGood.bytes),
    })),
  };
}

/**
 * Returns caveats about the node or period in the question. Only the latest success and a failure after it are
 * recorded.
 */
function scopeOf(
  backups: readonly Destination[],
  { node, range }: { readonly node: string | undefined; readonly range: TimeRange | undefined },
): readonly string[] {
  const isLater = (at: number | undefined): boolean =>
    range !== undefined && at !== undefined && at > range.from && !isWithin(at, range);
  return [
    ...(node === undefined || backups.some(({ host }) => host === node) ? [] : [`${node} holds no known backup.`]),
    ...(backups.some(({ lastGood, lastFailure }) => isLater(lastGood?.at) || isLater(lastFailure?.at))
      ? [`Only the latest runs are kept, so the result ${range?.text ?? ''} may be unknown.`]
      : []),
  ];
}

/** Answers whether a stored file is backed up. A backup holds the whole file store as it was when its run began. */
async function storedAnswer(
  backups: readonly Destination[],
  { path }: { readonly path: string },
  context: AnswerContext,
): Promise<Answer> {
  let changedAt: number | undefined;
  let isDeleted: boolean | undefined;
  for await (const { name, storedAt, deleted } of context.api.stream('objects.versions', {
    name: path,
    isPrefix: true,
  })) {
    const isMeant = name === path || name.startsWith(`${path}/`);
    if (name === path) isDeleted ??= deleted;
    if (isMeant && !deleted) changedAt = Math.max(changedAt ?? 0, storedAt);
  }
  const answer = await overview(backups, context);
  if (changedAt === undefined) return withLead(answer, `The store has nothing called ${path}.`);
  if (isDeleted === true)
    return withLead(
      answer,
      `${path} is deleted, and whether a backup has it is unknown. The store still has its last version: say "restore ${path}".`,
    );
  return withLead(answer, `${path} was last written on ${momentWords(changedAt)}, ${verdictOf(backups, changedAt)}.`);
}

/** Says whether a backup has a stored file that was written at `changedAt`. */
function verdictOf(backups: readonly Destination[], changedAt: number): string {
  const later = backups.flatMap(({ lastGood }) => (lastGood !== null && changedAt < lastGood.at ? [lastGood] : []));
  if (later.length === 0) return 'and no backup has that version';
  if (later.some((run) => run.runMs !== undefined && changedAt < startOf(run)))
    return 'before the last complete backup began, which covers all stored files';
  // Earlier releases did not record when a run began.
  return later.every(({ runMs }) => runMs === undefined)
    ? 'before the last complete backup ended, which has it unless it was written during that run'
    : 'while the last backup was running, so that backup may lack this version';
}

function destinationOf({ backup }: { readonly backup: string }): { node: string; path: string } {
  return { node: backup.slice(0, backup.indexOf(':')), path: backup.slice(backup.indexOf(':') + 1) };
}

function started(_: unknown, { backup }: { readonly backup: string }): Answer {
  return { text: `The backup to ${backup} has started; \`robonet backup list\` shows how it ends.` };
}

const toEachDestination = (): Restatement => toDestinations('');

function toDestinations(prefix: string): Restatement {
  return {
    sentences: async (api) =>
      (await SCHEDULED.list(api))
        .filter((backup) => backup.startsWith(prefix))
        .map((backup) => `back up the store to ${backup}`),
    ifNone: 'no such backup is scheduled, so name a folder: "back up the store to /mnt/usb/backup"',
  };
}

function backUp(asked: { readonly folder: string; readonly node: string | undefined }): readonly string[] {
  return ['backup', 'run', asked.folder, ...optionWords('--on', asked.node)];
}

const asOf = (time?: number): readonly string[] => (time === undefined ? [] : ['--as-of', new Date(time).toJSON()]);

export const vocabulary: Vocabulary = {
  topic: 'backups',
  frames: [
    frame({
      method: 'objects.status',
      commands: ['store status'],
      examples: ['is my data safe', 'are [all] my files (safe|replicated|okay)'],
      nouns: [
        `safe, replicated, replication, under-replicated, underreplicated, redundant, redundancy, protected, intact, at risk, degraded, enough copies, copies, lose, lost, corrupt,
          corrupted, corruption, bit rot, bitrot, damaged, rebuild, rebuilding, repairing, being repaired, repair progress, rebalancing, enough replicas, secure enough, duplicated, twice, survive, in danger, spare copies, redundantly, safely stored,
        fully replicated, on more than one, in more than one, on only one, only on one, at least 2 copies, 2 copies, 3 copies`,
      ],
      coversNegation: true,
      also: `${STORE}, ${ABOUT_STATE}, ${DATA}, storage, enough, missing, kept, only, single, fewer than, too few, finished, done, all, saved, stored, place, more than one, second,
        extra, keep, anything, if disk died, if disk dies, if disk fails, if node died, if node dies, if node fails, was, were, risk, danger, properly`,
      answer: (store, _, context) => safetyAnswer(store, context),
    }),
    frame({
      method: 'backups.list',
      commands: ['backup list'],
      examples: [
        '(list|show [me]) [the|my] backups',
        'when was the last backup',
        '(is my data|are my files) backed up',
        'are (the|my) backups (okay|working|up to date)',
      ],
      nouns: [
        `backup, back-up, backed up, last backup, latest backup, newest backup, recent backup, successful backup, good backup, working backup, valid backup, usable backup, have backup, store backup, any backup, backup of store, last back up,
          i back up, =did it back up, backing up, backup status, backup state, backup health, backup overdue, scheduled backup, backup up to date, backup recent, backup current`,
      ],
      coversNegation: true,
      also: `${ABOUT_STATE}, ${LATEST_WORDS}, ${CONTENTS}, old, ran, succeed, successful, successfully, finish, complete, done, up to date, fresh, stale, overdue, late, go, went, made, taken, next, due,
        scheduled, schedule, often, set up, configured, kept, saved, written, destination, location, big, size, large, history, usb, usb disk, offsite, generation, happen, being,
        will, were, right, work, run, running, go through, there, ok, recent enough, disk, drive, copy, exist, protected, photo, document, picture, weekly, daily, nightly,
        regularly, regular, stored, where, many, who, since, ago, long, age, result, take, doing, made it, safe, error, warning, automatic, automatically, target, folder, path, every day, every night, frequently`,
      slots: { range: { type: 'range' }, node },
      answer: async (backups, asked, context) => withLead(await overview(backups, context), ...scopeOf(backups, asked)),
    }),
    frame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['back up the store to {backup}'],
      verbs: BACK_UP,
      also: CONTENTS,
      nouns: ['store, data, file, everything, now'],
      slots: { backup: { type: SCHEDULED, isRequired: true } },
      input: destinationOf,
      answer: started,
    }),
    frame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['run the store backup to {backup}'],
      verbs: START,
      nouns: ['store backup, backup of store, scheduled backup'],
      also: CONTENTS,
      slots: { backup: { type: SCHEDULED, isRequired: true } },
      input: destinationOf,
      answer: started,
    }),
    restatedFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['back up the store', 'back up (everything|my (files|data)|now)'],
      isSpoken: true,
      verbs: BACK_UP,
      nouns: ['store, data, file, everything, now, =apps, stuff, mesh, usb, =photos, =documents'],
      also: `${CONTENTS}, usb, usb disk, usb drive, backup disk, external disk, external drive`,
      restate: toEachDestination,
    }),
    restatedFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['run the store backup', '(make|take) a backup'],
      isSpoken: true,
      verbs: START,
      nouns: ['=backup, store backup, backup of store, scheduled backup'],
      also: `${CONTENTS}, manual, manually, another, daily, nightly, early, one more, usb, usb disk, usb drive, backup disk, external disk, external drive`,
      restate: toEachDestination,
    }),
    restatedFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['run the store backup on {node}'],
      verbs: `${START}, ${BACK_UP}`,
      nouns: ['=backup, store, data, everything, now'],
      also: `${CONTENTS}, usb, usb disk, usb drive`,
      slots: { node: { type: 'node', isRequired: true, after: 'to, on' } },
      restate: ({ node }) => toDestinations(`${node}:`),
    }),
    restatedFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['back up to {node}'],
      verbs: 'back up, backup',
      nouns: ['=to'],
      slots: { node: { type: 'node', isRequired: true, after: 'to' } },
      restate: ({ node }) => toDestinations(`${node}:`),
    }),
    commandFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['back up the store to {folder} [on {node}]'],
      verbs: BACK_UP,
      also: `${CONTENTS}, into, onto, at`,
      slots: { folder, node },
      command: backUp,
    }),
    commandFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['make a backup in {folder} [on {node}]'],
      verbs: START,
      nouns: ['backup'],
      also: `${CONTENTS}, into, onto, at`,
      slots: { folder, node },
      command: backUp,
    }),
    frame({
      method: 'backups.apps',
      commands: ['backup list'],
      examples: ['is {app} backed up'],
      nouns: [`${IN_BACKUP}, i restore, be restored, restorable`],
      also: ABOUT_APPS,
      coversNegation: true,
      slots: { app, range: { type: 'range' } },
      answer: appsAnswer,
    }),
    frame({
      method: 'backups.apps',
      commands: ['backup list'],
      examples: ['which apps are backed up'],
      nouns: [
        IN_BACKUP,
        'app, application, service, =what is in, =what is not, =what gets, =what exactly, =what is being, =no backup, =without backup, missing, left out, include, cover, contain',
      ],
      also: ABOUT_APPS,
      coversNegation: true,
      coversPast: true,
      answer: async (all, _, { api }) => {
        const backups = await api.call('backups.list', {});
        const files = backups.flatMap(({ path, lastGood }) =>
          lastGood === null ? [] : [`The backup in ${path} has ${counted(lastGood.objects, 'stored file')}.`],
        );
        const gaps = backups.flatMap(({ path, lastGood }) => {
          const omitted = [...(lastGood?.omitted ?? []), ...(lastGood?.lacksSecrets === true ? ['the secrets'] : [])];
          return omitted.length === 0 ? [] : [`The backup in ${path} leaves out ${listOf(omitted)}.`];
        });
        const lacking = all.filter((one) => one.backedUpAt === null || one.isPartial).map(({ name }) => name);
        const summary = all.length === 0 ? '' : `Apps without a complete backup: ${listOf(lacking) || 'none'}.`;
        return withLead(appsAnswer(all, { app: undefined }), summary, ...gaps, ...files);
      },
    }),
    frame({
      method: 'backups.apps',
      commands: ['backup list'],
      examples: ['did the restore test [of {app}] pass'],
      nouns: [
        'restore test, restore drill, backup test, backup drill, test restore, last drill, backup tested, been tested, last tested, ever tested, be restored, restorable, =backup restores, =i restore from',
      ],
      also: `${ABOUT_APPS}, backup, pass, succeed, successful, go, went, result, run`,
      coversPast: true,
      isUnspoken: true,
      slots: { app: { type: APP } },
      answer: appsAnswer,
    }),
    commandFrame({
      method: 'backups.run',
      commands: ['backup drill'],
      examples: ['test the backup'],
      verbs: 'test, drill, rehearse, test-restore, verify, validate, prove',
      nouns: ['backup, restore'],
      also: 'that, whether, if, can, be, really, actually, work, last, latest, from, last night, newest, most recent, usb, is, are, ok, good, intact, restorable, i can, still',
      slots: { app: { type: APP, isSingle: true } },
      command: () => ['backup', 'drill'],
      page: () => ({ panel: 'backups' }),
    }),
    commandFrame({
      method: 'backups.run',
      commands: ['backup drill'],
      examples: ['run a restore test'],
      verbs: START,
      nouns: ['restore test, restore drill, backup test, backup drill, test restore'],
      also: 'backup, from, last, latest',
      slots: { app: { type: APP, isSingle: true } },
      command: () => ['backup', 'drill'],
      page: () => ({ panel: 'backups' }),
    }),
    restatedFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['back up {app}'],
      verbs:
        'back up, backup, make backup of, take backup of, run backup of, do backup of, create backup of, start backup of',
      also: 'data',
      slots: { app: { ...app, isSingle: true } },
      restate: toEachDestination,
    }),
    restatedFrame({
      method: 'backups.run',
      commands: ['backup run'],
      examples: ['back up the stored folder {path}'],
      verbs: 'back up, backup',
      also: 'stored',
      slots: { path: { type: LISTED, isRequired: true, isSingle: true, notAfter: /\b(?:to|in|on)\b/ } },
      restate: toEachDestination,
    }),
    commandFrame({
      method: 'backups.list',
      commands: ['backup restore'],
      examples: ['restore the file {path} from the backup in {folder}'],
      verbs: 'restore, recover, bring back, get back',
      nouns: ['=from'],
      also: 'backup, at',
      slots: { path: { type: STORED, isRequired: true }, folder },
      command: ({ path, folder }) => ['backup', 'restore', '--files', path, '--from', folder],
    }),
    commandFrame({
      method: 'backups.list',
      commands: ['backup restore'],
      examples: ['restore the app {app} from {folder}'],
      verbs: 'restore, recover',
      also: 'from, backup, at',
      slots: { app, folder },
      command: ({ app, folder }) => ['backup', 'restore', app, '--from', folder],
    }),
    frame({
      method: 'backups.files',
      commands: ['backup ls'],
      examples: ['browse the backup [of {app}] [at {path}] [from {time}]'],
      nouns: [
        '=backup, in backup, backup of',
        'browse, look inside, contents, what files, which files, list files, show files, me files',
      ],
      also: 'file, folder, last, latest, newest, as of',
      isUnspoken: true,
      slots: { app: { type: APP }, path: { type: IN_VOLUME }, time: { type: 'moment' } },
      input: ({ app, path, time }) => ({ path: path ?? app ?? '', asOf: time }),
      answer: ({ time, entries, more }) => ({
        text: `The backup of ${momentWords(time)} has ${counted(entries.length + more, 'item')} there.`,
        rows: entries.map(({ name, type }) => ({ name, type })),
      }),
    }),
    commandFrame({
      method: 'backups.fetch',
      commands: ['backup get'],
      examples: ['get {path} from the backup [of {time}] [to {folder}]'],
      verbs: 'get, get back, fetch, download, copy, extract, retrieve, recover',
      nouns: ['=backup', '=from, out of'],
      also: 'me, last, latest, newest, as of, into',
      slots: {
        path: { type: IN_VOLUME, isRequired: true },
        time: { type: 'moment' },
        folder: { type: FOLDER, notAfter: /(?<!to)$/ },
      },
      command: ({ path, time, folder = '.' }) => ['backup', 'get', path, folder, ...asOf(time)],
    }),
    ...Object.entries({ resume: 'resume, continue', cancel: 'cancel, abort, stop' }).map(([action, verbs]) =>
      commandFrame({
        method: 'backups.restores',
        commands: ['backup restore'],
        examples: [`${action} the restore`],
        verbs,
        nouns: ['=restore'],
        also: 'backup, from, running, interrupted',
        command: () => ['backup', 'restore', `--${action}`],
      }),
    ),
    frame({
      method: 'backups.restore-app',
      commands: ['backup restore'],
      examples: ['restore {app} from the newest backup'],
      verbs: 'restore, recover, bring back, get back, put back',
      nouns: ['=backup'],
      also: 'from, last, latest, newest, most recent, usb, usb disk, data, volume, daily, nightly, using',
      isUnspoken: true,
      slots: { app },
      change: ({ app }) => ({ name: 'backups.restore-app', input: { name: app } }),
      input: ({ app }) => ({ name: app }),
      answer: ({ at, older }, { app }) => ({
        text: `${app} has its data from the backup of ${momentWords(at)}${older ? `, and ${listOf(older)} from an earlier one` : ''}. Its previous data is kept.`,
      }),
    }),
    restatedFrame({
      method: 'backups.restore-app',
      commands: ['backup restore'],
      examples: ['restore {app} from the backup of {range}'],
      verbs: 'restore, recover, bring back, get back, put back',
      nouns: ['=backup'],
      also: 'from, usb, data, volume',
      slots: { app, range: { type: 'range', isRequired: true } },
      restate: ({ app, range }) => ({
        sentences: async (api) =>
          (await api.call('backups.apps', {}))
            .filter(({ name, backedUpAt }) => name === app && backedUpAt !== null && isWithin(backedUpAt, range))
            .map(() => `restore ${app} from the newest backup`),
        ifNone: `the newest backup of ${app} is not from that time. \`robonet backup restore ${app} --as-of TIME\` restores another`,
      }),
    }),
    frame({
      method: 'backups.list',
      commands: ['backup list'],
      examples: ['is the file {path} backed up'],
      nouns: [IN_BACKUP],
      also: ABOUT_APPS,
      coversPast: true,
      isUnspoken: true,
      slots: { path: { type: STORED, isRequired: true } },
      answer: storedAnswer,
    }),
    frame({
      method: 'backups.recovery-key',
      commands: ['backup key'],
      examples: ['where is the recovery key'],
      nouns: ['recovery key, backup key'],
      also: 'kept, saved, stored, set up',
      isUnspoken: true,
      answer: ({ key }) => ({
        text:
          key === null
            ? 'The mesh has no recovery key; `robonet backup key` creates one.'
            : 'The recovery key is a file on the computer that created it; `robonet backup key` shows its path there.',
      }),
    }),
  ],
  progress: {
    'backups.run': async (_, { node, path }, { api, startedAt }) => {
      if ((await api.call('backups.run', { node, path, dryRun: true })).isRunning) return 'running';
      const { lastGood, lastFailure } =
        (await api.call('backups.list', {})).find((one) => one.host === node && one.path === path) ?? {};
      // The times are those of another node's clock.
      if (((lastFailure ?? lastGood)?.at ?? 0) < startedAt - MINUTE) return 'running';
      return lastFailure == null ? 'done' : { failure: `the backup failed: ${lastFailure.cause}` };
    },
  },
  failures: async ({ range, nodes }, api) =>
    (await api.call('backups.list', {})).flatMap(({ host, path, lastFailure }) =>
      lastFailure !== null && (nodes?.includes(host) ?? true) && isWithin(lastFailure.at, range)
        ? [`The backup in ${path} on ${host} failed: ${lastFailure.cause}.`]
        : [],
    ),
};
