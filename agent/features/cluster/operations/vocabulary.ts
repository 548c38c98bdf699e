/** Sentences about long operations. */
import { frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import { detailText, stateText } from './public/describe.ts';

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'operations.list',
      commands: ['operations'],
      examples: ['list the operations'],
      nouns: ['operation'],
      also: 'open, unfinished, running, stuck, long',
      slots: {},
      input: () => ({}),
      answer(operations) {
        const open = operations.filter(isOpen);
        const lines = open.map((each) => `${each.title} is ${stateText(each)}: ${detailText(each)}`);
        return { text: open.length === 0 ? 'No operation is under way.' : `${lines.join('; ')}.` };
      },
    }),
  ],
};
