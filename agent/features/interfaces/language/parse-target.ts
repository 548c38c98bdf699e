/** The nodes of an order and its "if" clause. Unlike a question, these must be well-formed phrases: a loose reading could change the wrong machines. Pure. */
import { type Context, has } from './disambiguate.ts';
import type { Lexicon, Token } from './lexicon.ts';
import {
  groupsOf,
  negate,
  type Phrase,
  parsePhrase,
  type Selection,
  selectionOf,
  shownQuestions,
} from './parse-selection.ts';
import { ask, spanOf } from './reading.ts';
import { rejectCompounds } from './term-checks.ts';
import { textOf, type Word } from './tokenize.ts';

const SMALL_WORDS =
  /^(the|a|an|my|our|of|on|in|for|with|that|which|whose|where|is|are|has|have|having|been|too|both|currently|still|whichever|whatever|those|pending|need|called|named)$/;
const CONDITION_WORDS = /^(at|do|does|gets|getting|goes|there|really|very|got|pending|waiting|looks|already)$/;
const PRONOUN =
  /^(?:(?:on|of|from|to) )?(?:it|them|there|those|that one|those ones|(?:that|those|this|these) (?:nodes?|machines?)|them all|all of them|both|both of them|each of them)$/;
/** Matches one well-formed noun phrase, written as the kinds of its tokens with a space after each. */
const NOUN_PHRASE =
  /^(?:(?:all )?name |(?:all |any )?(?:rank )?(?:condition |need )*(?:nodes|node|all|any) (?:(?:and |or |but |comma )*(?:condition|need|rank) )*|rank )$/;
const WHICH_NODES = 'which nodes? Name them, or say "all nodes", "the hottest node", "nodes with a camera".';

/**
 * Parses the words that select an order's nodes. Returns undefined if there are none, or if they only refer to earlier
 * nodes ("it", "them").
 */
export function parseTarget(all: readonly Word[], lexicon: Lexicon, takesPreposition: boolean): Selection | undefined {
  if (all.length === 0 || PRONOUN.test(textOf(all))) return undefined;
  const leads =
    takesPreposition &&
    /^(on|of|at|for|across|in|to|from|onto|off)$/.test(all[0]?.text ?? '') &&
    lexicon.get(textOf(all.slice(0, 3)))?.kind !== 'need';
  const words = all
    .slice(leads ? 1 : 0)
    .map((word) => (/^systems?$/.test(word.text) ? { ...word, text: word.text.replace('system', 'node') } : word));
  const isWholeMesh = leads && /^(?:the |my )?(?:whole |entire )?(?:mesh|cluster|fleet)$/.test(textOf(words));
  if (isWholeMesh)
    return parseTarget(
      words.slice(-1).map((word) => ({ ...word, text: 'everything' })),
      lexicon,
      false,
    );
  const only = [words[0], words.at(-1)].filter((word) => /^(only|just)$/.test(word?.text ?? ''));
  const phrase = parsePhrase(
    words.filter((word) => !only.includes(word)),
    { lexicon, isStrict: true },
  );
  const odd = phrase.fillers.find((word) => !SMALL_WORDS.test(word));
  if (odd !== undefined) ask(`what does "${odd}" say about which nodes are meant?`);
  const groups = groupsOf(phrase.tokens);
  const isDangling = lexicon.tag(words.filter((word) => !only.includes(word))).trailing.length > 0;
  if (
    isDangling ||
    (!takesPreposition && /^(on|of|in|for)$/.test(words[0]?.text ?? '')) ||
    !groups.every((group) => isNounPhrase(group, phrase, takesPreposition))
  )
    ask(WHICH_NODES);
  if (groups.length > 1 && !/ and /.test(textOf(words))) ask('all of these nodes? Join them with "and".');
  return selectionOf(phrase);
}

