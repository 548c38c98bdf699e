/**
 * A sentence with a schedule, and with what is to be told: `every night run a security scan and tell me if anything is odd`. The schedule stands at the beginning or the end, around whatever else
 * sentences can say, and that is read as if it stood alone. Pure.
 */
import { type Timing, timingWords } from '#agent/features/plans/timing.ts';
import { type Graph, type Step, stepOf } from '#agent/features/plans/graph.ts';
import { hear, isUsed } from './hear.ts';
import type { Lexicon } from './lexicon.ts';
import { meaningsOf, phrasesOf } from './phrases.ts';
import { POLITE, THEY } from './read-order.ts';
import { readQuestion } from './read-question.ts';
import { type Reading, unclear } from './reading.ts';
import { whenAt } from './read-when.ts';
import { wordFault } from './word-fault.ts';

type Tell = Extract<Step, { readonly kind: 'tell' }>;

/** A part of the sentence without its schedules. */
interface Part {
  readonly words: readonly string[];
  readonly timings: readonly (Timing | string)[];
  /** None stands in the middle. */
  readonly isAtEdge: boolean;
}

/** `once` reads what is to happen each time. `undefined` where the sentence has no schedule. */
export function readSchedule(words: readonly string[], lexicon: Lexicon, once: (words: readonly string[]) => Reading): Reading | undefined {
  const tell = tellAt(words);
  const main = withoutWhen(words.slice(0, tell?.from), true);
  const clause = tell === undefined ? undefined : withoutWhen(words.slice(tell.behind), false);
  const timings = [...main.timings, ...(clause?.timings ?? [])];
  const [timing] = timings;
  if (timing === undefined) return undefined;
  const reading = readParts(main.words, clause?.words, lexicon, once);
  // What would change something, or is unknown, is told first: a question about the schedule would hide it.
  if (reading.kind === 'refused' || reading.kind === 'unknown') return reading;
  if (typeof timing === 'string') return unclear(timing);
  if (timings.length > 1) return unclear(`how often? It says "${timingWords(timing)}", and something else, too.`);
  if (reading.kind === 'graph' && isSeveralMeant(clause?.words ?? [], lexicon))
    return unclear('only if several are so at one time, or as soon as one is? A schedule tells of each one: say "tell me if any node is hot".');
  if (!main.isAtEdge || clause?.isAtEdge === false)
    return unclear(`say "${timingWords(timing)}" at the beginning or at the end, so that it is clear what happens then.`);
  return reading.kind === 'graph' ? { kind: 'graph', graph: [{ kind: 'schedule', timing }, ...reading.graph] } : reading;
}

/** "If all nodes are hot", "if 2 nodes are", "if attic and cellar are": that is not "if any is". */
function isSeveralMeant(clause: readonly string[], lexicon: Lexicon): boolean {
  const kinds = meaningsOf(phrasesOf(clause, lexicon))
    .flatMap(({ kind }) => (kind === 'filler' ? [] : [kind]))
    .join(' ');
  const isAny = /^any(thing)?$/i.test(clause[0] ?? '');
  const isCount = /(?<!compare )number (?!extreme|cores|gigabytes)|(number|percent|most) (need )*(nodes|one)|^(compare number|most) question adjective/.test(
    kinds,
  );
  return isCount || (!isAny && /\ball\b|name.* name/.test(kinds));
}

/** Every place is looked at, so that no schedule is overheard. */
function withoutWhen(words: readonly string[], isFirst: boolean): Part {
  const small = words.map((word) => word.toLowerCase());
  const left: string[] = [];
  const timings: (Timing | string)[] = [];
  let isAtEdge = true;
  for (let at = 0; at < words.length;) {
    const when = whenAt(small, at);
    if (when === undefined) {
      left.push(words[at] ?? '');
      at += 1;
      continue;
    }
    timings.push(when.timing);
    const isBegin = isFirst && small.slice(0, at).every((word) => word === 'please');
    at += when.length;
    if (!isBegin && !small.slice(at).every((word) => word === 'please')) isAtEdge = false;
  }
  return { words: left, timings, isAtEdge };
}

const TELLS = new Set(['tell', 'warn', 'notify', 'alert', 'inform']);
const JOINS = new Set(['and', 'then', 'also', 'but', 'please']);

/** "… and tell me if": where it begins, and what stands behind it. */
function tellAt(words: readonly string[]): { readonly from: number; readonly behind: number } | undefined {
  const small = words.map((word) => word.toLowerCase());
  for (let at = 0; at < small.length; at += 1) {
    const length = small[at] === 'let' && small[at + 2] === 'know' ? 3 : TELLS.has(small[at] ?? '') ? 2 : 0;
    if (length === 0 || small[at + 1] !== 'me' || !['if', 'when', 'whenever'].includes(small[at + length] ?? '')) continue;
    let from = at;
    while (JOINS.has(small[from - 1] ?? '')) from -= 1;
    return { from, behind: at + length + 1 };
  }
  return undefined;
}

