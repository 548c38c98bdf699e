/** What a cause and its consequences mean for the owner's data. It reassures only if all of them do. Pure. */
import type { Located } from '#agent/features/cluster/status/public/verdict.ts';
import { describeDataAge } from '#agent/features/cluster/status/public/data-age.ts';
import { appsOf, distinct, listOf, sentencesOf } from './sentences.ts';
import { UNAFFECTED, UNKNOWN } from './wording.ts';

/** The codes of problems that report lost data. Their statements are always included. */
const LOSS_CODES = ['VOLUME_CHANGES_LOST', 'VOLUME_DAMAGED', 'SERVICE_DATA_LEFT', 'DATA_DISK_LOSS', 'STATE_LOST'];

export interface Knowledge {
  /** The name of the node that reports the status. */
  readonly self: string;
  /** By identity, for the offline members whose holdings were read: the data that may exist nowhere else. */
  readonly onlyCopies: ReadonlyMap<string, OnlyCopies>;
}

export interface OnlyCopies {
  readonly volumes: readonly string[];
  /** The names of other data, such as host folders and stored files, of which no standby has a copy. */
  readonly others: readonly string[];
}

/**
 * Returns the sentences on whether the owner's data is safe. `family` holds a cause, followed by its consequences.
 * `down` are the apps that the headline reports as down.
 */
export function dataSafetyOf(family: readonly Located[], down: readonly string[], knowledge: Knowledge): string {
  const statementsOf = (problems: readonly Located[]): readonly string[] =>
    [
      ...Map.groupBy(problems, ({ problem }) => `${problem.code} ${problem.severity} ${problem.plain?.data}`).values(),
    ].flatMap((alike) => (alike[0] === undefined ? [] : sentencesOf(alike[0], alike, knowledge.self).data));
  const compared = family.filter(({ problem }) => problem.spare !== undefined);
  const offline = family.filter(({ problem }) => problem.code === 'NODE_DOWN');
  const others = statementsOf(family.filter((each) => !offline.includes(each)));
  // Beside sentences about other apps, "its data" would be ambiguous.
  const specific = [...sparesOf(compared, family.some(isLoss) ? [] : down), ...statementsOf(family.filter(isLoss))];
  const ofBackups = statementsOf(family.filter(({ problem }) => problem.code === 'BACKUP_UNREACHABLE'));
  const risks = others.filter((statement) => ![UNAFFECTED, UNKNOWN, ...ofBackups].includes(statement));
  const isCovered = offline.length > 0 && specific.length > 0;
  const statements = distinct([
    ...(isCovered ? [] : risks.slice(0, 1)),
    ...specific,
    ...outOfReach(offline, appsOf(compared), knowledge),
  ]);
  const nothingOnlyThere = offline.length > 0 ? [`No data is known to exist only on ${nodesOf(offline)}.`] : [];
  const sentences = distinct([...(statements.length > 0 ? statements : nothingOnlyThere), ...ofBackups]);
  if (sentences.length > 0) return sentences.join(' ');
  return others.includes(UNKNOWN) ? UNKNOWN : UNAFFECTED;
}

/**
 * Removes the statement that data is safe from a release that was undone, while any loss is reported. An app may have
 * failed over because the release did not start.
 */
export function withoutDoubtfulAssurances(problems: readonly Located[]): readonly Located[] {
  if (!problems.some(isLoss)) return problems;
  return problems.map((each) => {
    const { problem } = each;
    if (problem.code !== 'UPDATE_STOPPED') return each;
    return { ...each, problem: { ...problem, plain: { ...problem.plain, data: UNKNOWN } } };
  });
}

function isLoss({ problem: { code, severity } }: Located): boolean {
  return LOSS_CODES.includes(code) || (code === 'OBJECT_REDUNDANCY' && severity === 'critical');
}

const nodesOf = (problems: readonly Located[]): string => listOf(problems.flatMap(({ node }) => node?.name ?? []));

/**
 * Returns a sentence on the data that may exist only on the offline nodes, if any. `compared` are the apps whose
 * volumes have a sentence of their own.
 */
function outOfReach(
  offline: readonly Located[],
  compared: readonly string[],
  { onlyCopies }: Knowledge,
): readonly string[] {
  const known = offline.flatMap(({ node }) => onlyCopies.get(node?.aid ?? '') ?? []);
  if (known.length < offline.length) return [`Any data that is only on ${nodesOf(offline)} is out of reach.`];
  const namesOn = ({ node }: Located): readonly string[] => {
    const { volumes = [], others = [] } = onlyCopies.get(node?.aid ?? '') ?? {};
    return [...volumes.filter((name) => !compared.includes(name)), ...others];
  };
  const holders = offline.filter((each) => namesOn(each).length > 0);
  const names = distinct(holders.flatMap(namesOn));
  return names.length === 0 ? [] : [`Some data of ${listOf(names)} may be only on ${nodesOf(holders)}.`];
}

/**
 * Returns sentences on where else the apps' data exists. Apps whose copies are on one node share a sentence, with the
 * age of the oldest copy.
 */
function sparesOf(compared: readonly Located[], down: readonly string[]): readonly string[] {
  const groups = Map.groupBy(compared, ({ problem: { spare } }) =>
    spare?.kind === 'copy' ? `on ${spare.node}` : spare?.kind,
  );
  return [...groups.values()].map((group) => {
    const apps = appsOf(group);
    const isNamed = apps.length === down.length && apps.every((app) => down.includes(app));
    const pronoun = apps.length === 1 ? 'its' : 'their';
    const data = isNamed ? `${pronoun} data` : `the data of ${listOf(apps)}`;
    const copies = group.flatMap(({ problem: { spare } }) => (spare?.kind === 'copy' ? [spare] : []));
    if (copies[0] === undefined) {
      const backup = group[0]?.problem.spare?.kind === 'backup' ? 'but there is a backup' : 'and no backup is known';
      return `No other node can supply ${data} now, ${backup}.`;
    }
    const behindMs = Math.max(...copies.map((copy) => copy.behindMs ?? Infinity));
    const oldestAt = Math.min(...copies.map(({ at }) => at));
    const sentence = `${copies[0].node} has ${data} from ${describeDataAge(oldestAt, behindMs)}.`;
    const isIncomplete = copies.some((copy) => copy.isIncomplete === true);
    return isIncomplete
      ? `${sentence} That copy may lack the last saved changes, so it is not used by itself.`
      : sentence;
  });
}
