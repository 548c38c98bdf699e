/** Sentences about the clocks. */
import { commandFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { sourceText, utcText } from './describe.ts';
import type { NodeTime } from './schemas.ts';

const sentenceOf = ({ node, clock, error }: NodeTime): string =>
  clock === null ? `${node} ${error ?? ''}.` : `${node} reads ${utcText(clock.wall)}, set by ${sourceText(clock)}.`;

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'time.list',
      commands: ['node time'],
      examples: ['show the clocks'],
      nouns: ['=clocks, system time, mesh time, time server, time source'],
      also: 'right, correct, wrong, in sync, agree, use',
      isUnspoken: true,
      slots: { node: { type: 'node' } },
      answer(nodes, said) {
        const asked = nodes.filter(({ node }) => node === (said.node ?? node));
        return { text: asked.map(sentenceOf).join(' ') };
      },
    }),
    commandFrame({
      method: 'time.set',
      commands: ['node time set'],
      examples: ['set the clocks'],
      verbs: 'set, correct, sync, synchronise, synchronize',
      nouns: ['clock, time'],
      isUnspoken: true,
      page: () => ({ panel: 'time' }),
      command: () => ['node', 'time', 'set'],
    }),
  ],
};
