/**
 * Builds a set of nodes from names, capabilities and conditions joined by "and", "or", "not" and "except". Every token
 * must be used. Pure.
 */
import type {
  Alternative,
  Condition,
  Graph,
  QueryStep,
  Selector,
  Step,
} from '#agent/features/work/workflows/public/plans/graph.ts';
import { disambiguate, has, merge, questionOf, retag } from './disambiguate.ts';
import { NEGATED } from './english.ts';
import type { Lexicon, Rank, Token } from './lexicon.ts';
import { parseMeasures, type Scope } from './parse-measures.ts';
import { ask, ParseError } from './reading.ts';
import { rejectChange } from './mood.ts';
import type { Word } from './tokenize.ts';

export interface Selection {
  readonly query: QueryStep;
  /** The names of the queries that the phrase mentions, in the order of their first mention. */
  readonly questions: readonly string[];
  readonly conditions: readonly Condition[];
  readonly anyOf: readonly Alternative[] | undefined;
  readonly rank: Rank | undefined;
}

/** A phrase whose conditions, negations and exceptions are parsed, but whose "and" and "or" are not yet. */
export interface Phrase {
  readonly tokens: readonly Token[];
  /** The names of the nodes after "except". */
  readonly except: readonly string[];
  /** Every filler that was skipped. */
  readonly fillers: readonly string[];
}

const CONJUNCTIONS = ['and', 'or', 'nor', 'comma'] as const;
/** Fillers that may stand between "not" and what it negates. */
const AFTER_NOT =
  /^(a|an|the|be|been|being|have|has|having|got|on|in|at|for|too|very|so|really|yet|currently|doing|getting|with|looking|that|need|pending)$/;

export function parsePhrase(words: readonly Word[], scope: Scope): Phrase {
  const { lexicon } = scope;
  const { tokens: tagged, trailing } = lexicon.tag(words);
  const plain = disambiguate(tagged, lexicon, scope);
  rejectUnknown(plain, words);
  const { tokens, except } = exclusions(negations(joinNames(parseMeasures(plain, scope)), lexicon), lexicon);
  return { tokens, except, fillers: [...tagged.flatMap(({ before }) => before), ...trailing] };
}

function rejectUnknown(tokens: readonly Token[], words: readonly Word[]): void {
  const change = tokens.find((token) => token.kind === 'change');
  if (change !== undefined) rejectChange(change, words, tokens);
  for (const token of tokens)
    if (token.kind === 'unknown' || token.kind === 'service')
      throw new ParseError('unknown', `"${token.raw}" has no meaning here`);
  for (const token of tokens) {
    if (token.kind === 'unsupported')
      throw new ParseError(
        'unknown',
        `no query can answer this: "${token.raw}". Queries report the present state; \`robonet verbs\` lists them`,
      );
    if (token.kind === 'ambiguous') ask(`which node is "${token.raw}"?`, token, ...token.names);
  }
}

/**
 * Merges a list of node names, such as "attic, the shed node and cellar", into one token. The token's text keeps the
 * conjunctions.
 */
function joinNames(tokens: readonly Token[]): readonly Token[] {
  for (const [at, token] of tokens.entries()) {
    if (token.kind !== 'name') continue;
    const previous = tokens[at - 1];
    const next = tokens[at + 1];
    if (
      previous?.kind === 'node' &&
      token.before.every((word) => /^(called|named)$/.test(word)) &&
      !has(tokens.slice(0, at), 'rank')
    )
      return joinNames(merge(tokens, [previous, token], token));
    if (next?.kind === 'node' && next.before.length === 0) return joinNames(merge(tokens, [token, next], token));
    const length = tokens.slice(at + 1).findIndex((other) => !has([other], ...CONJUNCTIONS));
    const other = tokens[at + 1 + length];
    if (
      length < 0 ||
      other?.kind !== 'name' ||
      other.before.some((word) => !/^(the|my|our|on|for|of|also)$/.test(word)) ||
      (length === 0 && other.before.length > 0)
    )
      continue;
    const parts = tokens
      .slice(at, at + length + 2)
      .map((part) => (part === other ? { ...part, text: [...part.before, part.text].join(' ') } : part));
    const joined = tokens.toSpliced(at, parts.length, ...parts);
    return joinNames(merge(joined, parts, { kind: 'name', names: [...new Set([...token.names, ...other.names])] }));
  }
  return tokens;
}

