/** A read-only clause. Its words may come in any order, as in "attic hot?", but each must reach the plan. Pure. */
import type { Step } from '#agent/features/plans/graph.ts';
import { type Context, has, isAbout, questionOf, retag } from './disambiguate.ts';
import type { Lexicon, Token } from './lexicon.ts';
import { negate, type Phrase, parsePhrase, type Selection, selectionOf } from './parse-selection.ts';
import { ask, ParseError, spanOf } from './reading.ts';
import { textOf, type Word } from './tokenize.ts';

export interface QuestionClause {
  readonly selection: Selection;
  readonly as: Extract<Step, { readonly kind: 'synthesize' }>['as'];
  readonly tokens: readonly Token[];
}

/** Tokens that are wrong if no rule has used them. */
const LEFTOVERS: readonly Token['kind'][] = ['number', 'compare', 'bound', 'folder', 'stopped', 'first', 'sort', 'more', 'less', 'than'];
/** Words of queries that are verbs of change at the start of a sentence. */
const IMPERATIVE =
  /^(?:open (?:up|the|a|all|port) |(?:secure|mount|expose) (?!points?\b)|(?:cool|warm|heat|load) (?:the|up|my) |cool (?!nodes|machines)|free (?:some|the|more|a) |log (?:in|into|on to|out|off) |test (?:the )?(?:ram|memory|disk)|use |(?:take|put|knock) .*\b(?:down|off|offline|online)\b|bring .*\b(?:back|online)\b)/;
/** Measures that people list without "and": "cpu memory disk". */
const LISTED = ['load', 'memory', 'disk'];

export function parseQuestion(words: readonly Word[], lexicon: Lexicon, context: Context = {}): QuestionClause {
  if (IMPERATIVE.test(textOf(words))) throw new ParseError('refused', `"${words[0]?.text ?? ''}" changes something (class: policy), and no sentence does that`);
  if (/\bpackages?\b/.test(textOf(words)) && /\b(installed|list)\b/.test(textOf(words)) && !/outdated|update|upgrad|date\b/.test(textOf(words)))
    ask('installed packages are not listed.', spanOf(words), 'pending updates');
  const phrase = withDefaults(parsePhrase(words, { ...context, lexicon, isStrict: false }), words, lexicon, context);
  const { tokens } = phrase;
  rejectLeftovers(tokens, lexicon);
  rejectCompounds(tokens);
  const selection = selectionOf(phrase);
  const isPresence = has(tokens, 'online', 'offline') && selection.questions.join() === 'health' && !has(tokens, 'condition', 'rank');
  if (has(tokens, 'offline') && !isPresence) ask('offline nodes cannot be asked anything.', spanOf(words), 'which nodes are offline');
  if (has(tokens, 'count') && isAbout(tokens, 'processes') && !has(tokens, 'nodes'))
    ask('only the largest programs are known, not the number of processes.', spanOf(words), 'processes');
  const isCount = has(tokens, 'count') && (selection.conditions.length > 0 || selection.anyOf !== undefined);
  return { selection, tokens, as: has(tokens, 'anomalies') ? 'anomalies' : isPresence ? 'presence' : isCount ? 'count' : 'table' };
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
          ? retag(token, { kind: 'condition', condition: token.isNegated === true ? negate(token.condition, lexicon) : token.condition })
          : token,
      ),
    };
  if (first === undefined) return ask('what do you want to know? Ask for example "is everything ok?" or "which nodes are hot?".');
  const add = (question: string, ...more: readonly Token[]): Phrase => ({ ...phrase, tokens: [...tokens, ...more, retag(first, { kind: 'topic', question })] });
  const implied = tokens.filter((token) => token.kind === 'implied');
  if (has(tokens, 'online', 'offline')) return add('health');
  const aspect = tokens.find((token) => token.kind === 'aspect');
  if (aspect !== undefined) ask(`${aspect.text}: disk, memory or CPU?`, { start: aspect.start, end: aspect.start }, 'disk ', 'memory ', 'cpu ');
  const specific = implied.find(({ question }) => question !== 'health') ?? implied[0];
  if (specific !== undefined) return add(specific.question);
  if (context.questions?.[0] !== undefined && has(tokens, 'anomalies')) return add(context.questions[0]);
  const isListing = (has(tokens, 'nodes', 'need') || /^is .* (on|there)$/.test(textOf(words))) && !has(tokens, 'anomalies');
  if (isListing) return add('health', retag(first, { kind: 'online' }));
  const subject =
    tokens
      .filter((token) => has([token], 'name', 'all', 'nodes'))
      .map(({ text }) => text)
      .join(' ') || 'all nodes';
  const verb = has(tokens, 'anomalies') ? 'compare the ' : '';
  return ask(`what do you want to know of ${subject}?`, spanOf(words), ...['health', 'load', 'disk usage'].map((topic) => `${verb}${topic} of ${subject}`));
}

