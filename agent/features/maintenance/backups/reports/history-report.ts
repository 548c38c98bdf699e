/**
 * What `status` reports about the history of the backups: losses of data, disks that fill up, and short schedules.
 * Pure.
 */
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { acceptance } from '#agent/features/cluster/status/public/risks.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { DAY, type Millis, SECOND } from '#core/time/time.ts';
import { type Destination, scheduleOptions } from '../model/schemas.ts';
import { DEFAULT_PERIODS, describePolicy } from '../model/history.ts';
import { FILES, isReported, type SourceLoss } from '../model/holds.ts';
import { ANY_NODE } from '../model/keys.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { labelOf, titleOf } from './report.ts';
import { isNearlyFull, msUntilFull } from '../model/space.ts';

const DATA_LOST = 'BACKUP_DATA_LOST';
const FILLING = 'BACKUP_DISK_FILLING';
const SHORT_HISTORY = 'BACKUP_SHORT_HISTORY';

type Schedule = NonNullable<Destination['schedule']>;

/**
 * Returns the problems about losses of data, filling disks and short histories. `accepted` returns the risks of a
 * problem code that the owner has accepted.
 */
export function historyProblems(
  backups: readonly Destination[],
  now: Millis,
  accepted: (code: string) => readonly unknown[],
): Problem[] {
  const problems = backups.flatMap((backup) => [
    ...lossesOf(backup).flatMap((loss) => (isReported(loss, now) ? [lossProblem(loss, backup)] : [])),
    ...fillingProblem(backup),
    ...shortHistoryProblem(backup),
  ]);
  return problems.filter(({ code, risks = [] }) => !risks.every((risk) => accepted(code).includes(risk)));
}

const lossesOf = ({ lastGood, lastFailure }: Destination): readonly SourceLoss[] =>
  lastFailure?.losses ?? lastGood?.losses ?? [];

/** Returns the losses of a run that are due to be reported, and that the previous run had not reported. */
export function newLosses(
  losses: readonly SourceLoss[],
  before: Destination | null | undefined,
  now: Millis,
): SourceLoss[] {
  const lastRunAt = (before?.lastFailure ?? before?.lastGood)?.at ?? 0;
  const reported = (before == null ? [] : lossesOf(before))
    .filter((loss) => isReported(loss, lastRunAt))
    .map(keyOfLoss);
  return losses.filter((loss) => isReported(loss, now) && !reported.includes(keyOfLoss(loss)));
}

const keyOfLoss = ({ path, at }: SourceLoss): string => `${path} ${at}`;

export function describeLoss({ path, cause, below, bytesBefore, bytesAfter, heldFrom }: SourceLoss): string {
  const what = {
    bytes: `${path} has shrunk from ${formatBytes(bytesBefore)} to ${formatBytes(bytesAfter)}`,
    files: `${path} has lost most of its files`,
    mount: `${path}/${below ?? ''} has lost its files, as if its disk were not mounted`,
    restore: `${path} lacks what the restore has left out`,
  }[cause];
  const where = path === FILES && below !== undefined ? `, mainly in ${below}/` : '';
  return `${what}${where}; the backup keeps its copy of ${new Date(heldFrom).toISOString().slice(0, 10)}`;
}

function recoveryAdvice({ path, heldFrom }: SourceLoss, backup: Destination): Advice {
  const asOf = new Date(Math.ceil(heldFrom / SECOND) * SECOND).toISOString().replace('.000', '');
  const from = quoteWord(backup.path);
  if (path === FILES) {
    const restore = remedy('repairs', `backup restore --from ${from} --as-of ${asOf} --missing`, null, {
      role: 'admin-key',
    });
    return advise`Bring the deleted files back with ${restore}. ${inTerminal('For files that were overwritten, give --files FOLDER in place of --missing.')}`;
  }
  const list = remedy('reads', `backup ls ${quoteWord(path)} --from ${from} --as-of ${asOf}`, null, {
    role: 'admin-key',
  });
  return path.startsWith('/')
    ? advise`Check that its disk is mounted. List that copy with ${list}, and fetch files with \`get\` in place of \`ls\`. A restore fills the folder only if it is empty.`
    : advise`List that copy with ${list}, and give the same ${inTerminal('--as-of')} to get or restore it.`;
}

