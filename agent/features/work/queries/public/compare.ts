/**
 * Compares the answers of many nodes: groups equal ones and finds outliers. Pure. Only values that should be alike are compared, such as how full a disk is but
 * not its size.
 */
import { type Column, type Question, RISKS, type Row, type Unit, type Value } from './question.ts';
import { questionOf } from './registry.ts';
import { wordingOf } from './wording.ts';

/** What one node answered. */
export interface Answered {
  readonly name: string;
  readonly rows: readonly Row[];
}

/** Nodes with the same answer. */
export interface Group {
  readonly names: readonly string[];
  readonly rows: readonly Row[];
}

/** One way in which a node differs from the others, or is suspicious. */
export interface Anomaly {
  readonly name: string;
  /** Describes the value on this node and on the other nodes. */
  readonly text: string;
}

/** Groups equal answers: the largest group first, then by name. Source columns are merged, not compared. For log messages, each message forms a group. */
export function groupsOf(question: Question, answers: readonly Answered[]): readonly Group[] {
  if (question.columns.some(({ isSentence }) => isSentence === true)) return groupMessages(question, answers);
  const sources = question.columns.filter(({ isSource }) => isSource === true).map(({ name }) => name);
  const without = (row: Row): Row =>
    Object.fromEntries(Object.entries(row).filter(([name]) => !sources.includes(name)));
  const groups = new Map<string, { readonly names: string[]; readonly alike: (readonly Row[])[] }>();
  for (const { name, rows } of [...answers].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const key = JSON.stringify(rows.map(without));
    const group = groups.get(key) ?? { names: [], alike: [] };
    groups.set(key, group);
    group.names.push(name);
    group.alike.push(rows);
  }
  const sourcesOf = (alike: readonly (readonly Row[])[], at: number, source: string): Value => {
    const from = new Set(alike.flatMap((rows) => rows[at]?.[source] ?? []));
    return from.size === 0 ? null : [...from].join(', ');
  };
  return [...groups.values()]
    .sort((a, b) => b.names.length - a.names.length)
    .map(({ names, alike }) => ({
      names,
      rows: (alike[0] ?? []).map((row, at) => ({
        ...row,
        ...Object.fromEntries(sources.map((source) => [source, sourcesOf(alike, at, source)])),
      })),
    }));
}

/**
 * Groups log messages by their normalized text, each with its total count and latest time. Nodes without messages come
 * last.
 */
function groupMessages({ columns }: Question, answers: readonly Answered[]): readonly Group[] {
  const texts = columns.filter(({ unit }) => unit === 'text');
  const sayings = new Map<string, { readonly names: string[]; row: Row }>();
  for (const { name, rows } of [...answers].sort((a, b) => (a.name < b.name ? -1 : 1)))
    for (const row of rows) {
      const key = wordingOf(texts.map((column) => String(row[column.name])).join('\n'));
      const saying = sayings.get(key) ?? { names: [], row: {} };
      sayings.set(key, saying);
      if (saying.names.at(-1) !== name) saying.names.push(name);
      saying.row = together(columns, saying.row, row);
    }
  const rankOf = ({ row }: { readonly row: Row }): number => {
    const column = columns.find(({ order }) => order !== undefined);
    const rank = column?.order?.indexOf(String(row[column.name])) ?? 0;
    return rank < 0 ? Number.POSITIVE_INFINITY : rank;
  };
  const said = [...sayings.values()].sort((a, b) =>
    rankOf(a) === rankOf(b) ? b.names.length - a.names.length : rankOf(a) - rankOf(b),
  );
  const silent = answers.filter(({ rows }) => rows.length === 0).map(({ name }) => name);
  return [
    ...said.map(({ names, row }) => ({ names, rows: [row] })),
    ...(silent.length === 0 ? [] : [{ names: silent.sort(), rows: [] }]),
  ];
}

