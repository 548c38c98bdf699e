/** Turns comparisons ("less than 2 GB free"), levels ("low on memory") and superlatives ("the 3 busiest") into conditions and rankings. Pure. */
import type { Condition } from '#agent/features/work/workflows/public/plans/graph.ts';
import { named } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { QUESTION_LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Column, Comparison, Question, Unit } from '#agent/features/work/queries/public/question.ts';
import { type Context, has, isAbout, merge, questionOf, retag } from './disambiguate.ts';
import { NEGATED, type Scale } from './english.ts';
import type { Aspect, Lexicon, Order, Token } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { ask, spanOf } from './reading.ts';

export interface Scope extends Context {
  readonly lexicon: Lexicon;
  /**
   * Whether the words select nodes for an order. If so, an ambiguous phrase is asked about instead of taking its
   * likeliest reading.
   */
  readonly isStrict: boolean;
}

/** What a number or superlative measures, as the nouns beside it name it. */
interface Measure {
  readonly question: Question;
  readonly column: string | undefined;
  readonly aspect: Aspect | undefined;
  /** Whether the adjective runs against the measured value: more "idle" or "cool" means a lower value. */
  readonly isInverse: boolean;
  readonly tokens: readonly Token[];
}

const MIRRORED = { '>': '<', '>=': '<=', '<': '>', '<=': '>=', '=': '=', exists: 'exists' } as const;
const OPPOSITE = { top: 'bottom', bottom: 'top' } as const;
/** The query that a unit implies when the sentence names no query. */
const BY_UNIT: Readonly<Partial<Record<Unit, string>>> = { celsius: 'temperature', ms: 'ping', seconds: 'load' };

export function parseMeasures(tokens: readonly Token[], scope: Scope): readonly Token[] {
  return ranking(levels(comparisons(tokens.map(asLimit), scope), scope), scope);
}

/**
 * Retags a word such as "max" or "at most" as a comparison if it precedes or follows an amount. Returns any other token
 * unchanged.
 */
function asLimit(token: Token, at: number, tokens: readonly Token[]): Token {
  if (!/^(at .*(most|least)|(at )?(max|min)(imum)?)$/.test(token.text)) return token;
  const is = /most|max/.test(token.text) ? '<=' : '>=';
  const isAmount = (index: number): boolean =>
    tokens[index]?.kind === 'number' && (tokens[index + 1]?.kind === 'unit' || tokens[index + 1]?.text === 'cores');
  if (isAmount(at + 1)) return retag(token, { kind: 'compare', is });
  const endsPhrase = tokens.slice(at + 1, at + 2).every((next) => has([next], 'and', 'or', 'but', 'comma'));
  return endsPhrase && [2, 3, 4, 5].some((back) => isAmount(at - back)) ? retag(token, { kind: 'bound', is }) : token;
}

function numericColumns({ columns }: Question): readonly Column[] {
  return columns.filter(({ unit }) => unit !== 'text');
}

function mainColumn(question: Question): string | undefined {
  return question.speech === undefined ? numericColumns(question)[0]?.name : question.speech.measure;
}

/** Returns the leading tokens of `candidates` that are nouns, aspects or adjectives about a single query. */
function run(
  candidates: readonly Token[],
  fits: (question: string) => boolean,
  takesAdjective: boolean,
): readonly Token[] {
  const taken: Token[] = [];
  for (const token of candidates) {
    const question = questionOf(token);
    const isAdjective =
      token.kind === 'condition' && takesAdjective && token.condition.is !== 'exists' && !/\d/.test(token.text);
    if (token.kind !== 'aspect' && token.kind !== 'topic' && !isAdjective) break;
    if (
      question !== undefined &&
      (!fits(question) || taken.some((other) => (questionOf(other) ?? question) !== question))
    )
      break;
    taken.push(token);
  }
  return taken;
}

/**
 * Returns what the number or superlative in `anchor` measures. Looks to its right, then to its left, then at the rest
 * of the sentence.
 */
