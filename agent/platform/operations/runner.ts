/** Runs the operations that belong to this node, and takes over those of a node that has failed. */
import { withoutWriteGuard } from '../control/call-scope.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import { validate } from '../codec/validate.ts';
import { LONG_ROUNDS } from '../health/health.ts';
import type { Members } from '../peers/members.ts';
import { ignoreLostQuorum } from '../store/store.ts';
import { systemClock } from '../time/clock.ts';
import { Attempt, checkpointOf, type RunnerParts, requestView } from './attempt.ts';
import { EventLog } from './events.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';
import { privateFile } from './private-data.ts';
import { type Operation, requestOf } from './records.ts';
import { isOpen } from './view.ts';

/** Whether the node has failed, stopped or left. */
export function isAway(members: Members, aid: string): boolean {
  const liveness = members.get(aid)?.liveness ?? 'left';
  return liveness === 'left' || liveness === 'stopped' || members.hasFailed(aid);
}

export class Runner {
  readonly #parts: RunnerParts;
  readonly #attempts = new Map<string, Attempt>();
  readonly #events = new Map<string, EventLog>();
  /** Operations whose private record is written, and whose start is not in the store yet. */
  readonly starting = new Set<string>();
  /** The ids of the operations that began before this agent started. */
  readonly #inherited: ReadonlySet<string>;
  readonly #createdAt = systemClock.mono();

  constructor(parts: RunnerParts) {
    this.#parts = parts;
    this.#inherited = new Set(parts.records.ownIds());
  }

  eventsOf(id: string): EventLog | undefined {
    return this.#events.get(id);
  }

  /** Starts and aborts attempts, from this node's copy of the records. It needs no quorum. */
  reconcile(): void {
    const { records, platform } = this.#parts;
    const self = platform.members.self().aid;
    const mine = records.list().filter(({ progress }) => progress.state === 'running' && progress.node === self);
    for (const [id, attempt] of this.#attempts) if (!mine.some((each) => each.id === id)) attempt.abort();
    for (const { id } of mine) if (!this.#attempts.has(id)) this.#begin(id);
  }

  async review(): Promise<void> {
    const { records, platform } = this.#parts;
    this.reconcile();
    for (const attempt of this.#attempts.values()) await attempt.reportStall().catch(ignoreFault);
    try {
      for (const id of records.ownIds()) await this.#release(id);
      const { voter, access } = platform.members.self();
      if (voter) for (const operation of records.list()) await this.#takeOver(operation);
      if (access?.rights.work === true) await records.prune();
    } catch (error) {
      ignoreLostQuorum(error);
    }
  }

  #begin(id: string): void {
    const events = this.#events.get(id) ?? new EventLog();
    const attempt = new Attempt(this.#parts, id, events, this.#inherited.has(id) ? this.#createdAt : -Infinity);
    this.#events.set(id, events);
    this.#attempts.set(id, attempt);
    const run = (): Promise<void> =>
      withoutWriteGuard(() => attempt.run()).catch((error: unknown) => {
        if (!isFault(error, ERROR_CODE.operationCancelled)) ignoreLostQuorum(error);
      });
    void this.#parts.platform.health
      .loop('running an operation', LONG_ROUNDS)
      .run(run)
      .then(() => {
        this.#attempts.delete(id);
        // The next review cleans up after a cancellation.
        if (this.#parts.records.get(id)?.progress.state === 'cancelled') this.#parts.records.notify();
        systemClock.after(LIMITS.eventsMs, () => this.#attempts.has(id) || this.#events.delete(id)).unref();
      });
  }

  /**
   * Takes over an operation whose node is away, if this node can run it. Several voters may try at once; the store lets
   * one succeed.
   */
  async #takeOver(operation: Operation): Promise<void> {
    const { records, platform, mandates } = this.#parts;
    const { members } = platform;
    const { state, node, canMove } = operation.progress;
    if (state !== 'running' || !canMove || !isAway(members, node)) return;
    const self = members.self().aid;
    const mandate = (await mandates.signed(operation.id)) ?? (await mandates.ofAgent(operation));
    if (mandate === undefined || operation.intent === undefined) return;
    const { kind } = mandate.steps;
    const isAble =
      kind.privateDigest?.(mandate.input) === undefined
        ? (kind.runsOn?.(mandate.input) ?? self) === self
        : operation.own?.hasPrivateData === true;
    if (!isAble || kind.avoids?.(mandate.input) === self) return;
    const { intent, id } = operation;
    const by = { ...mandate.principal, proof: undefined };
    records.keep(id, operation.own ?? { intent, by, index: platform.node.credentials.commitIndex() });
    await records.update(operation, { node: self });
  }

  /** Cleans up after a cancellation, and deletes the private record of an operation that has ended. */
  async #release(id: string): Promise<void> {
    const { records } = this.#parts;
    const isBusy = (): boolean => this.starting.has(id) || this.#attempts.has(id);
    if (records.get(id) === undefined && !isBusy()) await records.sync();
    const operation = records.get(id);
    // A standby gets its copy before the start.
    const isNeeded = operation === undefined ? records.isPrepared(id) : isOpen(operation.progress);
    if (isBusy() || isNeeded) return;
    const own = operation?.own;
    if (own?.isReleased === true) return;
    try {
      if (operation?.progress.state === 'cancelled') await this.#cleanUp(operation);
    } finally {
      privateFile(this.#parts.platform, id).remove();
      const local = records.get(id)?.own;
      records.keep(id, local?.local === undefined ? undefined : { ...local, checkpoint: undefined, isReleased: true });
    }
  }

  async #cleanUp(operation: Operation): Promise<void> {
    const { platform, mandates } = this.#parts;
    const { own, progress } = operation;
    const request = progress.request === null ? undefined : requestView(platform, progress.request.id);
    const isOwnRequest = request?.by.aid === platform.members.self().aid;
    if (isOwnRequest) await platform.node.approvals.cancel(request.id).catch(ignoreFault);
    if (own === undefined || progress.node !== platform.members.self().aid) return;
    const declared = await mandates.declared(own.intent.kind);
    const input = validate(declared.steps.kind.input, requestOf(own.intent).input);
    await declared.steps.onCancel?.(input, platform.platformOf(declared.feature), checkpointOf(operation, declared));
  }
}
