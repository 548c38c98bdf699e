/** When each app was last backed up and last restored in a drill, and what a restore has left out. Pure. */
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import type { OverviewItem, Problem } from '#agent/platform/feature.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { DAY, type Millis } from '#core/time/time.ts';
import type { AppBackup, Destination, Drill, LastRestore } from '../model/schemas.ts';
import { NODE_GONE } from '../model/keys.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { dateOfRun } from '../model/newest-copy.ts';
import { ageOf, labelOf, lastGoodText } from './report.ts';
import { SERVICE } from '../state/manifest.ts';
import { isNodeSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

const NAMES_SHOWN = 5;
/** How long a backup without a schedule counts as current. A schedule that stops working is reported separately. */
const MANUAL_BACKUP_MS = 35 * DAY;

/** The data that no backup contains, whatever features are in use. */
export const ALWAYS_OMITTED = 'logs, metrics, histories, node identities, approval policies and links to other meshes';

/** Whether the backup's disk has left the mesh with its node, so that no node can restore from it. */
export const hasLeftMesh = ({ schedule, path }: Destination): boolean =>
  schedule?.ended === NODE_GONE && !isRemoteAddress(path, true);

export function isCurrent(backup: Destination, now: Millis): boolean {
  const { schedule, lastGood } = backup;
  if (lastGood === null || hasLeftMesh(backup)) return false;
  const isScheduled = schedule !== null && schedule.ended == null;
  return isScheduled || now - lastGood.at <= MANUAL_BACKUP_MS;
}

/** Returns the backups whose last good run contains the app, newest first. */
function backupsOf(name: string, backups: readonly Destination[]): readonly Destination[] {
  return backups
    .filter(({ lastGood }) => lastGood?.apps?.includes(serviceOfSet(name)) === true)
    .sort((a, b) => (b.lastGood?.at ?? 0) - (a.lastGood?.at ?? 0));
}

/**
 * Returns advice on restoring an app's lost or damaged data, or undefined if no backup has the app. `offline` lists the
 * names of the offline nodes.
 */
export function restoreAdviceFor(
  name: string,
  state: 'lost' | 'damaged',
  backups: readonly Destination[],
  now: Millis,
  offline: readonly string[] = [],
): Advice | undefined {
  const [newest] = backupsOf(name, backups);
  if (newest === undefined) return undefined;
  if (offline.includes(newest.host))
    return { next: `bring ${newest.host} online, after which its backup can be restored` };
  const words = `backup restore --from ${quoteWord(newest.path)} ${state === 'lost' && !isNodeSet(name) ? '' : '--volume '}${name}`;
  const restore = remedy('discards', words, ['backups.restore-app', { name }], { role: 'admin-key' });
  return advise`restore its backup (${lastGoodText(newest, now)}) with ${restore}`;
}

/**
 * Returns the summary of an app's backups. A backup that has the whole app is preferred to a somewhat newer backup that
 * has only a part.
 */
export function appBackupOf(
  { name, hasData }: Pick<AppBackup, 'name' | 'hasData'>,
  backups: readonly Destination[],
  drill: Drill | undefined,
): AppBackup {
  const all = backupsOf(name, backups);
  const holding = all.filter((backup) => !hasLeftMesh(backup));
  const [departed] = all.slice(0, 1).filter(hasLeftMesh);
  const latestAt = holding[0]?.lastGood?.at ?? 0;
  const newest =
    holding.find((each) => isCurrent(each, latestAt) && each.lastGood?.partialApps?.includes(name) !== true) ??
    holding[0];
  const reaches = holding
    .flatMap(({ lastGood }) => Object.entries(lastGood?.reach ?? {}))
    .flatMap(([app, at]) => (app === name ? [at] : []));
  return {
    name,
    hasData,
    backedUpAt: newest?.lastGood == null ? null : dateOfRun(newest.lastGood),
    since: reaches.length === 0 ? null : Math.min(...reaches),
    target: newest?.path ?? null,
    isPartial: newest?.lastGood?.partialApps?.includes(name) === true,
    drill: drill ?? null,
    ...(departed?.lastGood != null && {
      departed: { target: departed.path, backedUpAt: dateOfRun(departed.lastGood) },
    }),
  };
}

/** Replaces the overview of backups on a node that cannot decrypt their records. */
export const UNKNOWN_COVERAGE: OverviewItem = {
  name: 'backupsUnknown',
  value: 1,
  text: 'this node cannot read the records of backups',
};

export function coverageOf(apps: readonly AppBackup[], backups: readonly Destination[], now: Millis): OverviewItem[] {
  const ago = (at: Millis): string =>
    ageOf(at, now) === Infinity ? 'in the future' : `${formatDuration(ageOf(at, now))} ago`;
  const describe = ({ name, backedUpAt, isPartial, drill }: AppBackup): string[] => {
    const drilled =
      drill === null ? 'never restored in a drill' : `${drill.ok ? 'restored in' : 'FAILED'} a drill ${ago(drill.at)}`;
    return backedUpAt === null
      ? []
      : [`${name}: ${isPartial ? 'partly ' : ''}backed up ${ago(backedUpAt)}, ${drilled}`];
  };
  const without = apps.filter(({ hasData, backedUpAt }) => hasData && backedUpAt === null);
  const lists = backups.flatMap(({ lastGood }) => (lastGood?.omitted === undefined ? [] : [lastGood.omitted]));
  const omitted = (lists[0] ?? []).filter((text) => lists.every((list) => list.includes(text)));
  const saved = apps.filter(({ backedUpAt }) => backedUpAt !== null);
  const oldest = Math.min(...saved.map(({ backedUpAt }) => backedUpAt ?? now));
  const drilled = saved.filter(({ drill }) => drill?.ok === true).length;
  const failed = saved.filter(({ drill }) => drill?.ok === false).map(({ name }) => name);
  const failures = failed.length === 0 ? '' : `; ${namesOf(failed)} FAILED a drill`;
  const together = (): string =>
    `${namesOf(saved.map(({ name }) => name))}: backed up ${ago(oldest)} or later, ${drilled} of ${saved.length} restored in a drill${failures}`;
  const lines = apps.flatMap(describe);
  return [
    { name: 'appsBackedUp', text: saved.length > 1 ? together() : lines.join(), lines },
    // The problem BACKUP_MISSING names these apps, unless the owner has accepted that risk.
    { name: 'appsWithoutBackup', text: '', lines: without.map(({ name }) => `${name} has data and no backup`) },
    {
      name: 'backupOmissions',
      text: `not in any backup: ${namesOf(omitted)}`,
      lines: omitted.map((text) => `not in any backup: ${text}`),
    },
  ]
    .map((item) => ({ ...item, value: item.lines.length }))
    .filter(({ value }) => value > 0);
}

export function drillProblem(name: string, drill: Drill | undefined): Problem[] {
  if (drill === undefined || drill.ok) return [];
  const { text, target } = drill;
  return [
    {
      code: 'BACKUP_DRILL_FAILED',
      severity: 'warning',
      scope: 'mesh',
      subject: name,
      service: name,
      text: `${name} did not start from its backup in ${target}: ${text}`,
      ...advise`Back up again, then run ${remedy('repairs', `backup drill ${quoteWord(target)} --app ${name}`, null, { role: 'admin-key' })}.`,
    },
  ];
}

export function lostFilesProblem(backup: Destination): Problem {
  const { path } = backup;
  const restore = remedy(
    'repairs',
    `backup restore --from ${quoteWord(path)} --missing`,
    ['backups.locate', { from: path }],
    { role: 'admin-key' },
  );
  return {
    code: 'RESTORE_NEEDED',
    title: labelOf(backup),
    severity: 'critical',
    scope: 'mesh',
    text: `the store has lost its files, which the backup in ${path} holds`,
    ...advise`Run ${restore}. ${inTerminal('To do without them, back up with --allow-shrink.')}`,
  };
}

/**
 * Returns the problem for a restore that is unfinished or left items out. A service that was deployed since no longer
 * counts as missing.
 */
export function restoreProblem(
  { from, isFinished, missing, more }: LastRestore,
  services: readonly string[],
): Problem[] {
  const names = missing.filter((title) => !services.some((name) => title === `${SERVICE} ${name}`));
  if (isFinished && names.length + more === 0) return [];
  const dismissed = { from, isSuccessor: false, isFinished: true, missing: [], more: 0 };
  const hidden = names.slice(NAMES_SHOWN).length + more;
  const list = [...names.slice(0, NAMES_SHOWN).map(itemWords), ...(hidden > 0 ? [`${hidden} more`] : [])].join(', ');
  return [
    {
      code: 'RESTORE_INCOMPLETE',
      severity: 'warning',
      scope: 'mesh',
      text: `the restore from ${from} ${isFinished ? `left out ${list}` : 'has not finished'}`,
      ...advise`${inTerminal('Run it again (in a script, with --yes).')} To do without the rest, run ${remedy('dismisses', 'backup restore --dismiss', ['backups.record-restore', dismissed], { role: 'admin-key' })}.`,
    },
  ];
}
