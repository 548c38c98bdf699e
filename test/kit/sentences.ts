/** The corpus of sentences (test/vectors/sentences/corpus.txt) and how well it is understood: for the test that holds the grammar to it, and for the benchmark that tells the numbers. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { timingWords } from '#agent/features/plans/timing.ts';
import { type Condition, type Graph, stepOf } from '#agent/features/plans/graph.ts';
import { Lexicon } from '#agent/features/language/lexicon.ts';
import { readSentence } from '#agent/features/language/read-sentence.ts';

/** The mesh that the corpus speaks of. */
export const corpusLexicon = new Lexicon({
  names: ['attic', 'cellar', 'kitchen', 'shed', 'pi-4'],
  skills: ['ai-inference', 'camera', 'code-execution', 'data-processing', 'gpio', 'room=attic', 'room=cellar', 'folder=camera-clips'],
});

/** One line of the corpus. */
export interface Example {
  readonly sentence: string;
  /** The graph in short, or `refused`, `unknown`, `unclear`: what is said then does not count. */
  readonly meaning: string;
  /** Not looked at while the grammar was made. */
  readonly isHeld: boolean;
}

const EXAMPLE = /^([^#].*) => (.*)$/;

/** All of it. */
export const corpus: readonly Example[] = readFileSync(join(import.meta.dirname, '../vectors/sentences/corpus.txt'), 'utf8')
  .split('\n')
  .flatMap((line) => {
    const [, sentence, meaning = ''] = EXAMPLE.exec(line) ?? [];
    if (sentence === undefined) return [];
    const [first = 0] = createHash('sha256').update(sentence.trim()).digest();
    return [{ sentence, meaning: /^(refused|unknown|unclear)/.exec(meaning)?.[1] ?? meaning, isHeld: first % 2 === 1 }];
  });

/** What a sentence is taken for, in the corpus's short form. */
export function meaningOf(sentence: string, lexicon = corpusLexicon): string {
  const reading = readSentence(sentence, lexicon);
  return reading.kind === 'graph' ? shortOf(reading.graph) : reading.kind;
}

function shortOf(graph: Graph): string {
  const query = stepOf(graph, 'query');
  const [on, needs] = [query?.on ?? [], query?.needs ?? []];
  const nodes = [...(on.length > 0 ? [on.join(',')] : []), ...(needs.length > 0 ? [`{${needs.join(',')}}`] : [])].join(' ');
  const conditions = stepOf(graph, 'filter')?.conditions.map(shortCondition);
  const [schedule, tell] = [stepOf(graph, 'schedule'), stepOf(graph, 'tell')];
  const again = [
    ...(schedule === undefined ? [] : [` | ${timingWords(schedule.timing)}`]),
    ...(tell === undefined ? [] : [` | ${['tell', tell.if, tell.conditions.map(shortCondition).join(', ')].join(' ').trim()}`]),
  ].join('');
  const rank = stepOf(graph, 'rank');
  const as = stepOf(graph, 'synthesize')?.as;
  const act = stepOf(graph, 'act');
  const ranked = rank === undefined ? [] : [`${rank.order} ${String(rank.count)} ${rank.question}.${rank.column}`];
  const outcome = act === undefined ? (ranked[0] ?? (as === 'anomalies' ? 'odd' : as)) : [...ranked, 'do', act.action, ...act.words].join(' ');
  return `${nodes || 'all'} | ${stepOf(graph, 'scatter')?.questions.join(',') ?? ''} | ${conditions?.join(', ') ?? '-'} | ${outcome ?? ''}${again}`;
}

function shortCondition({ question, column, is, value }: Condition): string {
  return `${question}.${column} ${is}${is === 'exists' ? '' : ` ${String(value)}`}`;
}

/** Counts over a part of the corpus. */
export interface Score {
  readonly sentences: number;
  /** Taken for exactly what they mean. */
  readonly right: number;
  /** Something else was asked than was meant. */
  readonly otherQuestion: number;
  /** Machines were to do something that was not meant, or others were to do it. */
  readonly wrongAction: number;
}

/** How well a part of the corpus is understood. */
export function scoreOf(examples: readonly Example[]): Score {
  const read = examples.map(({ sentence, meaning }) => ({ meaning, got: meaningOf(sentence) }));
  return {
    sentences: read.length,
    right: read.filter(({ meaning, got }) => got === meaning).length,
    otherQuestion: read.filter(({ meaning, got }) => got !== meaning && got.includes('|')).length,
    wrongAction: read.filter(({ meaning, got }) => got !== meaning && (got.includes(' do ') || (meaning === 'refused' && got.includes('|')))).length,
  };
}
