/** Restores the apps of a replaced node, each with its newest data. No app starts on an empty folder. */
import { dataPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import { refused } from '#agent/features/deploy/volumes/public/errors.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import { digestOf, type PlannedApp, type Replacement } from '../public/replacement.ts';
import { type App, appsOf, nodeSetsOf, repinned } from '../public/replacement-apps.ts';
import { type Context, markDone, until } from './parts.ts';
import { restoreFromBackup } from './restore.ts';

/**
 * Matches paths on a disk that the former system mounted. If such a folder is missing, a restore would fill the SD card
 * instead.
 */
const ON_OTHER_DISK = /^\/(?:mnt|media|run\/media)\//;

export async function returnApp(context: Context, planned: PlannedApp): Promise<unknown> {
  const { input, platform } = context;
  const { board } = input;
  // A standby may have taken over since the plan was made.
  const app = (await appsOf(platform.api, board)).find(({ name }) => name === planned.name);
  if (app === undefined) return undefined;
  const { name, spec, volumes, standby, backup } = app;
  const isLost = volumes === 'lost' && !(await recover(context, name));
  if (isLost && (standby ?? backup) === undefined)
    throw refused(
      'no disk, standby or backup has its data',
      advise`If the old card can be read, connect it; see ${listing('status')}.`,
    );

  const paths = spec.on.includes(board.formerAid) ? dataPathsOf(spec) : [];
  const missing =
    paths.length === 0 ? [] : await platform.api.call('services.missing-paths', { node: board.aid, paths });
  if (missing.length > 0) {
    const hasNothingNewer = spec.on.length === 1 && (isLost || volumes === 'none');
    const mayRestore = backup !== undefined && hasNothingNewer && !missing.some((path) => ON_OTHER_DISK.test(path));
    if (mayRestore) return restoreFromBackup(context, { app: name, from: backup.from });
    throw refused(
      `${board.name} lacks ${missing.join(', ')}`,
      inTerminal(`Mount or create that and restore the node again, or run \`robonet backup restore ${name}\`.`),
    );
  }
  await movePin(context, app, planned);
  if (isLost && standby === undefined) return restoreFromBackup(context, { volume: name, from: backup?.from ?? '' });
  if (isLost) await platform.api.call('volumes.move', { volume: name, to: standby?.from ?? '', acceptLoss: true });
  return isLost || volumes === 'failed-over' ? moveBack(context, name) : undefined;
}

export async function returnNodeSet(
  context: Context,
  { name, hasSubstitute }: Replacement['sets'][number],
): Promise<void> {
  const { input, platform, checkpoint, callApproved } = context;
  // The restore of a whole app may already have restored this set.
  const set = (await nodeSetsOf(platform.api, input.board)).find((each) => each.name === name);
  if (set === undefined) return;
  if (set.substitute !== undefined && !hasSubstitute)
    throw refused(`it has begun the volumes ${set.substitute} meanwhile`, 'Restore the node again.');
  // A second import into the substitute would set aside what the app has written since the first.
  const imported = `the data of ${name}`;
  if (checkpoint?.done.includes(imported) !== true && !(await recover(context, name))) {
    if (set.backup === undefined)
      throw refused(
        'no disk or backup has them',
        advise`If the old card can be read, connect it. ${inTerminal(`To run ${serviceOfSet(name)} there without them, run \`robonet volume remove ${name}\`.`)}`,
      );
    await restoreFromBackup(context, { volume: name, from: set.backup.from });
  }
  if (set.substitute === undefined) return;
  await markDone(context, imported);
  await callApproved('volumes.remove', { volume: name });
}

/**
 * Recovers the former identity's volumes of a service from the node's own disks. Returns false if it left none there.
 * Throws if they may be on a disk that is missing.
 */
async function recover({ input, platform: { api } }: Context, service: string): Promise<boolean> {
  const { aid: on, formerAid, dataDisk } = input.board;
  const [found] = await api
    .call('volumes.recover', { service, on, dryRun: true })
    .catch((error: unknown) => (isFault(error, ERROR_CODE.volumeNotFound) ? [] : Promise.reject(error)));
  const isOwn = found?.folder.includes(`/${formerAid.slice(-12)}/`) === true;
  if (isOwn) await api.call('volumes.recover', { service, on });
  else if (dataDisk !== undefined && (await api.call('disks.list', { node: on })).path === null)
    throw refused(
      'its newest data is on the data disk',
      inTerminal(`If that is dead too, run \`robonet backup restore ${service}\`.`),
    );
  return isOwn;
}

/**
 * Ends the report about the former identity's folder, if the mesh lacks nothing from it. Otherwise `status` continues
 * to offer its recovery.
 */
export async function endRecovery({ input, platform: { api } }: Context): Promise<void> {
  const on = input.board.aid;
  const found = await api.call('volumes.recover', { on, dryRun: true }).catch(ignoreFault);
  const { volumes } = await api.call('volumes.inventory', {});
  const isComplete =
    found?.every(({ skipped }) => skipped !== null) === true && !volumes.some((each) => each.isOrphaned);
  if (isComplete) await api.call('volumes.recover', { on });
}

/** Pins the app to the new identity instead of the former. Throws if its definition has changed since the plan. */
async function movePin({ input: { board }, callApproved }: Context, app: App, planned: PlannedApp): Promise<void> {
  if (!app.spec.on.includes(board.formerAid)) return;
  const spec = repinned(app.spec, board);
  if (digestOf(spec) !== planned.digest) throw refused('it was changed meanwhile', 'Restore the node again.');
  await callApproved('services.apply', { name: app.name, spec, skipPlacement: true });
}

async function moveBack(context: Context, volume: string): Promise<void> {
  const { api } = context.platform;
  const to = context.input.board.aid;
  await until(context, 'it cannot move back, and stays on its standby', async () => {
    const isReady = (await api.call('volumes.list', { volume })).every(({ state }) => state === 'ready');
    return isReady && (await api.call('volumes.move', { volume, to }).catch(ignoreFault)) !== undefined;
  });
}
