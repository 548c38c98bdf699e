/**
 * Stops an app that fills a disk of this node or exceeds a volume's limit. While the free space is steady, each folder
 * is measured once a day.
 */
import { Semaphore } from 'async-mutex';
import { join } from 'node:path';
import { growthOf, steadyGrowthOf, Trends } from '#agent/features/deploy/volumes/public/trends.ts';
import { IMAGES_FOLDER } from '#agent/platform/workloads/image-storage.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';
import { type AppFolder, describeFolder, foldersOf } from './disk-folders.ts';
import {
  floorOf,
  hasRoomToResume,
  grownBytes,
  type Growth,
  isCurrent,
  isFilling,
  QUICK_MS,
  stepOf,
} from './disk-rules.ts';
import { DISK_USE, type DiskUse, type FolderUse, type FreeSpace } from './disk-use.ts';
import type { LocalReplicas } from '../replicas/local-replicas.ts';
import type { Parts } from '../cluster/parts.ts';

/** Used in place of a mount point to name the file system of replicated volumes. */
const POOL = 'pool';
/** The fastest write rate that is planned for. Free space is polled often enough to catch a writer of this speed. */
const FASTEST_BYTES_PER_MS = 500_000;
const LOOK_MS_MAX = 30 * SECOND;
/** A disk that loses less free space than this between two polls is not being filled. */
const IDLE_BYTES = 2 ** 20;
const LOCATED_MS = 5 * MINUTE;
const RETRY_MS = 10 * SECOND;

interface Watched {
  folder: AppFolder;
  /**
   * The mount point of the folder's disk, or `POOL`. Null on a network share, and undefined until it has been looked
   * up.
   */
  disk?: string | null;
  locatedAt: number;
  /** The monotonic time at which a measurement was last due. */
  triedAt: number;
  /** The most free space that the folder's disk has had since the last measurement began. */
  peakFreeBytes: number;
  last?: { readonly use: FolderUse; readonly at: number; readonly growth: Growth };
}

export interface DiskForecast extends FreeSpace {
  readonly name: string;
  readonly bytesPerDay: number;
  /** The app that grows fastest, if it accounts for over a quarter of the disk's growth. */
  readonly service: string | undefined;
}

const keyOf = ({ service, volume, path }: AppFolder): string => `${service} ${volume ?? path}`;
const measuring = (folder: AppFolder): string => `measuring ${keyOf(folder)}`;
const nameOf = (disk: string): string => (disk === POOL ? 'the disk that holds volumes' : `the disk at ${disk}`);

export class DiskGuard {
  readonly #parts: Parts;
  readonly #local: LocalReplicas;
  readonly #port: DiskUse;
  readonly #trends: Trends;
  #watched = new Map<string, Watched>();
  readonly #disks = new Map<string, FreeSpace & { readonly nextLookAt: number }>();
  /** The mount point of the disk that holds the pool and stored files. */
  #dataDisk: string | null = null;
  /** The activities that are running, or have just failed. */
  readonly #busy = new Set<string>();
  readonly #quickQueue = new Semaphore(3);
  readonly #slowQueue = new Semaphore(2);

  constructor(parts: Parts, local: LocalReplicas) {
    this.#parts = parts;
    this.#local = local;
    this.#port = parts.platform.machine.use(DISK_USE);
    this.#trends = new Trends(parts.platform);
  }

