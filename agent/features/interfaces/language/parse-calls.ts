/** The calls of one clause: one, or one for each item of a list ("restart web and mqtt") or node of a set ("drain the pis"). Pure. */
import { stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { has } from './disambiguate.ts';
import { isNameType } from './frame-words.ts';
import type { Lexicon, Token } from './lexicon.ts';
import { isMeasured, stepsFor } from './parse-selection.ts';
import { parseTarget } from './parse-target.ts';
import { ask, attempt, changesSomething, ParseError, type PlanReading, spanOf } from './reading.ts';
import type { Word } from './tokenize.ts';
import type { Clause, Vocabularies } from './vocabularies.ts';

const SET_STARTS: readonly Token['kind'][] = [
  'name',
  'all',
  'nodes',
  'node',
  'superlative',
  'number',
  'condition',
  'need',
];
const NOT_IN_SET: readonly Token['kind'][] = [
  'unknown',
  'unsupported',
  'change',
  'service',
  'past',
  'today',
  'if',
  'pronoun',
];
/** The most tokens in a phrase that is recognised as a set of nodes. */
const SET_TOKENS_MAX = 12;

/**
 * Returns the feature calls that a clause asks for. Returns undefined if no feature matches the clause, or the
 * vocabulary for nodes matches it better. `isFirst` is true if no step runs before the clause.
 */
export function parseCalls(
  clause: Clause,
  vocabularies: Vocabularies,
  isFirst: boolean,
  rival = vocabularies.machines(clause),
): readonly PlanReading[] | undefined {
  if (!vocabularies.hasFeatures) return undefined;
  const call = callOf(clause, vocabularies, rival);
  if (call !== undefined) return [call];
  // "Which apps run on the pis" means what it means for one of them.
  const query = rival instanceof ParseError || stepOf(rival, 'act') !== undefined ? undefined : stepOf(rival, 'query');
  if (!(rival instanceof ParseError) && (query?.on.length ?? 0) < 2 && query?.except === undefined) return undefined;
  const calls = callsOfList(clause, vocabularies);
  if (calls === undefined) findNodeSet(clause, vocabularies, isFirst);
  return calls;
}

function callOf(
  clause: Clause,
  vocabularies: Vocabularies,
  rival = vocabularies.machines(clause),
): PlanReading | undefined {
  return vocabularies.call(clause, rival instanceof ParseError ? undefined : rival);
}

/**
 * Whether the word at `start` fills a slot for a name or node that may be given as a list, with one call for each item.
 */
function takesSeveralAt({ intent }: PlanReading, start: number | undefined): boolean {
  const slot = intent?.frame?.slots?.[intent.filled?.find((fill) => fill.start === start)?.slot ?? ''];
  // A node after "to" is a destination.
  return (
    slot !== undefined &&
    slot.isSingle !== true &&
    (isNameType(slot.type) || slot.type === 'nodes' || (slot.type === 'node' && slot.after === undefined))
  );
}

/** Groups the words into units: the words of one node's name form one unit, and every other word is its own. */
function unitsOf(words: readonly Word[], lexicon: Lexicon): readonly (readonly Word[])[] {
  const names = lexicon.tag(words).tokens.filter(({ kind }) => kind === 'name');
  return [
    ...Map.groupBy(
      words,
      (word) => names.find(({ start, end }) => word.start >= start && word.end <= end) ?? word,
    ).values(),
  ];
}

/**
 * Returns one call for each item of a list such as "A, B and C", by parsing the clause with that item in place of the
 * list. Returns undefined if that fails.
 */
function callsOfList(clause: Clause, vocabularies: Vocabularies): readonly PlanReading[] | undefined {
  if (!clause.words.some(({ text }) => text === 'and')) return undefined;
  const units = unitsOf(clause.words, vocabularies.lexicon);
  const shapeOf = ([word, more]: readonly Word[]): string =>
    more !== undefined
      ? 'x'
      : word?.text === 'and'
        ? '&'
        : word?.text === ','
          ? ','
          : /^(the|my|our|on|of|for|from)$/.test(word?.text ?? '')
            ? '-'
            : 'x';
  const shapes = units.map(shapeOf).join('');
  const list = /x(?:,-*x)*(?:,?&-*x)+/.exec(shapes);
  if (list === null) return undefined;
  const from = list.index;
  const to = list.index + list[0].length;
  const calls: PlanReading[] = [];
  for (const item of units.filter((_, at) => at >= from && at < to && shapes[at] === 'x')) {
    const call = callOf({ ...clause, words: units.toSpliced(from, to - from, item).flat() }, vocabularies);
    if (call === undefined) return undefined;
    // "The alerts and the backups" are two questions.
    const isOtherQuestion =
      !changesSomething(call) && calls.every(({ intent }) => intent?.frame !== call.intent?.frame);
    if (!isOtherQuestion && !takesSeveralAt(call, item[0]?.start)) return undefined;
    if (!calls.some(({ intent }) => intent?.phrase === call.intent?.phrase)) calls.push(call);
  }
  return new Set(calls.map(changesSomething)).size === 1 ? calls : undefined;
}

/**
 * Finds the longest node set, such as "the hottest node", that stands where a frame takes a node. Throws a `ParseError`
 * that carries the set, so that the caller can resolve it to names.
 */
function findNodeSet(clause: Clause, vocabularies: Vocabularies, isFirst: boolean): void {
  const { lexicon } = vocabularies;
  const { tokens } = lexicon.tag(clause.words);
  const isHead = (token: Token): boolean =>
    has([token], 'nodes', 'node', 'except', 'but') || (token.kind === 'name' && token.names.length > 1);
  const name = lexicon.names.map((one) => one.toLowerCase()).find(lexicon.isName);
  if (name === undefined || !tokens.some(isHead)) return;
  const runs = tokens
    .flatMap((first, from) =>
      SET_STARTS.includes(first.kind)
        ? tokens.slice(from, from + SET_TOKENS_MAX).map((_, more) => tokens.slice(from, from + more + 1))
        : [],
    )
    .filter((run) => run.some(isHead) && !has(run, ...NOT_IN_SET))
    .sort((a, b) => b.length - a.length);
  for (const run of runs) {
    const first = clause.words.findIndex(({ start }) => start === run[0]?.start);
    const span = spanOf([
      ...clause.words.slice(Math.max(0, first - 1), first).filter(({ text }) => /^(the|my|our|both)$/.test(text)),
      ...run,
    ]);
    const words = clause.words.filter(({ start, end }) => start >= span.start && end <= span.end);
    const selection = attempt(() => parseTarget(words, lexicon, false));
    if (selection === undefined || selection instanceof ParseError) continue;
    const at = clause.words.findIndex(({ start }) => start >= span.start);
    const call = callOf(
      { ...clause, words: clause.words.toSpliced(at, words.length, { ...span, text: name, raw: name }) },
      vocabularies,
    );
    if (call === undefined || !takesSeveralAt(call, span.start)) continue;
    // "What is on nas but not on attic" compares the two.
    if (!changesSomething(call) && run[0]?.kind === 'name' && run[0].names.length === 1 && has(run, 'except', 'but'))
      ask('no question compares two nodes. Ask about each.');
    // "Everything except nas" may mean other things than nodes.
    if (changesSomething(call) && run[0]?.text === 'everything') ask('which nodes?', run[0], 'all nodes');
    if (isMeasured(selection) && (!isFirst || clause.time !== undefined))
      ask('which nodes? Others may match by then, so name them.');
    throw new ParseError('unclear', 'which nodes? Name them.', [], false, { ...span, steps: stepsFor(selection) });
  }
}
