/** The result of a read-only stage as one plain sentence, and the rows behind it. Pure. */
import { entriesOf, linesOf, isWorthSaying } from '#agent/features/cluster/status/public/entries.ts';
import type { Conclusion } from '#agent/features/work/workflows/public/plans/conclusion.ts';
import { type Found, missingValuesOf, rowPasses } from '#agent/features/work/workflows/public/plans/findings.ts';
import { conditionsOf, type Graph, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { named, type Verbs } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { lacksPeers } from '#agent/features/work/queries/public/compare.ts';
import type { Question, Row } from '#agent/features/work/queries/public/question.ts';
import { cell } from '#agent/features/work/queries/public/values.ts';
import { OUTDATED } from '#agent/features/work/queries/public/watch.ts';
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import { describeNodes } from './describe.ts';
import { problemSentences } from './feature-problems.ts';
import { filterWords, measureWords, predicateOf, valueWords } from './wording.ts';

const DISK_CODES = /DISK|^STORAGE_|_DAMAGED$|^VOLUME_UNAVAILABLE$|^HEALTH_UNKNOWN$/;

export interface Details {
  readonly question: Question;
  readonly answers: Conclusion['answered'][number]['answers'];
}

export function answerOf(
  stage: Graph,
  conclusion: Conclusion,
  verbs: Verbs,
  problems: readonly ListedProblem[] = [],
  caveats: readonly string[] = [],
): string {
  const names = [...new Set(conclusion.answered.flatMap(({ answers }) => answers.map(({ name }) => name)))];
  const offline = conclusion.silent.filter(({ why }) => why === 'offline').map(({ name }) => name);
  const mute = [...conclusion.silent, ...conclusion.failed]
    .map(({ name }) => name)
    .filter((name) => !offline.includes(name));
  const clauses = [
    ...(names.length === 0 ? [] : mainClauses(stage, conclusion, names, verbs)),
    ...unknownClauses(stage, conclusion, verbs),
    ...meshClauses(stage, problems, names),
    ...(offline.length === 0 ? [] : [`${listOf(offline)} ${offline.length === 1 ? 'is' : 'are'} offline`]),
    ...(mute.length === 0 ? [] : [`${listOf(mute)} did not answer`]),
  ];
  const text = clauses.join('; ');
  // A node's name keeps its case.
  const answer = `${[...names, ...offline, ...mute].some((name) => text.startsWith(`${name} `) || text.startsWith(`${name},`)) ? text : text.charAt(0).toUpperCase() + text.slice(1)}.${coverageOf(stage, conclusion)}`;
  return [...caveats, isAboutDisks(stage) ? withDiskHealth(answer, stage, conclusion, problems) : answer].join(' ');
}

export const isAboutDisks = (stage: Graph): boolean => stepOf(stage, 'scatter')?.questions.includes('disk') === true;

/**
 * Adds the mesh's disk problems to an answer about disk usage. The disk query measures only mounted disks, so it does
 * not show a missing or failing disk.
 */
function withDiskHealth(usage: string, stage: Graph, result: Conclusion, problems: readonly ListedProblem[]): string {
  const on = stepOf(stage, 'query')?.on ?? [];
  const warnings = problems.filter(({ severity }) => severity !== 'notice');
  const ofDisks = warnings
    .filter(({ code }) => DISK_CODES.test(code))
    .filter(({ nodes }) => on.length === 0 || nodes.length === 0 || nodes.some((node) => on.includes(node)));
  const isSearch = result.found !== null || result.anomalies !== null;
  if (ofDisks.length > 0 || isSearch) return [...problemSentences(ofDisks), usage].join(' ');
  return `${usage} \`robonet status\` has ${warnings.length === 0 ? 'no' : 'other'} warnings.`;
}

/**
 * Returns a note on what the answer covers, or the empty string. Users easily mistake packages, processes and systemd
 * units for the mesh's apps and services.
 */
function coverageOf(stage: Graph, { found }: Conclusion): string {
  const updates = conditionsOf(stage).find(({ match }) => match?.['finding'] === OUTDATED);
  const mayReassure = updates !== undefined && (updates.rows === 'none' || found?.length === 0);
  if (mayReassure && stepOf(stage, 'query')?.on.length === 0 && stepOf(stage, 'act') === undefined)
    return ' These are system packages; for apps, ask "which apps have updates?".';
  const listed =
    stepOf(stage, 'scatter')?.questions.filter(
      (name) => !conditionsOf(stage).some(({ question }) => question === name),
    ) ?? [];
  const what = listed.includes('processes') ? 'processes' : listed.includes('services') ? 'systemd units' : undefined;
  return what === undefined ? '' : ` These are ${what}; \`robonet service list\` shows the mesh's apps and services.`;
}

export function scopeOf(stage: Graph): Record<'isPresence' | 'isNarrow' | 'namesProblems', boolean> {
  const asksForFailures = conditionsOf(stage).some(
    ({ question, match = {} }) => question === 'services' && match['service'] === undefined,
  );
  const isPresence = stepOf(stage, 'synthesize')?.as === 'presence';
  const isNarrow = asksForFailures || isPresence;
  return {
    isPresence,
    isNarrow,
    namesProblems: isNarrow || stepOf(stage, 'scatter')?.questions.includes('health') === true,
  };
}

/**
 * Returns a clause with the mesh's problems that the node queries do not report. "Is anything down?" and "is anything
 * failing?" also ask about apps, workflows and backups.
 */
function meshClauses(stage: Graph, problems: readonly ListedProblem[], answered: readonly string[]): readonly string[] {
  const isAboutAll = (stepOf(stage, 'query')?.on.length ?? 0) === 0;
  const { isPresence, isNarrow, namesProblems } = scopeOf(stage);
  if (!namesProblems) return [];
  const hasCauseElsewhere = ({ node, cause }: ListedProblem): boolean => (problems[cause ?? -1]?.node ?? node) !== node;
  const texts = entriesOf(problems)
    .flatMap(linesOf)
    .filter(isWorthSaying)
    .filter(({ code }) => !isNarrow || code !== 'BACKUP_MISSING')
    .filter(({ code }) => !isPresence || /^(SERVICE|WORKFLOW|BACKUP|VOLUME|POOL|PLUGIN|NAME|OBLIGATION)/.test(code))
    .filter((problem) => {
      const { nodes } = problem;
      if (nodes.length === 0) return isAboutAll;
      return (isNarrow || hasCauseElsewhere(problem)) && nodes.some((node) => answered.includes(node));
    })
    .map(({ text }) => text);
  // No count: the list is filtered.
  return texts.length === 0 ? [] : [`the mesh's problems include: ${listOf(texts, 3)}`];
}

/**
 * Returns clauses that name the values that are unknown for some nodes. A first clause names the alternatives of an
 * "or" that can be ruled out without those values.
 */
function unknownClauses(
  stage: Graph,
  { answered, found, unknown, silent, failed }: Conclusion,
  verbs: Verbs,
): readonly string[] {
  const gathered = new Map(answered.map(({ question, answers }) => [question, answers]));
  const nodes = unknown.map(({ aid, name }) => ({ name, missing: missingValuesOf(stage, gathered, aid) }));
  const { conditions = [], anyOf = [] } = stepOf(stage, 'filter') ?? {};
  const isPlainOr = nodes.length > 0 && conditions.length === 0 && stepOf(stage, 'rank') === undefined;
  const ruledOut = (isPlainOr ? anyOf : [])
    .filter(
      (one) =>
        one.on.length === 0 &&
        !one.conditions.some(({ question }) => nodes.some(({ missing }) => missing.includes(question))),
    )
    .map((one) => one.conditions.map((condition) => predicateOf(condition, verbs, false)).join(' and '));
  const subject = `no ${(found ?? []).length > 0 ? 'other ' : ''}node${silent.length + failed.length > 0 ? ' that answered' : ''}`;
  const updates = conditionsOf(stage).find(({ match }) => match?.['finding'] === OUTDATED);
  const groups = Map.groupBy(nodes, ({ missing }) => {
    const names = missing.map((question) => (question === updates?.question ? 'pending updates' : question));
    return `${listOf(names)} ${names.length > 1 || names[0]?.endsWith('s') === true ? 'are' : 'is'}`;
  });
  return [
    ...(ruledOut.length > 0 ? [`${subject} ${ruledOut.join(' or ')}`] : []),
    ...[...groups].map(([values, group]) => `${values} unknown for ${listOf(group.map(({ name }) => name))}`),
  ];
}

function mainClauses(stage: Graph, conclusion: Conclusion, names: readonly string[], verbs: Verbs): readonly string[] {
  const { anomalies, found, unknown, silent, failed } = conclusion;
  if (stepOf(stage, 'synthesize')?.as === 'presence') {
    const { needs = [], without, anyOf } = stepOf(stage, 'query') ?? {};
    const [one, several] =
      needs.length > 0 || (without ?? anyOf) !== undefined ? ['matches', 'match'] : ['is online', 'are online'];
    return [
      names.length === 1 ? `${listOf(names)} ${one}` : `${counted(names.length, 'node')} ${several}: ${listOf(names)}`,
    ];
  }
  if (anomalies !== null) {
    const odd = [...new Set(anomalies.map(({ name }) => name))];
    if (odd.length > 0 && names.length === 1)
      return [`${listOf(odd)} has ${counted(anomalies.length, 'unusual finding')}`];
    if (odd.length > 0)
      return [`${listOf(odd)} ${odd.length === 1 ? 'stands' : 'stand'} out among ${counted(names.length, 'node')}`];
    if (!lacksPeers(stepOf(stage, 'scatter')?.questions ?? [], names.length))
      return [`nothing stands out among ${counted(names.length, 'node')}`, ...versionClauses(conclusion)];
  }
  const isComplete = unknown.length + silent.length + failed.length === 0;
  const used = [...conditionsOf(stage), ...stage.filter((step) => step.kind === 'rank')].map(
    ({ question }) => question,
  );
  const shown = detailsOf(stage, conclusion, verbs).filter(
    ({ question }) => found === null || !used.includes(question.name),
  );
  const described = shown.flatMap(({ question, answers }) =>
    describeNodes(question, answers, isComplete && found === null),
  );
  if (found === null) return described;
  const decided = names.filter((name) => ![...unknown, ...silent, ...failed].some((node) => node.name === name));
  return found.length + decided.length === 0 ? [] : [matchClause(stage, conclusion, decided, verbs), ...described];
}

/** Answers "are all nodes on the same version?". */
function versionClauses({ answered }: Conclusion): readonly string[] {
  const rows =
    answered.find(({ question }) => question === 'inventory')?.answers.flatMap((answer) => answer.rows) ?? [];
  const valuesOf = (column: string): string =>
    listOf([...new Set(rows.map((row) => String(row[column] ?? 'unknown')))]);
  return rows.length === 0
    ? []
    : [`they run ${valuesOf('os')}, kernel ${valuesOf('kernel')} and agent ${valuesOf('agent')}`];
}

function matchClause(
  stage: Graph,
  { found: all, answered }: Conclusion,
  decided: readonly string[],
  verbs: Verbs,
): string {
  const found = all ?? [];
  const rank = stepOf(stage, 'rank');
  const [condition, ...others] = conditionsOf(stage);
  const rowsOf = (name: string, question: string): readonly Row[] =>
    answered.find((one) => one.question === question)?.answers.find((answer) => answer.name === name)?.rows ?? [];
  const withValues = ({ name, reasons }: Found): string => {
    const values = reasons.flatMap((reason) => {
      const test = conditionsOf(stage).find(
        ({ question, column }) => question === reason.question && column === reason.column,
      );
      if (test?.is !== 'exists') return [valueWords(reason, reason.row, verbs)];
      const isFinding =
        reason.question === 'health' ||
        reason.question === 'security' ||
        (reason.question === 'services' && test.match?.['service'] === undefined);
      return isFinding
        ? rowsOf(name, reason.question)
            .filter((row) => rowPasses(row, test))
            .map((row) => valueWords(reason, row, verbs))
        : [];
    });
    return values.length === 0 ? name : `${name} (${listOf([...new Set(values)], 3)})`;
  };
  const list = listOf(found.map(withValues));
  if (rank !== undefined && rank.of === undefined && found.length > 0)
    return `${list} ${found.length === 1 ? 'has' : 'have'} the ${rank.order === 'top' ? 'highest' : 'lowest'} ${measureWords(rank)}`;
  const [only] = decided.length === 1 ? decided : [];
  const predicate = filterWords(stage, verbs, found.length > 1) ?? 'has a value';
  if (found.length > 0)
    return only === undefined
      ? `${String(found.length)} of ${counted(decided.length, 'node')} ${predicate}: ${list}`
      : `${only} ${predicate}${list.slice(only.length)}`;
  if (only === undefined || condition === undefined || others.length > 0)
    return only === undefined ? `none of ${counted(decided.length, 'node')} ${predicate}` : `${only} does not match`;
  const values =
    condition.is === 'exists' ? [] : rowsOf(only, condition.question).map((row) => valueWords(condition, row, verbs));
  return `${only} ${predicateOf(condition, verbs, false, false)}${values.length === 0 ? '' : ` (${listOf(values, 3)})`}`;
}

/**
 * Returns the rows to show: the rows of the matching nodes, and for a query with conditions only the rows that pass a
 * condition.
 */
export function detailsOf(stage: Graph, { answered, found }: Conclusion, verbs: Verbs): readonly Details[] {
  if (stepOf(stage, 'synthesize')?.as === 'presence') return [];
  return answered.flatMap(({ question: name, answers }) => {
    const question = named(verbs.questions, name);
    const tests = conditionsOf(stage).filter((condition) => condition.question === name);
    const chosen =
      found === null ? answers : found.flatMap(({ aid }) => answers.filter((answer) => answer.aid === aid));
    const narrowed = chosen.map((answer) => ({
      ...answer,
      rows: answer.rows.filter((row) => tests.length === 0 || tests.some((test) => rowPasses(row, test))),
    }));
    return question === undefined || chosen.length === 0 ? [] : [{ question, answers: narrowed }];
  });
}

/** Returns the result of a stage as one table. Anomalies, and nodes that gave no result, come first. */
export function rowsOf(stage: Graph, conclusion: Conclusion, verbs: Verbs): readonly Row[] {
  const { anomalies, failed, silent, unknown } = conclusion;
  const notes = [...failed, ...silent, ...unknown].map(({ name, why }) => ({ node: name, note: why }));
  if (anomalies !== null && anomalies.length > 0)
    return [...anomalies.map(({ name, text }) => ({ node: name, note: text })), ...notes];
  const details = detailsOf(stage, conclusion, verbs);
  const values = details.flatMap(({ question, answers }) =>
    answers.flatMap(({ name, rows }) =>
      rows.map((row) => ({
        node: name,
        ...(details.length > 1 && { query: question.name }),
        ...Object.fromEntries(
          question.columns.map((column) => [
            column.name,
            row[column.name] == null ? 'unknown' : cell(column, row[column.name] ?? null),
          ]),
        ),
      })),
    ),
  );
  return [...notes, ...values];
}
