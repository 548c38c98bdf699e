/** Returns the apps of a replaced node, each with its newest data. None starts on an empty folder. */
import { dataPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { refused } from '#agent/features/deploy/volumes/public/errors.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { describePrivileges } from '#agent/features/deploy/services/public/containers.ts';
import { reachesBeyondItself, versionOf } from '#agent/features/deploy/services/public/versions.ts';
import { type Board, type Caller, type Performer, until } from './replacement-parts.ts';

const PATIENT = { timeoutMs: 0 };
/** A missing folder there is on a disk that the former system mounted, and a restore would fill the card instead. */
const ON_OTHER_DISK = /^\/(?:mnt|media)\//;

/** `from` is a standby's name or a backup's target. */
type Copy = { readonly from: string; readonly at: number } | undefined;

export interface App {
  readonly name: string;
  readonly spec: ServiceSpec;
  /** `lost`: the former identity holds them. `failed-over`: a standby took them from it. */
  readonly volumes: 'lost' | 'failed-over' | 'other' | 'none';
  /** Undefined if the backup is newer. */
  readonly standby: Copy;
  readonly backup: Copy;
}

export async function appsOf(api: Caller, board: Board, isFormerMember: boolean): Promise<readonly App[]> {
  const views = await api.call('volumes.list', {});
  const { volumes: inventory } = await api.call('volumes.inventory', {});
  const backups = await api.call('backups.apps', {});
  const apps = (await api.call('services.definitions', {})).map(({ name, spec }): App => {
    const { target, backedUpAt } = backups.find((each) => each.name === name) ?? {};
    const backup = target == null ? undefined : { from: target, at: backedUpAt ?? 0 };
    const own = views.filter(({ service }) => service === name);
    const [view] = own;
    if (view === undefined) return { name, spec, volumes: 'none', standby: undefined, backup };
    const [standby] = (own.every(({ kind }) => kind === 'replicated') ? view.copies : [])
      .filter(({ isOnline, isDamaged }) => isOnline && isDamaged !== true)
      .map(({ node, snapshotAt }) => ({ from: node, at: snapshotAt ?? 0 }))
      .filter(({ at }) => at > (backup?.at ?? 0))
      .sort((a, b) => b.at - a.at);
    if (view.holder !== board.name)
      return { name, spec, volumes: view.loss?.node === board.name ? 'failed-over' : 'other', standby, backup };
    // Once the former identity is closed, the new one has the same name.
    const isLost =
      isFormerMember || inventory.some(({ service, isOrphaned }) => service === name && isOrphaned === true);
    return { name, spec, volumes: isLost ? 'lost' : 'other', standby, backup };
  });
  return apps.filter(
    ({ spec, volumes }) => spec.on.includes(board.formerAid) || ['lost', 'failed-over'].includes(volumes),
  );
}

export function describeApp(app: App, board: Board, lostSecrets: readonly string[]): string {
  const getsGrant = app.spec.on.includes(board.formerAid) && reachesBeyondItself(app.name, app.spec);
  const grant = getsGrant ? `, and grant it ${describePrivileges(app.spec, app.name)}` : '';
  const need = Object.values(app.spec.secrets).some((name) => lostSecrets.includes(name))
    ? "; its passwords were only on the old card, so it also needs the backup's recovery key, or you enter them again"
    : '';
  return describeData(app, board) + grant + need;
}

function describeData({ name, spec, volumes, standby, backup }: App, { dataDisk }: Board): string {
  if (volumes === 'failed-over') return `move ${name} back to it, which restarts ${name} once`;
  if (volumes !== 'lost' && dataPathsOf(spec).length === 0) return `let ${name} run on it`;
  const copy = volumes === 'lost' ? (standby ?? backup) : backup;
  if (copy === undefined) return `return ${name} only if its data is on the node's disks, since it has no copy`;
  const source = `${copy === standby ? 'the copy on' : 'the backup in'} ${copy.from} of ${formatTimestamp(copy.at)}`;
  return `return ${name} with the data from ${dataDisk === undefined ? '' : 'its data disk, or else from '}${source}`;
}

/** Erases nothing. */
export async function useOwnDisk(performer: Performer, { aid: node, name, dataDisk = '' }: Board): Promise<void> {
  const { api, callApproved } = performer;
  const { disks, path, move } = await api.call('disks.list', { node }, PATIENT);
  if (path === null && move === null) {
    const disk = disks.find(({ contents }) => contents.some(({ uuid }) => uuid?.startsWith(dataDisk) === true))?.device;
    if (disk === undefined)
      throw refused(
        'it was not found',
        `Connect it. If you mounted it yourself, choose it with \`robonet store disk\`. Then restore ${name} again.`,
      );
    await callApproved('approvals.request', { name: 'disks.use', input: { disk, replace: false }, nodes: [node] });
  }
  await until(
    performer,
    'the move to it has not ended',
    async () => (await api.call('disks.list', { node })).move === null,
  );
}

export async function returnApp(performer: Performer, board: Board, app: App): Promise<unknown> {
  const { api } = performer;
  const { name, spec, volumes, standby, backup } = app;
  const isLost = volumes === 'lost' && !(await recover(api, board, name));
  if (isLost && (standby ?? backup) === undefined)
    throw refused(
      'no disk, standby or backup has its data',
      'If the old card can be read, connect it; see `robonet status`.',
    );

  const paths = spec.on.includes(board.formerAid) ? dataPathsOf(spec) : [];
  const missing = paths.length === 0 ? [] : await api.call('services.missing-paths', { node: board.aid, paths });
  if (missing.length > 0) {
    const hasNothingNewer = spec.on.length === 1 && (isLost || volumes === 'none');
    const mayRestore = backup !== undefined && hasNothingNewer && !missing.some((path) => ON_OTHER_DISK.test(path));
    if (mayRestore) return performer.restore({ app: name, from: backup.from });
    throw refused(
      `${board.name} lacks ${missing.join(', ')}`,
      `Mount or create that and restore the node again, or run \`robonet backup restore ${name}\`.`,
    );
  }
  await movePin(performer, board, app);
  if (isLost && standby === undefined) return performer.restore({ volume: name, from: backup?.from ?? '' });
  if (isLost) await api.call('volumes.move', { volume: name, to: standby?.from ?? '', acceptLoss: true }, PATIENT);
  return isLost || volumes === 'failed-over' ? moveBack(performer, board, name) : undefined;
}

/** False if the former identity left no such volumes on a disk. Throws if they may be on one that is missing. */
export async function recover(api: Caller, { aid: on, formerAid, dataDisk }: Board, service: string): Promise<boolean> {
  const [found] = await api
    .call('volumes.recover', { service, on, dryRun: true }, PATIENT)
    .catch((error: unknown) => (isFault(error, 'RN-VOLUME-001') ? [] : Promise.reject(error)));
  const isOwn = found?.folder.includes(`/${formerAid.slice(-12)}/`) === true;
  if (isOwn) await api.call('volumes.recover', { service, on }, PATIENT);
  else if (dataDisk !== undefined && (await api.call('disks.list', { node: on })).path === null)
    throw refused(
      'its newest data is on the data disk',
      `If that is dead too, run \`robonet backup restore ${service}\`.`,
    );
  return isOwn;
}

/** Ends the report of the old folder, if the mesh lacks nothing of it. Otherwise `status` goes on offering it. */
export async function endRecovery(api: Caller, { aid: on }: Board): Promise<void> {
  const found = await api.call('volumes.recover', { on, dryRun: true }, PATIENT).catch(ignoreFault);
  const { volumes } = await api.call('volumes.inventory', {});
  const isComplete =
    found?.every(({ skipped }) => skipped !== null) === true && !volumes.some((each) => each.isOrphaned);
  if (isComplete) await api.call('volumes.recover', { on }, PATIENT);
}

/** Signs only the definition that was in the plan. */
async function movePin(
  { api, callApproved }: Performer,
  { aid, formerAid }: Board,
  { name, spec: planned }: App,
): Promise<void> {
  const spec = (await api.call('services.definitions', {})).find((each) => each.name === name)?.spec;
  if (spec?.on.includes(formerAid) !== true) return;
  if (versionOf(spec) !== versionOf(planned)) throw refused('it was changed meanwhile', 'Restore the node again.');
  const on = spec.on.map((node) => (node === formerAid ? aid : node));
  await callApproved('services.apply', { name, spec: { ...spec, on }, skipPlacement: true });
}

async function moveBack(performer: Performer, { aid: to }: Board, volume: string): Promise<void> {
  const { api } = performer;
  await until(performer, 'it cannot move back, and stays on its standby', async () => {
    const isReady = (await api.call('volumes.list', { volume })).every(({ state }) => state === 'ready');
    return isReady && (await api.call('volumes.move', { volume, to }, PATIENT).catch(ignoreFault)) !== undefined;
  });
}