export function rejectLeftovers(tokens: readonly Token[], lexicon: Lexicon): void {
  const questions = tokens.flatMap((token) => lexicon.question(questionOf(token) ?? '') ?? []);
  for (const [at, token] of tokens.entries()) {
    const next = tokens[at + 1];
    // "How many days", "in percent": a unit alone is fine if the answer has it.
    const isUnused =
      LEFTOVERS.includes(token.kind) ||
      (token.kind === 'unit' &&
        (token.text.includes('f') || !questions.some(({ columns, name }) => name !== 'logs' && columns.some(({ unit }) => unit === token.scale.unit)))) ||
      (token.kind === 'aspect' &&
        !(token.aspect === 'used'
          ? questions.some(({ name }) => !['ping', 'health', 'logs'].includes(name))
          : isAbout(tokens, 'disk', 'memory', 'processes', 'security', 'inventory') || (token.aspect === 'free' && isAbout(tokens, 'load'))));
    if (isUnused) ask(`what does "${token.raw}" refer to?`);
    if (
      token.kind === 'condition' &&
      next?.kind === 'name' &&
      next.before.length === 0 &&
      
      token.before.includes('of') && token.condition.is !== 'exists'
    )
      ask(`is ${next.text} meant, or every node that is ${token.text}?`, spanOf([token, next]), next.text, `${token.text} nodes`);
    // "GPU temperature" is not the temperature of nodes with a GPU.
    const isPart = token.kind === 'need' && !token.term.includes('=') && !has(tokens, 'nodes', 'node', 'name', 'all', 'any');
    if (
      isPart ||
      (token.kind === 'need' && !token.term.includes('=') && has(tokens, 'name') && has(tokens, 'topic') && !has(tokens, 'online', 'nodes')) ||
      (token.kind === 'need' &&
        !token.term.includes('=') &&
        next?.kind === 'topic' &&
        next.before.length === 0 &&
        !has(tokens, 'online') &&
        !token.before.includes('with'))
    )
      if (!token.before.some((word) => /^(with|has|have)$/.test(word))) throw new ParseError('unknown', `no query reports on the ${token.text} itself`);
  }
}

/** Two queries without a conjunction between them form a compound that no query answers: "disk temperature", "processes using the most CPU". */
export function rejectCompounds(tokens: readonly Token[]): void {
  const isList = tokens.filter((token) => token.kind === 'topic' && isAbout([token], ...LISTED, 'temperature')).length >= 3;
  let previous: Token | undefined;
  for (const [at, token] of tokens.entries()) {
    if (
      has([token], 'and', 'or', 'but', 'comma', 'if', 'nodes', 'node', 'pronoun', 'all', 'any') &&
      !(token.kind === 'any' && tokens[at + 1]?.kind === 'topic')
    )
      previous = undefined;
    if (questionOf(token) === undefined) continue;
    const isNodeSet =
      token.kind !== 'topic' &&
      (has(tokens.slice(at + 1, at + 3), 'nodes', 'node') ||
        token.before.some((word) => /^(where|whichever|whatever|whoever|those)$/.test(word)) ||
        (token.kind === 'rank' && token.text.endsWith('est') && token.before.includes('the')));
    const isPair =
      previous?.kind === 'topic' &&
      token.kind === 'topic' &&
      token.before.length === 0 &&
      (isList ||
        (isAbout([previous], ...LISTED, 'temperature') && isAbout([token], 'memory', 'disk')) ||
        previous.text === 'uptime' ||
        token.text === 'uptime');
    const isSecondProperty = previous !== undefined && previous.kind !== 'topic' && token.kind !== 'topic';
    const isOwnClause = previous !== undefined && previous.kind !== 'topic' && token.before.some((word) => /^(show|list|give|tell|get)$/.test(word));
    if (previous !== undefined && questionOf(previous) !== questionOf(token) && !isNodeSet && !isPair && !isSecondProperty && !isOwnClause)
      ask(
        `no query combines "${previous.text}" with "${token.text}".`,
        { start: previous.end, end: previous.end },
        ...(previous.kind === 'topic' && token.kind === 'topic' ? [' and'] : []),
      );
    if (previous?.text.startsWith('how long') === true && token.kind === 'condition') ask('only the current value is known, not how long it has lasted.');
    previous = token;
  }
}
