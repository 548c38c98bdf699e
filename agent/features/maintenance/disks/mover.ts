/** Stores this node's one move, and gives the operation `disks.move` its steps. */
import { Mutex } from 'async-mutex';
import { randomBytes } from 'node:crypto';
import type { Operations } from '#agent/features/cluster/operations/contract.ts';
import type { Platform, StepContext } from '#agent/platform/feature.ts';
import { isOpen, type OperationView } from '#agent/platform/operations/view.ts';
import { type ChosenDisk, describeDisk, type DiskMove, type MoveRequest } from '#agent/platform/state/data-disk.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { Losses } from './losses.ts';
import type { Mounts } from './mounts.ts';
import { diskMove, type MoveInput, type MoveStep, type Observed } from './move-steps.ts';
import { copiesFor, freeBytesOn, planMove, volumesOf } from './plan.ts';
import type { Progress } from './public/schemas.ts';
import { refusal } from './public/use-disk.ts';
import { abandon, cleanUp, copyAndSwitch } from './switch.ts';

const RETRY_MS = 5 * SECOND;
/** The most attempts to copy before the move stops. A pass can fail because an app changed its volumes meanwhile. */
const ATTEMPTS_MAX = 3;

type Context = StepContext<MoveInput, number>;

export class Mover {
  readonly #platform: Platform;
  readonly #mounts: Mounts;
  readonly #losses: Losses;
  /** Serializes everything that writes the stored move. */
  readonly #queue = new Mutex();
  /** Serializes storing a move and starting its operation, so that no other start comes between the two. */
  readonly #starts = new Mutex();
  #operations: Operations | undefined;
  /** The ID of the stored move whose operation was last started or found. */
  #started: string | undefined;
  #step: Progress['step'] = 'waiting';
  #cleaningFailure: string | undefined;

  constructor(platform: Platform, mounts: Mounts, losses: Losses) {
    this.#platform = platform;
    this.#mounts = mounts;
    this.#losses = losses;
  }