function measureOf(
  tokens: readonly Token[],
  anchor: readonly Token[],
  hint: { readonly question?: string | undefined; readonly unit?: Unit | undefined },
  scope: Scope,
): Measure | undefined {
  const { lexicon } = scope;
  const fits = (name: string): boolean =>
    (hint.question ?? name) === name &&
    (hint.unit === undefined ||
      (lexicon.question(name)?.columns.some(({ unit }) => unit === hint.unit) === true &&
        !(name === 'logs' && hint.unit === 'seconds')));
  const positions = anchor.map((token) => tokens.indexOf(token));
  const earlier = tokens.slice(0, Math.min(...positions)).reverse();
  const later = tokens.slice(Math.max(...positions) + 1);
  let right = run(later, fits, true);
  const near = earlier.filter((token, at) => !(token.kind === 'not' && at === 0));
  // In "memory over 90 % cpu over 80 %", cpu belongs to the second comparison.
  if (later[right.length]?.kind === 'compare' && has(right, 'topic') && has(run(near, fits, false), 'topic'))
    right = [];
  const rightQuestion = right.map(questionOf).find((name) => name !== undefined);
  const fitsBoth = (name: string): boolean => fits(name) && (rightQuestion ?? name) === name;
  let left = run(near, fitsBoth, near[0]?.kind === 'condition' && anchor[0]?.kind === 'compare');
  // "The disk of attic is over 90 %".
  if (!has([...left, ...right], 'topic') && hint.question === undefined)
    left = [
      ...left,
      ...run(
        near
          .slice(left.length)
          .filter((token) => !has([token], 'name', 'nodes', 'node', 'any', 'all', 'pronoun', 'if')),
        fitsBoth,
        false,
      ),
    ];
  const own = [...left, ...right];
  const elsewhere = [...new Set([...[...earlier, ...later].map(questionOf), ...(scope.questions ?? [])])].filter(
    (name) => name !== undefined && fits(name),
  );
  const previous =
    earlier[1]?.kind === 'condition' && /\d/.test(earlier[1].text) && fits(earlier[1].condition.question)
      ? earlier[1].condition.question
      : undefined;
  const name =
    hint.question ??
    own.map(questionOf).find((one) => one !== undefined) ??
    (hint.unit === undefined ? undefined : BY_UNIT[hint.unit]) ??
    previous ??
    (elsewhere.length === 1 ? elsewhere[0] : undefined);
  const question = lexicon.question(name ?? '');
  if (question === undefined) return undefined;
  const aspects = new Set(
    own.flatMap((token) =>
      token.kind === 'aspect'
        ? [token.aspect]
        : token.kind === 'condition' || token.text.startsWith('how full')
          ? ['used' as const]
          : [],
    ),
  );
  if (aspects.size > 1) ask('the part that is used, or the part that is free?');
  return {
    question,
    column: own
      .map((token) => (token.kind === 'topic' ? token.column : undefined))
      .find((column) => column !== undefined),
    aspect: [...aspects][0],
    isInverse: own.some((token) => token.kind === 'condition' && token.condition.is.startsWith('<')),
    tokens: own,
  };
}

function comparisons(tokens: readonly Token[], scope: Scope): readonly Token[] {
  for (const [at, number] of tokens.entries()) {
    if (number.kind !== 'number') continue;
    const unitAt = (index: number): (Token & { readonly scale: Scale }) | undefined =>
      tokens[index]?.kind === 'unit' ? tokens[index] : undefined;
    const before = tokens[at - 1];
    const unit = unitAt(at + (tokens[at + 1]?.kind === 'bound' ? 2 : 1));
    const end = at + (unitAt(at + 1) === undefined ? 1 : 2);
    const upper = tokens[end + 1];
    if (before?.kind === 'between' && tokens[end]?.kind === 'and' && upper?.kind === 'number') {
      const upperUnit = unitAt(end + 2);
      const anchor = tokens.slice(at - 1, end + (upperUnit === undefined ? 2 : 3));
      const low = comparison(
        tokens,
        anchor,
        { is: '>=', value: number.value, scale: (unit ?? upperUnit)?.scale, isRange: true },
        scope,
      );
      const high = comparison(
        tokens,
        anchor,
        { is: '<=', value: upper.value, scale: (upperUnit ?? unit)?.scale, isRange: true },
        scope,
      );
      return comparisons(
        low.flatMap((token) =>
          tokens.includes(token) ? [token] : [token, ...high.filter((other) => !tokens.includes(other))],
        ),
        scope,
      );
    }
    const bound = tokens
      .slice(end, end + 4)
      .find(
        (token, index, near) =>
          token.kind === 'bound' && near.slice(0, index).every((other) => has([other], 'topic', 'aspect', 'condition')),
      );
    const operator = before?.kind === 'compare' ? before : bound?.kind === 'bound' ? bound : undefined;
    const isCores = tokens[end]?.kind === 'topic' && tokens[end].column === 'cores';
    if (operator === undefined && unit === undefined && !isCores) continue;
    const rest = bound === undefined || bound !== operator ? tokens : tokens.filter((token) => token !== bound);
    const anchor = [
      ...(operator === before && before !== undefined ? [before] : []),
      number,
      ...(unit === undefined ? [] : [unit]),
    ];
    return comparisons(
      comparison(
        rest,
        anchor,
        { is: operator?.is, question: operator?.question, value: number.value, scale: unit?.scale },
        scope,
      ),
      scope,
    );
  }
  return tokens;
}

