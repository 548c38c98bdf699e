/** The regression corpus (test/vectors/sentences/corpus.txt), and plans in its short form. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Lexicon } from '#agent/features/interfaces/language/lexicon.ts';
import { readSentence } from '#agent/features/interfaces/language/read-sentence.ts';
import {
  type Condition,
  type Graph,
  type Selector,
  stagesOf,
  stepOf,
  stepsOf,
  waitWords,
} from '#agent/features/work/workflows/public/plans/graph.ts';
import { timingWords } from '#agent/features/work/workflows/public/plans/timing.ts';

/** The mesh that the corpus speaks of. */
export const corpusLexicon = new Lexicon({
  names: ['attic', 'cellar', 'kitchen', 'shed', 'pi-4'],
  skills: [
    'ai-inference',
    'camera',
    'code-execution',
    'data-processing',
    'gpio',
    'room=attic',
    'room=cellar',
    'folder=camera-clips',
  ],
});

/** `meaning` is the plan in short form, or `refused`, `unknown` or `unclear`. */
export const corpus: readonly { readonly sentence: string; readonly meaning: string }[] = readFileSync(
  join(import.meta.dirname, '../vectors/sentences/corpus.txt'),
  'utf8',
)
  .split('\n')
  .flatMap((line) => {
    const [, sentence, meaning = ''] = /^([^#].*) => (.*)$/.exec(line) ?? [];
    return sentence === undefined ? [] : [{ sentence, meaning }];
  });

export function meaningOf(sentence: string, lexicon = corpusLexicon): string {
  const reading = readSentence(sentence, lexicon);
  return reading.kind === 'graph' ? stagesOf(reading.graph).map(shortOf).join(' THEN ') : reading.kind;
}

function shortOf(graph: Graph): string {
  const query = stepOf(graph, 'query');
  const filter = stepOf(graph, 'filter');
  const rank = stepOf(graph, 'rank');
  const tell = stepOf(graph, 'tell');
  const schedule = stepOf(graph, 'schedule');
  const wait = stepOf(graph, 'wait');
  const as = stepOf(graph, 'synthesize')?.as;
  const own = [query === undefined ? '' : shortSelector(query), query?.anyOf?.map(shortSelector).join(' or ') ?? '']
    .join(' ')
    .trim();
  const nodes = [
    own || 'all',
    ...(query?.except ?? []).map((name) => `-${name}`),
    ...(query?.without ?? []).map((need) => `-{${need}}`),
  ].join(' ');
  const either = filter?.anyOf
    ?.map(({ on, conditions }) => [...on, ...conditions.map(shortCondition)].join(' '))
    .join(' or ');
  const conditions =
    filter === undefined
      ? '-'
      : [...filter.conditions.map(shortCondition), ...(either === undefined ? [] : [either])].join(', ');
  const ranked = rank === undefined ? [] : [`${rank.order} ${String(rank.count)} ${rank.question}.${rank.column}`];
  const acts = stepsOf(graph, 'act').map(({ action, words }) => ['do', action, ...words].join(' '));
  return [
    nodes,
    stepOf(graph, 'scatter')?.questions.join(',') ?? '',
    conditions,
    acts.length === 0 ? (ranked[0] ?? (as === 'anomalies' ? 'odd' : as)) : [...ranked, ...acts].join(' '),
    ...(schedule === undefined ? [] : [timingWords(schedule.timing)]),
    ...(wait === undefined ? [] : [waitWords(wait)]),
    ...(tell === undefined ? [] : [['tell', tell.if, tell.conditions.map(shortCondition).join(', ')].join(' ').trim()]),
  ].join(' | ');
}

function shortSelector({ on, needs }: Selector): string {
  return `${on.join(',')} ${needs.length > 0 ? `{${needs.join(',')}}` : ''}`.trim();
}

function shortCondition({ question, column, is, value, match, rows }: Condition): string {
  const matched = match === undefined ? '' : ` (${Object.values(match).join(' ')})`;
  return `${rows === undefined ? '' : `${rows} `}${question}.${column} ${is}${is === 'exists' ? '' : ` ${String(value)}`}${matched}`;
}
