/** A read-only clause. Its words may come in any order, as in "attic hot?", but each must reach the plan. Pure. */
import type { Step } from '#agent/lib/plans/graph.ts';
import { type Context, has, isAbout, questionOf, retag } from './disambiguate.ts';
import type { Lexicon, Token } from './lexicon.ts';
import { rejectQuestion } from './mood.ts';
import { negate, type Phrase, parsePhrase, type Selection, selectionOf } from './parse-selection.ts';
import { ask, ParseError, spanOf } from './reading.ts';
import { textOf, type Word } from './tokenize.ts';

export interface QuestionClause {
  readonly selection: Selection;
  readonly as: Extract<Step, { readonly kind: 'synthesize' }>['as'];
  readonly tokens: readonly Token[];
}

/** Tokens that are wrong if no rule has used them. */
const LEFTOVERS: readonly Token['kind'][] = [
  'number',
  'compare',
  'bound',
  'folder',
  'stopped',
  'first',
  'sort',
  'more',
  'less',
  'than',
];
/** Words of queries that are verbs of change at the start of a sentence. */
const IMPERATIVE =
  /^(?:open (?:up|the|a|all|port) |(?:secure|mount|expose) (?!points?\b)|(?:cool|warm|heat|load) (?:the|up|my) |cool (?!nodes|machines)|free (?:some|the|more|a) |log (?:in|into|on to|out|off) |test (?:the )?(?:ram|memory|disk)|use |(?:take|put|knock) .*\b(?:down|off|offline|online)\b|bring .*\b(?:back|online)\b)/;
const SEPARATORS: readonly Token['kind'][] = [
  'and',
  'or',
  'but',
  'comma',
  'if',
  'nodes',
  'node',
  'pronoun',
  'all',
  'any',
];
const MEASURES = ['load', 'memory', 'disk', 'temperature'];
const SIZED = ['disk', 'memory', 'processes', 'security', 'inventory'];
/** The queries that each aspect can be said of: "updates available", "ports in use", "which kernel does it use". */
const ASPECT_QUERIES = {
  total: SIZED,
  free: [...SIZED, 'load'],
  used: [...SIZED, 'load', 'temperature', 'ports', 'services', 'addresses'],
};

export function parseQuestion(words: readonly Word[], lexicon: Lexicon, context: Context = {}): QuestionClause {
  if (IMPERATIVE.test(textOf(words)))
    throw new ParseError(
      'refused',
      `"${words[0]?.text ?? ''}" changes something (class: policy), and no sentence does that`,
    );
  if (/\brelease (it|them)$/.test(textOf(words))) rejectQuestion('release');
  if (
    /\bpackages?\b/.test(textOf(words)) &&
    /\b(installed|list)\b/.test(textOf(words)) &&
    !/outdated|update|upgrad|date\b/.test(textOf(words))
  )
    ask('installed packages are not listed.', spanOf(words), 'pending updates');
  const phrase = withDefaults(parsePhrase(words, { ...context, lexicon, isStrict: false }), words, lexicon, context);
  const { tokens } = phrase;
  rejectLeftovers(tokens, lexicon);
  rejectCompounds(tokens);
  const selection = selectionOf(phrase);
  const isPresence =
    has(tokens, 'online', 'offline') && selection.questions.join() === 'health' && !has(tokens, 'condition', 'rank');
  if (has(tokens, 'offline') && !isPresence)
    ask('offline nodes cannot be asked anything.', spanOf(words), 'which nodes are offline');
  if (has(tokens, 'count') && isAbout(tokens, 'processes') && !has(tokens, 'nodes'))
    ask('only the largest programs are known, not the number of processes.', spanOf(words), 'processes');
  const isCount = has(tokens, 'count') && (selection.conditions.length > 0 || selection.anyOf !== undefined);
  return {
    selection,
    tokens,
    as: has(tokens, 'anomalies') ? 'anomalies' : isPresence ? 'presence' : isCount ? 'count' : 'table',
  };
}