export function negate(condition: Condition, lexicon: Lexicon): Condition {
  const { rows, ...test } = condition;
  if (test.is === 'exists' || test.is === '=') return rows === undefined ? { ...test, rows: 'none' } : test;
  // A node is not full if none of its disks is.
  const hasSeveralRows = lexicon.question(test.question)?.columns.some(({ isSubject }) => isSubject === true) === true;
  return { ...test, is: NEGATED[test.is], ...(hasSeveralRows && rows === undefined ? { rows: 'all' } : {}) };
}

/** Returns the negation of a token, or undefined if the token cannot be negated. */
function negated(token: Token, lexicon: Lexicon): Token | undefined {
  if (token.kind === 'condition') return { ...token, condition: negate(token.condition, lexicon) };
  if (token.kind === 'need') return { ...token, isNegated: token.isNegated !== true };
  if (token.kind === 'online' || token.kind === 'offline')
    return retag(token, { kind: token.kind === 'online' ? 'offline' : 'online' });
  if (token.kind !== 'topic') return undefined;
  if (token.text === 'up') return retag(token, { kind: 'offline' });
  const adjective = lexicon
    .question(token.question)
    ?.speech?.adjectives?.find(({ is, match }) => is === 'exists' && match === undefined);
  if (adjective === undefined) return undefined;
  const condition = { question: token.question, column: adjective.column, is: adjective.is, value: adjective.value };
  // "No problems" has no row; "not healthy" has one.
  if (/^(problem|issue|trouble|error|warning|fault|wrong|broken)/.test(token.text))
    return retag(token, { kind: 'condition', condition: { ...condition, rows: 'none' } });
  return token.isGeneric === true && !/^(status|state|condition)/.test(token.text)
    ? retag(token, { kind: 'condition', condition })
    : undefined;
}

function negations(tokens: readonly Token[], lexicon: Lexicon): readonly Token[] {
  const at = tokens.findIndex(
    (token) =>
      has([token], 'not', 'without', 'nor') ||
      (token.kind === 'except' && token.text === 'but not' && tokens[tokens.indexOf(token) + 1]?.kind !== 'name'),
  );
  const not = tokens[at];
  if (not === undefined) return tokens;
  const isAny = tokens[at + 1]?.kind === 'any';
  const next = tokens[at + (isAny ? 2 : 1)];
  if (next === undefined || !next.before.every((word) => AFTER_NOT.test(word)))
    return ask(`what does "${not.text}" refer to? Nothing was asked or done.`);
  if (/\bbetween\b/.test(next.text)) ask('say the two sides, such as "below 40 degrees or above 60 degrees".');
  const previous = tokens[at - 1];
  if (next.kind === 'name' && (not.kind === 'without' || (previous !== undefined && not.text === 'not')))
    return negations(tokens.with(at, retag(not, { kind: 'except' })), lexicon);
  const result = negated(next, lexicon) ?? ask(`what does "${not.text}" refer to? Nothing was asked or done.`);
  const rest = tokens.slice(tokens.indexOf(next) + 1);
  // "Not hot or busy" means neither.
  const following =
    rest[0]?.kind === 'or' && rest[1]?.before.length === 0 && has([rest[1]], 'condition', 'need', 'topic')
      ? rest.with(0, retag(rest[0], { kind: 'nor' }))
      : rest;
  const joiner = not.kind === 'nor' || not.kind === 'except' ? [retag(not, { kind: 'but' })] : [];
  return negations(
    [...tokens.slice(0, at), ...joiner, { ...result, before: [...not.before, ...result.before] }, ...following],
    lexicon,
  );
}

