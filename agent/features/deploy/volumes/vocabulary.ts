/** Sentences about volumes. */
import { describeCopies } from './public/describe-copies.ts';
import { counted, isWithin, listing, listOf, momentWords, rangeWords } from '#agent/platform/contract/answers.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import {
  ABOUT_STATE,
  type Answer,
  type AnswerContext,
  type AnyFrame,
  commandFrame,
  frame,
  LATEST_WORDS,
  type NameType,
  restatedFrame,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { isNodeSet } from './public/node-sets.ts';
import type { VolumeView } from './public/schemas.ts';
import { describeLoss, describeState, lossesOf } from './model/describe.ts';

/** The names of volumes in sentences. A service's name stands for all its volumes. */
const VOLUME: NameType = {
  nouns: 'volume, data, service, app, database, storage, persistent volume, data volume',
  list: async (api) => [
    ...new Set((await api.call('volumes.list', {})).flatMap(({ service, name }) => [service, `${service}/${name}`])),
  ],
  sharedNouns: 'volume',
  aliases: (reference) => reference.split('/').slice(1),
};
const volume = { type: VOLUME, isRequired: true } as const;
const COPIES =
  'standby, replicated, mirrored, unreplicated, replication, in sync, synced, out of sync, lag, lagging, behind, pinned, holder, fail over, failover, would take over, will take over, takes over, protected, unprotected';
const ABOUT_VOLUMES = `${ABOUT_STATE}, ${COPIES}, copy, replica, safe, stored, store, kept, hold, live, located, far, old, fresh, up to date, persistent, docker, service, app, attached, use,
        second, spare, extra, another, other, keep, saved, sit, synchronized, synchronised, syncing, sync, caught up, current, mounted, primary, defined, set up, enough,
        copied, ago, how long ago, at risk, lose, if node dies, if its node dies, if node fails, if it failed over, more than one, survive, belong, has, when, last, was, pi, elsewhere, else, photo, file, page, document`;
const TO_A_SNAPSHOT =
  'restore, rewind, recover, roll back, rollback, revert, put back, take back, reset, go back, return';
/** The words that show a limit to be about disk space. Without one of them, it may be a memory limit. */
const SPACE = 'volume, disk, disk usage, space, storage, data, size, quota';
const LIMIT = ['limit, cap, quota, maximum, max', SPACE];
const SIZE = /^([\d.]+) ?([mgt]i?b?)(?:egabytes?|igabytes?|erabytes?|igs?)?(?: at most| or less)?(?:,? please)?\.?$/i;
const TO_A_TIME = `from, at, as of, as, back, state, how, what, it was, its, snapshot, point, around, about, way, like, they were, was, version, copy, taken, it looked, its state,
        back to`;

function stateOf(volume: VolumeView): string {
  return `${volume.service}/${volume.name} on ${volume.holder} (${describeState(volume)}; standbys: ${describeCopies(volume)})`;
}

function overview(
  all: readonly VolumeView[],
  { node }: { readonly node?: string | undefined; readonly volume?: string | undefined },
): Answer {
  const standbys = ({ copies }: VolumeView): number => copies.filter(({ isOnline }) => isOnline).length;
  // A long list is cut, so the volumes that need attention come first.
  const volumes = all
    .filter(({ holder, copies }) => node === undefined || holder === node || copies.some((copy) => copy.node === node))
    .toSorted((a, b) => Number(a.detail === null) - Number(b.detail === null) || standbys(a) - standbys(b));
  const losses = new Set(
    volumes.flatMap((volume) => lossesOf(volume).map((loss) => `${volume.service} ${describeLoss(loss)}.`)),
  );
  const hasCopy = ({ copies }: VolumeView): boolean =>
    copies.some((copy) => copy.isOnline && copy.isDamaged !== true && (copy.ageMs ?? copy.snapshotAt) !== null);
  const uncopied = volumes.filter((one) => !hasCopy(one));
  const subsets = [
    [/^(copy|copies|standbys?|replicas?|replicated)$/, 'With an online copy', volumes.filter(hasCopy).map(stateOf)],
    [/^(not? |without |un)(copy|copies|standbys?|replica(s|ted)?)$/, 'Without an online copy', uncopied.map(stateOf)],
  ] as const;
  return {
    subsets: node === undefined ? subsets : [],
    text:
      volumes.length === 0 && node !== undefined
        ? `${node} has no volume.`
        : [listing('volume', volumes.map(stateOf)), ...losses].join(' '),
    rows: volumes.map((one) => ({
      volume: `${one.service}/${one.name}`,
      holder: one.holder,
      state: describeState(one),
      standbys: describeCopies(one),
    })),
  };
}