interface Amount {
  /** The comparison, or undefined for a bare amount such as "with 4 cores". */
  readonly is: Comparison | undefined;
  readonly question?: string | undefined;
  readonly value: number;
  readonly scale: Scale | undefined;
  readonly isRange?: boolean;
}

function comparison(
  tokens: readonly Token[],
  anchor: readonly Token[],
  amount: Amount,
  scope: Scope,
): readonly Token[] {
  const span = spanOf(anchor);
  const said = anchor.map(({ text }) => text).join(' ');
  const after = tokens.slice(tokens.findLastIndex((token) => anchor.includes(token)) + 1);
  if (
    has(after.slice(0, 1), 'nodes', 'node') ||
    (after[0]?.kind === 'condition' &&
      has(after.slice(1, 3), 'nodes') &&
      (amount.scale === undefined || after[0].before.includes('of')))
  )
    ask('nodes cannot be selected by how many of them match. Say for example "the 2 hottest nodes".');
  const isDuration = amount.scale?.unit === 'seconds' && isAbout(tokens, 'ping');
  const scale: Scale | undefined = isDuration
    ? { unit: 'ms', convert: (value) => (amount.scale?.convert(value) ?? 0) * 1_000 }
    : amount.scale;
  const measure = measureOf(tokens, anchor, { question: amount.question, unit: scale?.unit }, scope);
  if (measure === undefined)
    return ask(`${said} of what?`, { start: span.end, end: span.end }, ' disk', ' memory', ' cpu');
  const { question, aspect } = measure;
  const parts = [...anchor, ...measure.tokens];
  const value = scale?.convert(amount.value) ?? amount.value;
  const bare = (): never => ask(`more than ${said}, or less?`, span, `more than ${said}`, `less than ${said}`);
  const need = needOf(measure, amount, value, scale);
  if (need !== undefined) {
    const test = {
      question: question.name,
      column: question.name === 'disk' ? 'free' : (measure.column ?? 'size'),
      is: '>=',
      value,
    } as const;
    return amount.is === undefined && scope.isStrict
      ? bare()
      : merge(tokens, parts, { kind: 'need', term: need, condition: test });
  }
  const is = amount.is ?? (has(measure.tokens, 'condition') && !scope.isStrict ? '>=' : bare());
  if (measure.isInverse) ask('say how busy or hot, for example "less than 10 % busy".');
  const not = tokens.find((token, at) => token.kind === 'not' && tokens[at + 1] === anchor[0]);
  const isNegated = not !== undefined && anchor[0]?.kind === 'compare' && is !== '=' && is !== 'exists';
  const meant = isNegated ? NEGATED[is] : is;
  const column = columnOf(measure, scale?.unit, said.includes(' than ') ? meant : is, amount, scope);
  if (
    column.unit === 'seconds' &&
    amount.question === undefined &&
    question.name === 'load' &&
    measure.column === undefined &&
    has(
      tokens.filter((token) => !parts.includes(token)),
      'condition',
    ) &&
    !has(tokens, 'and')
  )
    ask('only the current value is known, not how long it has lasted.');
  if (
    scale === undefined &&
    column.unit !== 'count' &&
    column.unit !== 'celsius' &&
    !(column.unit === 'percent' && value > LIMITS.barePercentMin && value <= 100)
  )
    ask(
      `${said} in which unit?`,
      { start: span.end, end: span.end },
      ...{ percent: [' %'], bytes: [' GB', ' MB'], seconds: [' days', ' hours'], ms: [' ms'], text: [] }[column.unit],
    );
  const isFreeShare = column.unit === 'percent' && aspect === 'free';
  if (isFreeShare && question.speech?.free === undefined) ask(`say how much ${question.name} is in use.`);
  // "No more than" is "at most", and one disk is enough for a shortage. `negate` applies the rest to all of a node's rows.
  const isShortage = question.name === 'disk' && meant.startsWith(aspect === 'free' ? '<' : '>');
  const takesNot = isNegated && (not.text === 'no' || isShortage);
  const operator = takesNot ? meant : is;
  const condition: Condition = {
    question: question.name,
    column: column.name,
    is: isFreeShare ? MIRRORED[operator] : operator,
    value: isFreeShare ? Number((100 - value).toFixed(3)) : value,
  };
  return merge(tokens, takesNot ? [not, ...parts] : parts, { kind: 'condition', condition });
}

