/** Where the clauses of a sentence begin. Pure. */
import { trim, type Utterance } from './courtesy.ts';
import { has, isAbout, questionOf } from './disambiguate.ts';
import type { Lexicon } from './lexicon.ts';
import { beginsOrder, beginsWithName, GUARD } from './machine-stages.ts';
import { ORDER_VERBS } from './parse-order.ts';
import { findWords, textOf, type Word } from './tokenize.ts';
import type { Vocabularies } from './vocabularies.ts';

type Clauses = readonly (readonly Word[])[];

const CONNECTOR =
  /^(?: ?(?:,|and|then|also|afterwards|after that|next|finally|(?:when|once) (?:that is |it is |you are )?(?:done|finished))(?!\S))+/;
const QUESTION_START = /^(show|check|tell|list|display|see|find|give|get|report|what|which|how|is|are|scan|ping)$/;
/** Matches words that may begin a question, but also begin relative clauses and remarks. */
const WEAK_QUESTION_START = /^(who|when|where|why|did|does|do|has|have|was|were|any|let|make|search)$/;

/** Splits a sentence into clauses, only at boundaries that are certain. */
export function clausesOf({ words, allowsGerund, isWish }: Utterance, lexicon: Lexicon): Clauses {
  return split(placeLast(allowsGerund ? words.map(baseForm) : isWish ? wishAsOrder(words) : words, lexicon), lexicon);
}

/**
 * Splits a clause further, before any other verb or question word that follows a connector. Words for which `isWhole`
 * is true stay together, as in "show the load and free memory".
 */
export function subdivide(
  words: readonly Word[],
  vocabularies: Vocabularies,
  isWhole: (words: readonly Word[]) => boolean,
): Clauses {
  const isOrder = vocabularies.beginsOrder(words);
  for (let at = 1; at < words.length; at += 1) {
    const length = findWords(words.slice(at, at + 8), CONNECTOR)?.to ?? 0;
    if (length === 0) continue;
    const rest = words.slice(at + length);
    const first = rest[0]?.text ?? '';
    // In "mqtt keeps crashing, show its logs", the first part is a remark.
    const isJoined = isOrder || words.slice(at, at + length).some(({ text, raw }) => text !== ',' || raw === '?');
    if (
      !vocabularies.beginsOrder(rest) &&
      !(isJoined && (QUESTION_START.test(first) || WEAK_QUESTION_START.test(first)))
    )
      continue;
    return isWhole(words) ? [words] : [trim(words.slice(0, at)), ...subdivide(rest, vocabularies, isWhole)];
  }
  return [words];
}

function baseForm(word: Word): Word {
  const stem = word.text.replace(/ing$/, '');
  const verb =
    stem === word.text ? undefined : [stem, `${stem}e`, stem.slice(0, -1)].find((base) => ORDER_VERBS.has(base));
  return verb === undefined ? word : { ...word, text: verb };
}

/** Turns the words after "I need", such as "attic rebooted", into an order by putting "get" in front. */
function wishAsOrder(words: readonly Word[]): readonly Word[] {
  const [first] = words;
  return first !== undefined && /^(rebooted|restarted|updated|upgraded|patched)$/.test(words.at(-1)?.text ?? '')
    ? [{ ...first, text: 'get', end: first.start }, ...words]
    : words;
}

/** Moves a leading place to the end of an order: "on attic, restart nginx" becomes "restart nginx on attic". */
function placeLast(words: readonly Word[], lexicon: Lexicon): readonly Word[] {
  const at = words.findIndex((_, index) => beginsOrder(words.slice(index), lexicon));
  if (
    !/^(on|from)$/.test(words[0]?.text ?? '') ||
    at < 2 ||
    split(words.slice(at), lexicon).length > 1 ||
    findWords(words, GUARD) !== undefined
  )
    return words;
  const place = trim(words.slice(0, at));
  const order = words.slice(at);
  return [
    ...order,
    ...place.slice(/^(reboot|shut ?down|update|upgrade)$/.test(textOf(order)) && words[0]?.text === 'on' ? 1 : 0),
  ];
}

/**
 * Splits words into clauses. A new clause begins at an order's verb after a connector, or at a question word after an
 * order.
 */
function split(words: readonly Word[], lexicon: Lexicon): readonly (readonly Word[])[] {
  const isGuard = findWords(words, GUARD)?.from === 0;
  const isOrder = beginsOrder(words, lexicon);
  for (let at = 1; at < words.length; at += 1) {
    const length = findWords(words.slice(at, at + 8), CONNECTOR)?.to ?? 0;
    if (length === 0 && !isGuard) continue;
    const head = words.slice(0, at);
    const rest = words.slice(at + length);
    // "Nas, reboot" is one telegraphic clause.
    if (
      !isOrder &&
      !isGuard &&
      textOf(words.slice(at, at + length)) === ',' &&
      lexicon
        .tag(head)
        .tokens.every(({ kind }) => kind === 'name' || kind === 'service' || kind === 'comma' || kind === 'and')
    )
      continue;
    const isNextQuestion =
      length > 0 &&
      QUESTION_START.test(rest[0]?.text ?? '') &&
      (isOrder || (!isGuard && areSeparateQuestions(head, rest, lexicon)));
    // "Reboot attic and then shed".
    const isNextTarget =
      isOrder && words.slice(at, at + length).some(({ text }) => text === 'then') && beginsWithName(rest, lexicon);
    if (beginsOrder(rest, lexicon) || isNextQuestion || isNextTarget) return [trim(head), ...split(rest, lexicon)];
  }
  return [words];
}

/**
 * Whether the two sides are separate questions, each with its own query and nodes: "show the disk of nas and which
 * nodes are hot".
 */
function areSeparateQuestions(head: readonly Word[], rest: readonly Word[], lexicon: Lexicon): boolean {
  const [left = [], right = []] = [head, rest].map((words) => lexicon.tag(words).tokens);
  const isWhole = (tokens: typeof left): boolean =>
    has(tokens, 'topic', 'condition', 'superlative', 'compare') &&
    has(tokens, 'name', 'nodes', 'node', 'all', 'any', 'superlative');
  if (!isWhole(right) || has(right, 'pronoun') || rest.some(({ text }) => /^(that|those|these)$/.test(text)))
    return false;
  if (
    isWhole(left) &&
    (has(left, 'name') || has(right, 'name') || (has(left, 'superlative') && has(right, 'superlative')))
  )
    return true;
  // In "show the load and which nodes are hot", the load is that of all nodes.
  const asked = right.flatMap((token) => questionOf(token) ?? []);
  return (
    has(left, 'topic') &&
    !has(left, 'condition', 'superlative', 'compare') &&
    has(right, 'condition') &&
    !isAbout(left, ...asked)
  );
}
