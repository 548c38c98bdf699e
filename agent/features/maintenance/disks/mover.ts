/** Begins, resumes and cancels this node's one move. */
import { randomBytes } from 'node:crypto';
import { Semaphore } from '#agent/platform/control/concurrency.ts';
import type { RunningLoop } from '#agent/platform/control/loops.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { type ChosenDisk, describeDisk, type DiskMove, type MoveRequest } from '#agent/platform/state/data-disk.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { Progress } from './public/schemas.ts';
import type { Losses } from './losses.ts';
import type { Mounts } from './mounts.ts';
import { copiesFor, freeBytesOn, planMove, volumesOf } from './plan.ts';
import { refusal } from './public/use-disk.ts';
import { abandon, cleanUp, copyAndSwitch } from './switch.ts';

const ROUND_MS = 5 * SECOND;
/** A pass can fail because an app changed its volumes meanwhile. */
const ATTEMPTS_MAX = 3;

export class Mover {
  readonly #platform: Platform;
  readonly #mounts: Mounts;
  readonly #losses: Losses;
  readonly #loop: RunningLoop;
  /** For everything that writes the stored move. */
  readonly #queue = new Semaphore(1);
  #step: Progress['step'] = 'waiting';
  #attempt = new AbortController();
  #failures = 0;
  #cleaningFailure: string | undefined;

  constructor(platform: Platform, mounts: Mounts, losses: Losses) {
    this.#losses = losses;
    this.#platform = platform;
    this.#mounts = mounts;
    this.#loop = platform.loop('moving to another disk', { every: ROUND_MS, startNow: true, ...LONG_ROUNDS }, () =>
      this.#queue.run(() => this.#round()),
    );
  }

  progress(): Progress | null {
    const { dataDisk } = this.#platform;
    if (dataDisk.move === null) return null;
    const { to, bytes, freeBytes, vacated, failure } = dataDisk.move;
    const isPresent = dataDisk.isPresent(to);
    const usedBytes = isPresent ? freeBytes - freeBytesOn(this.#platform, to?.path ?? null) : 0;
    const absence = this.#step === 'waiting' ? this.#absence(dataDisk.move) : undefined;
    return {
      to: describeDisk(to),
      step: vacated === undefined ? this.#step : 'cleaning',
      bytes,
      copiedBytes: Math.max(0, Math.min(bytes, usedBytes)),
      failure: failure ?? absence ?? this.#cleaningFailure ?? null,
    };
  }

  /** Returns once the move is stored. One to the same disk continues. */
  async begin(request: MoveRequest, device?: ChosenDisk['device']): Promise<void> {
    const { dataDisk } = this.#platform;
    if (this.progress()?.failure === null) {
      if ((dataDisk.move?.to?.path ?? null) === request.path) return;
      throw refusal('this node is already moving its data', 'Wait, or run `robonet store disk --cancel`.');
    }
    await this.#queue.run(() => this.#store(request, device));
    this.#startOver();
  }

  resume(): void {
    const { dataDisk } = this.#platform;
    if (dataDisk.move?.failure !== undefined) dataDisk.saveMove({ ...dataDisk.move, failure: undefined });
    this.#startOver();
  }

  cancel(): Promise<void> {
    const { dataDisk } = this.#platform;
    this.#attempt.abort();
    return this.#queue.run(async () => {
      this.#attempt = new AbortController();
      const { move } = dataDisk;
      if (move === null || move.vacated !== undefined)
        throw refusal('no move is left to cancel', 'See where the data is with `robonet store disk`.');
      await abandon(this.#platform, move);
      await this.#mounts.release(move.to);
    });
  }

  #startOver(): void {
    this.#failures = 0;
    this.#cleaningFailure = undefined;
    this.#loop.wake();
  }

  async #store(request: MoveRequest, device: ChosenDisk['device']): Promise<void> {
    const platform = this.#platform;
    const { dataDisk } = platform;
    const { path } = request;
    const { kind, bytes, hasImages, ...store } = await planMove(platform, request);
    const { move: earlier, choice: from } = dataDisk;
    const abandoned = (await volumesOf(platform)).missingFolder();
    const isInPlace = store.from === store.to && (await copiesFor(platform, path, hasImages)).length === 0;
    const disk = path === null ? null : dataDisk.prepare(path);
    const known = [from, earlier?.to].find((each) => each?.path === path && each.id === disk?.id);
    const to = disk && { ...disk, hasImages, device: device ?? known?.device };
    const isSameMove = earlier?.kind === kind && earlier.to?.id === to?.id && earlier.to?.path === to?.path;
    if (earlier?.vacated !== undefined) {
      if (isInPlace) return;
      dataDisk.endMove();
    } else if (isSameMove) return dataDisk.saveMove({ ...earlier, abandoned, failure: undefined });
    else if (earlier !== null) await abandon(platform, earlier);
    if (kind === 'replace' && from?.device !== undefined)
      this.#mounts.noteAbandoned(from.device.uuid, (await volumesOf(platform)).heldServices());
    const id = randomBytes(8).toString('hex');
    const move = { id, from, to, kind, abandoned, bytes, freeBytes: freeBytesOn(platform, path) };
    dataDisk.saveMove(isInPlace && abandoned === undefined ? { ...move, vacated: [] } : move);
    await this.#mounts.release(earlier?.to);
  }

  #absence({ from, to, kind, vacated }: DiskMove): string | undefined {
    const needed = kind === 'copy' && vacated === undefined ? [to, from ?? null] : [to];
    const absent = needed.find((disk) => !this.#platform.dataDisk.isPresent(disk));
    return absent === undefined ? undefined : `${describeDisk(absent)} is missing`;
  }

  async #round(): Promise<void> {
    const { dataDisk } = this.#platform;
    const stored = dataDisk.move;
    if (stored === null || stored.failure !== undefined) return;
    await this.#mounts.refresh();
    if (this.#absence(stored) !== undefined) return;
    if (stored.vacated === undefined) await this.#copy(stored);
    const { move } = dataDisk;
    if (move?.vacated === undefined) return;
    try {
      await cleanUp(this.#platform, move);
      await this.#mounts.release(move.from);
    } catch (error) {
      this.#cleaningFailure = messageOf(error);
    }
  }

  async #copy(move: DiskMove): Promise<void> {
    const { dataDisk, log, workloads } = this.#platform;
    const signal = AbortSignal.any([this.#attempt.signal, this.#platform.signal]);
    this.#step = 'copying';
    try {
      await copyAndSwitch(this.#platform, move, this.#losses, signal, () => {
        this.#step = 'switching';
        // Only the owner may have the apps stopped a second time.
        this.#failures = ATTEMPTS_MAX;
      });
    } catch (error) {
      log('warning', `the move to ${describeDisk(move.to)} was interrupted: ${messageOf(error)}`);
      this.#failures += 1;
      const isStopping = (await workloads.services.isSystemStopping()) || signal.aborted;
      const givesUp = this.#failures >= ATTEMPTS_MAX && !isStopping && dataDisk.move?.vacated === undefined;
      if (givesUp) dataDisk.saveMove({ ...move, failure: messageOf(error) });
    } finally {
      this.#step = 'waiting';
    }
  }
}
