/**
 * The steps of a stored move. The former disk stays whole until a single write switches to the new disk, so each step
 * can be repeated.
 */
import { NODE_INTERRUPTIONS } from '#agent/features/cluster/holds/public/interruptions.ts';
import { dirname } from 'node:path';
import type { Rescue } from '#agent/features/deploy/volumes/public/relocation.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { describeDisk, type DiskMove } from '#agent/platform/state/data-disk.ts';
import { SECOND } from '#core/time/time.ts';
import type { Losses, LostItem } from './losses.ts';
import { copiesFor, volumesFolderOn, volumesOf } from './plan.ts';
import { DISKS, type FolderCopy } from './port.ts';

/**
 * A copying pass that is shorter than this ends the passes before the apps are paused. So does a pass that took over
 * half as long as the previous pass.
 */
const SHORT_PASS_MS = 10 * SECOND;
const PASSES_MAX = 4;

export async function copyAndSwitch(
  platform: Platform,
  move: DiskMove,
  losses: Losses,
  signal: AbortSignal,
  onSwitching: () => void,
): Promise<void> {
  const { clock, dataDisk, machine, workloads } = platform;
  const port = machine.use(DISKS);
  const path = move.to?.path ?? null;
  const hasImages = move.to?.hasImages === true;
  const changesImages = hasImages || move.from?.hasImages === true;
  const volumes = await volumesOf(platform);
  const store = (await platform.use('objects')).beginMove(path);
  const hadSource = move.kind === 'copy' || dataDisk.folder('volumes') !== undefined;
  // An empty mount point would be copied as an empty disk, or be filled instead of the disk.
  const check = (): void => {
    signal.throwIfAborted();
    if (!dataDisk.isPresent(move.to)) throw new Error('the new disk was unmounted');
    const hasSource = dataDisk.folder('volumes') !== undefined;
    if (hasSource !== hadSource) throw new Error(`the old disk ${hasSource ? 'has returned' : 'was unmounted'}`);
    if (volumes.missingFolder() !== move.abandoned && move.kind === 'copy')
      throw new Error('the disk of the volumes was unmounted');
  };
  const rescue: Rescue = {
    signal,
    onLoss: (loss) => losses.add(move.id, [loss]),
  };
  /** The snapshots that could not be copied. Unlike a mended file, they are lost only when the move switches disks. */
  let lostSnapshots: readonly LostItem[] = [];
  let hasLostImages = false;
  const copyVolumes = async (copy: FolderCopy, isFinal: boolean): Promise<void> => {
    await port.claim(copy.to, move.id);
    while ((await port.copy(copy, isFinal, signal)) === 'unreadable') {
      check();
      if (isFinal || !(await volumes.mendLocal(rescue))) throw new Error(`a file in ${copy.from} cannot be read`);
    }
    lostSnapshots = await volumes.copyPool(copy.to, isFinal, rescue);
  };
  // Podman does not notice that a layer lacks a file, so it starts without images, as on a replaced disk.
  const copyImages = async (copy: FolderCopy, isFinal: boolean): Promise<void> => {
    if (hasLostImages || (await port.copy(copy, isFinal, signal)) === 'copied') return;
    check();
    await port.remove(copy.to);
    hasLostImages = true;
  };
  const pass = async (isFinal: boolean): Promise<readonly FolderCopy[]> => {
    check();
    const copies = await copiesFor(platform, path, hasImages);
    for (const copy of copies) {
      await (copy.kind === 'volumes' ? copyVolumes : copyImages)(copy, isFinal);
      check();
    }
    return copies;
  };

  check();
  // Volumes that an earlier use has left on the new disk are outdated.
  if (move.kind === 'replace' && volumes.missingFolder() !== undefined)
    await port.claim(volumesFolderOn(platform, path), move.id);
  let previousMs = Infinity;
  for (let count = 0; count < PASSES_MAX; count += 1) {
    const startedAt = clock.mono();
    await store.copy(signal);
    await pass(false);
    await volumes.untilIdle(signal);
    const tookMs = clock.mono() - startedAt;
    if (tookMs < SHORT_PASS_MS || tookMs > previousMs / 2) break;
    previousMs = tookMs;
  }

  // The replacement of a failed disk is a repair, and its apps are down already.
  if (move.kind === 'copy') {
    const holds = await platform.use('holds');
    await holds.wait(platform.members.self().aid, { what: NODE_INTERRUPTIONS.disk }, { signal });
  }

  let vacated: readonly string[] = [];
  const copyRest = async (): Promise<void> => {
    if (changesImages) await stopContainers(platform);
    vacated = (await pass(true)).map(({ from }) => from);
    if (changesImages) await workloads.imageStorage.detach();
  };
  const commit = (): void => {
    check();
    losses.add(move.id, [...lostSnapshots, ...(hasLostImages ? [{ kind: 'images', name: 'all' } as const] : [])]);
    if (store.hasLeftChunks()) losses.requestScrub(move.id);
    dataDisk.saveMove({ ...move, vacated });
  };
  await workloads.imageStorage.hold(async () => {
    await pass(false);
    onSwitching();
    await store.finish(() => volumes.whileStopped(copyRest, commit));
  });
}

async function stopContainers({ workloads: { services } }: Platform): Promise<void> {
  const stop = async (name: string): Promise<void> => {
    // `inspect` throws for containers that could not start, for example without their disk.
    const hasContainers = await services.inspect(name).then(
      (state) => state?.containers !== undefined,
      () => true,
    );
    if (hasContainers) await services.stop(name);
  };
  await Promise.all((await services.adopt()).map(stop));
}

/** Deletes the former folders once the new ones have opened. A former disk that is gone keeps them. */
export async function cleanUp(platform: Platform, { from, to, vacated = [] }: DiskMove): Promise<void> {
  const { dataDisk, machine, members, node } = platform;
  const port = machine.use(DISKS);
  const volumes = await volumesOf(platform);
  const folder = volumes.folder();
  if (folder !== undefined) await port.completeClaim(folder);
  await volumes.end();
  await (await platform.use('objects')).endMove();
  const absentRoot = from === undefined || dataDisk.isPresent(from) ? undefined : from?.root;
  for (const each of vacated) {
    if (!dataDisk.isPresent(to)) throw new Error('the new disk was unmounted');
    const isAbsent = absentRoot !== undefined && [dirname(each), dirname(dirname(each))].includes(absentRoot);
    if (!isAbsent) await port.remove(each);
  }
  dataDisk.endMove();
  const text = `${members.self().name} now keeps its data on ${describeDisk(to)}`;
  node.record({ code: 'DATA_DISK_CHANGED', severity: 'info', text });
}

/**
 * Abandons a move that has not switched disks, and deletes its partial copy. The copy stays if the original is missing.
 */
export async function abandon(platform: Platform, { id, to }: DiskMove): Promise<void> {
  const { dataDisk, machine } = platform;
  const volumes = await volumesOf(platform);
  if (volumes.missingFolder() === undefined && volumes.folder() !== undefined) {
    if (dataDisk.isPresent(to)) await machine.use(DISKS).discard(volumesFolderOn(platform, to?.path ?? null), id);
    await volumes.end();
  }
  dataDisk.endMove();
}
