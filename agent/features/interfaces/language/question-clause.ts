/** Finds the question among the clauses of a sentence: "the wiki won't load on my phone, is it down?" Pure. */
import { type Known, wordsIn } from './reason.ts';
import { anyOf } from './word-classes.ts';

const BOUNDARY =
  /(?:[,;:.!?]+| [-–—]+) +(?:(?:so|but) )?|—| \(| (?:or(?= (?:is|are|did|do|does|has|have|can|should|am|was|just|what|only)\b)|even though|although|because of|because|now that|so that|so(?= (?:i|we)\b)|in case) /i;
const QUESTION = new RegExp(
  `^(?:(?:and|please|just|can you|could you) )*${anyOf(`is, are, am, was, were, has, have(?! to), do(?! not| an? | it), does, did, can(?!'t), would, will, whats?, why,
    which, who, hows?, where, when, since when, any\\w*, everything, all, show, list, tell, check, give me, remind me, let me see`)}\\b`,
  'i',
);
/** Matches a clause that narrows or withdraws the question, and so must not be dropped. */
const RESTRICTION =
  /^(?:on|in|for|from|of|at|since|except|excluding|apart|without|only|not|no|and|or|then|if|unless|never|ignor\w+|skip\w*|by|sorted|last|yesterday|today|tomorrow|this \w+$|every|each|\d+)\b|\b(?:meant?|instead|ignore|care)\b/i;
const PERIOD = /day\b|\b(?:night|week|weekend|month)s?\b/i;
const PRONOUN = /\b(?:it|its|that(?= one| pi|$)|that thing)\b/i;
const ASKS_FOR_STATE =
  /^(?:is it|why|why is that|how come|what(?:'?s| is) (?:up|wrong|going on|happening|the (?:matter|problem|deal))|what gives|any (?:ideas?|clue)(?: why)?|(?:can|could) you (?:check|look)(?: (?:on|into|at))?(?: it)?|is (?:something|anything) (?:wrong|up|broken)|is (?:it just me|that \w+)|did (?:i|we|someone) (?:stop it|\w+ it (?:off|down)))$/i;
const GENERAL = /\b(?:every\w*|all|any(?:thing|one|body)|others?|else|nodes|pis|machines|apps)\b/i;

/**
 * Returns candidate wordings of the question in a sentence with several clauses. Each ends with a question mark, so it
 * is never read as an order.
 */
export function questionsIn(sentence: string, known: Known): readonly string[] {
  const clauses = sentence
    .replaceAll('’', "'")
    .replace(/[\s.!?)]+$/, '')
    .split(BOUNDARY);
  const question = clauses.find((clause) => QUESTION.test(clause));
  const others = clauses.filter((clause) => clause !== question);
  const isPartOfRequest = (clause: string): boolean => {
    const words = wordsIn(clause.replace(/^(?:(?:please|just|can you|could you) )+/i, ''));
    const isOrder =
      known.isVerbOfChange(words[0] ?? '') && !/^(?:power|update) (?:was|is|went|cut|broke)/i.test(clause);
    const isAfterthought = words.length === 1 && clause !== clauses[0];
    const givesPeriod = PERIOD.test(clause) && /\bhappened\b/i.test(question ?? '');
    return (
      isOrder || isAfterthought || givesPeriod || RESTRICTION.test(clause) || words.every((word) => known.isName(word))
    );
  };
  if (question === undefined || others.length === 0 || others.some(isPartOfRequest)) return [];
  return completions(question, others.join(' '), known).map((text) => `${text}?`);
}

/** Returns wordings of the question that include its subject, taken from the other clauses in `context`. */
function completions(question: string, context: string, known: Known): readonly string[] {
  const namesIn = (text: string): readonly string[] => [...new Set(wordsIn(text))].filter((word) => known.isName(word));
  const [name, ...more] = namesIn(context);
  const forgotten = /\b(?:forgot|forget|forgotten|lost|remember|wants?|needs?|ask(?:s|ed|ing) for) (.+)/i.exec(
    context,
  )?.[1];
  if (forgotten !== undefined && /^wh\w+(?:'s| is| was) it(?: again)?$/i.test(question)) return [`show ${forgotten}`];
  if (/^which(?: one)?(?: is it)?$/i.test(question))
    return [context.replace(/^.*\bone of (?:the|my) (\w+)s\b/i, 'which $1')];
  if (namesIn(question).length > 0) return [question];
  if (name === undefined) return PRONOUN.test(question) ? [] : [question];
  if (more.length > 0) return [];
  if (ASKS_FOR_STATE.test(question)) return [`status of ${name}`];
  if (PRONOUN.test(question)) return [question.replace(PRONOUN, name)];
  return GENERAL.test(question) ? [question] : [`${question} ${name}`, question];
}
