/** Restores the volumes of an existing app from a scheduled backup, without a client that has the backup's disk. */
import { missedText } from '../model/schemas.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from '../storage/errors.ts';
import type { Parts } from './parts.ts';
import { namesSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';

/**
 * Restores the app's volumes from its newest scheduled backup, and returns the date of their data. The restore continues if
 * the caller disconnects.
 */
export async function restoreApp(
  parts: Parts,
  { name, ifAt, dryRun }: ParsedInputOf<Api['backups.restore-app']>,
  by: Principal,
): Promise<{ at: number; older?: string[] }> {
  const { platform } = parts;
  const acting = platform.as(by);
  const app = (await acting.api.call('services.definitions', {})).find((each) => each.name === serviceOfSet(name));
  const volumes = Object.keys(app?.spec.volumes ?? {});
  const next = `Run \`robonet backup restore ${name}\` on the computer that has the recovery key.`;
  if (volumes.length === 0)
    throw new Fault(errors.backupNotFound, `${name} ${app === undefined ? 'is not deployed' : 'has no volumes'}`, {
      next,
    });
  const source = newestBackup(parts, serviceOfSet(name));
  if (source === undefined) throw new Fault(errors.backupNotFound, `no scheduled backup holds ${name}`, { next });
  const { runner, path, at, omitted } = source;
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
  const older = sets.filter((set) => omitted.includes(missedText(set)));
  const result = { at, ...(older.length > 0 && { older }) };
  if (dryRun) return result;

  for (const set of sets) await feature.keepUndoPoint(set, by);
  let dataAt = at;
  const input = { name, path, asOf: ifAt, dryRun: false, withDate: true };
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

function newestBackup(
  { registry, scheduler }: Parts,
  name: string,
): { runner: string; path: string; at: number; omitted: readonly string[] } | undefined {
  const holding = registry.schedules().flatMap((schedule) => {
    const good = registry.find(schedule)?.lastGood;
    const runner = scheduler.runnerOf(schedule);
    return runner !== undefined && good?.apps?.includes(name) === true
      ? [{ runner, path: schedule.path, at: good.at, omitted: good.omitted ?? [] }]
      : [];
  });
  return holding.sort((a, b) => b.at - a.at)[0];
}