function isNounPhrase(tokens: readonly Token[], { except }: Phrase, takesPreposition: boolean): boolean {
  if (!NOUN_PHRASE.test(tokens.map(({ kind }) => `${kind} `).join(''))) return false;
  const [first] = tokens;
  const name = tokens.find((token) => token.kind === 'name');
  if (name !== undefined) {
    if (/\bn?or\b/.test(name.text)) ask('which of them?', name, ...name.names);
    const isGroup = name.names.length > 1 && !/ (and|,) /.test(name.text) && /s$|^(every|each) /.test(name.text);
    const words = [...(first === name ? [] : name.before), ...name.text.split(' ')];
    return (
      (first === name || isGroup) &&
      !/^(any|which) /.test(name.text) &&
      !name.before.some((word) => /^an?$/.test(word)) &&
      (takesPreposition || !words.some((word) => /^(on|for)$/.test(word)))
    );
  }
  const head = tokens.findLast((token) => has([token], 'nodes', 'node', 'all', 'any'));
  const rank = tokens.find((token) => token.kind === 'rank');
  // "Every camera device" may be the camera.
  if (head?.text.startsWith('device') === true && has(tokens.slice(0, tokens.indexOf(head)), 'need')) return false;
  if (
    tokens.some((token, at) => at > 0 && token.before.includes('on') && token.kind !== 'condition') ||
    tokens.some((token) => token.kind === 'need' && token.before.includes('of'))
  )
    return false;
  if (
    tokens.some(
      (token, at) =>
        token.kind === 'need' &&
        !token.term.includes('=') &&
        token.before.length === 0 &&
        tokens[at - 1] === head &&
        token.isNegated !== true &&
        head !== undefined,
    )
  )
    return false;
  if (rank !== undefined)
    return (
      (head === undefined ? /^(\d+ )?\w+est$/.test(rank.text) : head.kind !== 'nodes' || rank.isCounted) &&
      !has(tokens, 'all', 'any')
    );
  const isEvery = has(tokens, 'all') || first?.before.some((word) => /^(whichever|whatever)$/.test(word)) === true;
  if (has(tokens, 'condition', 'need')) return isEvery || has(tokens, 'any') || head?.kind === 'nodes';
  return has(tokens, 'all') || (except.length > 0 && head?.kind === 'nodes');
}

export interface Guard {
  readonly selection: Selection;
  /** Whether the condition is about "any node" instead of the nodes that the order changes. */
  readonly isAnyNode: boolean;
}

/** Parses the condition after "if" or "unless". */
export function parseGuard(words: readonly Word[], isUnless: boolean, lexicon: Lexicon, context: Context): Guard {
  const example = 'if what? Say for example "if it is hotter than 80 degrees".';
  if (words.length === 0) ask(example);
  const phrase = parsePhrase(words, { ...context, lexicon, isStrict: true });
  const odd = phrase.fillers.find((word) => !SMALL_WORDS.test(word) && !CONDITION_WORDS.test(word));
  const selection = selectionOf(phrase);
  const isPlain = phrase.tokens.every((token) =>
    has([token], 'condition', 'topic', 'name', 'pronoun', 'any', 'node', 'nodes', 'and', 'or', 'but', 'comma'),
  );
  if (
    odd !== undefined ||
    !isPlain ||
    phrase.except.length > 0 ||
    shownQuestions(selection).length > 0 ||
    selection.questions.length === 0
  )
    ask(example);
  rejectCompounds(phrase.tokens);
  const isAnyNode =
    has(phrase.tokens, 'node', 'nodes') || phrase.tokens.some(({ kind, text }) => kind === 'any' && text !== 'any');
  if (!isUnless) return { selection, isAnyNode };
  const [condition, ...others] = selection.conditions;
  if (condition === undefined || others.length > 0 || selection.anyOf !== undefined || isAnyNode)
    return ask('"unless" takes one condition.', spanOf(words));
  return { selection: { ...selection, conditions: [negate(condition, lexicon)] }, isAnyNode };
}

/** Narrows the nodes to those for which the guard holds. */
export function withGuard(target: Selection, { selection: guard, isAnyNode }: Guard): Selection {
  if (
    isAnyNode ||
    (guard.query.on.length > 0 && (guard.query.on.join() !== target.query.on.join() || guard.query.on.length > 1)) ||
    guard.anyOf?.some(({ on }) => on.length > 0) === true
  )
    ask('a condition applies to the nodes that the order changes, and cannot depend on another node.');
  // The filter runs before the ranking, so another node would take the place of the first.
  if (target.rank !== undefined)
    ask(
      'that node only, or the first of those that match? Name it, or say "the hottest node with more than 90 % memory".',
    );
  if (target.query.except !== undefined)
    ask('does the condition apply to the nodes that are left out? Say "all hot nodes except attic".');
  if (target.anyOf !== undefined && guard.anyOf !== undefined) ask('one sentence takes one "or".');
  return {
    ...target,
    questions: [...new Set([...target.questions, ...guard.questions])],
    conditions: [...target.conditions, ...guard.conditions],
    anyOf: target.anyOf ?? guard.anyOf,
  };
}
