/** Sentences about Sentinel. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'sentinel.status',
      phrases: ['sentinel status', '(who is|which nodes are) (quarantined|in quarantine)'],
      input: () => ({}),
      answer: ({ peers }) => {
        const unusual = peers.filter(({ stage }) => stage !== 'normal');
        return {
          text: unusual.length === 0 ? 'All peers behave normally.' : `${unusual.map(({ name, stage }) => `${name}: ${stage}`).join(', ')}.`,
          rows: unusual.map(({ name, stage, next }) => ({ node: name, stage, next })),
        };
      },
    }),
    intent({
      method: 'sentinel.release',
      phrases: ['release {node} from quarantine'],
      slots: { node: 'node' },
      input: ({ node = '' }) => ({ node }),
      answer: (_, { node = '' }) => ({ text: `The release of ${node} is requested.` }),
    }),
  ],
};
