/** Sentences about backups of the object store. */
import { momentWords } from '#agent/platform/answers.ts';
import { frame, STATE_WORDS, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  topic: 'backups',
  frames: [
    frame({
      method: 'backups.list',
      commands: ['store backups'],
      examples: ['(list|show [me]) [the|my] backups', 'when was the last backup', 'is my data backed up'],
      nouns: ['backup, backed up'],
      also: `${STATE_WORDS}, when, last, latest, recent, most recent, old, store, data, file, run, ran, work, succeed, successful, finish, up to date, not, go, went`,
      slots: { range: { type: 'range' } },
      input: () => ({}),
      answer: (backups) => ({
        text:
          backups
            .map(
              ({ host, path, lastGood, lastFailure }) =>
                `The backup in ${path} on ${host} ${lastGood === null ? 'has never succeeded' : `last succeeded on ${momentWords(lastGood.at)}`}${lastFailure === null ? '' : `; its last run failed: ${lastFailure.cause}`}.`,
            )
            .join(' ') || 'The store has no known backup. `robonet store backup` makes one.',
      }),
    }),
  ],
};
