/** Sentences about volumes. */
import { counted, listing, momentWords } from '#agent/platform/answers.ts';
import { frame, type NameType, STATE_WORDS, type Vocabulary } from '#agent/platform/vocabulary.ts';

const VOLUME: NameType = {
  nouns: 'volume, data, service',
  list: async (api) => (await api.call('volumes.list', {})).map(({ service, name }) => `${service}/${name}`),
  aliases: (reference) => reference.split('/'),
};
const volume = { type: VOLUME, isRequired: true } as const;

export const vocabulary: Vocabulary = {
  topic: 'volumes',
  frames: [
    frame({
      method: 'volumes.list',
      commands: ['volume list', 'volume show'],
      examples: ['(list|show [me]) the volumes [of {volume}]'],
      nouns: ['volume'],
      also: `${STATE_WORDS}, copy, replicated, safe, stored, kept, hold`,
      precedes: VOLUME,
      slots: { volume: { type: VOLUME } },
      input: ({ volume }) => ({ volume }),
      answer: (volumes) => ({
        text: listing(
          'volume',
          volumes.map(
            ({ service, name, holder, state, copies }) =>
              `${service}/${name} (${state} on ${holder}, ${counted(copies.filter(({ isOnline }) => isOnline).length, 'standby')} online)`,
          ),
        ),
        rows: volumes.map(({ service, name, holder, state, detail, pinned }) => ({ volume: `${service}/${name}`, holder, state, note: detail ?? pinned })),
      }),
    }),
    frame({
      method: 'volumes.snapshots',
      commands: ['volume snapshots'],
      examples: ['snapshots of {volume}'],
      nouns: ['snapshot'],
      also: 'last, latest, when, available, taken',
      slots: { volume },
      input: ({ volume }) => ({ volume }),
      answer: (snapshots, { volume }) => {
        const rows = snapshots.toReversed().map(({ id, at, nodes }) => ({ snapshot: id, time: momentWords(at), on: nodes.join(', ') }));
        return {
          text: `${volume} has ${counted(rows.length, 'reachable snapshot')}${rows[0] === undefined ? '' : `; the latest is from ${rows[0].time}`}.`,
          rows,
        };
      },
    }),
    frame({
      method: 'volumes.move',
      commands: ['volume move'],
      examples: ['move {volume} to {node}'],
      verbs: 'move, migrate',
      also: 'over, onto',
      slots: { volume, node: { type: 'node', isRequired: true, after: 'to, onto' } },
      input: ({ volume, node }) => ({ volume, to: node }),
      answer: ({ service, from, to }) => ({ text: `${service} moves with its volumes from ${from} to ${to}.` }),
    }),
  ],
};
