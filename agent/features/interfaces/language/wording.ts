/** Conditions, values and plans in plain English. Pure. */
import { capitalised } from '#core/terminal/sentence.ts';
import {
  type Condition,
  type Graph,
  stagesOf,
  stepOf,
  stepsOf,
  waitWords,
} from '#agent/features/work/workflows/public/plans/graph.ts';
import { timingWords } from '#agent/features/work/workflows/public/plans/timing.ts';
import { named, type Verbs } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import { cell } from '#agent/features/work/queries/public/values.ts';
import { counted, listOf } from '#agent/platform/contract/answers.ts';

const COMPARISONS = {
  '>': 'above',
  '>=': 'of at least',
  '<': 'below',
  '<=': 'of at most',
  '=': 'of exactly',
  exists: '',
} as const;
const MEASURES: Readonly<Record<string, string>> = {
  'disk.used': 'disk usage',
  'disk.free': 'free disk space',
  'disk.size': 'disk size',
  'memory.used': 'memory usage',
  'memory.free': 'free memory',
  'memory.size': 'memory size',
  'load.busy': 'load',
  'load.uptime': 'uptime',
  'inventory.cores': 'core count',
  'ping.time': 'latency',
  'processes.memory': 'process memory',
};
const STATES: Readonly<Record<string, string>> = { disk: 'low on disk space', memory: 'low on memory' };
const FINDINGS: Readonly<Record<string, string>> = {
  health: 'problems',
  logs: 'warnings or errors in the log',
  security: 'pending updates',
  services: 'failed services',
};

export function measureWords({ question, column }: Pick<Condition, 'question' | 'column'>): string {
  return MEASURES[`${question}.${column}`] ?? (question === column ? question : `${question} ${column}`);
}

export function valueWords(
  { question, column }: Pick<Condition, 'question' | 'column'>,
  row: Row,
  verbs: Verbs,
): string {
  return cell(named(named(verbs.questions, question)?.columns ?? [], column) ?? { unit: 'text' }, row[column] ?? null);
}

/**
 * Returns a condition as a predicate, such as "is hot" or "have no failed services". With `holds` false, returns its
 * negation.
 */
export function predicateOf(condition: Condition, verbs: Verbs, isPlural: boolean, holds = true): string {
  const { question, column, is, value, match = {}, rows } = condition;
  const isTrue = holds !== (rows === 'none');
  const be = (text: string, isSo = isTrue): string => `${isPlural ? 'are' : 'is'} ${isSo ? '' : 'not '}${text}`;
  const have = (text: string): string =>
    `${isTrue ? (isPlural ? 'have' : 'has') : `${isPlural ? 'do' : 'does'} not have`} ${text}`;
  if (is === 'exists') {
    if (match['state'] === 'running') return be(`running ${match['service'] ?? ''}`);
    if (match['service'] !== undefined) return have(`a failed ${match['service']} service`);
    if (match['port'] !== undefined) return have(`port ${match['port']} open`);
    const finding = FINDINGS[question];
    if (finding === undefined)
      return have(
        Object.entries(match)
          .map((pair) => pair.join(' '))
          .join(', ') || question,
      );
    return `${isPlural ? 'have' : 'has'} ${isTrue ? '' : 'no '}${finding}${match['program'] === undefined ? '' : ` from ${match['program']}`}`;
  }
  const opposite = { '>': '<=', '>=': '<', '<': '>=', '<=': '>', '=': '' }[is];
  const adjective = named(verbs.questions, question)?.speech?.adjectives?.find(
    (one) => one.column === column && one.value === value && (one.is === is || one.is === opposite),
  );
  if (adjective !== undefined) return be(STATES[question] ?? adjective.says[0] ?? '', isTrue === (adjective.is === is));
  return have(`${measureWords(condition)} ${COMPARISONS[is]} ${valueWords(condition, { [column]: value }, verbs)}`);
}

