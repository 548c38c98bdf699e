/** What nodes answered to one query, as clauses of a sentence. Pure. */
import { rankRows } from '#agent/features/work/workflows/public/plans/findings.ts';
import { named } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { Question, Row } from '#agent/features/work/queries/public/question.ts';
import { cell } from '#agent/features/work/queries/public/values.ts';
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import { measureWords } from './wording.ts';

interface NodeRows {
  readonly name: string;
  readonly rows: readonly Row[];
}

/** With more nodes than this, a measure is given as a range. */
const EACH_MAX = 2;

type Describer = (rows: readonly Row[], value: (row: Row | undefined, column: string) => string) => string;

const column = (rows: readonly Row[], name: string): readonly string[] => [
  ...new Set(rows.map((row) => String(row[name]))),
];

/**
 * For each query, a function that describes a node's rows. Its text completes a sentence that begins with the node's
 * name.
 */
const DESCRIBERS: Readonly<Record<string, Describer>> = {
  inventory: ([row], value) =>
    `is a ${value(row, 'model')} with ${value(row, 'cores')} cores and ${value(row, 'memory')} of memory, running ${value(row, 'os')} with kernel ${value(row, 'kernel')} and agent ${value(row, 'agent')}`,
  temperature: ([row], value) => `is at ${value(row, 'temperature')}`,
  disk: (rows, value) => {
    const [row] = rankRows(rows, { column: 'used', order: 'top', count: 1 });
    return `has ${value(row, 'free')} of disk space free${rows.length > 1 ? ` on ${value(row, 'mount')}` : ''} (${value(row, 'used')} used)`;
  },
  memory: ([row], value) =>
    `has ${value(row, 'free')} of ${value(row, 'size')} memory free (${value(row, 'used')} used)`,
  load: ([row], value) =>
    `has been up for ${value(row, 'uptime')}, with ${row?.['busy'] == null ? 'an unknown load' : `a load of ${value(row, 'busy')}`}${row?.['cpu'] == null ? '' : ` and CPU use of ${value(row, 'cpu')}`}`,
  processes: (rows, value) =>
    `gives the most memory to ${listOf(rows.slice(0, 3).map((row) => `${value(row, 'program')} (${value(row, 'memory')})`))}`,
  ping: (rows, value) =>
    `reaches ${
      listOf(
        rows.map((row) =>
          row['time'] === null ? `not ${value(row, 'to')}` : `${value(row, 'to')} in ${value(row, 'time')}`,
        ),
        3,
      ) || 'no other node'
    }`,
  security: (rows) => {
    const suspicious = rows.filter(({ reason }) => reason != null);
    const kinds = suspicious.length === 0 ? '' : `: ${listOf(column(suspicious, 'finding'), 3)}`;
    return `has ${counted(rows.length, 'security finding')} (${String(suspicious.length)} suspicious${kinds})`;
  },
  ports: (rows) =>
    `has ${
      listOf(
        column(
          rows.filter(({ state }) => String(state).startsWith('open')),
          'port',
        ),
        6,
      ) || 'no port'
    } open`,
  logs: (rows) =>
    `has logged ${counted(rows.length, 'different warning')} in the last hour${rows.length === 0 ? '' : `, from ${listOf(column(rows, 'program'), 3)}`}`,
  services: (rows) => {
    const failed = column(
      rows.filter(({ state }) => state === 'failed'),
      'service',
    );
    return `runs ${counted(rows.length - failed.length, 'service')}, and ${listOf(failed, 3) || 'none'} ${failed.length > 1 ? 'have' : 'has'} failed`;
  },
  addresses: (rows) => (rows.length === 0 ? 'has no address' : `has the address ${String(rows[0]?.['address'])}`),
};

/**
 * Returns clauses that describe the nodes' results for one query. `isAll` is true if `nodes` holds every node that was
 * queried.
 */
