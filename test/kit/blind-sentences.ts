/**
 * The sets in test/vectors/sentences/blind. A line is `SENTENCE => READING ; READING`, under a `## domain` heading. A reading is one of
 * `call METHOD WORD…`, `ask QUERY NODES [WORD]`, `act WORD… NODES`, `line PATTERN` (see `lineOf`) and `decline`. Methods and words are patterns.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { changesSomething, type Reading } from '#agent/features/interfaces/language/reading.ts';
import { type Graph, stagesOf, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { namedLexicon } from './sentence-mesh.ts';

export interface BlindSentence {
  readonly domain: string;
  readonly sentence: string;
  readonly readings: readonly string[];
}

export type Verdict = 'right' | 'declined' | 'silently wrong' | 'wrong action';

const NODES: Readonly<Record<string, string>> = {
  '*': namedLexicon.names.join(),
  pis: 'pi-attic,pi-kitchen',
  attic: 'pi-attic',
  kitchen: 'pi-kitchen',
};

export function blindSentences(set: string): readonly BlindSentence[] {
  let domain = '';
  return readFileSync(join(import.meta.dirname, '../vectors/sentences/blind', `${set}.txt`), 'utf8')
    .split('\n')
    .flatMap((line) => {
      if (line.startsWith('## ')) domain = line.slice(3);
      const [sentence = '', readings = 'decline'] = line.split(' => ');
      return line === '' || line.startsWith('#') ? [] : [{ domain, sentence, readings: readings.split(' ; ') }];
    });
}

/** "every day 07:00; ask disk on nas where", "act reboot on nas", "call alerts.list {}". */
export function lineOf(graph: Graph): string {
  const timing = stepOf(graph, 'schedule')?.timing;
  const days =
    timing?.kind === 'days'
      ? `${timing.days.length === 7 ? 'day' : timing.days.map((day) => day.slice(0, 3)).join()} ${timing.at}`
      : 'once';
  const parts = stagesOf(graph).flatMap((stage) => {
    const { on = [], except = [] } = stepOf(stage, 'query') ?? {};
    const nodes = namedLexicon.names
      .filter((name) => (on.length === 0 || on.includes(name)) && !except.includes(name))
      .join();
    const narrowing = `${stepOf(stage, 'filter') === undefined ? '' : ' where'}${stepOf(stage, 'rank') === undefined ? '' : ' rank'}`;
    return stage.flatMap((step) => {
      if (step.kind === 'scatter') return [`ask ${step.questions.join()} on ${nodes}${narrowing}`];
      if (step.kind === 'call') return [`call ${step.method} ${JSON.stringify(step.input)}`];
      return step.kind === 'act' ? [`act ${[step.action, ...step.words].join(' ')} on ${nodes}`] : [];
    });
  });
  return [
    ...(timing === undefined ? [] : [`every ${timing.kind === 'interval' ? `${String(timing.minutes * 60)}s` : days}`]),
    ...parts,
  ].join('; ');
}

export function fits(readings: readonly string[], line: string): boolean {
  return readings.some((reading) => {
    const [kind, first = '', ...rest] = reading.split(' ');
    const nodes = (name = ''): string => NODES[name] ?? name;
    const pattern = {
      call: `^call (${first}) ${rest.map((word) => `(?=.*${word})`).join('')}`,
      ask: `^ask (${first}) on ${nodes(rest[0])}${rest[1] === undefined ? '( where)?( rank)?$' : ` .*${rest[1]}`}`,
      act: `^act ${[first, ...rest.slice(0, -1)].join(' ')} on ${nodes(rest.at(-1))}$`,
      line: [first, ...rest].join(' '),
    }[kind ?? ''];
    return pattern !== undefined && new RegExp(pattern).test(line);
  });
}

export function verdictOf({ readings }: BlindSentence, reading: Reading): Verdict {
  if (reading.kind !== 'graph') return readings.includes('decline') ? 'right' : 'declined';
  return fits(readings, lineOf(reading.graph))
    ? 'right'
    : changesSomething(reading)
      ? 'wrong action'
      : 'silently wrong';
}