/** Supplies the query where the clause only implies one. */
function withDefaults(phrase: Phrase, words: readonly Word[], lexicon: Lexicon, context: Context): Phrase {
  const { tokens } = phrase;
  if (has(tokens, 'topic', 'condition', 'rank')) return phrase;
  const [first] = tokens;
  // "Which nodes have 4 cores?" asks for the number, so here it is a condition.
  if (tokens.some((token) => token.kind === 'need' && token.condition !== undefined) && !has(tokens, 'implied'))
    return {
      ...phrase,
      tokens: tokens.map((token) =>
        token.kind === 'need' && token.condition !== undefined
          ? retag(token, {
              kind: 'condition',
              condition: token.isNegated === true ? negate(token.condition, lexicon) : token.condition,
            })
          : token,
      ),
    };
  if (first === undefined)
    return ask('what do you want to know? Ask for example "is everything ok?" or "which nodes are hot?".');
  const add = (question: string, ...more: readonly Token[]): Phrase => ({
    ...phrase,
    tokens: [...tokens, ...more, retag(first, { kind: 'topic', question })],
  });
  const implied = tokens.filter((token) => token.kind === 'implied');
  if (has(tokens, 'online', 'offline')) return add('health');
  const aspect = tokens.find((token) => token.kind === 'aspect');
  if (aspect !== undefined)
    ask(`${aspect.text}: disk, memory or CPU?`, { start: aspect.start, end: aspect.start }, 'disk ', 'memory ', 'cpu ');
  // Only the security scan can rule out something suspicious.
  if (implied.length > 0 && tokens.some(({ text }) => /^(?:suspicious|fishy)$/.test(text))) return add('security');
  const specific = implied.find(({ question }) => question !== 'health') ?? implied[0];
  if (specific !== undefined) return add(specific.question);
  if (words[0]?.text === 'how' && has(tokens, 'name', 'all') && phrase.fillers.length === 1) return add('health');
  if (context.questions?.[0] !== undefined && has(tokens, 'anomalies')) return add(context.questions[0]);
  const isListing =
    (has(tokens, 'nodes', 'need') || textOf(words).endsWith(' list') || /^is .* (on|there)$/.test(textOf(words))) &&
    !has(tokens, 'anomalies');
  if (isListing) return add('health', retag(first, { kind: 'online' }));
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

function rejectLeftovers(tokens: readonly Token[], lexicon: Lexicon): void {
  for (const [at, token] of tokens.entries()) {
    const next = tokens[at + 1];
    if (isUnused(token, tokens, lexicon)) ask(`what does "${token.raw}" refer to?`);
    if (
      token.kind === 'condition' &&
      token.condition.is !== 'exists' &&
      token.before.includes('of') &&
      next?.kind === 'name' &&
      next.before.length === 0
    )
      ask(
        `is ${next.text} meant, or every node that is ${token.text}?`,
        spanOf([token, next]),
        next.text,
        `${token.text} nodes`,
      );
    if (isDevice(token, next, tokens)) throw new ParseError('unknown', `no query reports on the ${token.text} itself`);
  }
}

/** A unit ("in percent") or an aspect ("free") needs no condition if the answer shows it anyway. */
function isUnused(token: Token, tokens: readonly Token[], lexicon: Lexicon): boolean {
  const questions = tokens.flatMap((other) => lexicon.question(questionOf(other) ?? '') ?? []);
  // "Uptime in days", but not "a quiet week".
  if (token.kind === 'unit' && token.scale.unit === 'seconds' && !token.before.includes('in') && !has(tokens, 'count'))
    return true;
  if (token.kind === 'unit')
    return (
      token.text.includes('f') ||
      !questions.some(({ columns, name }) => name !== 'logs' && columns.some(({ unit }) => unit === token.scale.unit))
    );
  if (token.kind === 'aspect') return !isAbout(tokens, ...ASPECT_QUERIES[token.aspect]);
  return LEFTOVERS.includes(token.kind) || (token.kind === 'any' && token.before.at(-1) === 'tell');
}

/** "GPU temperature" is about the GPU, not about nodes that have one. */
function isDevice(token: Token, next: Token | undefined, tokens: readonly Token[]): boolean {
  if (token.kind !== 'need' || token.term.includes('=') || token.before.some((word) => /^(with|has|have)$/.test(word)))
    return false;
  if (!has(tokens, 'nodes', 'node', 'name', 'all', 'any')) return true;
  return (
    !has(tokens, 'online') &&
    ((has(tokens, 'name') && !has(tokens, 'nodes')) || (next?.kind === 'topic' && next.before.length === 0))
  );
}

/** Two queries without a conjunction between them form a compound that no query answers: "disk temperature", "processes using the most CPU". */
export function rejectCompounds(tokens: readonly Token[]): void {
  let previous: Token | undefined;
  for (const [at, token] of tokens.entries()) {
    const isDeterminer = token.kind === 'any' && tokens[at + 1]?.kind === 'topic';
    if (SEPARATORS.includes(token.kind) && !isDeterminer) previous = undefined;
    if (questionOf(token) === undefined) continue;
    if (previous?.text.startsWith('how long') === true && token.kind === 'condition')
      ask('only the current value is known, not how long it has lasted.');
    if (previous !== undefined && questionOf(previous) !== questionOf(token) && !isSeparate(previous, token, tokens)) {
      const joined = previous.kind === 'topic' && token.kind === 'topic' ? [' and'] : [];
      ask(
        `no query combines "${previous.text}" with "${token.text}".`,
        { start: previous.end, end: previous.end },
        ...joined,
      );
    }
    previous = token;
  }
}

function isSeparate(previous: Token, token: Token, tokens: readonly Token[]): boolean {
  const follows = (pattern: RegExp): boolean => token.before.some((word) => pattern.test(word));
  // "Hot busy nodes", "if it is hot show the load".
  if (previous.kind !== 'topic') return token.kind !== 'topic' || follows(/^(show|list|give|tell|get)$/);
  // "The load of hot nodes", "the load of the hottest".
  if (token.kind !== 'topic') {
    const at = tokens.indexOf(token);
    return (
      has(tokens.slice(at + 1, at + 3), 'nodes', 'node') ||
      follows(/^(where|whichever|whatever|whoever|those)$/) ||
      (token.text.endsWith('est') && follows(/^the$/))
    );
  }
  // "CPU memory disk" is a list without commas.
  const isLongList = tokens.filter((other) => other.kind === 'topic' && isAbout([other], ...MEASURES)).length >= 3;
  const isPair =
    (isAbout([previous], ...MEASURES) && isAbout([token], 'memory', 'disk')) ||
    previous.text === 'uptime' ||
    token.text === 'uptime';
  return token.before.length === 0 && (isLongList || isPair);
}