export function describeNodes(question: Question, nodes: readonly NodeRows[], isAll: boolean): readonly string[] {
  if (question.name === 'health') return describeHealth(nodes, isAll);
  const numeric = question.columns.filter(({ unit }) => unit !== 'text');
  const measure = named(numeric, question.speech === undefined ? numeric[0]?.name : question.speech.measure);
  const isUnknown = ({ rows }: NodeRows): boolean =>
    rows.length > 0
      ? rows.every((row) => Object.values(row).every((one) => one === null))
      : measure !== undefined && question.name !== 'ping';
  const known = nodes.filter((node) => !isUnknown(node));
  const unknown = nodes.filter(isUnknown);
  const value = (row: Row | undefined, name: string): string =>
    row?.[name] == null ? 'unknown' : cell(named(question.columns, name) ?? { unit: 'text' }, row[name]);
  const describe =
    DESCRIBERS[question.name] ??
    (([row]): string => `reports ${listOf(question.columns.map(({ name }) => `${name} ${value(row, name)}`))}`);
  const missing =
    unknown.length === 0
      ? []
      : [
          `the ${question.name} of ${listOf(unknown.map(({ name }) => name))} ${question.name.endsWith('s') ? 'are' : 'is'} unknown`,
        ];
  if (known.length <= (measure === undefined && question.name !== 'inventory' ? 2 * EACH_MAX : EACH_MAX))
    return [...known.map(({ name, rows }) => `${name} ${describe(rows, value)}`), ...missing];
  const values = known.flatMap(({ name, rows }) =>
    rankRows(rows, { column: measure?.name ?? '', order: 'top', count: 1 }).map((row) => ({ ...row, node: name })),
  );
  const ranked = rankRows(values, { column: measure?.name ?? '', order: 'bottom', count: Infinity });
  const low = ranked[0];
  const high = ranked.at(-1);
  if (question.name === 'inventory') return [describeVersions(known), ...missing];
  if (measure === undefined || low === undefined) {
    const first = known.slice(0, EACH_MAX).map(({ name, rows }) => `${name} ${describe(rows, value)}`);
    return [...first, `the details have ${counted(known.length - EACH_MAX, 'more node')}`, ...missing];
  }
  const range = (name: string, from: Row | undefined, to: Row | undefined): string => {
    const words = measureWords({ question: question.name, column: name });
    return value(from, name) === value(to, name)
      ? `${words} is ${value(from, name)} on ${counted(known.length, 'node')}`
      : `${words} ranges from ${value(from, name)} on ${String(from?.['node'])} to ${value(to, name)} on ${String(to?.['node'])}`;
  };
  const uptimes = rankRows(values, { column: 'uptime', order: 'bottom', count: Infinity });
  return [
    range(measure.name, low, high),
    ...(uptimes.length === 0 ? [] : [range('uptime', uptimes[0], uptimes.at(-1))]),
    ...missing,
  ];
}

function describeVersions(nodes: readonly NodeRows[]): string {
  const valuesOf = (name: string): string =>
    listOf([...new Set(nodes.map(({ rows }) => String(rows[0]?.[name] ?? 'unknown')))], 3);
  return `${counted(nodes.length, 'node')} (${valuesOf('model')}) run ${valuesOf('os')}, with kernel ${valuesOf('kernel')} and agent ${valuesOf('agent')}`;
}

function describeHealth(nodes: readonly NodeRows[], isAll: boolean): readonly string[] {
  const well = nodes.filter(({ rows }) => rows.length === 0);
  const unwell = nodes.filter(({ rows }) => rows.length > 0);
  const problems = listOf(unwell.map(({ name, rows }) => `${name} (${column(rows, 'condition').join(', ')})`));
  return [
    ...(unwell.length === 0 ? [] : [`${problems} ${unwell.length === 1 ? 'has a problem' : 'have problems'}`]),
    ...(well.length === 0
      ? []
      : [
          well.length === 1
            ? `${well[0]?.name ?? ''} is healthy`
            : `${isAll && unwell.length === 0 ? 'all ' : ''}${counted(well.length, 'node')} are healthy`,
        ]),
  ];
}
