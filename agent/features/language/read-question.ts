/** A sentence that asks and changes nothing, as a graph, or what is wrong with it. Pure. */
import { choosing } from './choosing.ts';
import { hear, type Heard } from './hear.ts';
import type { Lexicon, Meaning } from './lexicon.ts';
import { questionDoubt } from './measure-doubt.ts';
import { meaningsOf, phrasesOf } from './phrases.ts';
import { type Reading, unclear } from './reading.ts';
import { wordFault } from './word-fault.ts';

export function readQuestion(words: readonly string[], lexicon: Lexicon): Reading {
  const phrases = phrasesOf(words, lexicon);
  const fault = wordFault(phrases, lexicon);
  if (fault !== undefined) return fault;
  const meanings = meaningsOf(phrases);
  const heard = hear(meanings, lexicon);
  if (typeof heard === 'string') return unclear(heard);
  const doubt = questionDoubt(phrases, heard);
  if (doubt !== undefined) return unclear(doubt);
  const has = (kind: Meaning['kind']): boolean => meanings.some((meaning) => meaning.kind === kind);
  return conclude(heard, has('anomalies'), has('count'));
}

function conclude(heard: Heard, isOdd: boolean, isCount: boolean): Reading {
  const { conditions, fallback } = heard;
  if (heard.questions.size === 0 && fallback !== null) heard.questions.add(fallback);
  if (heard.questions.size === 0)
    return unclear(
      `what do you want to know${heard.on.size > 0 ? ` of ${[...heard.on].join(', ')}` : ''}? For example the temperature, the disk usage, or a security scan.`,
    );
  return { kind: 'graph', graph: [...choosing(heard), { kind: 'synthesize', as: isOdd ? 'anomalies' : isCount && conditions.length > 0 ? 'count' : 'table' }] };
}