  progress(): Progress | null {
    const { dataDisk } = this.#platform;
    if (dataDisk.move === null) return null;
    const { to, bytes, freeBytes, vacated } = dataDisk.move;
    const isPresent = dataDisk.isPresent(to);
    const usedBytes = isPresent ? freeBytes - freeBytesOn(this.#platform, to?.path ?? null) : 0;
    return {
      to: describeDisk(to),
      step: vacated === undefined ? this.#step : 'cleaning',
      bytes,
      copiedBytes: Math.max(0, Math.min(bytes, usedBytes)),
      failure: this.#failureOf(dataDisk.move) ?? null,
    };
  }

  /**
   * Begins a move, and returns once it is stored and running. If a move to the same disk is in progress, that move
   * continues.
   */
  async begin(request: MoveRequest, device?: ChosenDisk['device']): Promise<void> {
    const { dataDisk } = this.#platform;
    if (this.progress()?.failure === null) {
      if ((dataDisk.move?.to?.path ?? null) === request.path) return;
      throw refusal(
        'this node is already moving its data',
        advise`Wait. ${inTerminal('Or run `robonet store disk --cancel`.')}`,
      );
    }
    await this.#starts.runExclusive(async () => {
      await this.#queue.runExclusive(() => this.#store(request, device));
      await this.#run();
    });
  }

  /**
   * Starts the operation of a stored move that has none. Call it repeatedly. A power cut can leave a move in that
   * state.
   */
  adopt(): Promise<void> {
    return this.#starts.runExclusive(async () => {
      const { move } = this.#platform.dataDisk;
      if (move === null || this.#started === move.id) return;
      const operations = await this.#useOperations();
      const isCancelled = this.#ownOf(operations).at(-1)?.state === 'cancelled' && move.vacated === undefined;
      if (isCancelled || move.failure !== undefined || this.#operationOf(move) !== undefined) this.#started = move.id;
      else await this.#run();
    });
  }

  resume(): Promise<void> {
    return this.#starts.runExclusive(() => this.#run());
  }

  /** Starts or resumes the stored move's operation, and cancels any other open move operation. */
  async #run(): Promise<void> {
    const { authority, dataDisk, members } = this.#platform;
    const operations = await this.#useOperations();
    const { move } = dataDisk;
    if (move === null) return;
    if (move.failure !== undefined) dataDisk.saveMove({ ...move, failure: undefined });
    this.#cleaningFailure = undefined;
    const own = this.#operationOf(move);
    for (const other of this.#ownOf(operations).filter(isOpen))
      if (other.id !== own?.id) await operations.cancel(other.id);
    const { aid: node, name } = members.self();
    const input: MoveInput = { node, name, move: move.id, to: describeDisk(move.to) };
    if (own === undefined) await operations.start({ kind: diskMove.name, input }, authority.ofAgent('disks'));
    else await operations.resume(own.id);
    this.#started = move.id;
  }

  /** Cancels the move, and returns once its partial copy is deleted. Throws if the move has already switched disks. */
  async cancel(): Promise<void> {
    const operations = await this.#useOperations();
    const { move } = this.#platform.dataDisk;
    const tooLate = refusal(
      'no move is left to cancel',
      inTerminal('See where the data is with `robonet store disk`.'),
    );
    if (move === null || move.vacated !== undefined) throw tooLate;
    const own = this.#operationOf(move);
    if (own !== undefined) await operations.cancel(own.id);
    await this.onCancel(move.id);
    if (this.#platform.dataDisk.move?.id === move.id) throw tooLate;
  }

  /**
   * Abandons a move whose operation was cancelled. A move that has switched disks cannot be undone, and is resumed
   * instead.
   */
  async onCancel(id: string): Promise<void> {
    const { dataDisk } = this.#platform;
    await this.#queue.runExclusive(async () => {
      const { move } = dataDisk;
      if (move?.id !== id || move.vacated !== undefined) return;
      await abandon(this.#platform, move);
      await this.#mounts.release(move.to);
    });
    if (dataDisk.move?.id === id) await this.resume();
  }

  async observe(): Promise<Observed> {
    await this.#mounts.refresh();
    const { move } = this.#platform.dataDisk;
    return { move, missingDisk: move === null ? undefined : this.#missingDisk(move) };
  }

  async perform(step: MoveStep, context: Context): Promise<void> {
    const { clock, dataDisk } = this.#platform;
    const isDone = await this.#queue.runExclusive(async () => {
      const { move } = dataDisk;
      if (move?.id !== context.input.move) return true;
      return step === 'copy' ? this.#copy(move, context) : this.#clean(move);
    });
    if (!isDone) await clock.sleep(RETRY_MS, { signal: context.signal });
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

  async #useOperations(): Promise<Operations> {
    this.#operations ??= await this.#platform.use('operations');
    return this.#operations;
  }

  /** Returns this node's move operations, oldest first. */
  #ownOf(operations: Operations | undefined): readonly OperationView[] {
    const own = operations?.list().filter(({ kind }) => kind === diskMove.name) ?? [];
    return own.sort((a, b) => a.startedAt - b.startedAt);
  }

  /** Returns the move's open operation, or undefined if it has none. */
  #operationOf({ id }: DiskMove): OperationView | undefined {
    return this.#ownOf(this.#operations).find((each) => isOpen(each) && (each.input as MoveInput | null)?.move === id);
  }

  #failureOf(move: DiskMove): string | undefined {
    if (move.failure !== undefined) return move.failure;
    const operation = this.#operationOf(move);
    if (operation?.state === 'stopped') return operation.error?.message;
    if (operation === undefined && this.#started === move.id) return 'it was cancelled';
    const missing = this.#step === 'waiting' ? this.#missingDisk(move) : undefined;
    return missing === undefined ? this.#cleaningFailure : `${missing} is missing`;
  }

  #missingDisk({ from, to, kind, vacated }: DiskMove): string | undefined {
    const needed = kind === 'copy' && vacated === undefined ? [to, from ?? null] : [to];
    const absent = needed.find((disk) => !this.#platform.dataDisk.isPresent(disk));
    return absent === undefined ? undefined : describeDisk(absent);
  }

  /**
   * Copies the data and switches to the new disk. Returns false if the step must be repeated, and throws to stop the
   * operation.
   */
  async #copy(move: DiskMove, context: Context): Promise<boolean> {
    const { dataDisk, log, workloads } = this.#platform;
    let failures = context.checkpoint ?? 0;
    this.#step = 'copying';
    try {
      await copyAndSwitch(this.#platform, move, this.#losses, context.signal, () => {
        this.#step = 'switching';
        // Only the owner may have the apps stopped a second time.
        failures = ATTEMPTS_MAX;
      });
      return true;
    } catch (error) {
      log('warning', `the move to ${describeDisk(move.to)} was interrupted: ${messageOf(error)}`);
      context.signal.throwIfAborted();
      if ((await workloads.services.isSystemStopping()) || dataDisk.move?.vacated !== undefined) return false;
      const givesUp = failures + 1 >= ATTEMPTS_MAX;
      await context.save(givesUp ? 0 : failures + 1);
      if (givesUp) throw refusal(messageOf(error), 'Remove the cause, and resume the move.');
      return false;
    } finally {
      this.#step = 'waiting';
    }
  }

  async #clean(move: DiskMove): Promise<boolean> {
    try {
      await cleanUp(this.#platform, move);
      await this.#mounts.release(move.from);
      return true;
    } catch (error) {
      this.#cleaningFailure = messageOf(error);
      return false;
    }
  }
}