function exclusions(tokens: readonly Token[], lexicon: Lexicon): Pick<Phrase, 'tokens' | 'except'> {
  const at = tokens.findIndex(
    (token, index) =>
      token.kind === 'except' ||
      (token.kind === 'but' &&
        token.text === 'but' &&
        (tokens[index + 1]?.kind === 'name' || tokens[index - 1]?.kind === 'all')),
  );
  const word = tokens[at];
  const next = tokens[at + 1];
  if (word === undefined) return { tokens, except: [] };
  const from = tokens.slice(0, at).findLastIndex((token) => !has([token], 'comma', 'but', 'and')) + 1;
  if (next?.kind === 'name') {
    const rest = exclusions(
      tokens.toSpliced(from, at - from + (from === 0 && tokens[at + 2]?.kind === 'comma' ? 3 : 2)),
      lexicon,
    );
    if (
      from > 0 &&
      has(tokens.slice(at + 2, at + 3), 'condition', 'need') &&
      !tokens[at + 2]?.before.includes('is') &&
      !tokens[at + 2]?.before.includes('are')
    )
      ask(`does "${tokens[at + 2]?.text ?? ''}" describe the nodes that are left out?`);
    return { tokens: rest.tokens, except: [...next.names, ...rest.except] };
  }
  // "Except the hot ones", "except nodes with a camera".
  const tail = tokens.slice(at + 1).filter((token) => !has([token], 'nodes', 'any'));
  const property =
    tail.length === 1 && tail[0] !== undefined && has(tail, 'condition', 'need')
      ? negated(tail[0], lexicon)
      : undefined;
  if (property === undefined) return ask(`${word.text} which nodes? Name them, or say one thing about them.`);
  return { tokens: [...tokens.slice(0, from), retag(word, { kind: 'but' }), property], except: [] };
}

/** Splits "attic and the hot nodes" into its noun phrases. */
export function groupsOf(tokens: readonly Token[]): readonly (readonly Token[])[] {
  const groups: Token[][] = [[]];
  for (const [at, token] of tokens.entries()) {
    const rest = tokens.slice(at + 1);
    const end = rest.findIndex((other) => has([other], ...CONJUNCTIONS));
    const part = rest.slice(0, end < 0 ? undefined : end);
    const hasHead = (list: readonly Token[]): boolean => has(list, 'name', 'nodes', 'node', 'all');
    const selects = (list: readonly Token[]): boolean => has(list, 'name', 'need', 'condition', 'rank');
    const current = groups.at(-1) ?? [];
    if (has([token], 'and', 'or', 'comma') && hasHead(current) && selects(current) && hasHead(part) && selects(part))
      groups.push([]);
    else current.push(token);
  }
  return groups;
}

type Property = Token & { readonly kind: 'condition' | 'need' };

/**
 * The nodes of one noun phrase. A node must have every property in `required`, and at least one in `either` unless that
 * list is empty.
 */
interface Group {
  readonly names: readonly string[];
  readonly required: readonly Property[];
  readonly either: readonly Property[];
}

function parseGroup(tokens: readonly Token[]): Group {
  const properties = tokens.filter((token) => token.kind === 'condition' || token.kind === 'need');
  const labelOf = (token: Property | undefined): string | undefined =>
    token?.kind === 'need' && token.isNegated !== true
      ? /^(?!skill=|cores=|memory=|disk=)[^=]+=/.exec(token.term)?.[0]
      : undefined;
  const joins = properties.slice(1).map((token, at) => {
    const between = tokens.slice(tokens.findIndex((other) => other === properties[at]) + 1, tokens.indexOf(token));
    // No node is in two rooms, so "in the attic and in the cellar" adds them up.
    if (has(between, 'or') || (labelOf(token) !== undefined && labelOf(token) === labelOf(properties[at]))) return 'or';
    return has(between, 'and') ? 'and' : has(between, 'comma') ? 'comma' : 'none';
  });
  const resolved = joins.map((join, at) =>
    join === 'comma' ? (joins.slice(at).find((other) => other !== 'comma') ?? 'and') : join,
  );
  const either = properties.filter((_, at) => resolved[at] === 'or' || resolved[at - 1] === 'or');
  if (
    resolved.includes('or') &&
    (resolved.includes('and') || either.length !== resolved.filter((join) => join === 'or').length + 1)
  )
    ask('"and" and "or" together can be read in two ways. Say one sentence for each part.');
  const named = tokens.filter((token) => token.kind === 'name');
  if (named.length > 1 && has(properties, 'condition') && new Set(named.map(({ names }) => names.join())).size > 1)
    ask('a condition applies to the nodes that it selects, and cannot depend on another node.');
  return {
    names: [...new Set(named.flatMap(({ names }) => names))],
    required: properties.filter((token) => !either.includes(token)),
    either,
  };
}

