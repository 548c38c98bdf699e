/** `store disk`: moves this node's part of the store to another disk, while it keeps running for all but the last step. */
import { messageOf } from '#core/node/command-line/report.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import type { MovePlan } from './contract.ts';
import { errors } from './public/errors.ts';
import type { Lifecycle } from './lifecycle.ts';
import { snapshots } from './snapshots.ts';
import { StoreCopy } from './store-files.ts';
import { isSameFolder } from './store-location.ts';

export interface MoveRequest {
  /** Null for the system disk. */
  readonly path: string | null;
  readonly replace: boolean;
}

export class Mover {
  readonly #platform: Platform;
  readonly #lifecycle: Lifecycle;
  #isMoving = false;

  constructor(platform: Platform, lifecycle: Lifecycle) {
    this.#platform = platform;
    this.#lifecycle = lifecycle;
  }

  plan({ path, replace }: MoveRequest): Promise<MovePlan> {
    return this.#lifecycle.location.plan(this.#lifecycle.storeId, path, replace);
  }

  /** Yields the bytes copied so far. Until the last step, an interruption leaves the store where it was. */
  async *move(request: MoveRequest, signal: AbortSignal): AsyncGenerator<{ readonly copiedBytes: number }> {
    const id = this.#lifecycle.storeId;
    const { from, to } = await this.plan(request);
    if (this.#isMoving)
      throw new Fault(errors['RN-OBJECT-011'], 'the store is already being moved', {
        next: 'Wait for that command to end.',
      });
    this.#isMoving = true;
    const copy = id === undefined || from === null || isSameFolder(from, to) ? undefined : new StoreCopy(from, to);
    // An empty mount point would be copied as an empty store, or be filled instead of the disk.
    const checkMounted = (): void => {
      if (copy !== undefined && this.#lifecycle.location.folderIfPresent(id ?? '') !== from)
        throw new Error('the old disk was unmounted');
      if (request.path !== null && !this.#platform.dataDisk.isPrepared(request.path))
        throw new Error('the new disk was unmounted');
    };
    const work = async (): Promise<void> => {
      try {
        if (request.path !== null) this.#platform.dataDisk.prepare(request.path);
        await copy?.copyChunks(signal);
        await this.#lifecycle.whileStopped(async () => {
          if (this.#lifecycle.storeId !== id) throw new Error('the store was created meanwhile');
          checkMounted();
          await copy?.finish();
          checkMounted();
          this.#lifecycle.location.switchTo(request.path, copy === undefined ? undefined : (from ?? undefined));
        });
      } catch (error) {
        throw signal.aborted
          ? error
          : new Fault(errors['RN-OBJECT-011'], `the store could not be copied to ${to}: ${messageOf(error)}`, {
              cause: error,
            });
      } finally {
        this.#isMoving = false;
      }
      await this.#lifecycle.maintain();
    };
    yield* snapshots(work(), () => ({ copiedBytes: copy?.bytes ?? 0 }));
  }
}
