/** Keeps Podman's storage on the data disk, and keeps Podman idle while that disk changes. */
import { type DataDisk, describeDisk } from '../state/data-disk.ts';
import { systemClock } from '../time/clock.ts';
import { SECOND } from '#core/time/time.ts';

/** The name of Podman's storage folder within a node's folder on its data disk. */
export const IMAGES_FOLDER = 'podman';
/** The time that a data disk gets to spin up and be mounted after a boot. No container start fails meanwhile. */
const MOUNT_WAIT_MS = 30 * SECOND;

interface Engine {
  useStorage(folder: string | null): Promise<void>;
}

export class ImageStorage {
  readonly #manager: Engine;
  readonly #dataDisk: DataDisk;
  readonly #running = new Set<Promise<unknown>>();
  readonly #mountedBy = systemClock.mono() + MOUNT_WAIT_MS;
  #held: Promise<unknown> | undefined;

  constructor(manager: Engine, dataDisk: DataDisk) {
    this.#manager = manager;
    this.#dataDisk = dataDisk;
  }

  /**
   * Runs a call that reads or adds container images, after attaching their storage. Throws while their disk is missing.
   */
  async use<Result>(call: () => Promise<Result>): Promise<Result> {
    while (this.#held !== undefined) await this.#held;
    const result = this.attach().then(call);
    this.#running.add(result);
    return result.finally(() => this.#running.delete(result));
  }

  /** Runs `work` exclusively: running `use` calls finish first, and later ones wait. */
  async hold(work: () => Promise<void>): Promise<void> {
    const done = Promise.allSettled(this.#running).then(work);
    this.#held = Promise.allSettled([done]).then(() => {
      this.#held = undefined;
    });
    await done;
  }

  /**
   * Detaches Podman's storage from the data disk. Call it within `hold`, once no container runs. The next `use`
   * attaches the folder that is then chosen.
   */
  detach(): Promise<void> {
    return this.#manager.useStorage(null);
  }

  async attach(): Promise<void> {
    const { choice } = this.#dataDisk;
    if (choice?.hasImages !== true) return;
    while (!this.#dataDisk.isPresent(choice) && systemClock.mono() < this.#mountedBy)
      await systemClock.sleep(SECOND / 4, { ref: false });
    const folder = this.#dataDisk.folder(IMAGES_FOLDER);
    if (folder === undefined) throw new Error(`${describeDisk(choice)} is missing`);
    await this.#manager.useStorage(folder);
  }
}