/** Merges two rows of the same message: adds the counts and takes the other values from the newer row. */
function together(columns: readonly Column[], one: Row, other: Row): Row {
  const age = columns.find(({ unit }) => unit === 'seconds')?.name ?? '';
  const younger = Number(one[age] ?? Number.POSITIVE_INFINITY) <= Number(other[age]) ? one : other;
  const counts = columns
    .filter(({ unit }) => unit === 'count')
    .map(({ name }) => [name, Number(one[name] ?? 0) + Number(other[name] ?? 0)] as const);
  return { ...younger, ...Object.fromEntries(counts) };
}

/** The fewest nodes that can be compared: with two, neither is the outlier. */
export const COMPARED_MIN = 3;
/**
 * The smallest difference from the usual value that is an anomaly, by unit. It must reach both the absolute amount
 * `least` and the `share` of the usual value.
 */
const ANOMALY_THRESHOLDS: Readonly<Partial<Record<Unit, { readonly least: number; readonly share: number }>>> = {
  percent: { least: 25, share: 0 },
  celsius: { least: 12, share: 0 },
  ms: { least: 20, share: 2 },
  count: { least: 5, share: 1 },
};

/** The anomalies of each node, sorted by name. Includes values that are suspicious in themselves, unless nearly all nodes have them. */
export function anomaliesOf(question: Question, answers: readonly Answered[]): readonly Anomaly[] {
  return question.isJudged === true ? rankedAnomalies(question, answers) : outliersOf(question, answers);
}

function outliersOf(question: Question, answers: readonly Answered[]): readonly Anomaly[] {
  const subjects = question.columns.filter(({ isSubject }) => isSubject === true);
  const spoken = (row: Row): string => subjects.map((column) => String(row[column.name] ?? '')).join(' ');
  // For log messages, only a message that other nodes lack is an anomaly.
  const isSpeech = subjects.some(({ isSentence }) => isSentence === true);
  const things = new Map<string, Map<string, Row>>();
  for (const { name, rows } of answers)
    for (const row of rows) {
      const key = isSpeech ? wordingOf(spoken(row)) : spoken(row);
      const holders = things.get(key) ?? new Map<string, Row>();
      things.set(key, holders.set(name, row));
    }
  const measured = question.columns.filter(({ isSubject, isSource }) => isSubject !== true && isSource !== true);
  const found = [...things].flatMap(([thing, holders]) => {
    const odd = measured.flatMap((column) => oddByItself(thing, column, holders, answers.length));
    if (answers.length < COMPARED_MIN) return odd;
    // A suspicious value is not reported again for being unique.
    const present = subjects.length === 0 ? [] : presence(holders, answers.length, spoken);
    const absent = subjects.length === 0 || isSpeech ? [] : absence(thing, holders, answers);
    const compared = [...present, ...absent, ...measured.flatMap((column) => oddValues(thing, column, holders))];
    return [...odd, ...compared.filter(({ name }) => !odd.some((one) => one.name === name))];
  });
  return found.sort((a, b) => (a.name === b.name ? (a.text < b.text ? -1 : 1) : a.name < b.name ? -1 : 1));
}

/**
 * Returns the anomalies of a query whose nodes judge their own rows: first the suspicious rows, highest risk first,
 * then those in which a node only differs from its peers.
 */
function rankedAnomalies(question: Question, answers: readonly Answered[]): readonly Anomaly[] {
  const subjects = question.columns.filter(({ isSubject }) => isSubject === true);
  const subjectOf = (row: Row): string => subjects.map(({ name }) => String(row[name])).join(' ');
  const all = answers.flatMap(({ name, rows }) => rows.map((row) => ({ name, row, subject: subjectOf(row) })));
  const holders = Map.groupBy(all, ({ subject }) => subject);
  const judged = RISKS.flatMap((risk) =>
    all
      .filter(({ row }) => row['risk'] === risk && row['reason'] != null)
      .map(({ name, row, subject }) => ({ name, text: `${risk} risk: ${subject}: ${String(row['reason'])}` })),
  );
  const isUnjudged = (row: Row): boolean =>
    holders.get(subjectOf(row))?.every((one) => one.row['risk'] == null) === true;
  const rest = answers.map(({ name, rows }) => ({ name, rows: rows.filter(isUnjudged) }));
  return [...judged, ...outliersOf(question, rest)];
}