/**
 * Returns the capability term for an amount such as "at least 4 cores" or "8 GB of memory", which selects nodes without
 * querying them. Returns undefined for any other amount.
 */
function needOf(
  { question, column, aspect, tokens }: Measure,
  { is = '>=', isRange = false }: Amount,
  value: number,
  scale: Scale | undefined,
): string | undefined {
  if (is !== '>=' || isRange || aspect !== undefined || !has(tokens, 'topic')) return undefined;
  if (column === 'cores') return `cores=${String(value)}`;
  const gigabytes = value / 2 ** 30;
  return scale?.unit === 'bytes' && gigabytes >= 1 && (question.name === 'memory' || question.name === 'disk')
    ? `${question.name}=${String(gigabytes)}G`
    : undefined;
}

function columnOf(
  measure: Measure,
  unit: Unit | undefined,
  is: Comparison,
  { value, isRange = false }: Amount,
  { isStrict }: Scope,
): Column {
  const { question, aspect, tokens } = measure;
  const free = question.speech?.free;
  const usedOrFree = (): never =>
    ask(
      `${question.name} that is used, or that is free?`,
      spanOf(tokens.length > 0 ? tokens : [{ start: 0, end: 0 }]),
      `free ${question.name}`,
      `${question.name} usage`,
    );
  let name = measure.column ?? mainColumn(question);
  if (free !== undefined && unit === 'bytes') {
    if (aspect === 'used') ask(`the ${question.name} in use is known in percent. Say that, or how much is free.`);
    if (aspect === undefined && measure.column === undefined && (isStrict || question.name === 'disk'))
      ask(
        `free ${question.name}, or its total size?`,
        spanOf(tokens.length > 0 ? tokens : [{ start: 0, end: 0 }]),
        `free ${question.name}`,
        `total ${question.name}`,
      );
    name = aspect === 'free' || (aspect === undefined && measure.column === free) ? free : 'size';
  } else if (free !== undefined) {
    // "Less than 10 % disk space" usually means free, and "memory under 50 %" used.
    const isEitherWay =
      measure.column === free
        ? isStrict || is.startsWith('<') || value < 50
        : is.startsWith('<') && (isStrict || value <= 25);
    if (aspect === undefined && isEitherWay && !isRange && tokens.length > 0) usedOrFree();
    name = aspect === 'total' ? 'size' : mainColumn(question);
  }
  const columns = numericColumns(question).filter((column) => (unit ?? column.unit) === column.unit);
  return (
    named(columns, name) ??
    (unit !== undefined && measure.column === undefined ? columns[0] : undefined) ??
    ask(`${question.name} cannot be compared with that number.`)
  );
}

/**
 * Turns phrases such as "high load" and "low on disk" into conditions, with the thresholds of the query's adjectives.
 */
