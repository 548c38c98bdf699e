import { frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { STATES } from './public/change.ts';
import { TITLES } from './public/names.ts';

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'board.interfaces',
      commands: ['node interfaces'],
      examples: ['show the hardware interfaces of {node}'],
      nouns: ['hardware interface'],
      slots: { node: { type: 'node', isRequired: true } },
      input: ({ node }) => ({ node }),
      answer: ({ interfaces }) => ({
        text: `${interfaces.map(({ name, state }) => `${TITLES[name]}: ${STATES[state]}`).join('; ')}.`,
      }),
    }),
  ],
};
