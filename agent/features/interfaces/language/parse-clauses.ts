/** Splits words into clauses, gives each to the vocabulary that reads it, and joins them: "drain attic, then reboot it". Pure. */
import { type Graph, stepOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { has } from './disambiguate.ts';
import { isNameType } from './frame-words.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { machineStages } from './machine-stages.ts';
import { parseCalls } from './parse-calls.ts';
import { ask, changesSomething, ParseError, type PlanReading, sequenceOf, spanOf } from './reading.ts';
import { clausesOf, subdivide } from './split.ts';
import { isAboutPast } from './tense.ts';
import { findWords, textOf, type Word } from './tokenize.ts';
import type { Clause, Vocabularies } from './vocabularies.ts';

/** What "it" stands for in the next clause. */
interface Subject {
  readonly words: readonly Word[];
  readonly isNode: boolean;
}

/** A parsed clause. `calls` is set if a feature's vocabulary matched it, and unset for a clause about nodes. */
interface Read {
  readonly words: readonly Word[];
  readonly calls?: readonly PlanReading[];
  readonly subject: Subject | undefined;
}

const PRONOUN = /^(it|its|them|their|they)$/;
const AFTERTHOUGHT = /(?<!\S)(?:too|as well|afterwards?|after that)$/;

export function parseClauses(whole: Clause, vocabularies: Vocabularies): PlanReading {
  const { lexicon } = vocabularies;
  const stagesOf = (clauses: readonly (readonly Word[])[]): Graph =>
    machineStages(clauses, whole, lexicon, whole.time === 'recurring');
  const clauseOf = (words: readonly Word[], at = 0): Clause => ({
    ...whole,
    words,
    span: spanOf(words),
    ...(at > 0 && { isWish: false, allowsGerund: false }),
  });
  const isWhole = (words: readonly Word[]): boolean => !(vocabularies.machines(clauseOf(words)) instanceof ParseError);
  const certain = clausesOf(whole, lexicon);
  const clauses = vocabularies.hasFeatures
    ? certain.flatMap((words) => subdivide(words, vocabularies, isWhole))
    : certain;
  if (clauses.length > LIMITS.clausesMax) ask(`a sentence takes at most ${String(LIMITS.clausesMax)} steps.`);
  if (clauses.length === 1) {
    // The machines' vocabulary may have its words in another order.
    const graph = vocabularies.machines({ ...whole, words: certain[0] ?? [] });
    const calls = parseCalls(whole, vocabularies, true, graph);
    if (calls !== undefined) return checked(calls);
    if (graph instanceof ParseError) throw graph;
    return { kind: 'graph', graph };
  }
  if (clauses.slice(1).some((words) => words.at(-1)?.text === 'first') && vocabularies.beginsOrder(whole.words))
    ask('say the steps in the order in which they run.');
  const reads: Read[] = [];
  for (const [at, words] of clauses.entries()) reads.push(readClause(clauseOf(words, at), reads.at(-1), vocabularies));
  if (reads.every(({ calls }) => calls === undefined)) return { kind: 'graph', graph: stagesOf(certain) };
  const parts = reads.flatMap(({ calls }, at): readonly PlanReading[] => {
    if (calls !== undefined || (at > 0 && reads[at - 1]?.calls === undefined)) return calls ?? [];
    const end = reads.findIndex((read, other) => other > at && read.calls !== undefined);
    const run = reads.slice(at, end < 0 ? undefined : end).map(({ words }) => words);
    return [{ kind: 'graph', graph: stagesOf(run), ...(isAboutPast(run.flat()) && { isAboutPast: true }) }];
  });
  return checked(parts);
}

function readClause(clause: Clause, previous: Read | undefined, vocabularies: Vocabularies): Read {
  const { lexicon } = vocabularies;
  const words =
    previous === undefined ? clause.words : clause.words.slice(0, findWords(clause.words, AFTERTHOUGHT)?.from);
  const read = (said: readonly Word[]): Read | undefined => {
    const calls = parseCalls({ ...clause, words: said }, vocabularies, previous === undefined);
    return calls && { words: said, calls, subject: subjectOfCalls(calls, said) };
  };
  const forMachines = (said: readonly Word[]): Read => ({
    words: said,
    subject: subjectOfMachines(said, previous, lexicon),
  });
  const direct = read(words);
  if (previous === undefined) return direct ?? forMachines(clause.words);
  const { subject } = previous;
  const pronoun = words.find(({ text }) => PRONOUN.test(text));
  if (direct !== undefined && (pronoun === undefined || direct.subject !== undefined)) return direct;
  const { tokens } = lexicon.tag(words);
  const hasNodes = has(tokens, 'name', 'nodes', 'node', 'all');
  if (pronoun !== undefined && !hasNodes) {
    const replaced = subject && words.flatMap((word) => (PRONOUN.test(word.text) ? subject.words : [word]));
    const resolved = replaced && read(replaced);
    if (resolved !== undefined) return resolved;
    if (direct === undefined && previous.calls === undefined) return forMachines(clause.words);
    return direct === undefined && replaced !== undefined && subject?.isNode === true
      ? forMachines(replaced)
      : ask(`what does "${pronoun.text}" refer to? Name it.`);
  }
  if (direct !== undefined || previous.calls === undefined || hasNodes || vocabularies.beginsOrder(words))
    return direct ?? forMachines(clause.words);
  // "Restart web and show the logs" asks for the logs of web.
  const own = vocabularies.machines({ ...clause, words });
  const isGeneral = own instanceof ParseError || /^(logs|health)$/.test(stepOf(own, 'scatter')?.questions.join() ?? '');
  const continued = subject !== undefined && isGeneral ? read([...words, ...subject.words]) : undefined;
  if (continued !== undefined) return continued;
  if (subject?.isNode === true) return forMachines([...words, ...subject.words]);
  // "List the volumes and show which is the fullest" does not ask about nodes.
  const isOfNodes =
    has(tokens, 'topic') &&
    !has(tokens, 'condition', 'superlative', 'compare') &&
    !(subject !== undefined && isGeneral);
  return isOfNodes || own instanceof ParseError
    ? forMachines(clause.words)
    : ask(`what is "${textOf(words)}" about? Name it, or say "nodes".`);
}

/** Returns what a later "it" refers to: the names that the calls are about, or else their nodes. */
function subjectOfCalls(calls: readonly PlanReading[], words: readonly Word[]): Subject | undefined {
  for (const isNode of [false, true]) {
    const named = calls.map(({ intent }) =>
      (intent?.filled ?? []).filter(({ slot }) => {
        const type = intent?.frame?.slots?.[slot]?.type;
        return isNode ? type === 'node' || type === 'nodes' : isNameType(type);
      }),
    );
    if (named.some((fills) => fills.length > 1)) return undefined;
    const items = named
      .flat()
      .map(({ start = 0, typed }) => words.filter((word) => word.start >= start && word.end <= start + typed.length));
    if (items.length === 0) continue;
    const and = { text: 'and', raw: 'and', start: 0, end: 0 };
    return { words: items.flatMap((item, at) => (at === 0 ? item : [and, ...item])), isNode };
  }
  return undefined;
}

function subjectOfMachines(words: readonly Word[], previous: Read | undefined, lexicon: Lexicon): Subject | undefined {
  const { tokens } = lexicon.tag(words);
  const [name, ...others] = tokens.filter((token) =>
    has([token], 'name', 'nodes', 'node', 'all', 'except', 'superlative'),
  );
  if (name === undefined) return previous?.subject;
  if (name.kind !== 'name' || name.names.length > 1 || others.length > 0) return undefined;
  return { words: words.filter(({ start, end }) => start >= name.start && end <= name.end), isNode: true };
}

/**
 * Joins the parts into one plan. Throws if there are too many, or if the sentence suggests that a change depends on an
 * earlier answer, which a call never does.
 */
function checked(parts: readonly PlanReading[]): PlanReading {
  if (parts.length > LIMITS.callsMax) ask(`a sentence makes at most ${String(LIMITS.callsMax)} calls.`);
  for (const [at, part] of parts.slice(0, -1).entries()) {
    const { graph, intent } = part;
    const hasText = Object.values(intent?.frame?.slots ?? {}).some(({ type }) => type === 'text');
    if (hasText) ask('free text must be the last part of a sentence.');
    if (!parts.slice(at + 1).some(changesSomething)) continue;
    if (!changesSomething(part) || stepsOf(graph, 'synthesize').length > 0)
      ask('does the order depend on the answer? Ask first, and then give the order by itself.');
    if (stepOf(graph, 'filter') !== undefined)
      ask('does the condition apply to both orders? Say one sentence for each.');
  }
  return sequenceOf(parts);
}
