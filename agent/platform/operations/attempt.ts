/** One run of an operation on this node, until it ends or the node must give it up. Each write of its progress checks that it is still this node's. */
import { Mutex } from 'async-mutex';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errorReport, messageOf } from '#core/node/command-line/report.ts';
import type { Millis } from '#core/time/time.ts';
import { isPending } from '#mesh/approvals/state.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { validate } from '../codec/validate.ts';
import type { ApiCaller } from '../contract/contract.ts';
import type { Call, OperationEvent } from '../contract/operation.ts';
import type { Platform, StepContext } from '../feature.ts';
import { systemClock } from '../time/clock.ts';
import { errors } from './errors.ts';
import type { EventLog } from './events.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';
import type { Mandate, Mandates } from './mandates.ts';
import { Obstacle } from './obstacle.ts';
import { openPrivate } from './private-data.ts';
import { boundedJson, type Operation, type Progress, type Records } from './records.ts';
import { isTransient } from './rules.ts';

const REQUEST_POLL_MS = 100;

export interface RunnerParts {
  readonly platform: Platform;
  readonly records: Records;
  readonly mandates: Mandates;
  /** Returns the fault for a high-risk request that was denied, has expired or has failed. */
  readonly failureOf: (view: CommandView) => Fault;
  /** Describes what a pending high-risk request is waiting for. */
  readonly progressOf: (view: CommandView) => string;
}

export function checkpointOf({ progress, own }: Operation, { steps }: Pick<Mandate, 'steps'>): unknown {
  const stored: unknown = progress.canMove ? JSON.parse(progress.checkpoint ?? 'null') : own?.checkpoint;
  return stored == null || steps.checkpoint === undefined ? undefined : validate(steps.checkpoint, stored);
}

export class Attempt {
  readonly #parts: RunnerParts;
  readonly #id: string;
  readonly #events: EventLog;
  /** When the agent restarted during the operation, or else -Infinity. */
  readonly #restartedAt: Millis;
  readonly #aborting = new AbortController();
  readonly #signal: AbortSignal;
  readonly #obstacle = new Obstacle();
  readonly #oneWrite = new Mutex();
  /** Why the author's rights ended during a step. */
  #revocation: Fault | undefined;
  #patienceMs: Millis = LIMITS.patienceMs;
  #progressedAt = systemClock.mono();
  /** The text of the step that finished last. Repeating that step does not count as progress. */
  #lastStep: string | undefined;
  /**
   * The text of the step that began last. While that step is retried, the record keeps showing the reason for the
   * retry.
   */
  #lastBegun: string | undefined;
  #endsOnFailure = false;
  #privateData: unknown;

  constructor(parts: RunnerParts, id: string, events: EventLog, restartedAt: Millis) {
    this.#restartedAt = restartedAt;
    this.#parts = parts;
    this.#id = id;
    this.#events = events;
    this.#signal = AbortSignal.any([this.#aborting.signal, parts.platform.signal]);
  }

  abort(): void {
    this.#aborting.abort();
  }

