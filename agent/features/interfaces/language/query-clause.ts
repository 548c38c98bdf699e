/** Gives a clause about machines to the frame matcher, and builds the stage of the frame that wins. Pure. */
import type { Verbs } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { phrases } from '#agent/features/work/queries/public/question.ts';
import { type Context, has, isAbout, retag } from './disambiguate.ts';
import { type Said, saidOf } from './fill-frame.ts';
import { type CompiledFrame, compileFrame } from './frame-words.ts';
import { matchesOf } from './frames.ts';
import type { Lexicon, Token } from './lexicon.ts';
import { rejectImperative } from './mood.ts';
import { negate, type Phrase, parsePhrase, type Selection, selectionOf } from './parse-selection.ts';
import { NODE_SET, type QueryFrame, queryFrames } from './query-vocabulary.ts';
import { ask, spanOf } from './reading.ts';
import { rejectCompounds, rejectMismatches } from './term-checks.ts';
import { textOf, type Word } from './tokenize.ts';

export interface QuestionClause {
  readonly selection: Selection;
  readonly as: QueryFrame['as'];
  readonly tokens: readonly Token[];
}

/** The query frames as declared and as compiled. Both lists are in the same order. */
interface Frames {
  readonly declared: readonly QueryFrame[];
  readonly compiled: readonly CompiledFrame[];
}

const framesByVerbs = new WeakMap<Verbs, Frames>();
const INSTALLED_PACKAGES = /^(?=.*\bpackages?\b)(?=.*\b(?:installed|list)\b)(?!.*(?:outdated|update|upgrad|date\b))/;

export function matchQuery(words: readonly Word[], lexicon: Lexicon, context: Context = {}): QuestionClause {
  rejectImperative(words);
  if (INSTALLED_PACKAGES.test(textOf(words)))
    ask('installed packages are not listed.', spanOf(words), 'pending updates');
  const phrase = parsePhrase(words, { ...context, lexicon, isStrict: false });
  const { declared, compiled } = framesOf(lexicon.verbs);
  const [best] = matchesOf(termsOf(phrase, words, lexicon, context), compiled, { names: new Map() });
  const frame = (best && declared[compiled.indexOf(best.compiled)]) ?? askForQuestion(phrase.tokens, words, lexicon);
  const tokens = completed(phrase.tokens, frame, lexicon, context);
  rejectMismatches(tokens, lexicon);
  rejectCompounds(tokens);
  const selection = selectionOf({ ...phrase, tokens });
  if (has(tokens, 'count') && isAbout(tokens, 'processes') && !has(tokens, 'nodes'))
    ask('only the largest programs are known, not the number of processes.', spanOf(words), 'processes');
  return { selection, tokens, as: frame.as };
}

function framesOf(verbs: Verbs): Frames {
  const known = framesByVerbs.get(verbs);
  if (known !== undefined) return known;
  const declared = queryFrames(verbs.questions);
  // The plan is a stage, which has its own input and answer.
  const stage = { method: 'ask', commands: ['ask'], input: () => null, answer: () => ({ text: '' }) };
  const compiled = declared.map(({ example, nouns, also }) =>
    compileFrame({ ...stage, examples: [example], nouns, also: `${NODE_SET}, ${also}` }, 'machines'),
  );
  framesByVerbs.set(verbs, { declared, compiled });
  return { declared, compiled };
}

function termOf(token: Token): string {
  if (token.kind === 'topic') return token.question === 'health' ? '#health' : '#measure';
  if (token.kind === 'implied') return `#implies-${token.question}`;
  if (token.kind === 'need' && token.condition !== undefined) return '#capacity';
  return token.kind === 'anomalies' && /^(?:suspicious|fishy)$/.test(token.text) ? '#suspicious' : `#${token.kind}`;
}

/**
 * Converts a clause into terms such as `#condition` for the frame matcher, adding the terms that its function words and
 * the earlier clause imply.
 */
function termsOf({ tokens, fillers }: Phrase, words: readonly Word[], lexicon: Lexicon, context: Context): Said {
  const terms = new Set(tokens.map(termOf));
  if (words[0]?.text === 'how' && fillers.length === 1) terms.add('#how');
  if (tokens.length > 0 && / list$|^is .* (?:on|there)$/.test(textOf(words))) terms.add('#listing');
  if (context.questions?.[0] !== undefined) terms.add('#earlier');
  const span = { start: 0, end: 0 };
  const mood = { isQuestion: true, endsAsQuestion: true, allowsGerund: false, isWish: false };
  return saidOf('', span, { ...mood, words: [...terms].map((text) => ({ text, raw: text, ...span })) }, lexicon, 0);
}

/** Returns the tokens together with the tokens that the frame implies, such as its default query. */
function completed(tokens: readonly Token[], frame: QueryFrame, lexicon: Lexicon, context: Context): readonly Token[] {
  if (frame.measuresCapacity === true)
    return tokens.map((token) => {
      if (token.kind !== 'need' || token.condition === undefined) return token;
      const condition = token.isNegated === true ? negate(token.condition, lexicon) : token.condition;
      return retag(token, { kind: 'condition', condition });
    });
  const [first] = tokens;
  const question = frame.question ?? context.questions?.[0];
  if (first === undefined || question === undefined || has(tokens, 'topic', 'condition', 'rank')) return tokens;
  const isListing = frame.as === 'presence' && !has(tokens, 'online', 'offline');
  return [
    ...tokens,
    ...(isListing ? [retag(first, { kind: 'online' })] : []),
    retag(first, { kind: 'topic', question }),
  ];
}

/** Throws a `ParseError` that explains why the clause matches no frame. */
function askForQuestion(tokens: readonly Token[], words: readonly Word[], lexicon: Lexicon): never {
  if (tokens.length === 0)
    ask('what do you want to know? Ask for example "is everything ok?" or "which nodes are hot?".');
  const aspect = tokens.find((token) => token.kind === 'aspect');
  if (aspect !== undefined && !has(tokens, 'topic', 'condition', 'rank', 'online', 'offline'))
    ask(`${aspect.text}: disk, memory or CPU?`, { start: aspect.start, end: aspect.start }, 'disk ', 'memory ', 'cpu ');
  const accepted = framesOf(lexicon.verbs).declared.flatMap(({ nouns, also }) =>
    [NODE_SET, also, ...nouns].flatMap(phrases),
  );
  const leftover = tokens.find((token) => !accepted.includes(termOf(token)));
  if (leftover !== undefined) ask(`what does "${leftover.raw}" refer to?`);
  if (has(tokens, 'offline')) ask('offline nodes cannot be asked anything.', spanOf(words), 'which nodes are offline');
  const subject =
    tokens
      .filter((token) => has([token], 'name', 'all', 'nodes'))
      .map(({ text }) => text)
      .join(' ') || 'all nodes';
  const verb = has(tokens, 'anomalies') ? 'compare the ' : '';
  return ask(
    `what do you want to know of ${subject}?`,
    spanOf(words),
    ...['health', 'load', 'disk usage'].map((topic) => `${verb}${topic} of ${subject}`),
  );
}
