/** Says for each problem what has stopped, whether the data is safe, and what to do. A cause speaks for its consequences. Pure. */
import type { Located } from '#agent/features/cluster/status/public/verdict.ts';
import type { Plain, Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { dataSafetyOf, type Knowledge, withoutDoubtfulAssurances } from './data-safety.ts';
import { appsOf, fill, listOf, sentencesOf } from './sentences.ts';

interface Explanation {
  readonly plain: Plain;
  readonly effects: string | undefined;
}

type Effect = readonly [template: string, applies: (problem: Problem) => boolean];

/**
 * The effects that a problem can have on apps, worst first. An app is named only with the first effect that applies to
 * it.
 */
const APP_EFFECTS: readonly Effect[] = [
  ['{apps} {is|are} down', ({ isOutage }) => isOutage === true],
  ['{apps} {is|are} out of reach', ({ isUnreachable }) => isUnreachable === true],
  ['{apps} cannot save data', ({ code }) => code === 'VOLUME_UNAVAILABLE'],
  ['{apps} {is|are} not working properly', ({ explains = [], service }) => explains.includes(fact('serving', service))],
  ['{apps} moved to another node', ({ code }) => code === 'VOLUME_CHANGES_LOST'],
];

/** The effects that are mentioned only if no app is affected. */
const OTHER_EFFECTS: readonly Effect[] = [
  ['nothing can be changed', ({ explains = [] }) => explains.includes(fact('quorum'))],
  ['a backup does not run', ({ code }) => code === 'BACKUP_FAILED' || code === 'BACKUP_OVERDUE'],
];

/**
 * Returns the key by which causes are grouped. As in `entriesOf`, causes with the same code and wording share an entry,
 * and so its sentences.
 */
const entryOf = ({ problem: { code, summary, severity, text } }: Located): string =>
  `${code} ${summary ?? `${severity} ${text}`}`;

const isFailover = ({ problem }: Located): boolean => problem.code === 'VOLUME_CHANGES_LOST';
const isCause = ({ causes = [] }: Located): boolean => causes.length === 0;

export function withPlainWords(reported: readonly Located[], knowledge: Knowledge): readonly Located[] {
  const problems = withoutDoubtfulAssurances(reported);
  const families = Map.groupBy(problems, (each) => entryOf(each.causes?.at(-1) ?? each));
  const ofEntries = new Map<string, Explanation>();
  return problems.map((each) => {
    if (!isCause(each)) return { ...each, ...explain(each, [each], [], knowledge) };
    const entry = entryOf(each);
    const family = families.get(entry) ?? [];
    const explanation =
      ofEntries.get(entry) ??
      explain(
        each,
        family.filter(isCause),
        family.filter((other) => !isCause(other)),
        knowledge,
      );
    ofEntries.set(entry, explanation);
    return { ...each, ...explanation };
  });
}

function explain(
  first: Located,
  causes: readonly Located[],
  consequences: readonly Located[],
  knowledge: Knowledge,
): Explanation {
  const { headline, step } = sentencesOf(first, causes, knowledge.self);
  const family = [...causes, ...consequences];
  const down = appsOf(family.filter(({ problem }) => problem.isOutage === true));
  const effects = effectsOf(causes, consequences, headline).join(', and ') || undefined;
  const plain = {
    headline: effects === undefined ? `${headline}.` : `${headline}, so ${effects}.`,
    data: dataSafetyOf(family, down, knowledge),
    step: step === null ? null : step + alternativeOf(first, consequences),
  };
  return { plain, effects };
}

function effectsOf(causes: readonly Located[], consequences: readonly Located[], headline: string): readonly string[] {
  // The headline of a cause names its own apps, unless it is about their disk.
  const subjects = appsOf(causes.filter(({ problem }) => problem.code !== 'VOLUME_UNAVAILABLE'));
  const said = new Set<string>();
  const ofApps = APP_EFFECTS.flatMap(([template, applies]) => {
    const matching = [...causes, ...consequences].filter(({ problem }) => applies(problem));
    const news = matching.filter(
      ({ problem }) => problem.isOutage === true || !subjects.includes(problem.service ?? ''),
    );
    const apps = appsOf(news).filter((app) => !said.has(app));
    for (const app of apps) said.add(app);
    const isSubject = subjects.length > 0 && headline.startsWith(`${listOf(apps)} `);
    const effect = fill(template, { apps });
    if (effect === null) return [];
    return isSubject ? effect.replace(listOf(apps), apps.length > 1 ? 'they' : 'it') : effect;
  });
  const devices = consequences.flatMap(({ node, problem }) =>
    problem.code === 'NODE_DOWN' && problem.isUnreachable === true ? (node?.name ?? []) : [],
  );
  const ofDevices = fill('{devices} cannot be reached through it', { devices }) ?? [];
  const named = [ofDevices, ofApps].flat();
  if (named.length > 0) return named;
  return OTHER_EFFECTS.flatMap(([text, applies]) =>
    consequences.some(({ problem }) => applies(problem)) ? [text] : [],
  );
}

/** What to do if an offline node does not return. */
function alternativeOf({ problem: { code, remedies = [] } }: Located, consequences: readonly Located[]): string {
  if (code !== 'NODE_DOWN' && code !== 'ISOLATED') return '';
  const offers = consequences.filter(
    ({ problem }) => problem.code !== 'NODE_DOWN' && problem.remedies?.some(({ assumesOff }) => assumesOff.length > 0),
  );
  if (offers.length === 0) {
    const removal = remedies.some(({ method }) => method === 'forget') ? ' Remove it only if it is gone for good.' : '';
    return consequences.some(isFailover) ? `${removal} Dismiss the lost changes if you can do without them.` : removal;
  }
  if (code === 'ISOLATED') return ' If they are gone for good, unplug them and go on without them.';
  const needsBackup = offers.every(({ problem }) => problem.spare?.kind === 'backup');
  return ` If it stays offline, unplug it and ${needsBackup ? 'restore the backup' : 'go on without it'}.`;
}
