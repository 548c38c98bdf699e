/** Sentences about bans. */
import { frame, type Vocabulary } from '#agent/platform/vocabulary.ts';

const REASONS = { stolen: 'stolen', lost: 'lost', compromised: 'compromised, hacked' };

export const vocabulary: Vocabulary = {
  topic: 'members',
  frames: [
    frame({
      method: 'bar',
      commands: ['node bar'],
      examples: ['ban {node} [because it was {reason}]'],
      verbs: 'ban, bar',
      also: 'node, from mesh, because, it was, it is, it got, it has been',
      slots: { node: { type: 'node', isRequired: true }, reason: { type: { choices: REASONS } } },
      input: ({ node, reason }) => ({ node, reason: reason?.join(', ') ?? 'banned by a sentence' }),
      answer: (_, { node }) => ({ text: `The ban of ${node} is requested.` }),
    }),
  ],
};
