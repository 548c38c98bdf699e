/** Sentences about the mesh's roles. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'status',
      phrases: ['who is leader', '[node is] leader', '[who are|nodes are] voters'],
      input: () => ({}),
      answer: ({ nodes }) => {
        const voters = nodes.filter(({ voter }) => voter);
        const leader = voters.find((node) => node.leader)?.name;
        return {
          text: `${leader === undefined ? 'There is no leader' : `${leader} is the leader`}, and the mesh has ${String(voters.length)} voter${voters.length === 1 ? '' : 's'}.`,
          rows: voters.map(({ name, self, liveness }) => ({ voter: name, state: self ? 'up' : liveness })),
        };
      },
    }),
  ],
};
