/** Explains why a sentence with a verb of change is not carried out: it forbids, it asks, or no sentence makes that change. Pure. */
import type { Token } from './lexicon.ts';
import { ParseError } from './reading.ts';
import { textOf, type Word } from './tokenize.ts';

const PROHIBITION = /\b(not|no|never|avoid|without|nothing)\b|^(stop|cancel|quit) \w+(ing| \w+ of)\b/;
const ABOUT_FILES = /\b(files?|folders?|director(y|ies)|buckets?|store)\b|\//;
const QUESTION =
  /^(can|could|should|shall|may|must|do|does|did|is|are|was|were|has|have|will|would|what|why|when|who|which|how|maybe|perhaps)\b/;
/** Words of queries that are verbs of change at the start of a sentence. */
const IMPERATIVE =
  /^(?:open (?:up|the|a|all|port) |(?:secure|mount|expose) (?!points?\b)|(?:cool|warm|heat|load) (?:the|up|my) |cool (?!nodes|machines)|free (?:some|the|more|a) |log (?:in|into|on to|out|off) |test (?:the )?(?:ram|memory|disk)|use |(?:take|put|knock) .*\b(?:down|off|offline|online)\b|bring .*\b(?:back|online)\b)/;

export function rejectImperative(words: readonly Word[]): void {
  if (IMPERATIVE.test(textOf(words)))
    throw new ParseError('refused', `"${words[0]?.text ?? ''}" changes something, and no sentence does that`);
  if (/\brelease (it|them)$/.test(textOf(words))) rejectQuestion('release');
}

export function rejectChange(
  change: Token & { readonly kind: 'change' },
  words: readonly Word[],
  tokens: readonly Token[],
): never {
  const text = textOf(words);
  const activity = /^(?:stop|cancel|quit) \w+ing(?: up)?\b/.exec(text)?.[0];
  if (activity?.startsWith(change.word) === true)
    throw new ParseError('refused', `"${activity}" is no known order, so nothing was done`, [], true);
  const isQuestion = QUESTION.test(text) && !text.startsWith('do not ');
  if (PROHIBITION.test(text) && !isQuestion)
    throw new ParseError('refused', `this says not to ${change.word}, so nothing was done`, [], true);
  if (isQuestion || change.text !== change.word) rejectQuestion(change.word);
  const isNamed =
    tokens.some(({ kind }) => kind === 'name' || kind === 'rank' || kind === 'superlative') ||
    (tokens.some(({ kind }) => kind === 'all') && !tokens.some(({ kind }) => kind === 'unknown'));
  const which =
    change.risk === 'irreversible' && !isNamed && !ABOUT_FILES.test(text)
      ? '. Which nodes do you mean? None was chosen, and nothing was done'
      : '';
  throw new ParseError(
    'refused',
    `"${change.word}" changes something, and no sentence does that${words[0]?.start === change.start ? '' : ' in this form'}${which}`,
  );
}

export function rejectQuestion(verb: string): never {
  throw new ParseError(
    'refused',
    `this mentions "${verb}" but is not an order, so nothing was done. An order begins with its verb and has no question mark`,
    [],
    true,
  );
}