/**
 * Returns whether `count` nodes are too few to find anomalies in these queries, because a query needs a comparison with
 * peers.
 */
export function lacksPeers(questions: readonly string[], count: number): boolean {
  return count < COMPARED_MIN && !questions.every((name) => questionOf(name)?.isJudged === true);
}

function oddByItself(
  thing: string,
  { name: column, odd }: Column,
  holders: ReadonlyMap<string, Row>,
  all: number,
): readonly Anomaly[] {
  return Object.entries(odd ?? {}).flatMap(([value, means]) => {
    const names = [...holders].flatMap(([name, row]) => (row[column] === value ? [name] : []));
    const isUsual = all >= COMPARED_MIN && all - names.length <= Math.floor(all / 5);
    return isUsual ? [] : names.map((name) => ({ name, text: `${thing}: ${means}` }));
  });
}

/** Returns whether `count` nodes are a small minority of `all`: one node, or up to a fifth. */
function areFew(count: number, all: number): boolean {
  return count > 0 && count <= Math.max(1, Math.floor(all / 5));
}

function presence(holders: ReadonlyMap<string, Row>, all: number, spoken: (row: Row) => string): readonly Anomaly[] {
  if (!areFew(holders.size, all)) return [];
  return [...holders].map(([name, row]) => ({
    name,
    text: `${spoken(row)}: ${String(all - holders.size)} others have none`,
  }));
}

function absence(thing: string, holders: ReadonlyMap<string, Row>, answers: readonly Answered[]): readonly Anomaly[] {
  const without = answers.filter(({ name }) => !holders.has(name));
  if (areFew(holders.size, answers.length) || !areFew(without.length, answers.length)) return [];
  return without.map(({ name }) => ({ name, text: `no ${thing}: ${String(holders.size)} others have one` }));
}

function oddValues(thing: string, column: Column, holders: ReadonlyMap<string, Row>): readonly Anomaly[] {
  const values = [...holders].flatMap(([name, row]) =>
    row[column.name] == null ? [] : [{ name, value: row[column.name] ?? '' }],
  );
  if (values.length < COMPARED_MIN) return [];
  const what = thing === '' ? column.name : `${thing}, ${column.name}`;
  if (column.unit === 'text') return oddTexts(what, values);
  const threshold = ANOMALY_THRESHOLDS[column.unit];
  if (threshold === undefined) return [];
  const numbers = values.map(({ value }) => Number(value));
  const usual = median(numbers);
  const spread = median(numbers.map((number) => Math.abs(number - usual)));
  const far = Math.max(threshold.least, threshold.share * Math.abs(usual), 4 * spread);
  return values
    .filter(({ value }) => Math.abs(Number(value) - usual) >= far)
    .map(({ name, value }) => ({
      name,
      text: `${what} ${shown(value, column.unit)}: usual is ${shown(usual, column.unit)}`,
    }));
}

function oddTexts(
  what: string,
  values: readonly { readonly name: string; readonly value: Value }[],
): readonly Anomaly[] {
  const counts = new Map<Value, number>();
  for (const { value } of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const [[usual, count] = ['', 0]] = [...counts].sort((a, b) => b[1] - a[1]);
  if (!areFew(values.length - count, values.length)) return [];
  return values
    .filter(({ value }) => value !== usual)
    .map(({ name, value }) => ({
      name,
      text: `${what} ${shown(value, 'text')}: ${String(count)} others have ${shown(usual, 'text')}`,
    }));
}

function median(numbers: readonly number[]): number {
  const sorted = [...numbers].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? 0;
}

const SIGNS: Readonly<Partial<Record<Unit, string>>> = { percent: ' %', celsius: ' °C', ms: ' ms' };

function shown(value: Value, unit: Unit): string {
  return `${String(value)}${SIGNS[unit] ?? ''}`;
}
