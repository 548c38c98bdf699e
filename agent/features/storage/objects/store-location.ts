/** Where this node keeps its part of the store, and how that moves to another disk. The keys always stay in the state folder. */
import { existsSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { MovePlan } from './contract.ts';
import { errors } from './public/errors.ts';
import { isSameFolder } from './public/same-folder.ts';
import { networkMountOnTheWay } from './network-mount.ts';
import { removeStoreFiles, sizeOfStore } from './store-files.ts';
import { isWritable } from '#core/node/try-system-call.ts';

const recordSchema = z.object({
  /** The store's folder, if it was on a separate file system that the owner mounted. */
  mounted: z.string().optional(),
  /** A folder that the store has moved out of, to be emptied. */
  vacated: z.string().optional(),
});
type LocationRecord = z.infer<typeof recordSchema>;

export class StoreLocation {
  readonly #platform: Platform;
  readonly #file: StateFile;
  #record: LocationRecord;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#file = platform.state.file({
      name: 'location.json',
      path: join(platform.stateDirectory, 'objects-location.json'),
    });
    this.#record = this.#file.readJson((json) => recordSchema.parse(json)).value ?? {};
  }

  /** Returns the store's folder on this node. Throws while its disk is missing. */
  folder(id: string): string {
    const { dataDisk } = this.#platform;
    const status = dataDisk.status();
    const base = dataDisk.folder('objects');
    if (status.kind === 'unknown')
      throw new Fault(errors.fileStoreDiskMissing, "the record of this node's data disk is lost", {
        next: inTerminal(
          'Run `sudo robonet store disk FOLDER` with the folder that you chose before, or `sudo robonet store disk --system --replace` if there was none.',
        ),
      });
    if (base === undefined)
      throw new Fault(
        errors.fileStoreDiskMissing,
        `the data disk is missing: ${'path' in status ? status.path : ''} is not mounted`,
      );
    const folder = join(base, id);
    if (status.kind !== 'system') return folder;
    const isMounted = !dataDisk.isOnSystemDisk(folder);
    if (this.#record.mounted === folder && !isMounted)
      throw new Fault(errors.fileStoreDiskMissing, `the store's disk is missing: ${folder} is not mounted`);
    if (isMounted && this.#record.mounted !== folder) this.#save({ ...this.#record, mounted: folder });
    return folder;
  }

  /** Returns the store's folder on this node, or undefined while its disk is missing. */
  folderIfPresent(id: string): string | undefined {
    try {
      return this.folder(id);
    } catch (error) {
      if (isFault(error, ERROR_CODE.fileStoreDiskMissing)) return undefined;
      throw error;
    }
  }

  folderOn(path: string | null, id: string | undefined): string {
    return join(this.#platform.dataDisk.folderOn(path, 'objects'), id ?? '');
  }

  /**
   * Checks and plans a move to another disk, without changing anything. `path` is null for the system disk, and `id` is
   * undefined before the mesh's first write.
   */
  async plan(id: string | undefined, path: string | null, replace: boolean): Promise<MovePlan> {
    const { dataDisk, stateDirectory } = this.#platform;
    if (path !== null) await this.#checkDisk(path);
    const from = this.folderIfPresent(id ?? '') ?? null;
    const to = this.folderOn(path, id);
    if (from === null && !replace && (path === null || !dataDisk.isChosenAt(path))) this.folder(id ?? '');
    const isCopied = id !== undefined && from !== null && !isSameFolder(from, to);
    const bytes = isCopied ? await sizeOfStore(from) : 0;
    const { bavail, bsize } = statfsSync(path ?? stateDirectory);
    const needed = isCopied ? bytes - (await sizeOfStore(to)) : 0;
    if (needed > bavail * bsize)
      throw new Fault(
        errors.dataMoveRefused,
        `${path ?? 'the system disk'} has ${formatBytes(bavail * bsize)} free, and the store needs ${formatBytes(needed)}`,
      );
    return { from, to, bytes, isWritable: path === null || isWritable(join(path, 'robonet')) || isWritable(path) };
  }

  /**
   * Records the folder to be emptied, and calls `change` to switch the data disk. Call it once the data is durable on
   * the new disk.
   */
  async leave(vacated: string | undefined, change: () => Promise<void>): Promise<void> {
    if (vacated !== undefined) this.#save({ ...this.#record, vacated });
    await change();
    if (this.#record.mounted !== undefined) this.#save({ ...this.#record, mounted: undefined });
  }

  /** Deletes the store's files from the folder that it moved out of. Call it once the store runs in `current`. */
  async emptyVacated(current: string): Promise<void> {
    const { vacated } = this.#record;
    if (vacated === undefined) return;
    if (existsSync(vacated) && !isSameFolder(vacated, current)) await removeStoreFiles(vacated);
    this.#save({ ...this.#record, vacated: undefined });
  }

  async #checkDisk(path: string): Promise<void> {
    const refusal = (text: string, next: Advice | string): Fault => new Fault(errors.dataMoveRefused, text, { next });
    const remote = await networkMountOnTheWay(path);
    if (remote !== undefined)
      throw refusal(
        `${path} is on a network or FUSE file system (${remote.type}), where the store's index is not safe and an outage would stop the agent`,
        advise`Choose a disk that is attached to this node. ${inTerminal('To keep a copy on the share, use `robonet backup run`.')}`,
      );
    if (!existsSync(path) || !statSync(path).isDirectory())
      throw refusal(
        `${path} is not a folder that the agent can see`,
        'Mount the disk under /mnt or /srv, in a folder that all users may enter.',
      );
    if (this.#platform.dataDisk.isOnSystemDisk(path))
      throw refusal(
        `${path} is on the system disk; no other disk is mounted there`,
        inTerminal('Mount the disk there, or name its device from the list of `robonet store disk`.'),
      );
  }

  #save(record: LocationRecord): void {
    this.#file.writeJson(record);
    this.#record = record;
  }
}