function readParts(main: readonly string[], clause: readonly string[] | undefined, lexicon: Lexicon, once: (words: readonly string[]) => Reading): Reading {
  const isEmpty = main.every((word) => POLITE.has(word.toLowerCase()));
  if (clause === undefined) return isEmpty ? unclear('what is to happen then? Say for example "every night run a security scan on all nodes".') : once(main);
  if (isEmpty) return isFailure(clause) ? unclear('if what failed?') : tellAlone(clause, lexicon);
  const reading = once(main);
  const fault = isFailure(clause) ? undefined : wordFault(phrasesOf(clause.filter(isNoPronoun), lexicon), lexicon);
  if (fault?.kind === 'refused') return fault;
  if (reading.kind !== 'graph') return reading;
  return fault ?? withTell(reading.graph, clause, lexicon);
}

function isNoPronoun(word: string): boolean {
  return !THEY.has(word.toLowerCase());
}

/** "Tell me if any node is hot": the question is the condition. Never an order. */
function tellAlone(clause: readonly string[], lexicon: Lexicon): Reading {
  const reading = readQuestion(clause.filter(isNoPronoun), lexicon);
  if (reading.kind !== 'graph') return reading;
  const about = heldBy(reading.graph);
  return about === undefined ? unclear(TELL_WHAT) : { kind: 'graph', graph: [...reading.graph, about] };
}

const TELL_WHAT = 'tell you if what? Say for example "if any node is hot", "if any failed" or "if anything is odd".';

/** What "any" means of a graph that finds nodes or anomalies. */
function heldBy(graph: Graph): Tell | undefined {
  if (stepOf(graph, 'filter') !== undefined) return { kind: 'tell', if: 'any', conditions: [] };
  return stepOf(graph, 'synthesize')?.as === 'anomalies' ? { kind: 'tell', if: 'odd', conditions: [] } : undefined;
}

const FAILS = /^(fail|fails|failed|failing)$/;
const WHO = new Set(
  'any anything something anybody somebody some one it that this they of them these those the a an node nodes machine machines copy copies has have had'.split(
    ' ',
  ),
);
const THERE = new Set('there is are was were any anything something one some'.split(' '));

/** "If any of them failed". */
function isFailure(clause: readonly string[]): boolean {
  const words = clause.map((word) => word.toLowerCase());
  return FAILS.test(words.at(-1) ?? '') && words.slice(0, -1).every((word) => WHO.has(word));
}

function withTell(graph: Graph, clause: readonly string[], lexicon: Lexicon): Reading {
  const done = (...tell: Graph): Reading => ({ kind: 'graph', graph: [...graph, ...tell] });
  if (isFailure(clause)) return done({ kind: 'tell', if: 'failed', conditions: [] });
  if (stepOf(graph, 'act') !== undefined) return unclear('of what machines are to do, only "tell me if any failed" can be said.');
  if (clause.length > 1 && clause.every((word) => THERE.has(word.toLowerCase()))) {
    const about = heldBy(graph);
    return about === undefined ? unclear(TELL_WHAT) : done(about);
  }
  const meanings = meaningsOf(phrasesOf(clause.filter(isNoPronoun), lexicon));
  const heard = hear(meanings, lexicon);
  if (typeof heard === 'string') return unclear(heard);
  const { questions, conditions, on, needs, rank } = heard;
  if (on.size > 0 || needs.size > 0 || rank !== null) return unclear('tell you of other nodes than those? Make that a schedule of its own.');
  if (meanings.some(({ kind }) => kind === 'anomalies')) {
    if (questions.size > 0 || stepOf(graph, 'filter') !== undefined || stepOf(graph, 'rank') !== undefined) return unclear(TELL_WHAT);
    const odd = graph.map((step): Step => (step.kind === 'synthesize' ? { ...step, as: 'anomalies' } : step));
    return { kind: 'graph', graph: [...odd, { kind: 'tell', if: 'odd', conditions: [] }] };
  }
  if (conditions.length === 0 || !isUsed(heard)) return unclear(TELL_WHAT);
  const asked = graph.map((step): Step => (step.kind === 'scatter' ? { ...step, questions: [...new Set([...step.questions, ...questions])] } : step));
  return { kind: 'graph', graph: [...asked, { kind: 'tell', if: 'any', conditions }] };
}