function levels(tokens: readonly Token[], scope: Scope): readonly Token[] {
  const level = tokens.find((token) => token.kind === 'level');
  if (level === undefined) return tokens;
  const measure = measureOf(tokens, [level], {}, scope);
  if (
    measure === undefined ||
    (measure.tokens.length === 0 && scope.questions === undefined && !has(tokens, 'pronoun'))
  )
    return ask(`${level.text} on what?`, level, 'low on disk', 'low on memory', 'busy');
  const { question, aspect, column } = measure;
  const isAmountLeft =
    question.speech?.free !== undefined &&
    (aspect === 'free' || (aspect === undefined && (level.level === 'low' || column !== undefined)));
  const wantsHigh = (level.level === 'high') !== isAmountLeft;
  const adjective = question.speech?.adjectives?.find(({ is }) => is === (wantsHigh ? '>=' : '<='));
  if (adjective === undefined || (column !== undefined && column !== question.speech?.free)) {
    if (scope.isStrict || has(tokens, 'not')) ask(`how ${level.level}? Say a number, such as "more than 80 %".`);
    return levels(
      tokens.filter((token) => token !== level),
      scope,
    );
  }
  const condition = { question: question.name, column: adjective.column, is: adjective.is, value: adjective.value };
  const rest = merge(tokens, [level, ...measure.tokens], { kind: 'condition', condition });
  // "Low on disk or memory".
  const at = rest.findIndex((token) => !tokens.includes(token));
  const second = rest[at + 2];
  const isShared =
    has(rest.slice(at + 1, at + 2), 'and', 'or') &&
    second?.kind === 'topic' &&
    second.before.every((word) => word === 'on') &&
    level.start < (measure.tokens[0]?.start ?? 0) &&
    !has(rest.slice(at + 3, at + 5), 'level', 'condition', 'compare');
  return levels(isShared ? rest.toSpliced(at + 2, 0, { ...level, before: [] }) : rest, scope);
}

