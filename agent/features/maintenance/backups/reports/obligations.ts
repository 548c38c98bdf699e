/** All data must be in a current backup, unless the owner has accepted the risk, and every schedule must have run. Pure. */
import { SETUP_PAGE } from '#agent/platform/health/common-remedies.ts';
import { acceptance } from '#agent/features/cluster/status/public/risks.ts';
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact, met, type Obligation } from '#agent/platform/health/obligation.ts';
import { type Advice, advise, pageRemedy } from '#core/errors/advice.ts';
import type { Millis } from '#core/time/time.ts';
import { FILES } from '../model/holds.ts';
import type { Destination } from '../model/schemas.ts';
import { appBackupOf, hasLeftMesh, isCurrent } from './coverage.ts';
import { isOverdue, runOf, titleOf } from './report.ts';

export const BACKUP_MISSING = 'BACKUP_MISSING';

export interface Holdings {
  /** The names of the apps that have data, and `FILES` if there are stored files. */
  readonly subjects: readonly string[];
  readonly backups: readonly Destination[];
  readonly accepted: readonly unknown[];
  /** The offline nodes, each with the apps whose volumes it holds. */
  readonly offline?: readonly { readonly name: string; readonly apps: readonly string[] }[];
}

interface Coverage {
  readonly subject: string;
  /**
   * Names the subject, or the part of it, that no current backup has. Undefined if it is fully backed up. Accepting the
   * risk for a part does not accept it for the whole.
   */
  readonly gap: string | undefined;
}

function coverage({ subjects, backups, accepted }: Holdings, now: Millis): readonly Coverage[] {
  const current = backups.filter((backup) => isCurrent(backup, now));
  const gapOf = (name: string): string | undefined => {
    if (name === FILES) return current.length === 0 ? name : undefined;
    const { backedUpAt, isPartial } = appBackupOf({ name, hasData: true }, current, undefined);
    if (backedUpAt === null) return name;
    return isPartial ? `a part of ${name}` : undefined;
  };
  return subjects.map((subject) => ({ subject, gap: gapOf(subject) })).filter(({ gap }) => !accepted.includes(gap));
}

export function backupObligations(holdings: Holdings, now: Millis): readonly Obligation[] {
  const ofData = coverage(holdings, now).map(({ subject, gap }): Obligation => ({
    kind: 'backed-up',
    subject,
    service: subject === FILES ? undefined : subject,
    evidence: gap === undefined ? met() : undefined,
  }));
  const ofSchedules = holdings.backups
    .filter(({ schedule }) => schedule !== null)
    .map((backup): Obligation => ({
      kind: 'on-schedule',
      subject: titleOf(backup),
      evidence: isOverdue(backup, now) ? undefined : met(),
    }));
  return [...ofData, ...ofSchedules];
}

export function missingProblem(holdings: Holdings, now: Millis): readonly Problem[] {
  const uncovered = coverage(holdings, now).filter(({ gap }) => gap !== undefined);
  const risks = uncovered.flatMap(({ gap }) => gap ?? []);
  if (risks.length === 0) return [];
  const backups = holdings.backups.filter((backup) => !hasLeftMesh(backup));
  const hasOldBackup = backups.some((backup) => backup.lastGood !== null && !isCurrent(backup, now));
  return [
    {
      code: BACKUP_MISSING,
      severity: 'notice',
      scope: 'mesh',
      trustsClock: hasOldBackup,
      text: `${namesOf(risks)} ${risks.length === 1 ? 'has' : 'have'} data and no ${hasOldBackup ? 'recent ' : ''}backup`,
      explains: uncovered.map(({ subject }) => fact('backed-up', subject)),
      risks,
      ...advise`${firstStep({ ...holdings, backups }, uncovered)}. To do without a backup, run ${acceptance(BACKUP_MISSING)}.`,
    },
  ];
}

function firstStep({ backups, offline = [] }: Holdings, uncovered: readonly Coverage[]): Advice | string {
  if (uncovered.every(({ subject, gap }) => gap !== subject))
    return advise`Include what ${pageRemedy('status --verbose', { panel: 'backups', title: 'Backups' })} lists as not in any backup`;
  const reachable = backups.filter(({ host }) => !offline.some(({ name }) => name === host));
  const candidates = reachable.length > 0 ? reachable : backups;
  const known = candidates.find(({ schedule }) => schedule !== null) ?? candidates[0];
  if (known === undefined) return advise`To set one up, see ${pageRemedy('backup run --help', SETUP_PAGE)}`;
  const needed = offline
    .filter(({ name, apps }) => name === known.host || uncovered.some(({ subject }) => apps.includes(subject)))
    .map(({ name }) => name);
  return needed.length === 0 ? advise`Run ${runOf(known)}` : `Bring ${namesOf(needed)} back online for a backup`;
}
