/** Scores the parser on the model-labelled sentences in test/vectors/sentences; held-out.txt describes their format. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Lexicon } from '#agent/features/interfaces/language/lexicon.ts';
import { readSentence } from '#agent/features/interfaces/language/read-sentence.ts';
import {
  conditionsOf,
  type Graph,
  stagesOf,
  stepOf,
  stepsOf,
  waitWords,
} from '#agent/features/work/workflows/public/plans/graph.ts';
import { timingWords } from '#agent/features/work/workflows/public/plans/timing.ts';

const NODES = ['laptop', 'nas', 'pi-attic', 'pi-kitchen'];
export const homeLexicon = new Lexicon({ names: NODES, skills: ['code-execution', 'folder=photos'] });

export interface Labelled {
  readonly group: string;
  readonly sentence: string;
  readonly readings: readonly string[];
}

export type Verdict = 'right' | 'declined' | 'silently wrong' | 'wrong action';

export function labelledSentences(file: string): readonly Labelled[] {
  let group = '';
  return readFileSync(join(import.meta.dirname, '../vectors/sentences', file), 'utf8')
    .split('\n')
    .flatMap((line) => {
      if (line.startsWith('## ')) group = line.slice(3);
      const [, sentence, readings = ''] = /^([^#].*) => (.*)$/.exec(line) ?? [];
      return sentence === undefined ? [] : [{ group, sentence, readings: readings.split(' || ') }];
    });
}

/** A sentence is in scope unless declining it is right. */
export function isInScope({ readings }: Labelled): boolean {
  return !readings.includes('decline');
}

/** A plan in the format of the labels. Tests for the presence of a row are left out, and >= counts as >. */
function fieldsOf(graph: Graph): Readonly<Record<string, string>> {
  const schedule = stepOf(graph, 'schedule');
  const wait = stepOf(graph, 'wait');
  const rank = stepOf(graph, 'rank');
  const conditions = [...stagesOf(graph).flatMap(conditionsOf), ...(stepOf(graph, 'tell')?.conditions ?? [])].filter(
    ({ is }) => is !== 'exists',
  );
  const acts = stepsOf(graph, 'act');
  const stages = stagesOf(graph).filter((stage) => acts.length === 0 || stepOf(stage, 'act') !== undefined);
  const nodes = stepsOf(stages.flat(), 'query').map(({ on, except = [] }) =>
    NODES.filter((name) => (on.length === 0 || on.includes(name)) && !except.includes(name)).join(' '),
  );
  return {
    ask:
      acts.length > 0
        ? ''
        : stepsOf(graph, 'scatter')
            .flatMap(({ questions }) => questions)
            .sort()
            .join(' '),
    on: [...new Set(nodes)].join(' then '),
    where: conditions
      .map(({ question, column, is, value }) => `${question}.${column} ${is} ${String(value)}`)
      .join(', '),
    rank: rank === undefined ? '' : `${rank.question}.${rank.column} ${rank.order} ${String(rank.count)}`,
    do: acts.map(({ action, words }) => [action, ...words].join(' ')).join(', '),
    when: schedule === undefined ? (wait === undefined ? '' : waitWords(wait)) : timingWords(schedule.timing),
  };
}

function fits(reading: string, got: Readonly<Record<string, string>>): boolean {
  const wanted = new Map(
    reading.split('; ').map((field) => [field.split(' ')[0] ?? '', field.slice(field.indexOf(' ') + 1)]),
  );
  const on = wanted.get('on')?.split(' ') ?? NODES;
  if (!on.includes('then'))
    wanted.set(
      'on',
      NODES.filter((name) => (on[0]?.startsWith('-') === true ? !on.includes(`-${name}`) : on.includes(name))).join(
        ' ',
      ),
    );
  return Object.entries(got).every(([key, value]) => {
    const label = wanted.get(key) ?? '';
    return label.includes('*') ? label.replaceAll(/[*=\d]/g, '') === value.replaceAll(/[=\d]/g, '') : label === value;
  });
}

export function judge({ sentence, readings }: Labelled): { readonly verdict: Verdict; readonly got: string } {
  const reading = readSentence(sentence, homeLexicon);
  if (reading.kind !== 'graph')
    return { verdict: readings.includes('decline') ? 'right' : 'declined', got: reading.message };
  const fields = fieldsOf(reading.graph);
  const got = Object.entries(fields)
    .flatMap(([key, value]) => (value === '' ? [] : [`${key} ${value}`]))
    .join('; ');
  if (readings.some((one) => one !== 'decline' && fits(one, fields))) return { verdict: 'right', got };
  return { verdict: fields['do'] === '' ? 'silently wrong' : 'wrong action', got };
}
