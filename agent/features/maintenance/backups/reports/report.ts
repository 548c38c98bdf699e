/** What `status` reports about the backups. Pure. */
import { advise, inTerminal } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import type { OverviewItem } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration, formatLimit } from '#core/terminal/duration.ts';
import { withoutFullStop } from '#core/terminal/sentence.ts';
import { HOUR, MINUTE, type Millis } from '#core/time/time.ts';
import { dateOfRun } from '../model/newest-copy.ts';
import type { Destination, UnrecordedRun } from '../model/schemas.ts';
import { ANY_NODE, NODE_GONE } from '../model/keys.ts';

/** How far a recorded time may be in the future. A later time came from a wrong clock, so the age is unknown. */
export const CLOCK_TOLERANCE_MS = HOUR;

export function ageOf(at: Millis | undefined, now: Millis): Millis {
  return at === undefined || at > now + CLOCK_TOLERANCE_MS ? Infinity : Math.max(0, now - at);
}

export function lastGoodText({ lastGood }: Destination, now: Millis): string {
  const age = ageOf(lastGood === null ? undefined : dateOfRun(lastGood), now);
  return lastGood === null ? 'never' : age === Infinity ? 'dated in the future' : `${formatDuration(age)} ago`;
}

type GoodRun = NonNullable<Destination['lastGood']>;

/** Returns when a run began, after which changes may not be in its backup. Earlier releases recorded only its end. */
export const startOf = ({ at, runMs = 0 }: GoodRun): Millis => at - runMs;

/** Returns how many generations and versions of a backup are damaged beyond repair. */
export const countLost = (run: Pick<GoodRun, 'lostGenerations' | 'lostVersions'> | null | undefined): number =>
  (run?.lostGenerations ?? 0) + (run?.lostVersions ?? 0);

/** Whether a drill or a restore has shown that the backup does not give everything back. It is then not called good. */
export const isDisproven = ({ failedDrills, damage }: Destination): boolean => (failedDrills ?? damage) !== undefined;

/** Says what has shown that a backup is not good. Undefined if nothing has. */
export function disproofOf({ failedDrills, damage }: Destination): string | undefined {
  if (failedDrills !== undefined) return `${listOf(failedDrills)} did not start from it in a drill`;
  return damage === undefined ? undefined : 'a restore found damage in it';
}

const placeText = ({ host, path }: Destination): string => (host === ANY_NODE ? path : `${path} on ${host}`);

/** Returns the name by which the owner knows a backup: its disk and node if known, or else its path. */
export function labelOf(backup: Destination): string {
  return backup.disk === undefined ? placeText(backup) : `${backup.disk} on ${backup.host}`;
}

export const titleOf = (backup: Destination): string => `the backup to ${placeText(backup)}`;

/** Returns the remedy that runs the backup. Only a scheduled backup can be started from another node. */
export function runOf({ host, path, schedule }: Destination): Remedy {
  const words = `backup run ${quoteWord(path)}`;
  const node = host === ANY_NODE ? undefined : host;
  if (schedule === null) return remedy('repairs', words, null, { role: 'admin-key', node: node ?? null });
  return remedy(
    'repairs',
    node === undefined ? words : `${words} --on ${node}`,
    ['backups.run', { path, ...(node !== undefined && { node }) }],
    { role: 'admin-key' },
  );
}

export function isOverdue({ schedule, lastGood }: Destination, now: Millis): boolean {
  return schedule !== null && ageOf(lastGood?.at ?? schedule.since, now) > 2 * schedule.everyMs + MINUTE;
}

/**
 * Describes the damage that runs have found since the last run that a person started, in words that complete "the
 * backup …". Undefined if there is none.
 */
export function findingOf({ schedule, lastGood }: Destination): string | undefined {
  const { repaired = 0, vanished = 0, wasEmptied = false } = lastGood ?? {};
  const findings = [
    ...(wasEmptied ? ['found its folder empty and began again, without the earlier generations'] : []),
    ...(vanished > 0 ? [`found that ${counted(vanished, 'generation')} had vanished`] : []),
    // A manual run has already printed its repairs, and a repair has lost nothing.
    ...(repaired > 0 && schedule !== null ? [`copied ${counted(repaired, 'damaged or missing object')} again`] : []),
  ];
  return findings.length === 0 ? undefined : findings.join(', and ');
}