export function selectionOf({ tokens, except }: Phrase): Selection {
  const parsed = groupsOf(tokens).map(parseGroup);
  const isNames = parsed.every(({ required, either }) => required.length + either.length === 0);
  const groups = isNames
    ? [{ names: [...new Set(parsed.flatMap(({ names }) => names))], required: [], either: [] }]
    : parsed;
  const rank = tokens.find((token) => token.kind === 'rank')?.rank;
  if (rank !== undefined && parsed.length > 1 && rank.of === undefined)
    ask('a ranking cannot be added to other nodes. Say one sentence for each.');
  const [only] = groups.length === 1 ? groups : [];
  const common = only?.required ?? [];
  const alternatives = (
    only === undefined ? groups : [{ ...only, names: [], required: [] }].filter(({ either }) => either.length > 0)
  ).flatMap(({ names, required, either }) =>
    (either.length === 0 ? [required] : either.map((property) => [...required, property])).map((properties) => ({
      on: names.toSorted(),
      properties,
    })),
  );
  const inAlternatives = alternatives.flatMap(({ properties }) => properties);
  const isFiltered = has(inAlternatives, 'condition');
  if (inAlternatives.some((token) => token.kind === 'need' && (isFiltered || token.isNegated === true)))
    ask('capabilities and measured values cannot be alternatives. Say one sentence for each.');
  const without = termsOf(common, true);
  const selectors = alternatives.map(({ on, properties }): Selector => ({ needs: termsOf(properties, false), on }));
  return {
    query: {
      kind: 'query',
      needs: termsOf(common, false),
      on: (
        only?.names ??
        (isFiltered && groups.every(({ names }) => names.length > 0)
          ? [...new Set(groups.flatMap(({ names }) => names))]
          : [])
      ).toSorted(),
      ...(except.length > 0 && { except: [...new Set(except)].sort() }),
      ...(without.length > 0 && { without }),
      ...(selectors.length > 0 && !isFiltered && { anyOf: selectors }),
    },
    questions: [...new Set(tokens.flatMap((token) => questionOf(token) ?? []))],
    conditions: conditionsIn(common),
    anyOf: isFiltered
      ? alternatives.map(({ on, properties }) => ({ on, conditions: conditionsIn(properties) }))
      : undefined,
    rank,
  };
}

function termsOf(properties: readonly Property[], isNegated: boolean): readonly string[] {
  return [
    ...new Set(
      properties.flatMap((token) =>
        token.kind === 'need' && (token.isNegated ?? false) === isNegated ? [token.term] : [],
      ),
    ),
  ].sort();
}

function conditionsIn(properties: readonly Property[]): readonly Condition[] {
  return [
    ...new Map(
      properties.flatMap((token) =>
        token.kind === 'condition' ? [[JSON.stringify(token.condition), token.condition] as const] : [],
      ),
    ).values(),
  ];
}

/** Whether the selection depends on the results of queries, and not only on names and capabilities. */
export function isMeasured({ conditions, anyOf, rank }: Selection): boolean {
  return conditions.length > 0 || anyOf !== undefined || rank !== undefined;
}

/** Queries that are mentioned, but that no condition or ranking uses. */
export function shownQuestions({ questions, conditions, anyOf = [], rank }: Selection): readonly string[] {
  const used = [...conditions, ...anyOf.flatMap((one) => one.conditions), ...(rank === undefined ? [] : [rank])];
  return questions.filter((name) => !used.some(({ question }) => question === name));
}

export function stepsFor({ query, questions, conditions, anyOf, rank }: Selection): Graph {
  const steps: Step[] = [query];
  if (questions.length > 0) steps.push({ kind: 'scatter', questions }, { kind: 'gather' });
  if (conditions.length > 0 || anyOf !== undefined)
    steps.push({ kind: 'filter', conditions, ...(anyOf !== undefined && { anyOf }) });
  if (rank !== undefined) steps.push({ kind: 'rank', ...rank });
  return steps;
}
