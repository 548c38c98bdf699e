/** Restores the volumes of an existing app from a scheduled backup, without a client that has the backup's disk. */
import { json } from 'node:stream/consumers';
import { dateOfRun } from '../model/newest-copy.ts';
import { type DatedBackup, datedBackup, missedText } from '../model/schemas.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from '../storage/errors.ts';
import type { Parts } from './parts.ts';
import { namesSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';

interface Caller {
  readonly principal: Principal;
  readonly signal: AbortSignal;
}

/** A scheduled backup of an app. */
interface Source {
  readonly runner: string;
  readonly path: string;
  readonly at: number;
  /** No generation after this time belongs to the backup. */
  readonly until: number;
  readonly isOlder: (set: string) => boolean;
}

/**
 * Restores the app's volumes from a scheduled backup, and returns the date of their data. The restore continues if
 * the caller disconnects.
 */
export async function restoreApp(
  parts: Parts,
  { name, from, ifAt, dryRun }: ParsedInputOf<Api['backups.restore-app']>,
  caller: Caller,
): Promise<{ at: number; older?: string[] }> {
  const { platform } = parts;
  const by = caller.principal;
  const acting = platform.as(by);
  const app = (await acting.api.call('services.definitions', {})).find((each) => each.name === serviceOfSet(name));
  const volumes = Object.keys(app?.spec.volumes ?? {});
  const next = inTerminal(`Run \`robonet backup restore ${name}\` on the computer that has the recovery key.`);
  if (volumes.length === 0)
    throw new Fault(errors.backupNotFound, `${name} ${app === undefined ? 'is not deployed' : 'has no volumes'}`, {
      next,
    });
  const source =
    from === undefined ? newestOfEachTarget(parts, name)[0] : await chosenBackup(parts, name, from, caller);
  if (source === undefined) throw new Fault(errors.backupNotFound, `no scheduled backup holds ${name}`, { next });
  const { runner, path, at, until, isOlder } = source;
  if ((ifAt ?? at) !== at)
    throw new Fault(
      ERROR_CODE.commandNotConfirmed,
      `the newest backup of ${name} is now that of ${formatTimestamp(at)}`,
      {
        next: 'Read the new plan, and confirm it.',
      },
    );
  const feature = await platform.use('volumes');
  const sets = [...feature.states().keys()].filter((set) => namesSet(name, set));
  for (const set of sets) await checkImport(acting, set);
  const older = sets.filter(isOlder);
  const result = { at, ...(older.length > 0 && { older }) };
  if (dryRun) return result;

  for (const set of sets) await feature.keepUndoPoint(set, by);
  let dataAt = at;
  const isBound = from !== undefined || ifAt !== undefined;
  const input = { name, path, asOf: isBound ? until : undefined, dryRun: false, withDate: true };
  for await (const answer of acting.streams.open(runner, 'backups.restore-here', input))
    if (typeof answer === 'number') dataAt = answer;
  // A later run that failed may still have copied this app. Data that is dated earlier was unchanged at the last good
  // run, unless that run missed it.
  if (older.length === 1 && sets.length === 1 && dataAt < at) return { at: dataAt };
  return { ...result, at: Math.max(at, dataAt) };
}

/** Throws unless the caller may import the volumes. */
async function checkImport({ api }: Platform, service: string): Promise<void> {
  const volumes = (await api.call('volumes.inventory', {})).volumes.filter((each) => each.service === service);
  if (volumes.length > 0) await api.call('volumes.import-all', { service, volumes, dryRun: true });
}

/** Returns the last good run of each schedule that has the app, newest first. */
function newestOfEachTarget({ registry, scheduler }: Parts, name: string): readonly Source[] {
  const holding = registry.schedules().flatMap((schedule): Source[] => {
    const good = registry.find(schedule)?.lastGood;
    const runner = scheduler.runnerOf(schedule);
    if (runner === undefined || good?.apps?.includes(serviceOfSet(name)) !== true) return [];
    const isOlder = (set: string): boolean => good.omitted?.includes(missedText(set)) === true;
    return [{ runner, path: schedule.path, at: dateOfRun(good), until: good.at, isOlder }];
  });
  return holding.sort((a, b) => b.at - a.at);
}

/** Throws if the backup has expired since it was chosen, because a restore would then take an earlier one. */
async function chosenBackup(
  parts: Parts,
  name: string,
  { target, at }: Pick<DatedBackup, 'target' | 'at'>,
  caller: Caller,
): Promise<Source> {
  const newest = newestOfEachTarget(parts, name).find(({ path }) => path === target);
  if (newest?.at === at) return newest;
  const found = newest && (await datesIn(parts, newest, name, caller)).find((each) => each.at === at);
  if (newest === undefined || found === undefined)
    throw new Fault(errors.backupNotFound, `${target} has no backup of ${name} from ${formatTimestamp(at)}`, {
      next: 'Choose another date.',
    });
  return { ...newest, at, until: at, isOlder: (set) => found.older.includes(set) };
}

async function datesIn(
  { platform }: Parts,
  { runner, path }: Source,
  name: string,
  { principal, signal }: Caller,
): Promise<DatedBackup[]> {
  const request = { target: path, path: '', isListing: true, datesOf: name };
  const dates = await json(platform.as(principal).streams.open(runner, 'backups.browse-here', request, { signal }));
  return datedBackup
    .omit({ target: true })
    .array()
    .parse(dates)
    .map((date) => ({ ...date, target: path }));
}

export async function backupDates(parts: Parts, name: string, caller: Caller): Promise<OutputOf<Api['backups.dates']>> {
  const backups: DatedBackup[] = [];
  const unread: { target: string; cause: string }[] = [];
  for (const source of newestOfEachTarget(parts, name)) {
    const { path: target, at } = source;
    const dates = await datesIn(parts, source, name, caller).catch((error: unknown) => {
      unread.push({ target, cause: messageOf(error) });
      return [];
    });
    // A run that finds no change writes no generation. A later generation is from a run that has failed or is under way.
    const older = dates.find((date) => date.at === at)?.older ?? [];
    backups.push({ target, at, older }, ...dates.filter((date) => date.at < at));
  }
  return { backups: backups.sort((a, b) => b.at - a.at), unread };
}
