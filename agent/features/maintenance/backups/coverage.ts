/** When each app was last backed up and last restored in a drill, and what a restore has left out. Pure. */
import type { OverviewItem, Problem } from '#agent/platform/feature.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Millis } from '#core/time/time.ts';
import type { AppBackup, Destination, Drill, LastRestore } from './contract.ts';
import { ageOf, shellWord } from './report.ts';
import { SERVICE } from './state/manifest.ts';

const NAMES_SHOWN = 5;

/** No backup holds these, whatever features are in use. */
export const ALWAYS_OMITTED = 'logs, metrics, histories, node identities, approval policies and links to other meshes';

export function appBackupOf(
  { name, hasData }: Pick<AppBackup, 'name' | 'hasData'>,
  backups: readonly Destination[],
  drill: Drill | undefined,
): AppBackup {
  const [newest] = backups
    .filter(({ lastGood }) => lastGood?.apps?.includes(name) === true)
    .sort((a, b) => (b.lastGood?.at ?? 0) - (a.lastGood?.at ?? 0));
  return {
    name,
    hasData,
    backedUpAt: newest?.lastGood?.at ?? null,
    target: newest?.path ?? null,
    isPartial: newest?.lastGood?.partialApps?.includes(name) === true,
    drill: drill ?? null,
  };
}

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
  const groups = {
    appsBackedUp: apps.flatMap(describe),
    appsWithoutBackup: without.map(({ name }) => `${name} has data and no backup; run \`robonet store backup TARGET\``),
    backupOmissions: omitted.map((text) => `not in any backup: ${text}`),
  };
  return Object.entries(groups)
    .filter(([, lines]) => lines.length > 0)
    .map(([name, lines]) => ({ name, value: lines.length, text: lines.join('; '), lines }));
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
      text: `${name} did not start from its backup in ${target}: ${text}`,
      next: `Back up again, then run \`robonet store drill ${shellWord(target)} --app ${name}\`.`,
    },
  ];
}

/** A service that was deployed since is no longer missing. */
export function restoreProblem(
  { from, isFinished, missing, more }: LastRestore,
  services: readonly string[],
): Problem[] {
  const names = missing.filter((title) => !services.some((name) => title === `${SERVICE} ${name}`));
  if (isFinished && names.length + more === 0) return [];
  const hidden = names.slice(NAMES_SHOWN).length + more;
  const list = [...names.slice(0, NAMES_SHOWN), ...(hidden > 0 ? [`${hidden} more`] : [])].join(', ');
  return [
    {
      code: 'RESTORE_INCOMPLETE',
      severity: 'warning',
      scope: 'mesh',
      text: `the restore from ${from} ${isFinished ? `left out ${list}` : 'has not finished'}`,
      next: 'Run it again, in a terminal or with --yes. To do without the rest, run `robonet store restore --dismiss`.',
    },
  ];
}
