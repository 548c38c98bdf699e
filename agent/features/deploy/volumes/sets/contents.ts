/** The folders of a service's volumes on their holder. Call these functions on the disk queue. */
import { join } from 'node:path';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VolumePlan } from '../public/interfaces.ts';
import { refused, unavailable } from '../public/errors.ts';
import { localFolderOf, type LocalSet } from './local-set.ts';
import { whileFoldersClosed } from './parts.ts';
import { type VolumeKind, volumesOfKind } from '../public/records.ts';

export function pathOf(set: LocalSet, name: string, kind: VolumeKind): string {
  return join(
    kind === 'local' ? localFolderOf(set.parts, set.service, set) : set.copy.livePath(set.record.epoch),
    name,
  );
}

/** Where an import unpacks the volumes of one kind. */
export function stagedFolderOf(set: LocalSet, id: number, kind: VolumeKind): string {
  return kind === 'local' ? join(pathOf(set, '.import', kind), String(id)) : set.copy.stagedPath(id);
}

/**
 * Moves imported volumes into place, and may be repeated after any step. All earlier contents leave before any new ones
 * arrive, so a holder that boots with an older record finds a volume missing, and never a mixture.
 */
export async function finishImport(set: LocalSet, pending = set.record.pendingImport): Promise<void> {
  const { record, copy } = set;
  if (pending === undefined || pending.epoch !== record.epoch) return;
  if (record.holder !== set.self || record.waitMs > 0) return;
  const { disk } = set.parts.pool;
  const usesPool = volumesOfKind(record, 'replicated').length > 0;
  if (usesPool) {
    await copy.load();
    await set.retireLives(pending.undo === null ? [] : [pending.undo]);
  }
  const moves = [];
  for (const name of volumesOfKind(record, 'local')) {
    const path = pathOf(set, name, 'local');
    const staged = join(stagedFolderOf(set, pending.id, 'local'), name);
    if (await disk.hasVolume(staged)) moves.push({ path, staged, aside: asidePathOf(set, path, pending.id) });
  }
  for (const { path, aside } of moves) await disk.setAside(path, aside);
  for (const { path, aside, staged } of moves) await disk.setAside(path, aside, staged);
  if (usesPool) await copy.adoptStaged(pending.id, record.epoch);
  keepFolderOf(set, usesPool ? 'replicated' : 'local');
  await set.write(({ pendingImport: _finished, ...rest }) => rest);
}

/** Calls the pool's `keepFolderOf`, except without systemd, where volumes are in the service's home. */
function keepFolderOf(set: LocalSet, kind: VolumeKind): void {
  if (set.hasSystemd) set.parts.pool.keepFolderOf(kind);
}

/**
 * Creates this epoch's live subvolume from its base snapshot, unless it exists. An empty subvolume is created only
 * while the service has no replicated volume.
 */
export async function openLive(set: LocalSet): Promise<void> {
  const { copy, service, self } = set;
  await finishImport(set);
  await copy.load();
  await set.retireLives();
  const { record } = set;
  if (record.holder !== self || record.waitMs > 0)
    throw refused(`the volumes of ${service} are changing their holder`, 'Try again.');
  if (copy.lives.includes(record.epoch)) return;
  if (isLiveLost(set)) throw missing(service, 'its volumes');
  await copy.createLive(record.epoch, usableBase(set), volumesOfKind(record, 'replicated'));
}

/** Whether this epoch's live subvolume is missing and cannot be recreated. The copy must be loaded. */
export function isLiveLost(set: LocalSet): boolean {
  return (
    volumesOfKind(set.record, 'replicated').length > 0 &&
    !set.copy.lives.includes(set.record.epoch) &&
    set.record.pendingImport?.epoch !== set.record.epoch &&
    usableBase(set) === null
  );
}

/**
 * Whether the holder has lost one of the volumes. False while this node cannot determine that yet. May be called
 * outside the disk queue.
 */