  /**
   * Starts the lookups, polls and measurements that are due, without awaiting them, so that a hung disk delays no
   * other.
   */
  round(): void {
    const { platform } = this.#parts;
    if (!platform.workloads.services.hasSystemd()) return;
    const now = platform.clock.mono();
    const all = this.#follow();
    const unlocated = all.filter(({ locatedAt }) => now - locatedAt >= LOCATED_MS);
    for (const [kind, folders] of Map.groupBy(unlocated, ({ folder }) => folder.kind))
      this.#start(`finding the disks of ${kind} folders`, () => this.#locate(folders));
    for (const disk of new Set(all.flatMap((each) => each.disk ?? [])))
      if (now >= (this.#disks.get(disk)?.nextLookAt ?? now)) this.#start(`watching ${disk}`, () => this.#watch(disk));
    const outdated = all.find(({ disk, triedAt }) => disk != null && now - triedAt >= DAY);
    if (outdated !== undefined && !all.some(({ folder }) => this.#busy.has(measuring(folder))))
      this.#startMeasuring(outdated);
    for (const { name } of this.#local.assignments()) this.#keepStopped(name);
  }

  /**
   * Retries the stop of a service that was filling a disk, and drops the advice about its large file once the file is
   * gone. The service then starts again when the disk has room.
   */
  #keepStopped(name: string): void {
    const { diskStops, volumes } = this.#parts;
    const stop = diskStops.of(name);
    if (stop === undefined) return;
    if (!this.#local.isBlocked(name)) this.#start(`stopping ${name}`, () => this.#local.stopInPlace(name));
    if (stop.isFileDeleted === true) return this.#start(`starting ${name} again`, () => this.#resumeIfRoom(name));
    const { volume, path = '' } = stop.file ?? {};
    if (volume === undefined) return;
    this.#start(`looking for the large file of ${name}`, async () => {
      const isGone = (await volumes.space?.hasFile(volumes.setOf(name), volume, path)) === false;
      if (isGone && diskStops.of(name)?.revision === stop.revision)
        diskStops.set(name, { cause: stop.cause, isFileDeleted: true });
    });
  }

  async #resumeIfRoom(name: string): Promise<void> {
    const space = await this.#parts.volumes.space?.measure();
    if (space === undefined || !hasRoomToResume(space)) return;
    // The app may have been started and stopped again during the measurement.
    if (this.#parts.diskStops.of(name)?.isFileDeleted === true) await this.#parts.diskStops.end(name);
  }

  forecasts(): readonly DiskForecast[] {
    // The pool and the disk beneath it share one forecast.
    const hasPool = this.#foldersOn(POOL).length > 0;
    const folders = Map.groupBy(this.#watched.values(), ({ disk }) =>
      hasPool && disk === this.#dataDisk ? POOL : disk,
    );
    return [...this.#disks].flatMap(([disk, space]) => {
      const bytesPerDay = steadyGrowthOf(this.#trends.of(disk));
      const [most] = (folders.get(disk) ?? [])
        .map(({ folder }) => ({ service: folder.service, growth: growthOf(this.#trends.of(keyOf(folder))) ?? 0 }))
        .sort((a, b) => b.growth - a.growth);
      if (most === undefined) return [];
      const service = most.growth > bytesPerDay / 4 ? most.service : undefined;
      return [{ ...space, name: nameOf(disk), bytesPerDay, service }];
    });
  }

  /**
   * Updates the watched folders from this node's assignments, and returns them. A volume has a new path after a restore
   * or an import, so that data does not count as growth.
   */
  #follow(): readonly Watched[] {
    const earlier = this.#watched;
    const folders = this.#local.assignments().flatMap((assignment) => foldersOf(this.#parts, assignment));
    this.#watched = new Map();
    for (const folder of folders) {
      const key = `${folder.service} ${folder.path}`;
      const isUsuallySmall = folder.kind === 'layers' || folder.kind === 'home';
      const triedAt = isUsuallySmall ? this.#parts.platform.clock.mono() : -Infinity;
      const watched = earlier.get(key) ?? { folder, locatedAt: -Infinity, triedAt, peakFreeBytes: 0 };
      watched.folder = folder;
      this.#watched.set(key, watched);
    }
    return [...this.#watched.values()];
  }

  async #locate(folders: readonly Watched[]): Promise<void> {
    const { clock, dataDisk } = this.#parts.platform;
    for (const watched of folders) {
      const { kind, path } = watched.folder;
      const moved = kind === 'layers' && dataDisk.choice?.hasImages === true ? dataDisk.folder(IMAGES_FOLDER) : path;
      watched.locatedAt = clock.mono();
      watched.disk = kind === 'replicated' ? POOL : await this.#port.diskOf(moved ?? path);
    }
    this.#dataDisk = await this.#port.diskOf(dataDisk.folder('volumes') ?? '/');
  }

  #foldersOn(disk: string): readonly Watched[] {
    return [...this.#watched.values()].filter((each) => each.disk === disk);
  }

  async #spaceOn(disk: string): Promise<FreeSpace> {
    const pool = disk === POOL ? this.#parts.volumes.space : undefined;
    return pool?.measure() ?? this.#port.spaceOn(disk);
  }

  async #watch(disk: string): Promise<void> {
    const space = await this.#spaceOn(disk);
    this.#trends.note(disk, space.totalBytes - space.freeBytes);
    const isLosing = (this.#disks.get(disk)?.freeBytes ?? 0) - space.freeBytes > IDLE_BYTES;
    let pauseMs = LOOK_MS_MAX;
    for (const watched of this.#foldersOn(disk)) {
      const stepBytes = stepOf(space, watched.last?.use.bytes ?? 0, watched.folder.limitBytes ?? null);
      watched.peakFreeBytes = Math.max(watched.peakFreeBytes, space.freeBytes);
      if (watched.peakFreeBytes - space.freeBytes >= stepBytes) this.#startMeasuring(watched);
      if (isLosing) this.#stopIfFilling(watched, disk, space);
      pauseMs = Math.min(pauseMs, stepBytes / FASTEST_BYTES_PER_MS);
    }
    this.#disks.set(disk, { ...space, nextLookAt: this.#parts.platform.clock.mono() + pauseMs });
  }

  #startMeasuring(watched: Watched): void {
    const queue = (watched.last?.growth.tookMs ?? 0) < QUICK_MS ? this.#quickQueue : this.#slowQueue;
    watched.triedAt = this.#parts.platform.clock.mono();
    this.#start(measuring(watched.folder), () => queue.runExclusive(() => this.#measure(watched)));
  }

  async #measure(watched: Watched): Promise<void> {
    const { platform, volumes } = this.#parts;
    const { folder, disk, last } = watched;
    if (disk == null) return;
    const { service, kind, path, volume, limitBytes } = folder;
    const startedAt = platform.clock.mono();
    const spaceBefore = await this.#spaceOn(disk);
    const use = await this.#port.measure(service, kind === 'layers' ? null : path);
    const space = await this.#spaceOn(disk);
    const at = platform.clock.mono();
    const growth = {
      bytes: grownBytes(last?.use ?? use, use, kind === 'host'),
      lostBytes: watched.peakFreeBytes - space.freeBytes,
      periodMs: at - (last?.at ?? -Infinity),
      tookMs: at - startedAt,
    };
    watched.last = { use, at, growth };
    watched.peakFreeBytes = spaceBefore.freeBytes;
    this.#trends.note(keyOf(folder), use.bytes);
    if (volume !== undefined) volumes.space?.noteSize(volumes.setOf(service), volume, use.bytes);

    if (limitBytes != null && use.bytes > limitBytes && growth.bytes > 0)
      this.#stop(watched, disk, `${describeFolder(folder)} grew beyond the limit of ${formatBytes(limitBytes)}`);
    this.#stopIfFilling(watched, disk, space);
  }

  #stopIfFilling(watched: Watched, disk: string, space: FreeSpace): void {
    const { clock, members } = this.#parts.platform;
    const { folder } = watched;
    const growths = this.#foldersOn(disk)
      .filter((each) => each.folder.service === folder.service)
      .flatMap(({ last }) => (last && isCurrent(last.growth, clock.mono() - last.at) ? [last.growth] : []))
      .sort((a, b) => b.bytes - a.bytes);
    const isMainFolder = growths[0] === watched.last?.growth;
    if (isMainFolder && isFilling(space, growths) && this.#isNeededByOthers(disk, folder.service))
      this.#stop(watched, disk, `it was filling a disk of ${members.self().name} through ${describeFolder(folder)}`);
  }

  /**
   * Whether anything but the service's host paths uses the disk. An app may fill a disk of its own, as a video recorder
   * does.
   */
  #isNeededByOthers(disk: string, service: string): boolean {
    const isOther = ({ folder }: Watched): boolean => folder.service !== service || folder.kind !== 'host';
    return disk === this.#dataDisk || this.#foldersOn(disk).some(isOther);
  }

  #stop(watched: Watched, disk: string, cause: string): void {
    const { folder, last } = watched;
    const { platform, diskStops } = this.#parts;
    const { service, kind, volume } = folder;
    if (diskStops.of(service) !== undefined || last === undefined || !this.#foldersOn(disk).includes(watched)) return;
    const { use, growth } = last;
    const grown = kind !== 'layers' && (use.file?.bytes ?? 0) >= growth.bytes / 2 ? use.file : undefined;
    const file =
      grown && (volume === undefined ? { ...grown, path: join(folder.path, grown.path) } : { ...grown, volume });
    diskStops.set(service, { cause, ...(file && { file }) });
    this.#start(`stopping ${service}`, async () => {
      const stopped = this.#local.stopInPlace(service).then(() => true);
      // The app may ignore SIGTERM, and keep writing until its stop timeout.
      while (!(await Promise.race([stopped, platform.clock.sleep(SECOND / 2).then(() => false)]))) {
        const space = await this.#spaceOn(disk);
        if (space.freeBytes >= floorOf(space)) continue;
        await this.#port.kill(service);
        await stopped;
      }
    });
    const text = `service ${service} was stopped, because ${cause}`;
    platform.node.record({ code: 'SERVICE_FILLS_DISK', severity: 'warning', text });
  }

  /**
   * Runs `work` in the background unless that activity is already running. A failure is only logged, because a missing
   * or hung disk is reported elsewhere.
   */
  #start(activity: string, work: () => Promise<void>): void {
    const { platform } = this.#parts;
    if (this.#busy.has(activity)) return;
    this.#busy.add(activity);
    void work()
      .catch((error: unknown) => {
        platform.log('debug', `${activity} failed: ${messageOf(error)}`);
        return platform.clock.sleep(RETRY_MS, { ref: false });
      })
      .finally(() => this.#busy.delete(activity));
  }
}