async function sizeOf(service: string, name: string, api: AnswerContext['api']): Promise<number | null> {
  try {
    return (await api.call('volumes.sizes', { volume: service }))[name] ?? null;
  } catch (error) {
    if (isFault(error)) return null;
    throw error;
  }
}

async function sizeAnswer(volumes: readonly VolumeView[], _: unknown, { api }: AnswerContext): Promise<Answer> {
  const sentences = volumes.map(async ({ service, name, holder }) => {
    const bytes = await sizeOf(service, name, api);
    return bytes === null
      ? `The size of ${service}/${name} is unknown: ${holder} has not reported it yet. Ask again in a minute.`
      : `${service}/${name} takes ${formatBytes(bytes)} on ${holder}, as last measured.`;
  });
  const text = (await Promise.all(sentences)).join(' ') || 'There are no volumes.';
  return { rows: overview(volumes, {}).rows ?? [], text };
}

function restored({ service, at, undo }: OutputOf<Api['volumes.restore']>): Answer {
  return {
    text: `${service} has its data of ${momentWords(at)}${undo === null ? '' : `; the snapshot ${undo} holds what it had before`}.`,
  };
}

function restoreToSnapshot(which: string, synonyms: string, skipped: number): AnyFrame {
  return restatedFrame({
    method: 'volumes.restore',
    commands: ['volume restore'],
    examples: [`restore {volume} to its ${which} snapshot`],
    verbs: TO_A_SNAPSHOT,
    nouns: ['snapshot', `${which}, ${synonyms}`],
    also: 'from, its',
    slots: { volume },
    restate: ({ volume }) => ({
      sentences: async (api) => {
        const snapshots = await api.call('volumes.snapshots', { volume });
        const chosen = snapshots.filter(({ isAbandoned }) => isAbandoned !== true).at(-1 - skipped);
        return chosen === undefined ? [] : [`restore ${volume} to the snapshot "${chosen.id}"`];
      },
      ifNone: `${volume} has no reachable snapshot${skipped === 0 ? '' : ' before its latest'}`,
    }),
  });
}

const A_SNAPSHOT = '=snapshot, =restore point, =checkpoint, current state, present state';
const OF_A_SNAPSHOT = 'new, fresh, manual, its, just in case';

/** Returns the frames of an order that begins with `opening`: for one app, and for all that have replicated volumes. */
const snapshotNow = (opening: string, words: Pick<AnyFrame, 'nouns'> & { readonly verbs: string }): AnyFrame[] => [
  frame({
    method: 'volumes.take-snapshot',
    commands: ['volume snapshots'],
    examples: [`${opening} {volume}`],
    ...words,
    also: OF_A_SNAPSHOT,
    slots: { volume },
    change: ({ volume }) => ({ name: 'volumes.take-snapshot', input: { volume } }),
    input: ({ volume }) => ({ volume }),
    answer: ({ service }) => ({ text: `Took a snapshot of ${service}.` }),
  }),
  restatedFrame({
    method: 'volumes.take-snapshot',
    commands: ['volume snapshots'],
    examples: [`${opening} all apps`],
    ...words,
    also: `${OF_A_SNAPSHOT}, all, everything, =apps, =volumes, every app, each app`,
    restate: () => ({
      sentences: async (api) => {
        const volumes = await api.call('volumes.list', {});
        const apps = new Set(
          volumes.filter(({ kind, service }) => kind !== 'local' && !isNodeSet(service)).map(({ service }) => service),
        );
        return apps.size === 0 ? [] : [`take a snapshot of ${[...apps].join(' and ')}`];
      },
      ifNone: 'no app has a replicated volume',
    }),
  }),
];

const prune = (verbs: string, ...nouns: readonly string[]): AnyFrame =>
  commandFrame({
    method: 'volumes.prune',
    commands: ['volume prune'],
    examples: ['prune the snapshots of {volume}'],
    verbs,
    nouns,
    also: '=snapshots, old, space, disk space, from, used by, taken by, held by',
    slots: { volume },
    change: ({ volume }) => ({ name: 'volumes.prune', input: { volume } }),
    command: ({ volume }) => ['volume', 'prune', volume],
  });

const limit = (verbs: string, nouns: readonly string[]): AnyFrame =>
  commandFrame({
    method: 'volumes.set-limit',
    commands: ['volume limit'],
    examples: ['limit the volumes of {volume} to {size}'],
    verbs,
    nouns,
    slots: {
      volume,
      size: { type: 'text', isRequired: true, after: 'to, at, at most, no more than', startsWith: SIZE },
    },
    command: ({ volume, size }) => ['volume', 'limit', volume, size.replace(SIZE, '$1$2')],
  });

