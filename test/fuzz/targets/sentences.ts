/** The sentence parser. */
import { readSentence } from '#agent/features/interfaces/language/read-sentence.ts';
import { stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { corpus, corpusLexicon } from '#test/kit/sentences.ts';
import { promise } from '../promises.ts';

const sentence: FuzzTarget = {
  name: 'sentence',
  promise:
    'a sentence gives a plan or a reason with at most three choices, and an action gets only words that were said',
  tokens: [
    ' not ',
    ' except ',
    ' and ',
    ' or ',
    ' if ',
    ' then ',
    ' it',
    ' attic',
    ' reboot ',
    ' 90%',
    ' every ',
    ' at 3 pm',
    ', ',
    '?',
  ].map(utf8),
  bytesMax: 300,
  // The first input also builds the spelling dictionary.
  msMax: 500,
  seeds: () => corpus.filter((_, at) => at % 20 === 0).map((example) => utf8(example.sentence)),
  run: (input) => {
    const text = textOf(input);
    if (text === undefined) return false;
    const reading = readSentence(text, corpusLexicon);
    if (reading.kind !== 'graph') {
      promise(reading.message !== '' && reading.choices.length <= 3, 'no reason, or too many choices');
      return false;
    }
    for (const { action, words } of stepsOf(reading.graph, 'act'))
      promise(
        action === 'copy-folder' || words.every((word) => text.toLowerCase().includes(word.toLowerCase())),
        'an action got a word that nobody said',
      );
    return true;
  },
};

export const sentenceTargets: readonly FuzzTarget[] = [sentence];
