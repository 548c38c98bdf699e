/** Whether a question asks about the past, which a source that holds only the present cannot answer. Pure. */
import type { AnyFrame } from '#agent/platform/contract/vocabulary.ts';
import { textOf, type Word } from './tokenize.ts';

/** The period that a question in a past tense covers if it names none. */
export const IMPLIED_PERIOD = 'last 7 days';
export const ONLY_PRESENT = 'The past is unknown here; this is the present state.';

const PARTICIPLE = 'been|had|crashed|failed|died|fired|restarted|rebooted|gone|happened|overheated|lost|dropped';
const PAST = new RegExp(
  [
    '\\b(?:did|ever|lately|recently|always|how often|how many times|went)\\b',
    '\\b(?:was|were)\\b(?! (?:just )?(?:wondering|hoping|thinking))',
    `(?<!how long )\\b(?:has|have) (?:\\S+ ){0,4}(?:${PARTICIPLE})\\b`,
    '^(?:what|anything) (?:crashed|failed|died)$|^(?:what|which|any) \\w+ restarted$',
  ].join('|'),
);

export function coversPast(frame: AnyFrame): boolean {
  return frame.coversPast === true || Object.values(frame.slots ?? {}).some(({ type }) => type === 'range');
}

export function isAboutPast(words: readonly Word[]): boolean {
  return PAST.test(textOf(words));
}