export async function hasLostVolume(set: LocalSet): Promise<boolean> {
  const { copy, record, parts } = set;
  if (record.pendingImport?.epoch === record.epoch) return false;
  if (copy.isLoaded && isLiveLost(set)) return true;
  const hasLive = copy.isLoaded && copy.lives.includes(record.epoch);
  for (const [name, kind] of Object.entries(record.volumes))
    if ((kind === 'local' || hasLive) && !(await parts.pool.disk.hasVolume(pathOf(set, name, kind)))) return true;
  return false;
}

/** Returns a fingerprint of the contents of the local volumes. May be called outside the disk queue. */
export async function fingerprintOf(set: LocalSet): Promise<string> {
  const paths = volumesOfKind(set.record, 'local').map((name) => pathOf(set, name, 'local'));
  return (await Array.fromAsync(paths, (path) => set.parts.pool.disk.fingerprint(path))).join();
}

/**
 * Returns the base snapshot if the live subvolume may be created from it, or null. Snapshots of this epoch rule that
 * out: they show that the subvolume existed, and had more than the base.
 */
function usableBase({ copy: { snapshots }, record: { base, epoch } }: LocalSet): string | null {
  return base !== null && snapshots.includes(base) && !snapshots.some((id) => Number.parseInt(id, 10) === epoch)
    ? base
    : null;
}

/**
 * Returns whether a volume should be local or replicated. A volume that is already replicated stays so if btrfs fails,
 * and the service then does not start.
 */
export async function kindFor(set: LocalSet, name: string, copies: number | undefined): Promise<VolumeKind> {
  if (copies === 1) return 'local';
  if (set.record.volumes[name] === 'replicated') return 'replicated';
  if (set.parts.pool.disk.missingSupport() !== null) return 'local';
  return set.parts.pool.open().then(
    () => 'replicated',
    (error: unknown) => {
      set.parts.platform.log(
        'warning',
        `volume ${set.service}/${name} is local, because btrfs cannot be mounted: ${messageOf(error)}`,
      );
      return 'local';
    },
  );
}

/** Creates the volumes that are new, and converts those whose kind has changed. The service must not be running. Returns their paths. */
export async function prepare(set: LocalSet, wanted: VolumePlan['volumes']): Promise<Record<string, string>> {
  const { parts, service } = set;
  const { disk } = parts.pool;
  const paths: Record<string, string> = {};
  await finishImport(set);
  for (const [name, { copies }] of Object.entries(wanted)) {
    const before = Object.hasOwn(set.record.volumes, name) ? set.record.volumes[name] : undefined;
    const kind = await kindFor(set, name, copies);
    if (kind === 'replicated' || before === 'replicated') await openLive(set);
    paths[name] = pathOf(set, name, kind);
    const path = paths[name];
    // The mount would hide a folder of the same name that the service already has in its home.
    const source =
      before === undefined
        ? join(parts.platform.workloads.services.homeOf(set.workload), name)
        : pathOf(set, name, before);
    if (before !== undefined && !(await disk.hasVolume(source))) throw missing(service, `its volume ${name}`);
    if (before !== undefined) keepFolderOf(set, before);
    if (before === kind) continue;
    const create = async (): Promise<void> => {
      if (before !== undefined) await disk.setAside(path, asidePathOf(set, path));
      const isCopied = await disk.createVolume(path, source);
      await set.edit((record) => ({
        ...record,
        volumes: { ...record.volumes, [name]: kind },
        isPinned: record.isPinned || kind === 'local',
      }));
      if (isCopied) await disk.deleteFolder(source);
    };
    await (before === undefined ? create() : whileFoldersClosed(set, false, create, [name]));
  }
  return paths;
}

export function asidePathOf({ parts }: LocalSet, path: string, at = parts.platform.clock.now().wall): string {
  return path.replace(/[^/]+$/, (name) => `.${name}.replaced-${String(at)}`);
}

export function missing(service: string, what: string): Error {
  return unavailable(
    `${service} cannot run, because its holder has lost ${what}`,
    advise`Connect the data disk. ${inTerminal(`Or use another copy with \`robonet volume move ${service} --to NODE --accept-loss\`, or run \`robonet volume import\`.`)}`,
  );
}
