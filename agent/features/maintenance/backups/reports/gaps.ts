/** What keeps a good run from being complete: data that waits for the owner's decision, and torn copies. Pure. */
import type { Problem } from '#agent/platform/health/health.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { type Include, NONE, partsOf, type Undecided, UNDECIDED, withWords } from '../model/contents.ts';
import { ANY_NODE } from '../model/keys.ts';
import { type Destination, scheduleOptions } from '../model/schemas.ts';
import { includeOfSchedule, undecidedOfRun } from '../public/migrations.ts';
import { labelOf, runOf, titleOf } from './report.ts';

export const TORN_ADVICE = advise`A database in those files may not open after a restore. Keep it in a volume with copies, which has snapshots. ${inTerminal('Or leave files that you can do without out with --exclude.')}`;

export function gapProblems(backup: Destination): Problem[] {
  const { host, path, lastGood } = backup;
  if (lastGood === null) return [];
  const base = { code: 'BACKUP_INCOMPLETE', severity: 'warning', scope: 'mesh', title: labelOf(backup) } as const;
  const undecided = undecidedOfRun(lastGood);
  const { torn = [] } = lastGood;
  const problems: Problem[] = [];
  if (undecided.length > 0)
    problems.push({
      ...base,
      subject: `${host}:${path} undecided`,
      text: `${titleOf(backup)} lacks ${undecided.map(({ text }) => text).join('; ')}`,
      plain: { data: "Some of your apps' data is not in it.", step: 'Under Backups, choose what to back up.' },
      ...decisionAdvice(backup, undecided),
    });
  if (torn.length > 0)
    problems.push({
      ...base,
      subject: `${host}:${path} torn`,
      text: `${titleOf(backup)} may be inconsistent: ${torn.join('; ')}`,
      plain: { data: 'An app was writing while it was copied, so its copy may not work.', step: 'Back up again.' },
      ...advise`${TORN_ADVICE} To try again, run ${runOf(backup)}.`,
    });
  return problems;
}

function decisionAdvice(backup: Destination, undecided: readonly Undecided[]): Advice {
  const words = undecided.filter(({ canInclude }) => canInclude).map(({ word }) => word);
  const paths = undecided.map(({ word }) => word).filter((word) => word.startsWith('/'));
  const earlier = backup.schedule === null ? [] : includeOfSchedule(backup.schedule);
  // `--exclude` replaces the earlier exclusions.
  const excludes = [...(backup.schedule?.excludes ?? backup.lastGood?.excludes ?? []), ...paths];
  const decline =
    paths.length > 0
      ? decision('dismisses', backup, undefined, [...new Set(excludes)])
      : decision('dismisses', backup, [NONE, ...earlier.filter((word) => word !== UNDECIDED)], undefined);
  if (words.length === 0) return advise`Keep that data in a volume. To do without it, run ${decline}.`;
  const accept = decision('repairs', backup, [...new Set(words)], undefined);
  return advise`To back that up, run ${accept}. To do without it, run ${decline}.`;
}

/** Returns the remedy that repeats the backup's settings with these further words or these exclusions. */
function decision(
  effect: 'repairs' | 'dismisses',
  { host, path, schedule }: Destination,
  given: Include | undefined,
  excludes: readonly string[] | undefined,
): Remedy {
  const node = host === ANY_NODE ? undefined : host;
  const command = `backup run ${quoteWord(path)}`;
  const options = [
    ...(given ?? []).map((word) => `--include ${quoteWord(word)}`),
    ...(excludes ?? []).map((excluded) => `--exclude ${quoteWord(excluded)}`),
  ];
  if (schedule === null)
    return remedy(effect, [command, ...options].join(' '), null, { role: 'admin-key', node: node ?? null });
  const { everyMs, keep, periods, systemDisk = false } = schedule;
  const words = [
    command,
    ...(node === undefined ? [] : [`--on ${node}`]),
    `--every ${formatLimit(everyMs)} --keep ${keep}`,
    ...(periods === undefined ? [] : ['--keep-by-time']),
    ...(systemDisk ? ['--system-disk'] : []),
    ...options,
  ];
  const include = given && withWords(includeOfSchedule(schedule), given);
  const input = {
    ...scheduleOptions.parse(schedule),
    ...(node !== undefined && { node }),
    ...(include && { include, parts: partsOf(include) }),
    ...(excludes && { excludes }),
    path,
    everyMs,
    keep,
    systemDisk,
  };
  return remedy(effect, words.join(' '), ['backups.set-up', input], { role: 'admin-key' });
}
