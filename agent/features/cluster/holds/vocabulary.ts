/** Sentences about holds. */
import { commandFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { describeNode } from './public/describe.ts';

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'holds.list',
      commands: ['node holds'],
      examples: ['show the update locks'],
      nouns: ['update lock, weekly window, maintenance window'],
      isUnspoken: true,
      slots: { node: { type: 'node' } },
      input: ({ node }) => ({ node }),
      answer: (nodes) => ({ text: nodes.flatMap(describeNode).join(' ') || 'No program keeps a hold.' }),
    }),
    commandFrame({
      method: 'holds.override',
      commands: ['node holds override'],
      examples: ['override the update lock of {node}'],
      verbs: 'override',
      nouns: ['update lock, hold'],
      isUnspoken: true,
      slots: { node: { type: 'node', isRequired: true } },
      command: ({ node }) => ['node', 'holds', 'override', node],
      page: ({ node }) => ({ panel: 'nodes', item: node }),
    }),
  ],
};