function lossProblem(loss: SourceLoss, backup: Destination): Problem {
  return {
    code: DATA_LOST,
    title: labelOf(backup),
    plain: { headline: `Much of the data in ${loss.path} has disappeared` },
    severity: 'warning',
    scope: 'mesh',
    subject: `${backup.path} ${keyOfLoss(loss)}`,
    text: `${describeLoss(loss)} in ${backup.path}`,
    risks: [keyOfLoss(loss)],
    ...advise`${recoveryAdvice(loss, backup)} If this was intended, run ${acceptance(DATA_LOST)}.`,
  };
}

function fillingProblem(backup: Destination): Problem[] {
  const space = backup.lastGood?.space;
  if (space === undefined || backup.schedule === null || backup.lastFailure !== null) return [];
  const leftMs = msUntilFull(space);
  const isSoonFull = leftMs < LIMITS.fullWithinMs;
  if (!isSoonFull && !isNearlyFull(space)) return [];
  const subject = `${backup.host}:${backup.path}`;
  const forecast = isSoonFull ? `, and will be full in about ${counted(Math.ceil(leftMs / DAY), 'day')}` : '';
  return [
    {
      code: FILLING,
      title: labelOf(backup),
      severity: 'warning',
      scope: 'mesh',
      subject,
      text: `the disk of ${titleOf(backup)} has ${formatBytes(space.freeBytes)} of ${formatBytes(space.totalBytes)} free${forecast}`,
      risks: [`${subject} ${isSoonFull ? 'filling' : 'nearly full'}`],
      ...advise`A full disk takes no new generations. Delete other files there, or use a larger disk. To end this report instead, run ${acceptance(FILLING)}.`,
    },
  ];
}

function shortHistoryProblem(backup: Destination): Problem[] {
  const { schedule } = backup;
  if (schedule?.hasFormerDefault !== true || schedule.ended !== null) return [];
  const subject = `${backup.host}:${backup.path}`;
  return [
    {
      code: SHORT_HISTORY,
      title: labelOf(backup),
      severity: 'notice',
      scope: 'mesh',
      subject,
      text: `${titleOf(backup)} keeps no weekly or monthly generations`,
      risks: [subject],
      ...advise`Keep ${describePolicy({ keep: 1, periods: DEFAULT_PERIODS })} with ${keepByTime(backup, schedule)}, or decline that with ${acceptance(SHORT_HISTORY)}.`,
    },
  ];
}

/** Returns the input of `backups.schedule` for the same schedule with the default daily, weekly and monthly periods. */
export function scheduleByTime({ host, path }: Destination, schedule: Schedule): InputOf<Api['backups.schedule']> {
  const { everyMs, keep, systemDisk = false } = schedule;
  const place = { path, ...(host !== ANY_NODE && { node: host }) };
  return { ...place, ...scheduleOptions.parse(schedule), everyMs, keep, systemDisk, periods: DEFAULT_PERIODS };
}

export function keepByTime(backup: Destination, schedule: Schedule): Remedy {
  const words = [
    `backup run ${quoteWord(backup.path)}`,
    ...(backup.host === ANY_NODE ? [] : [`--on ${backup.host}`]),
    `--every ${formatLimit(schedule.everyMs)} --keep-by-time`,
    ...(schedule.systemDisk === true ? ['--system-disk'] : []),
  ];
  const call = ['backups.schedule', scheduleByTime(backup, schedule)] as const;
  return remedy('repairs', words.join(' '), call, { role: 'admin-key' });
}