export const vocabulary: Vocabulary = {
  topic: 'volumes',
  frames: [
    frame({
      method: 'volumes.list',
      commands: ['volume list', 'volume show'],
      examples: [
        '(list|show [me]) the volumes [of {volume}] [on {node}]',
        'are [all] (the|my) volumes (okay|healthy|replicated|in sync)',
      ],
      nouns: [
        'volume, standby, replication lag, failover, replication, persistent data, app data, apps have data, apps store data',
      ],
      coversNegation: true,
      also: ABOUT_VOLUMES,
      precedes: true,
      slots: { volume: { type: VOLUME }, node: { type: 'node' } },
      input: ({ volume }) => ({ volume }),
      answer: overview,
    }),
    frame({
      method: 'volumes.list',
      commands: ['volume list'],
      examples: ['how big are the volumes [of {volume}]'],
      nouns: [
        'volume, app',
        'big, large, size, space, room, full, usage, most disk, most space, most data, most storage',
      ],
      also: 'take, take up, use, using, used, disk, free, left',
      precedes: VOLUME,
      slots: { volume: { type: VOLUME } },
      input: ({ volume }) => ({ volume }),
      answer: sizeAnswer,
    }),
    frame({
      method: 'volumes.list',
      commands: ['volume list'],
      examples: ['how much disk space does {volume} use'],
      nouns: [
        'disk space, much space, much disk, much storage, disk usage, how big, how large, size, much data, much room, enough space, enough room',
      ],
      also: 'take, take up, use, using, used, hold, store, contain, occupy, need, keep, disk, grown',
      slots: { volume },
      input: ({ volume }) => ({ volume }),
      answer: sizeAnswer,
    }),
    frame({
      method: 'volumes.list',
      commands: ['volume show'],
      examples: ['where is the data of {volume}'],
      nouns: [
        `data, storage, ${COPIES}, second copy, spare copy, its files, keep its state, its state kept, keep state, primary, keep files, store files, database stored, database kept, database live,
        keep its, store its, save its`,
      ],
      coversNegation: true,
      also: ABOUT_VOLUMES,
      slots: { volume },
      input: ({ volume }) => ({ volume }),
      answer: overview,
    }),
    frame({
      method: 'volumes.snapshots',
      commands: ['volume snapshots'],
      examples: ['snapshots of {volume} [{range}]'],
      nouns: ['snapshot, restore point, recovery point'],
      also: `${LATEST_WORDS}, available, taken, made, kept, far back, go, i restore, old, newest, i go back, exist, history, saved, ready, often, restore from`,
      slots: { volume, range: { type: 'range' }, oldest: { type: { choices: { oldest: 'oldest, earliest' } } } },
      input: ({ volume }) => ({ volume }),
      answer: (snapshots, { volume, range, oldest }) => {
        const rows = snapshots
          .filter(({ at }) => isWithin(at, range))
          .toReversed()
          .map(({ id, at, nodes }) => ({ snapshot: id, time: momentWords(at), on: nodes.join(', ') }));
        const ends = [`the latest is from ${rows[0]?.time ?? ''}`, `the oldest is from ${rows.at(-1)?.time ?? ''}`];
        const span = rows.length === 0 ? '' : `; ${listOf(oldest === undefined ? ends : ends.toReversed())}`;
        return {
          text: `${volume} has ${counted(rows.length, 'reachable snapshot')}${rangeWords(range)}${span}.`,
          rows,
        };
      },
    }),
    frame({
      method: 'volumes.move',
      commands: ['volume move', 'app move'],
      examples: ['move {volume} to {node}'],
      verbs: 'move, migrate, relocate, transfer, shift, fail over, switch, hand over, rehome',
      also: 'over, back, across, and its data, with its data, and its volume, with its volume, together, along with its data, including its data, all, its',
      slots: {
        volume,
        from: { type: 'node', after: 'from, off' },
        node: { type: 'node', isRequired: true, after: 'to, onto' },
      },
      change: ({ volume, node }) => ({ name: 'volumes.move', input: { volume, to: node } }),
      input: ({ volume, node }) => ({ volume, to: node }),
      answer: ({ service, from, to }) => ({ text: `${service} moves with its volumes from ${from} to ${to}.` }),
    }),
    frame({
      method: 'volumes.restore',
      commands: ['volume restore'],
      examples: ['restore the volumes of {volume} to {time}'],
      verbs:
        'restore, rewind, recover, roll back, rollback, revert, put back, take back, reset, bring back, get back, go back, return, set back, turn back, wind back',
      nouns: ['volume, data, database, snapshot, pages, content, contents, files, how it was, way it was, as it was'],
      also: TO_A_TIME,
      slots: { volume, time: { type: 'moment', isRequired: true } },
      change: ({ volume, time }) => ({ name: 'volumes.restore', input: { volume, at: time } }),
      input: ({ volume, time }) => ({ volume, at: time }),
      answer: restored,
    }),
    frame({
      method: 'volumes.restore',
      commands: ['volume restore'],
      examples: ['restore the volumes of {volume} to {time}', 'restore {volume} to {time}'],
      verbs: 'restore, rewind, wind back, recover',
      also: TO_A_TIME,
      slots: { volume, time: { type: 'moment', isRequired: true } },
      change: ({ volume, time }) => ({ name: 'volumes.restore', input: { volume, at: time } }),
      input: ({ volume, time }) => ({ volume, at: time }),
      answer: restored,
    }),
    frame({
      method: 'volumes.restore',
      commands: ['volume restore'],
      examples: ['restore {volume} to the snapshot {snapshot}'],
      verbs: 'restore',
      nouns: ['snapshot'],
      isUnspoken: true,
      slots: { volume, snapshot: { type: 'word', isRequired: true, after: 'snapshot' } },
      change: ({ volume, snapshot }) => ({ name: 'volumes.restore', input: { volume, snapshot } }),
      input: ({ volume, snapshot }) => ({ volume, snapshot }),
      answer: restored,
    }),
    ...snapshotNow('take a snapshot of', { verbs: 'take, make, create, save, grab', nouns: [A_SNAPSHOT] }),
    ...snapshotNow('snapshot', { verbs: 'snapshot, checkpoint' }),
    restatedFrame({
      method: 'volumes.take-over-from',
      commands: ['node take-over'],
      examples: ['take over {volume}'],
      verbs: 'take over, takeover, take-over, fail over',
      slots: { volume: { ...volume, isSingle: true } },
      restate: ({ volume }) => ({
        sentences: async (api) => {
          const [{ nodes }, volumes] = await Promise.all([
            api.call('status', {}),
            api.call('volumes.list', { volume }),
          ]);
          const holder = nodes.find(
            ({ name }) => name === volumes.find(({ service }) => volume.split('/')[0] === service)?.holder,
          );
          return holder === undefined || holder.liveness === 'up' ? [] : [`take over from ${holder.name}`];
        },
        ifNone: `${volume} is not on a node that is offline. To give it another node, say "move ${volume} to NODE"`,
      }),
    }),
    restoreToSnapshot('latest', 'last, newest, most recent', 0),
    // The latest snapshot has the present data.
    restoreToSnapshot('previous', 'prior', 1),
    frame({
      method: 'volumes.list',
      commands: ['volume snapshots'],
      examples: ['list the snapshots'],
      nouns: ['snapshot, restore point'],
      also: `${LATEST_WORDS}, available, taken, made, kept, volume, app, was, often`,
      coversPast: true,
      isUnspoken: true,
      answer: async (volumes, _, { api }) => {
        const sentences = [...new Set(volumes.map(({ service }) => service))].map(async (volume) => {
          const snapshots = await api.call('volumes.snapshots', { volume });
          const latest = snapshots.slice(-1).map(({ at }) => `; the latest is from ${momentWords(at)}`);
          return `${volume} has ${counted(snapshots.length, 'reachable snapshot')}${latest.join('')}.`;
        });
        return { text: (await Promise.all(sentences)).join(' ') || 'There are no volumes.' };
      },
    }),
    commandFrame({
      method: 'volumes.remove',
      commands: ['volume remove'],
      examples: ['remove the volumes of {volume}'],
      verbs: 'remove, delete, get rid of, rm, drop, destroy',
      nouns: ['volume'],
      slots: { volume },
      change: ({ volume }) => ({ name: 'volumes.remove', input: { volume } }),
      command: ({ volume }) => ['volume', 'remove', volume],
    }),
    prune('prune'),
    prune('delete, remove, clear, clear out, clean up, purge, drop, get rid of', '=old snapshots'),
    prune('free, free up, reclaim', 'deleted file, =snapshots'),
    limit('limit, cap, restrict', [SPACE]),
    limit('set, change, raise, lower, increase, reduce', LIMIT),
    commandFrame({
      method: 'volumes.set-limit',
      commands: ['volume limit'],
      examples: ['remove the size limit of {volume}'],
      verbs: 'remove, lift, clear, drop',
      nouns: LIMIT,
      also: 'from',
      slots: { volume },
      command: ({ volume }) => ['volume', 'limit', volume, 'none'],
    }),
    commandFrame({
      method: 'volumes.export',
      commands: ['volume export'],
      examples: ['export the volume {volume} to {file}'],
      verbs: 'export, save, dump, archive',
      also: 'as, into, file',
      slots: {
        volume: { ...volume, isSingle: true },
        file: {
          type: { nouns: 'tar file', list: () => Promise.resolve([]), unlisted: /^[^-].*\.tar$/ },
          isRequired: true,
        },
      },
      command: ({ volume, file }) => ['volume', 'export', volume, file],
    }),
  ],
};
