/** Sentences about the timeline. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { HOUR } from '#core/time/time.ts';
import { formatLocal } from '#agent/cli/moment.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'logs.timeline',
      phrases: ['timeline', 'what happened', 'what happened in last {since}'],
      slots: { since: 'duration' },
      input: ({ since = HOUR }) => ({ from: Date.now() - since, limit: 50 }),
      answer: ({ lines }) => {
        const notable = lines.findLast(({ level }) => level === 'warning' || level === 'error');
        return {
          text:
            notable === undefined
              ? 'There were no recent warnings.'
              : `The latest warning came from ${notable.node}: ${notable.text.replace(/^[A-Z_]+: /, '')}.`,
          rows: lines.map(({ at, node, text }) => ({ time: formatLocal(at).slice(0, 19), node, event: text })),
        };
      },
    }),
  ],
};