/** The most characters of a failure's cause above its button. The problem's text has all of them. */
const CAUSE_CHARACTERS_MAX = 160;

const shortened = (cause: string): string =>
  cause.length > CAUSE_CHARACTERS_MAX ? `${cause.slice(0, CAUSE_CHARACTERS_MAX)}…` : withoutFullStop(cause);

export function problemOf(backup: Destination, now: Millis): Problem | undefined {
  const { host, path, schedule, lastGood, lastFailure } = backup;
  const what = titleOf(backup);
  const run = runOf(backup);
  const explains = [fact('on-schedule', what)];
  const isAnywhere = host === ANY_NODE;
  const disk = isAnywhere ? 'the target' : `the disk on ${host}`;
  const last = `last ${isDisproven(backup) ? 'complete' : 'good'} run: ${lastGoodText(backup, now)}`;
  const words = `backup run ${quoteWord(path)}${isAnywhere ? '' : ` --on ${host}`}`;
  const place = { path, ...(!isAnywhere && { node: host }) };
  const off = remedy('dismisses', `${words} --off`, ['backups.forget', place], { role: 'admin-key' });
  const data =
    lastGood === null
      ? 'It has never finished, so do not rely on it.'
      : `Changes since ${formatTimestamp(startOf(lastGood))} may not be in it.`;
  const base = {
    scope: 'mesh',
    subject: `${host}:${path}`,
    title: labelOf(backup),
    severity: schedule === null ? 'warning' : 'critical',
  } as const;
  if (schedule?.ended != null) {
    const every = formatLimit(schedule.everyMs);
    const advice =
      schedule.ended === NODE_GONE
        ? advise`Wait if that node is being restored. Otherwise end it with ${off}. Then schedule another; ${inTerminal('`robonet backup run --help`')} shows how.`
        : advise`Become its author with ${remedy('repairs', `${words} --every ${every}`, null, { role: 'admin-key' })}.`;
    return {
      ...base,
      code: 'BACKUP_FAILED',
      text: `${what} no longer runs: ${schedule.ended} (${last})`,
      plain: { headline: `The backup to ${labelOf(backup)} no longer runs`, data, step: 'Set it up again.' },
      ...advice,
      explains,
    };
  }
  if (lastFailure !== null) {
    const more =
      schedule === null
        ? advise`Then run ${run}. If that backup is no longer used, run ${off}.`
        : advise`It is retried within an hour, or at once with ${run}.`;
    return {
      ...base,
      code: 'BACKUP_FAILED',
      text: `${what} failed: ${lastFailure.cause} (${last})`,
      plain: { data, step: `The cause: ${shortened(lastFailure.cause)}. Correct that, then back up again.` },
      explains,
      ...(lastFailure.service !== undefined && {
        dependsOn: [fact('storing', lastFailure.service)],
        waitsForCause: true,
      }),
      ...advise`${isAnywhere ? '' : `On ${host}: `}${lastFailure} ${more}`,
    };
  }
  if (isOverdue(backup, now))
    return {
      ...base,
      code: 'BACKUP_OVERDUE',
      trustsClock: true,
      text: `${what} is overdue (${last})`,
      plain: { data },
      explains,
      ...advise`Check that ${isAnywhere ? 'a node with its secret' : host} is on and its clock is right, then run ${run}.`,
    };
  if (backup.damage !== undefined)
    return {
      ...base,
      code: 'BACKUP_DAMAGED',
      severity: 'warning',
      text: `a restore found damage in ${what}: ${backup.damage.text}`,
      plain: { data: 'Some of your data may not return from it.', step: 'Back up again, which repairs what it can.' },
      ...advise`Check ${disk}, and replace it if it is failing. Then run ${run}, which reads the whole backup back and repairs what it can.`,
    };
  if (schedule === null && lastGood === null) {
    const advice = advise`If it was interrupted, run ${run}; it resumes. If that backup is not wanted, run ${off}.`;
    return {
      ...base,
      code: 'BACKUP_UNFINISHED',
      severity: 'notice',
      text: `the first run to ${placeText(backup)} has not finished`,
      ...advice,
    };
  }
  if (lastGood?.lacksSecrets === true)
    return {
      ...base,
      code: 'BACKUP_INCOMPLETE',
      severity: 'warning',
      text: `${what} holds no secrets and no sources of apps`,
      ...advise`Run ${remedy('repairs', 'backup key', ['backups.recovery-key', {}], { role: 'admin-key' })}. ${inTerminal('Do that on your own computer.')} Then back up again with ${run}.`,
    };
  if (lastGood?.needsFormerKey === true)
    return {
      ...base,
      code: 'BACKUP_INCOMPLETE',
      severity: 'warning',
      text: `${what} needs another run: the new recovery key does not open all of it`,
      ...advise`Run ${run}.`,
    };
  const { lostGenerations = 0, lostVersions = 0, wasEmptied = false } = lastGood ?? {};
  const found = findingOf(backup);
  if (lostGenerations + lostVersions === 0) {
    if (found === undefined) return undefined;
    const check = wasEmptied ? 'Unless you have put in a new disk, check' : 'Check';
    return {
      ...base,
      code: 'BACKUP_DAMAGED',
      severity: 'warning',
      text: `${what} ${found}; its newest generation is complete`,
      ...advise`${check} ${disk}, and replace it if it is failing. To clear this, run ${run}.`,
    };
  }
  // Earlier releases did not record the folders.
  const folders = lastGood?.setAsideIn ?? [path, `${path}/volumes`, `${path}/mesh`];
  const setAside = listOf(folders.map((folder) => `${quoteWord(folder)}/generations/*.damaged-*`));
  const [lost, cure] =
    lostGenerations > 0
      ? [counted(lostGenerations, 'generation'), `delete ${setAside}, and run the backup again`]
      : [
          counted(lostVersions, 'older version'),
          'wait until those generations expire, or drop them with a lower --keep',
        ];
  const text = `${what} has lost ${lost}${found === undefined ? '' : `, and ${found}`}; its newest generation is complete`;
  return {
    ...base,
    code: 'BACKUP_DAMAGED',
    severity: 'warning',
    text,
    next: `Check ${disk}, and replace it if it is failing. Otherwise ${cure}.`,
  };
}

