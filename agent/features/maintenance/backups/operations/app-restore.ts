/** Restores the volumes of an existing app from a scheduled backup, without a client that has the backup's disk. */
import { missedText } from '../model/schemas.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { errors } from '../storage/errors.ts';
import type { Parts } from './parts.ts';
import { namesSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';

const POLL_MS = 500;

/**
 * Restores the app's volumes from its newest scheduled backup, and returns the date of their data. The restore continues if
 * the caller disconnects.
 */
export async function restoreApp(
  parts: Parts,
  name: string,
  dryRun: boolean,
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
  const feature = await platform.use('volumes');
  const sets = [...feature.states().keys()].filter((set) => namesSet(name, set));
  const isAtomic = (await Array.fromAsync(sets, (set) => checkImport(acting, set, runner))).every(Boolean);
  const older = sets.filter((set) => omitted.includes(missedText(set)));
  const result = { at, ...(older.length > 0 && { older }) };
  if (dryRun) return result;

  for (const set of sets) await feature.keepUndoPoint(set, by);
  let dataAt = at;
  const run = async (isCheck: boolean): Promise<void> => {
    const input = { name, path, dryRun: isCheck, withDate: true };
    // An older agent answers without the date.
    for await (const answer of acting.streams.open(runner, 'backups.restore-here', input))
      if (typeof answer === 'number') dataAt = answer;
  };
  if (isAtomic || volumes.length === 1 || app?.spec.replicas === 0) await run(false);
  else await restoreStopped(acting, name, run);
  // A later run that failed may still have copied this app. Data that is dated earlier was unchanged at the last good
  // run, unless that run missed it.
  if (older.length === 1 && sets.length === 1 && dataAt < at) return { at: dataAt };
  return { ...result, at: Math.max(at, dataAt) };
}

/**
 * Throws unless the caller may import the volumes. Returns false if the holder or the node that runs the restore can
 * import only one volume at a time.
 */
async function checkImport({ api, rpc }: Platform, service: string, runner: string): Promise<boolean> {
  const volumes = (await api.call('volumes.inventory', {})).volumes.filter((each) => each.service === service);
  try {
    if (volumes.length > 0) await api.call('volumes.import-all', { service, volumes, dryRun: true });
    await rpc.call(runner, 'volumes.has-lost', { service });
    return true;
  } catch (error) {
    if (isUnsupportedByPeer(error)) return false;
    throw error;
  }
}

/**
 * Stops the app, restores its volumes and starts it again. With an agent of version 0.3, the app would otherwise start
 * between the imports.
 */
async function restoreStopped(
  acting: Platform,
  name: string,
  run: (isCheck: boolean) => Promise<unknown>,
): Promise<void> {
  await deploy(acting, name, 'stop');
  await run(true).catch(async (error: unknown) => {
    await deploy(acting, name, 'start');
    throw error;
  });
  await run(false).catch((error: unknown) => {
    throw new Fault(errors.appPartlyRestored, `${name} stays stopped: ${messageOf(error)}`, { cause: error });
  });
  await deploy(acting, name, 'start');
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

async function deploy({ api, clock, signal }: Platform, name: string, kind: 'stop' | 'start'): Promise<void> {
  const { id } = await api.call('services.deploy', { name, target: { kind } });
  for (;;) {
    const view = await api.call('services.deployment', { name, id });
    if (view?.phase === 'done') return;
    const obstacle = view === null ? 'it was changed meanwhile' : (view.error?.message ?? view.unplaced);
    if (obstacle !== undefined) throw new Fault(errors.appPartlyRestored, `${name} did not ${kind}: ${obstacle}`);
    await clock.sleep(POLL_MS, { signal });
  }
}