function ranking(all: readonly Token[], scope: Scope): readonly Token[] {
  const byAt = all.findIndex((token) => token.before.includes('by') && has([token], 'topic', 'aspect'));
  const superlatives = all.filter((token) => token.kind === 'superlative');
  // The second half of "from hottest to coolest" adds nothing.
  const reverse = superlatives.find((token, at) => at > 0 && token.before.includes('to'));
  const tokens = all.filter((token) => token !== reverse);
  const specific = superlatives.filter((token) => token !== reverse && token.sense !== 'list');
  const list = superlatives.find(({ sense }) => sense === 'list');
  const cues = tokens.filter((token) => has([token], 'superlative', 'sort', 'first'));
  if (cues.length === 0 && byAt < 0) return all;
  if (specific.length > 1) ask('one sentence can rank by one thing only.');
  const lead = specific[0] ?? list;
  const isSorted =
    lead === undefined || reverse !== undefined || has(cues, 'sort', 'first') || /ing$| to /.test(lead.text);
  const numbers = tokens.filter((token) => token.kind === 'number');
  const by = byAt < 0 ? [] : run(all.slice(byAt), () => true, false);
  const anchor = lead ?? cues[0];
  const around = tokens.filter(
    (token) => token === anchor || !(cues.includes(token) || numbers.some((number) => number === token)),
  );
  const hinted =
    lead?.question ??
    (lead?.sense === 'length' ? 'load' : lead?.sense === 'speed' && isAbout(tokens, 'ping') ? 'ping' : undefined);
  const marker = by[0] === undefined ? undefined : { ...by[0], kind: 'sort' as const };
  const measure =
    marker !== undefined
      ? measureOf([marker, ...by], [marker], { question: hinted }, scope)
      : anchor === undefined
        ? undefined
        : measureOf(around, [anchor], { question: hinted }, scope);
  if (
    measure === undefined ||
    (lead?.sense === 'speed' && hinted === undefined) ||
    (by.length > 0 && measure.tokens.length === 0)
  )
    return ask('ranked by what? Say for example "the busiest node" or "the node with the most free memory".');
  const { question } = measure;
  if (lead?.sense === 'amount' && measure.tokens.length === 0) ask(`the ${lead.text} of what?`);
  const column = rankedColumn(measure, lead, scope);
  const order: Order = measure.isInverse ? OPPOSITE[lead?.order ?? 'top'] : (lead?.order ?? 'top');
  const [number, ...others] = numbers;
  if (others.length > 0) ask('which of these numbers says how many?');
  const next = tokens
    .slice(tokens.findLastIndex((token) => token === anchor) + 1)
    .find((token) => !measure.tokens.includes(token));
  const isSeveral =
    (lead === list && next?.kind !== 'node') || (lead?.question !== undefined && next?.kind === 'nodes');
  const count = number?.value ?? (isSorted ? LIMITS.sortedMax : isSeveral ? LIMITS.severalMax : 1);
  // "Top 3 idle nodes" are idle, so that adjective stays a condition.
  const parts = [...cues, ...numbers, ...measure.tokens.filter((token) => token.kind !== 'condition' || lead !== list)];
  if (
    question.name === 'processes' &&
    !has(
      tokens.slice(
        0,
        tokens.findIndex((token) => parts.includes(token)),
      ),
      'node',
      'nodes',
    )
  ) {
    const wanted =
      number?.value ??
      (tokens.some(({ text }) => /^(process|program|app|application)$/.test(text)) ? 1 : QUESTION_LIMITS.processesMax);
    const rank = { question: question.name, column, order, count: wanted, of: 'rows' } as const;
    if (order === 'bottom' || wanted > QUESTION_LIMITS.processesMax)
      ask(
        `only the ${String(QUESTION_LIMITS.processesMax)} largest programs of a node are known.`,
        spanOf(parts),
        'processes',
      );
    return merge(
      tokens,
      parts,
      wanted === QUESTION_LIMITS.processesMax
        ? { kind: 'topic', question: question.name }
        : { kind: 'rank', rank, isCounted: true },
    );
  }
  if (
    scope.isStrict &&
    (isSorted ||
      (number !== undefined &&
        Math.abs(tokens.findIndex((token) => token === number) - tokens.findIndex((token) => token === anchor)) > 2))
  )
    ask('how many nodes? Say for example "the 2 hottest nodes".');
  // "Top 3 hot nodes by load" names the ranked query last.
  const early = by.length > 0 && lead?.question === undefined ? parts.filter((token) => !by.includes(token)) : [];
  return merge(
    tokens.filter((token) => !early.includes(token)),
    parts,
    { kind: 'rank', rank: { question: question.name, column, order, count }, isCounted: number !== undefined },
  );
}

function rankedColumn(
  { question, column, aspect, tokens }: Measure,
  lead: (Token & { readonly kind: 'superlative' }) | undefined,
  { isStrict, lexicon }: Scope,
): string {
  const { free } = question.speech ?? {};
  const main = mainColumn(question);
  if (lead?.sense === 'length') return 'uptime';
  if (free === undefined || main === undefined) {
    const isCounting =
      lead?.sense === 'amount' && column === undefined && (question.name === 'processes' || question.name === 'ping');
    if (aspect === 'free' && question.name === 'load') ask('say "the least busy" or "the busiest".');
    const ranked = lexicon.verbs.questions.filter((one) => mainColumn(one) !== undefined).map(({ name }) => name);
    return (
      (isCounting ? undefined : (column ?? main)) ?? ask(`nodes are ranked by ${ranked.join(', ')}, uptime or cores.`)
    );
  }
  if (aspect !== undefined) return { free, used: main, total: 'size' }[aspect];
  if (lead?.question !== undefined) return main;
  if (lead?.sense === 'size') return 'size';
  const isSpace = column === free;
  const isLowOn = lead?.text === 'lowest' && tokens[0]?.before.includes('on') === true;
  if (!isStrict && ((isSpace && lead !== undefined && lead.sense !== 'list') || isLowOn)) return free;
  if (!isStrict && lead?.sense === 'amount' && !isSpace) return 'size';
  if (isStrict || isSpace)
    ask(
      `${question.name} that is used, or that is free?`,
      spanOf(tokens),
      `free ${question.name}`,
      `${question.name} usage`,
    );
  return main;
}