export function unrecordedProblem({ backup, text }: UnrecordedRun): Problem {
  const ended = formatTimestamp((backup.lastFailure ?? backup.lastGood)?.at ?? backup.damage?.at ?? 0);
  return {
    code: 'BACKUP_UNRECORDED',
    severity: 'warning',
    subject: `${backup.host}:${backup.path}`,
    title: labelOf(backup),
    text: `${titleOf(backup)} ${backup.lastFailure === null ? 'ran' : 'failed'} at ${ended}, but ${text}`,
    next: 'Bring the voters back online. Until then, the other nodes show an earlier run.',
  };
}

export function archiveProblem(backup: Destination): Problem[] {
  const found = backup.lastGood?.withoutRestic;
  if (found === undefined) return [];
  const text = `${titleOf(backup)} is slow: ${found.cause}`;
  const advice = advise`${found} Then run ${runOf(backup)}.`;
  const subject = `${backup.host}:${backup.path}`;
  return [
    {
      code: 'BACKUP_WITHOUT_RESTIC',
      severity: 'notice',
      scope: 'mesh',
      subject,
      title: labelOf(backup),
      text,
      ...advice,
    },
  ];
}

/**
 * Returns the overview item for the newest good backup. Its value is the age in seconds, or -1 if there is no good
 * backup.
 */
export function overviewOf(backups: readonly Destination[], now: Millis): OverviewItem[] {
  const [newest] = backups.toSorted((a, b) => ageOf(a.lastGood?.at, now) - ageOf(b.lastGood?.at, now) || 0);
  if (newest === undefined) return [];
  const age = ageOf(newest.lastGood?.at, now);
  const when = `${lastGoodText(newest, now)}${newest.lastGood === null ? '' : ` (${labelOf(newest)})`}`;
  const disproof = disproofOf(newest);
  const text = disproof === undefined ? `last good backup: ${when}` : `last backup: ${when}, but ${disproof}`;
  return [{ name: 'backupAgeSeconds', value: age === Infinity ? -1 : Math.round(age / 1_000), text }];
}