/** Returns a stage's whole filter in words, or undefined if the stage has no filter. */
export function filterWords(stage: Graph, verbs: Verbs, isPlural: boolean): string | undefined {
  const filter = stepOf(stage, 'filter');
  if (filter === undefined) return undefined;
  const all = (conditions: readonly Condition[]): readonly string[] =>
    conditions.map((condition) => predicateOf(condition, verbs, isPlural));
  const either = (filter.anyOf ?? []).map(({ on, conditions }) =>
    [...(on.length > 0 ? [`${isPlural ? 'are' : 'is'} named ${on.join(' or ')}`] : []), ...all(conditions)].join(
      ' and ',
    ),
  );
  return [...all(filter.conditions), ...(either.length > 0 ? [either.join(' or ')] : [])].join(' and ');
}

function actionWords(action: string, [first = '', second = '']: readonly string[]): string {
  const words: Readonly<Record<string, string>> = {
    reboot: 'reboot',
    shutdown: 'shut down',
    'restart-service': `restart ${first} on`,
    'update-packages': `update ${first || 'the packages'} on`,
    'copy-folder': `copy ${first} from ${second} to`,
    'push-file': `copy ${first} to ${second} on`,
    'fetch-file': `fetch ${first} from`,
  };
  return words[action] ?? `run ${first} on`;
}

/**
 * Returns the sentence that is read back to the user before a plan runs. `targets` holds the node names that each stage
 * selects.
 */
export function summaryOf(graph: Graph, targets: readonly (readonly string[])[], verbs: Verbs): string {
  return summaryOfParts(graph, stagePhrases(graph, targets, verbs));
}

/** Returns a phrase in lower case for each stage of a plan, such as "check the disks of nas". */
export function stagePhrases(graph: Graph, targets: readonly (readonly string[])[], verbs: Verbs): readonly string[] {
  return stagesOf(graph).map((stage, at) => {
    const names = targets[at] ?? [];
    const nodes =
      names.length === 1
        ? listOf(names)
        : names.length === 0
          ? 'no node'
          : `${counted(names.length, 'node')}: ${listOf(names, 20)}`;
    const rank = stepOf(stage, 'rank');
    const filter = filterWords(stage, verbs, false);
    const acts = stepsOf(stage, 'act').map(({ action, words }) => actionWords(action, words));
    if (acts.length === 0) return `check the ${listOf(stepOf(stage, 'scatter')?.questions ?? [])} of ${nodes}`;
    const ranked =
      rank === undefined
        ? ''
        : `the ${rank.count === 1 ? 'one' : String(rank.count)} with the ${rank.order === 'top' ? 'highest' : 'lowest'} ${measureWords(rank)} among `;
    return `${acts.join(' and then ')} ${ranked}${nodes}${filter === undefined ? '' : `, ${names.length === 1 ? 'if it' : 'each only if it'} ${filter}`}`;
  });
}

const QUESTION_WORDS = 'is are does did has have was were can what which when where who why how'.split(' ');

/** Returns one sentence with the plan's schedule, if any, followed by `parts` in order. */
export function summaryOfParts(graph: Graph, parts: readonly string[]): string {
  const schedule = stepOf(graph, 'schedule');
  const wait = stepOf(graph, 'wait');
  const when =
    schedule === undefined ? (wait === undefined ? '' : `${waitWords(wait)}, `) : `${timingWords(schedule.timing)}, `;
  const [only = '', second] = parts;
  const isAlone = when === '' && second === undefined && stepOf(graph, 'tell') === undefined;
  if (isAlone && QUESTION_WORDS.includes(only.split(' ')[0] ?? '')) return `${capitalised(only)}?`;
  const steps = parts.map((part) =>
    /^[A-Z].*\.$/.test(part) ? part.charAt(0).toLowerCase() + part.slice(1, -1) : part,
  );
  return sentenceOf(`${when}${steps.join('; then ')}${stepOf(graph, 'tell') === undefined ? '' : ', and notify you'}`);
}

export function sentenceOf(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