  /**
   * Runs the operation until it ends or the attempt is aborted. Rejects if the outcome cannot be recorded; the next
   * attempt then reaches that outcome again.
   */
  async run(): Promise<void> {
    try {
      while (!(await this.#advanceOrWait()));
    } catch (error) {
      const reason = this.#revocation ?? error;
      if (this.#signal.aborted && this.#revocation === undefined) return;
      const report = errorReport(reason);
      const failure = {
        ...report,
        message: cut(report.message, 4),
        effect: cut(report.effect),
        next: cut(report.next),
      };
      await this.#end(this.#endsOnFailure ? 'failed' : 'stopped', { error: failure });
    }
  }

  /**
   * Records whether the operation is stuck, and why. Called every few seconds, so that a step that hangs is reported
   * too.
   */
  async reportStall(): Promise<void> {
    const obstacle = this.#obstacle.textAt(systemClock.mono());
    const isNews = obstacle !== (this.#current().progress.obstacle ?? null);
    await this.#write({ isStuck: this.#isStuck(), ...(isNews && { obstacle }) });
  }

  /** Advances the operation once, or waits after a transient error. Resolves to true when the operation is done. */
  async #advanceOrWait(): Promise<boolean> {
    this.#signal.throwIfAborted();
    try {
      return await this.#advance();
    } catch (error) {
      if (this.#signal.aborted || !isTransient(error)) throw error;
      this.#obstacle.note(cut(messageOf(error)), false, systemClock.mono());
      await this.#wait(`trying again, because ${messageOf(error)}`);
      return false;
    }
  }

  async #advance(): Promise<boolean> {
    const { platform, mandates, records } = this.#parts;
    // After a restart, this node's copy may lack a cancellation or a failover.
    if (this.#current().own?.local === undefined) await records.sync();
    const operation = this.#current();
    const mandate = await mandates.of(operation);
    const { steps, input, principal } = mandate;
    this.#patienceMs = steps.kind.patienceMs ?? LIMITS.patienceMs;
    this.#endsOnFailure = steps.kind.endsOnFailure === true;
    if (systemClock.mono() - this.#restartedAt < (steps.kind.settleMs ?? 0)) {
      await this.#wait('waiting for its restarted node to find the others');
      return false;
    }
    const stopWatching = platform.authority.watch(principal, (reason) => {
      // A node that has just left its mesh knows no operators.
      if (platform.node.ownStatus().mesh === null) return;
      this.#revocation = new Fault(errors.operationNotAuthorized, reason);
      this.abort();
    });
    try {
      if (operation.progress.request !== null) await this.#settled(operation.progress.request);
      const needsPrivateData =
        operation.own?.hasPrivateData === true || steps.kind.privateDigest?.(input) !== undefined;
      if (needsPrivateData) this.#privateData ??= await openPrivate(platform, this.#id);
      const context = this.#contextOf(mandate);
      const next = steps.nextStep(input, await steps.observe(context));
      if (next.kind === 'stop') throw next.fault;
      if (next.kind === 'done')
        await this.#end('done', { result: boundedJson(next.result, 'result'), activity: cut(next.omission ?? '') });
      if (next.kind === 'wait') await this.#waitFor(next.text, next.isBlocked === true);
      if (next.kind === 'step' && next.remainder !== undefined) await this.#onlyWatch(next.text, next.remainder);
      if (next.kind === 'step') await this.perform(next.text, () => steps.perform(next.step, context));
      return next.kind === 'done';
    } finally {
      stopWatching();
    }
  }

  async #onlyWatch(text: string, remainder: string): Promise<void> {
    this.#endsOnFailure = true;
    if (this.#current().progress.remainder === undefined)
      await this.#write({ activity: cut(text), isWaiting: false, remainder: cut(remainder), locks: [] });
  }

  /** Runs one step and records its progress. It is public because the simulator injects power cuts here. */
  async perform(text: string, step: () => Promise<unknown>): Promise<void> {
    this.#obstacle.clearWait();
    if (text === this.#lastStep) await this.#sleep();
    if (text !== this.#lastBegun) await this.#write({ activity: cut(text), isWaiting: false });
    this.#lastBegun = text;
    this.#signal.throwIfAborted();
    await step();
    this.#obstacle.clear();
    if (text === this.#lastStep) return;
    this.#lastStep = text;
    this.#progressedAt = systemClock.mono();
    await this.#write({ steps: this.#current().progress.steps + 1, isStuck: false });
  }

  #contextOf(mandate: Mandate): StepContext {
    const { input, acceptLosses, principal, feature } = mandate;
    const platform = this.#parts.platform.platformOf(feature).as(principal);
    const { progress } = this.#current();
    const checkpoint = (): unknown => checkpointOf(this.#current(), mandate);
    const signal = this.#signal;
    const approved: StepContext['approved'] = (...request) => this.#approved(...request);
    const callApproved: ApiCaller['call'] = async (method, given, options) => {
      const result = await platform.api.call(method, given, { signal, ...options });
      const { request, requests = [request] } = (result ?? {}) as { request?: unknown; requests?: unknown[] };
      for (const each of requests)
        if (typeof each === 'string') await approved(each, { method, input: given as never });
      return result;
    };
    return {
      id: this.#id,
      input,
      acceptLosses,
      platform,
      principal,
      signal,
      startedAt: progress.startedAt,
      privateData: this.#privateData,
      get checkpoint() {
        return checkpoint();
      },
      save: (value) => this.#save(value),
      emit: (event) => this.#emit(event),
      callApproved,
      approved,
    };
  }

  #emit(event: OperationEvent): void {
    this.#progressedAt = systemClock.mono();
    this.#events.add(event);
  }

  async #save(checkpoint: unknown): Promise<void> {
    const { progress, own } = this.#current();
    if (progress.canMove || own === undefined) await this.#write({ checkpoint: boundedJson(checkpoint, 'checkpoint') });
    else this.#parts.records.keep(this.#id, { ...own, checkpoint });
  }

  /**
   * Records a high-risk request in the operation's progress, where the voters and the next attempt find it, and waits
   * until it is done.
   */
  async #approved(id: string, origin: Call, checkpoint?: unknown): Promise<void> {
    const isSmall = JSON.stringify(origin).length <= LIMITS.progressCharactersMax;
    const input = isSmall ? (JSON.parse(JSON.stringify(origin.input)) as Call['input']) : {};
    const after = checkpoint === undefined ? {} : { checkpoint: boundedJson(checkpoint, 'checkpoint') };
    const request = { id, origin: { method: origin.method, input }, ...after };
    await this.#write({ request });
    await this.#settled(request);
  }

  async #settled({ id, checkpoint }: NonNullable<Progress['request']>): Promise<void> {
    const { platform, failureOf, progressOf } = this.#parts;
    const quietUntil = systemClock.mono() + LIMITS.approvalMs;
    let told = '';
    let view = requestView(platform, id);
    while (view !== undefined && isPending(view)) {
      const text = systemClock.mono() < quietUntil ? told : progressOf(view);
      if (text !== told) this.#emit({ kind: 'note', text });
      told = text;
      await systemClock.sleep(REQUEST_POLL_MS, { signal: this.#signal });
      view = requestView(platform, id);
    }
    if (view?.phase === 'done' && checkpoint !== undefined) await this.#save(JSON.parse(checkpoint));
    await this.#write({ request: null });
    if (view === undefined || view.phase === 'done') return;
    // Whoever cancels the request does not want the operation to be continued.
    if (view.cancelledBy != null && !this.#endsOnFailure) await this.#end('cancelled', {});
    throw failureOf(view);
  }

  async #waitFor(what: string, isBlocked: boolean): Promise<void> {
    if (isBlocked) this.#obstacle.note(cut(`it waits for ${what}`), true, systemClock.mono());
    else this.#obstacle.clear();
    await this.#wait(`waiting for ${what}`);
  }

  async #wait(text: string): Promise<void> {
    // A text that changes with each retry must not cause a write for a month.
    if (!this.#current().progress.isStuck)
      await this.#write({ activity: cut(text), isWaiting: true }).catch(
        (error: unknown) => isTransient(error) || Promise.reject(error),
      );
    await this.#sleep();
  }

  #sleep(): Promise<void> {
    const idleMs = systemClock.mono() - this.#progressedAt;
    const backoffMs = Math.min(LIMITS.retryMsMax, Math.max(LIMITS.retryMsMin, idleMs / 10));
    return systemClock.sleep(this.#isStuck() ? LIMITS.stuckRetryMs : backoffMs, { signal: this.#signal });
  }

  #isStuck(): boolean {
    return systemClock.mono() - this.#progressedAt > this.#patienceMs;
  }

  #end(state: Progress['state'], outcome: Partial<Progress>): Promise<void> {
    const endedAt = this.#parts.platform.clock.wall();
    const checkpoint = state === 'stopped' ? {} : { checkpoint: null };
    return this.#write({ state, endedAt, isStuck: false, request: null, ...checkpoint, ...outcome });
  }

  #write(change: Partial<Progress>): Promise<void> {
    return this.#oneWrite.runExclusive(async () => {
      for (;;) {
        const operation = this.#current();
        const isSame = Object.entries(change).every(([key, value]) => operation.progress[key as 'state'] === value);
        if (isSame || (await this.#parts.records.update(operation, change)) !== undefined) return;
      }
    });
  }

  /**
   * Returns the operation's current record. Aborts the attempt and throws unless the operation is running on this node.
   */
  #current(): Operation {
    const { records, platform } = this.#parts;
    const operation = records.get(this.#id);
    if (operation?.progress.state === 'running' && operation.progress.node === platform.members.self().aid)
      return operation;
    this.#revocation = undefined;
    this.abort();
    throw new Fault(errors.operationCancelled, 'the operation no longer runs on this node');
  }
}

/**
 * Returns the state of a high-risk request, or undefined if the mesh log no longer has it. The next observation then
 * shows whether it took effect.
 */
export function requestView({ node }: Platform, request: string): CommandView | undefined {
  try {
    return node.highRiskRequest(request);
  } catch (error) {
    if (isFault(error, ERROR_CODE.unknownApprovalRequest)) return undefined;
    throw error;
  }
}

export function cut(text: string, lengths = 1): string {
  return text.slice(0, lengths * LIMITS.textCharactersMax);
}
