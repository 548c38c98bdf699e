/** Answers the condition of a question about a list, or says that it cannot. Pure. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { ARTICLE, FILLER_KEYS, stemOf } from './frame-words.ts';

const PICKS = /\b(which|what|any|many|list|show)( me| all| of| the)*( \w+)? (app|service|volume)|\b(not?|without)\b/;
const NEUTRAL =
  /^((app(lication)?|service|volume|link|url)s?|many|status|data|use|deployed|installed|longer|why|should)$/;
const QUALIFIER = /^(one|everywhere|every|properly|correctly)$/;

/**
 * Begins an answer that lists things with the items that meet the question's condition, or with a note that the
 * condition cannot be checked. `words` are the question's words that fill no slot.
 */
export function withSubset({ subsets, ...answer }: Answer, words: readonly string[]): Answer {
  const isFiller = (word: string): boolean => ARTICLE.test(word) || FILLER_KEYS.question.has(stemOf(word));
  const condition = words.filter((word) => QUALIFIER.test(word) || !(isFiller(word) || NEUTRAL.test(word))).join(' ');
  if (subsets === undefined || condition === '' || !PICKS.test(words.join(' '))) return answer;
  const [, label, names = []] = subsets.find(([pattern]) => pattern.test(condition)) ?? [];
  const lead = label === undefined ? 'That condition cannot be checked' : `${label}: ${listOf(names) || 'none'}`;
  return { ...answer, text: `${lead}. Unfiltered: ${answer.text}` };
}
