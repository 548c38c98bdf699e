/**
 * Tracks and mounts the disks that are plugged in. The agent mounts its own disks by their UUID, so the boot depends on
 * none of them.
 */
import { Mutex } from 'async-mutex';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { Choice, ChosenDisk } from '#agent/platform/state/data-disk.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { attachedDisks } from './attached.ts';
import type { Device } from './public/schemas.ts';
import { mountPointOf } from './public/use-disk.ts';
import { DISKS, type Disks } from './port.ts';

/** The file system label of a disk that was formatted for backups, by which a new mesh recognises it. */
export const BACKUP_LABEL = 'robonet-backup';
const RETRY_MS = 20 * SECOND;

const mounted = z.object({ path: z.string(), device: z.object({ uuid: z.string(), name: z.string() }) });
export type Mounted = z.infer<typeof mounted>;

/** Whether the folder is at or below the mount point. Never true for the root file system. */
const isBelow = (folder: string, mountPoint: string | null): boolean =>
  mountPoint !== null && `${folder}/`.startsWith(`${mountPoint}/`);

export class Mounts {
  /** Why a disk that is needed and plugged in could not be mounted. */
  failure: string | undefined;
  readonly #platform: Platform;
  readonly #port: Disks;
  /** The file that lists, by the UUID of each replaced disk, the services whose volumes that disk held. */
  readonly #abandoned: StateFile;
  readonly #backupDisks: StateFile;
  readonly #queue = new Mutex();
  #devices: readonly Device[] = [];
  #last: { readonly state: string; readonly at: number } | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#port = platform.machine.use(DISKS);
    this.#abandoned = platform.state.file({ name: 'abandoned.json', isCache: true });
    this.#backupDisks = platform.state.file({ name: 'backup-disks.json', isCache: true });
  }

  /**
   * The attached disks, with those that hold a backup marked. A backup's folder contains its disk's UUID, so that disk
   * is also recognised on another node, or with a new SD card.
   */
  get devices(): readonly Device[] {
    const folders = this.#platform.backupFolders();
    const holdsBackup = ({ uuid, mountedAt }: Device['contents'][number]): boolean =>
      folders.some(({ host, path }) => {
        const isMountedHere = host === this.#platform.members.self().name && isBelow(path, mountedAt);
        return isMountedHere || (uuid !== null && isBelow(path, mountPointOf(uuid)));
      });
    return this.#devices.map((disk) => (disk.contents.some(holdsBackup) ? { ...disk, isForBackups: true } : disk));
  }

  /**
   * Returns the name of the disk that has this folder, or undefined for the system disk. Also finds a disk for backups
   * that is unplugged.
   */
  nameOf(folder: string): string | undefined {
    const mountedDisk = this.#devices.find(({ contents }) =>
      contents.some(({ mountedAt }) => isBelow(folder, mountedAt)),
    );
    return mountedDisk?.name ?? this.#kept().find(({ path }) => isBelow(folder, path))?.device.name;
  }

  /**
   * Reads the attached disks, and mounts those that are needed. Reading a disk starts processes and wakes it, so this
   * happens only after a change, or after `ageMsMax`.
   */
  refresh(ageMsMax = Infinity): Promise<void> {
    const { clock, dataDisk, stateDirectory } = this.#platform;
    return this.#queue.runExclusive(async () => {
      const attached = attachedDisks(stateDirectory);
      const wanted = this.#wanted();
      const presence = wanted.map((disk) => dataDisk.isPresent(disk));
      const state = JSON.stringify([...attached, presence]);
      const validMs = Math.min(ageMsMax, this.failure === undefined ? Infinity : RETRY_MS);
      if (state === this.#last?.state && clock.mono() - this.#last.at < validMs) return;
      await this.#describe([...attached.keys()]);
      this.failure = undefined;
      // A disk that cannot be mounted must not keep its replacement from being mounted.
      for (const disk of [...wanted, ...this.#kept()])
        await this.#mount(disk, [...attached.keys()]).catch((error: unknown) => {
          this.failure = messageOf(error);
        });
      this.#last = { state, at: clock.mono() };
    });
  }

  withUuid(uuid: string): Device['contents'] {
    return this.#devices.flatMap(({ contents }) => contents).filter((content) => content.uuid === uuid);
  }

  /** Unmounts a disk that the agent has mounted, unless it is needed. */
  async release(disk: Pick<ChosenDisk, 'path' | 'device'> | null | undefined): Promise<void> {
    if (disk?.device === undefined || [...this.#wanted(), ...this.#kept()].some((each) => each?.path === disk.path))
      return;
    await this.#port.mount(disk.path, null);
    await this.refresh(0);
  }

  /** Records a disk for backups, and mounts it now and whenever it is plugged in. */
  keep(disk: Mounted): Promise<void> {
    this.#backupDisks.writeJson([...this.#kept().filter(({ path }) => path !== disk.path), disk]);
    return this.refresh(0);
  }

  #kept(): readonly Mounted[] {
    return this.#backupDisks.readJson((json) => z.array(mounted).parse(json)).value ?? [];
  }

  noteAbandoned(uuid: string, services: readonly string[]): void {
    const known = this.#readAbandoned();
    this.#abandoned.writeJson({ ...known, [uuid]: [...new Set([...(known[uuid] ?? []), ...services])] });
  }

  #readAbandoned(): Record<string, string[]> {
    return this.#abandoned.readJson((json) => z.record(z.string(), z.array(z.string())).parse(json)).value ?? {};
  }

  async #describe(attached: readonly string[]): Promise<void> {
    const known = new Map(Object.entries(this.#readAbandoned()));
    const kept = this.#kept().map(({ device }) => device.uuid);
    this.#devices = (await this.#port.describe(attached)).map((disk) => ({
      ...disk,
      isForBackups: disk.contents.some(({ uuid, label }) => label === BACKUP_LABEL || kept.includes(uuid ?? '')),
      abandoned: disk.contents.flatMap(({ uuid }) => known.get(uuid ?? '') ?? []),
    }));
  }

  #wanted(): readonly Choice[] {
    const { choice, move } = this.#platform.dataDisk;
    return [choice, move?.from, move?.to].filter((disk) => disk !== undefined);
  }

  async #mount(disk: Choice | Mounted, attached: readonly string[]): Promise<void> {
    if (disk?.device === undefined) return;
    const { uuid, name } = disk.device;
    const found = this.withUuid(uuid);
    const isPresent = !('id' in disk) || this.#platform.dataDisk.isPresent(disk);
    // A desktop mounts every disk that is plugged in, under /media.
    const isMounted = found.some(({ mountedAt }) => mountedAt !== null && !mountedAt.startsWith('/media/'));
    if (isPresent && isMounted) return;
    if (found.length > 1) throw new Error(`the disk ${name} and a clone of it are both plugged in; unplug one`);
    await this.#port.mount(disk.path, found[0]?.device ?? null);
    await this.#describe(attached);
  }
}
