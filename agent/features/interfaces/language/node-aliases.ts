/** Finds the nodes in a sentence whose names are words of the grammar, such as a node called "a". Pure. */
import { ARTICLE } from './frame-words.ts';
import type { Lexicon } from './lexicon.ts';
import { applyEdits, type Edit, type PlanReading } from './reading.ts';

const WORD = /(?<![^\s,])(?:node )?([\w-]+)(?=[,;:.!?]*(?:\s|$))/gi;
/** Matches the text after a word that is therefore no article. */
const NO_NOUN_PHRASE =
  /^(?:[,;:.!?]|\s*$|\s+(?:[-–—]+|and|or|but|then|so|because|if|when|as|to|from|in|at|on|off|for|with|an?|the|is|was|has|have|fails|dies|died|goes|went|now|again|please)(?![\w-]))/i;

interface Mention extends Edit {
  /** Whether the word can only be the node's name. */
  readonly isCertain: boolean;
}

function mentionsIn(sentence: string, { aliases }: Lexicon): readonly Mention[] {
  return [...sentence.matchAll(WORD)].flatMap(({ 0: found, 1: typed = '', index: start }) => {
    const word = typed.toLowerCase();
    const text = aliases.get(word);
    if (text === undefined) return [];
    const end = start + found.length;
    return [{ start, end, text, isCertain: ARTICLE.test(word) && NO_NOUN_PHRASE.test(sentence.slice(end)) }];
  });
}

/** Returns the sentence with an alias for each word that can only be a node: "reboot a" is "reboot node-a". */
export function withAliases(sentence: string, lexicon: Lexicon): string {
  const certain = mentionsIn(sentence, lexicon).filter(({ isCertain }) => isCertain);
  return applyEdits(sentence, certain);
}

/** Returns one sentence for each word that may be a node, with the alias in its place. */
export function possibleAliases(sentence: string, lexicon: Lexicon): readonly string[] {
  return mentionsIn(sentence, lexicon).map((mention) => applyEdits(sentence, [mention]));
}

/** Whether the plan has taken an alias as text, such as a value or a part of a command, and not as a node. */
export function quotesAlias({ graph }: PlanReading, { aliases }: Lexicon): boolean {
  const steps = JSON.stringify(graph);
  return aliases.values().some((alias) => steps.includes(alias));
}
