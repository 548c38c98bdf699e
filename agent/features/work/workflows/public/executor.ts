/**
 * Runs a workflow's graph. An attempt is saved before it starts, and a result before any step that depends on it. A new
 * executor that is given the saved records therefore continues where the last one stopped.
 */
import { createHash } from 'node:crypto';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { backoffMs } from '#core/time/backoff.ts';
import type { Millis } from '#core/time/time.ts';
import { failureNote, type ItemResult, resultOf } from './batches.ts';
import type { Outcome } from './schemas.ts';
import { type Activity, activityOf, isGranted, millisOf, type Role, STREAMS, type Workflow } from './definition.ts';
import { holds, renderDeep, type Scope } from './expressions.ts';
import { graphOf, outputsUsedBy, type Vertex } from './graph.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';
import {
  type Attempt,
  COMPENSATION,
  isFinished,
  itemKey,
  PENDING,
  type RunRecord,
  type StepRecord,
  type StoredValue,
} from './records.ts';
import { renderActivity, type Rendered } from './render.ts';
import { requireText, toList } from './values.ts';

/** One attempt of a step, as the executor hands it to its host. */
export interface Work {
  readonly step: string;
  readonly role: Role;
  readonly key: string;
  /** The attempt number, starting at 1. */
  readonly number: number;
  readonly activity: Rendered;
  /** True if another step reads this step's output. */
  readonly isOutputUsed: boolean;
  /** Aborted by a cancellation, by the timeout, and when the executor stops. */
  readonly signal: AbortSignal;
  readonly timeoutMs: Millis;
  /** The versions to download, by stored name, for the files that this run uploaded or was triggered by. */
  readonly versions: Record<string, string>;
  readonly attempts: () => readonly Attempt[];
  /** Saves a change to the step and to this attempt. */
  readonly update: (step: Partial<StepRecord>, attempt?: Partial<Attempt>) => Promise<void>;
  /** Adds details to this attempt's record, without waiting until they are durable. */
  readonly annotate: (attempt: Partial<Attempt>) => void;
}

/**
 * The outcome of an attempt. `lost` means that the attempt was abandoned, and another may start without counting as a
 * retry.
 */
export type Result = Outcome & { readonly lost?: true };

export interface Host {
  /** Aborted when this executor must stop. Attempts then keep running, for the next executor to follow. */
  readonly signal: AbortSignal;
  now(): Millis;
  /** Calls back after this time on the host's clock, unless the returned function is called. */
  setTimer(delayMs: Millis, callback: () => void): () => void;
  /** Resolves when this record and all earlier ones are durable. */
  save(key: string, record: StepRecord): Promise<void>;
  /** Saves a record together with the next save, or after a short delay. */
  saveLater(key: string, record: StepRecord): void;
  /** Deletes the record with the next save. */
  forget(key: string): void;
  /** Puts a value into the object store. */
  store(value: unknown): Promise<StoredValue>;
  load(stored: StoredValue): Promise<unknown>;
  /** Starts the attempt, or follows it if an earlier executor started it. Throwing fails the attempt. */
  perform(work: Work): Promise<Result>;
  /**
   * Ends an attempt early. Returns its outcome if it had already succeeded, an error if it may still be running, and
   * otherwise undefined.
   */
  stop(work: Work): Promise<Outcome | undefined>;
}

export interface Execution {
  readonly workflow: Workflow;
  readonly run: Pick<RunRecord, 'id' | 'inputs' | 'trigger' | 'startedAt' | 'retry' | 'rules'>;
  readonly records: Map<string, StepRecord>;
  /** The records of the run that this one retries. */
  readonly previous: ReadonlyMap<string, StepRecord>;
  readonly cancelled: AbortSignal;
}

/** A step, or one item of a `for_each` step. */
interface Instance {
  readonly vertex: Vertex;
  readonly key: string;
  readonly scope: Scope;
  /**
   * The item's result in the run that this run retries, if that result comes from a stored batch instead of a record.
   */
  readonly earlier?: StepRecord | undefined;
}

export class Executor {
  readonly #host: Host;
  readonly #execution: Execution;
  readonly #records: Map<string, StepRecord>;
  readonly #scope: Scope;
  /**
   * The names of the steps whose output another step reads. `#loaded` holds those outputs that were fetched from the
   * object store.
   */
  readonly #used: ReadonlySet<string>;
  readonly #loaded = new Map<string, unknown>();
  #order = 0;
  #outputBytes = 0;
  #items = 0;

  constructor(host: Host, execution: Execution) {
    const { workflow, run, records } = execution;
    this.#host = host;
    this.#execution = execution;
    this.#records = records;
    for (const { order = 0, output, items = 0 } of records.values()) {
      this.#order = Math.max(this.#order, order);
      this.#outputBytes += sizeOf(output);
      this.#items += items;
    }
    this.#used = new Set(Object.values(workflow.steps).flatMap(outputsUsedBy));
    const steps = {};
    for (const name of Object.keys(workflow.steps))
      Object.defineProperty(steps, name, { get: () => this.#valuesOf(name) });
    const date = new Date(run.startedAt).toISOString().slice(0, 10);
    this.#scope = {
      rules: run.rules,
      steps,
      inputs: run.inputs,
      trigger: run.trigger,
      run: { id: run.id, workflow: workflow.name, date },
    };
  }

  /**
   * Runs all steps, then the compensations unless the run succeeded, and returns the run's final state. Rejects if the
   * host's signal aborts.
   */
  async run(): Promise<'succeeded' | 'failed' | 'cancelled'> {
    const graph = graphOf(this.#execution.workflow);
    const finished = new Map<string, Promise<void>>();
    for (const vertex of graph)
      finished.set(
        vertex.name,
        Promise.all(vertex.after.flatMap((name) => finished.get(name) ?? [])).then(() => this.#runStep(vertex)),
      );
    await Promise.all(finished.values());
    const states = graph.map(({ name }) => this.#get(name).state);
    const state = states.includes('cancelled') ? 'cancelled' : states.includes('failed') ? 'failed' : 'succeeded';
    if (state !== 'succeeded') await this.#compensate(graph);
    return state;
  }

  async #runStep(vertex: Vertex): Promise<void> {
    const { name, step } = vertex;
    const record = this.#get(name);
    if (isFinished(record)) return;
    let instances: readonly Instance[];
    try {
      await this.#loadOutputs(vertex);
      const skipped = record.state === 'pending' ? this.#reasonToSkip(vertex) : undefined;
      if (skipped !== undefined) return this.#finish(name, skipped);
      instances = this.#instancesOf(vertex);
      if (step.for_each !== undefined && record.items === undefined) this.#countItems(instances.length, vertex);
      if (instances.length > LIMITS.itemsMax) return await this.#runBatches(vertex, instances);
    } catch (error) {
      this.#host.signal.throwIfAborted();
      return this.#finish(name, { state: 'failed', note: errorText(error) });
    }
    if (step.for_each === undefined) return this.#runInstance({ vertex, key: name, scope: this.#scope });
    this.#updateLater(name, { state: 'running', items: instances.length });
    const items = await this.#runItems(vertex, instances);
    const failed = items.filter(({ state }) => state === 'failed');
    if (items.some(({ state }) => state === 'cancelled')) return this.#finish(name, { state: 'cancelled' });
    if (failed.length === 0)
      return this.#finish(name, {
        state: 'succeeded',
        ...(items.every(({ reused }) => reused) && this.#mayReuse(vertex) && { reused: true }),
      });
    return this.#finish(name, {
      state: 'failed',
      note: errorText(failureNote(failed.length, items.length, failed[0]?.note ?? null)),
    });
  }

  async #runItems({ step }: Vertex, instances: readonly Instance[]): Promise<readonly StepRecord[]> {
    const queue = instances.values();
    const worker = async (): Promise<void> => {
      for (const instance of queue) await this.#runInstance(instance);
    };
    await Promise.all(Array.from({ length: step.concurrency ?? LIMITS.concurrencyDefault }, worker));
    return instances.map(({ key }) => this.#get(key));
  }

  async #runBatches(vertex: Vertex, instances: readonly Instance[]): Promise<void> {
    const { name } = vertex;
    const before = this.#execution.previous.get(name)?.batches?.done ?? [];
    let batches = this.#get(name).batches ?? { items: instances.length, failed: 0, firstError: null, done: [] };
    // An earlier executor may have stopped before it had deleted the records of its last batch.
    this.#forget(
      instances
        .slice(0, batches.done.length * LIMITS.itemsMax)
        .filter(({ key }) => this.#records.get(key)?.state === 'succeeded'),
    );
    for (let from = batches.done.length * LIMITS.itemsMax; from < instances.length; from += LIMITS.itemsMax) {
      await this.#update(name, {
        state: 'running',
        note: `${String(from)} of ${String(instances.length)} items done`,
        batches,
      });
      const stored = before[batches.done.length];
      const earlier = stored === undefined ? [] : ((await this.#host.load(stored)) as ItemResult[]);
      const batch = instances
        .slice(from, from + LIMITS.itemsMax)
        .map((one, index) => ({ ...one, earlier: earlier[index] && { ...PENDING, ...earlier[index] } }));
      const items = await this.#runItems(vertex, batch);
      if (items.some(({ state }) => state === 'cancelled')) return this.#finish(name, { state: 'cancelled' });
      const failed = items.filter(({ state }) => state === 'failed');
      const kept = new Set(failed.slice(0, Math.max(0, LIMITS.failedItemsKeptMax - batches.failed)));
      const done = [...batches.done, await this.#host.store(await this.#resultsOf(items))];
      batches = {
        ...batches,
        failed: batches.failed + failed.length,
        firstError: batches.firstError ?? failed[0]?.note ?? null,
        done,
      };
      await this.#update(name, { batches });
      this.#forget(batch.filter(({ key }) => !kept.has(this.#get(key))));
    }
    const { failed, items, firstError } = batches;
    return this.#finish(
      name,
      failed === 0
        ? { state: 'succeeded', note: `${String(items)} items` }
        : { state: 'failed', note: errorText(failureNote(failed, items, firstError)) },
    );
  }

  #forget(items: readonly Instance[]): void {
    for (const { key } of items) {
      this.#outputBytes -= sizeOf(this.#get(key).output);
      this.#records.delete(key);
      this.#host.forget(key);
    }
  }

  /**
   * Returns the results of a batch's items. Outputs in the object store are included only if together they fit
   * `storedOutputBytesMax`.
   */
  async #resultsOf(items: readonly StepRecord[]): Promise<readonly ItemResult[]> {
    const fits =
      items.reduce((sum, { outputObject }) => sum + (outputObject?.bytes ?? 0), 0) <= LIMITS.storedOutputBytesMax;
    const results: ItemResult[] = [];
    for (const item of items) {
      const { state, digest, outputObject } = item;
      results.push(
        outputObject !== undefined && fits
          ? { state, digest, output: await this.#host.load(outputObject) }
          : resultOf(item),
      );
    }
    return results;
  }

  /**
   * Fetches the outputs that the step reads from the object store. An output that is too large is not fetched, and
   * fails the expression that uses it.
   */
  async #loadOutputs({ step }: Vertex): Promise<void> {
    for (const name of outputsUsedBy(step)) {
      const { items, batches } = this.#get(name);
      const keys = items === undefined ? [name] : Array.from({ length: items }, (_, index) => itemKey(name, index));
      const objects = keys.flatMap((key) => this.#get(key).outputObject ?? []);
      const bytes = [...(objects.length > 1 ? objects : []), ...(batches?.done ?? [])].reduce(
        (sum, stored) => sum + stored.bytes,
        0,
      );
      if (bytes > LIMITS.storedOutputBytesMax || this.#loaded.has(name)) continue;
      for (const key of keys) {
        const { outputObject } = this.#get(key);
        if (outputObject !== undefined && !this.#loaded.has(key))
          this.#loaded.set(key, await this.#host.load(outputObject));
      }
      const results: ItemResult[] = [];
      for (const stored of batches?.done ?? []) results.push(...((await this.#host.load(stored)) as ItemResult[]));
      if (batches !== undefined && results.every(({ outputDropped }) => outputDropped !== true))
        this.#loaded.set(
          name,
          results.map(({ output = null }) => output),
        );
    }
  }

  #countItems(count: number, { step }: Vertex): void {
    const itemsMax = step.compensate === undefined ? LIMITS.batchedItemsMax : LIMITS.itemsMax;
    const held = Math.min(count, LIMITS.itemsMax);
    if (count > itemsMax || this.#items + held > LIMITS.runItemsMax) {
      const limit =
        count > itemsMax
          ? `a step ${step.compensate === undefined ? '' : 'with a compensation '}takes ${String(itemsMax)}`
          : `a run holds ${String(LIMITS.runItemsMax)}`;
      throw new Error(`${String(count)} items are too many: ${limit}; use \`robonet map\``);
    }
    this.#items += held;
  }

  #reasonToSkip({ step, after }: Vertex): Partial<StepRecord> | undefined {
    if (this.#execution.cancelled.aborted) return { state: 'cancelled' };
    const failed = after.find((name) => this.#get(name).state === 'failed' || this.#get(name).blocked === true);
    const { when = 'success' } = step;
    if (when === 'failure' && failed === undefined) return { state: 'skipped', note: 'nothing failed' };
    if (when === 'success' && failed !== undefined)
      return { state: 'skipped', note: `${failed} did not succeed`, blocked: true };
    if (when === 'success' && after.length > 0 && after.every((name) => this.#get(name).state === 'skipped'))
      return { state: 'skipped', note: `${after.join(', ')} did not run` };
    if (step.if !== undefined && !holds(step.if, this.#scope))
      return { state: 'skipped', note: 'its condition is false' };
    return undefined;
  }

  #instancesOf(vertex: Vertex): readonly Instance[] {
    const { name, step } = vertex;
    if (step.for_each === undefined) return [{ vertex, key: name, scope: this.#scope }];
    const items = toList(
      renderDeep(step.for_each, this.#scope, (value) => value),
      this.#scope.rules ?? 1,
    );
    requireText(items, this.#scope.rules ?? 1);
    return items.map((item, index) => ({ vertex, key: itemKey(name, index), scope: { ...this.#scope, item, index } }));
  }

  /**
   * Returns whether a retry may reuse a step's earlier result. As in make, a result is stale if a step before it ran
   * again.
   */
  #mayReuse({ name, after }: Vertex): boolean {
    const { run, previous } = this.#execution;
    const isUnchanged = (other: string): boolean =>
      this.#get(other).reused === true ||
      [this.#get(other), previous.get(other)].every((one) => one?.state === 'skipped');
    return run.retry !== null && run.retry.from !== name && after.every(isUnchanged);
  }

  async #runInstance(instance: Instance): Promise<void> {
    const { vertex, key, scope } = instance;
    if (isFinished(this.#get(key))) return;
    const { previous, cancelled } = this.#execution;
    let digest: string;
    let main: Activity;
    try {
      main = renderActivity(activityOf(vertex.step, 'main') ?? {}, scope);
      digest = digestOf(main);
    } catch (error) {
      return this.#finish(key, { state: 'failed', note: errorText(error) });
    }
    const earlier = instance.earlier ?? previous.get(key);
    if (
      earlier?.state === 'succeeded' &&
      earlier.digest === digest &&
      !previous.has(key + COMPENSATION) &&
      this.#mayReuse(vertex)
    ) {
      this.#outputBytes += sizeOf(earlier.output);
      return this.#finish(key, { ...earlier, reused: true });
    }
    let result = await this.#withRetries(instance, 'main', () => main, cancelled);
    const { fallback } = vertex.step;
    if (result.state === 'failed' && fallback !== undefined)
      result = await this.#withRetries(instance, 'fallback', () => renderActivity(fallback, scope), cancelled);
    return this.#finish(key, { ...result, digest });
  }

  /**
   * Runs the compensations of the succeeded steps one at a time, the last finished step first. A failed compensation
   * does not stop the others.
   */
  async #compensate(graph: readonly Vertex[]): Promise<void> {
    for (const vertex of graph)
      if (vertex.step.compensate !== undefined) await this.#loadOutputs(vertex).catch(() => undefined); // using it fails the compensation
    const done = graph
      .filter(
        ({ name, step }) =>
          step.compensate !== undefined && (step.for_each === undefined || this.#get(name).items !== undefined),
      )
      .flatMap((vertex) => this.#instancesOf(vertex))
      .filter(({ key }) => this.#get(key).state === 'succeeded')
      .sort((a, b) => (this.#get(b.key).order ?? 0) - (this.#get(a.key).order ?? 0));
    for (const instance of done) {
      const key = instance.key + COMPENSATION;
      if (isFinished(this.#get(key))) continue;
      const { compensate = {} } = instance.vertex.step;
      const node = this.#get(instance.key).attempts.at(-1)?.nodeId ?? null;
      const staysOnNode =
        (compensate.run ?? compensate.skill) !== undefined &&
        (compensate.on ?? compensate.needs) === undefined &&
        node !== null;
      const on = isGranted(instance.vertex.step) ? instance.vertex.step.on : (node ?? undefined);
      const activity = (): Activity => renderActivity(staysOnNode ? { ...compensate, on } : compensate, instance.scope);
      await this.#finish(
        key,
        await this.#withRetries({ ...instance, key }, 'compensate', activity, new AbortController().signal),
      );
    }
  }

  /**
   * Runs an activity with its retries, and returns the step's new state. The last attempt's end is left unsaved, for
   * the caller to save together with the result.
   */
  async #withRetries(
    { vertex, key }: Instance,
    role: Role,
    render: () => Activity,
    cancelled: AbortSignal,
  ): Promise<Partial<StepRecord>> {
    let activity: Activity;
    try {
      activity = render();
    } catch (error) {
      return { state: 'failed', note: errorText(error) };
    }
    const { limit, delay } =
      typeof activity.retry === 'object' ? activity.retry : { limit: activity.retry ?? 0, delay: undefined };
    const firstDelayMs = delay === undefined ? LIMITS.retryDelayMsDefault : millisOf(delay);
    let failedOutput: unknown;
    for (;;) {
      const own = this.#get(key).attempts.filter(({ fallback }) => (fallback === true) === (role === 'fallback'));
      const last = own.at(-1);
      if (last?.endedAt !== null) {
        const failures = own.filter(({ lost }) => lost !== true).length;
        if (failures > limit || own.length - failures > LIMITS.retriesMax)
          return {
            state: 'failed',
            note: last?.error ?? null,
            ...(failedOutput !== undefined && (await this.#keep(vertex, { output: failedOutput }))),
          };
        if (last !== undefined && last.lost !== true) {
          const maxMs = Math.max(firstDelayMs, LIMITS.retryDelayMsMax);
          const delayMs = backoffMs(failures - 1, { firstMs: firstDelayMs, maxMs });
          await this.#update(key, {
            state: 'waiting',
            note: `retry ${String(failures)} of ${String(limit)} after ${formatDuration(delayMs)}`,
          });
          await this.#sleep(last.endedAt + delayMs - this.#host.now(), cancelled);
        }
        if (cancelled.aborted) return { state: 'cancelled', note: null };
        const attempt: Attempt = {
          node: null,
          nodeId: null,
          startedAt: this.#host.now(),
          endedAt: null,
          error: null,
          ...(role === 'fallback' && { fallback: true }),
          ...(activity.upload?.[STREAMS.upload] !== undefined && { isStdoutStored: true }),
        };
        this.#updateLater(key, { state: 'running', note: null, attempts: [...this.#get(key).attempts, attempt] });
      }
      const result = await this.#attempt(vertex.name, role, key, activity, cancelled);
      const { output, stored, error, lost } = result;
      const kept = error === undefined ? await this.#keep(vertex, result) : {};
      const note = error === undefined ? null : errorText(error);
      this.#change(key, {}, { endedAt: this.#host.now(), error: note, ...(lost && { lost }) });
      if (note === null)
        return {
          state: 'succeeded',
          note: role === 'fallback' ? 'by its fallback' : null,
          ...kept,
          ...(stored && { stored }),
        };
      if (cancelled.aborted) return { state: 'cancelled', note };
      failedOutput = output;
    }
  }

  async #attempt(step: string, role: Role, key: string, activity: Activity, cancelled: AbortSignal): Promise<Result> {
    const host = this.#host;
    const attempts = (): readonly Attempt[] => this.#get(key).attempts;
    const timeoutMs = timeoutOf(activity);
    const interrupted = new AbortController();
    const interrupt = (): void => interrupted.abort();
    const update: Work['update'] = async (change, attempt) =>
      interrupted.signal.aborted ? undefined : this.#update(key, change, attempt);
    const annotate: Work['annotate'] = (attempt) =>
      interrupted.signal.aborted ? undefined : this.#updateLater(key, {}, attempt);
    const work: Work = {
      step,
      role,
      key,
      number: attempts().length,
      activity,
      isOutputUsed: role !== 'compensate' && this.#used.has(step),
      signal: interrupted.signal,
      timeoutMs,
      versions: this.#versionsFor(activity),
      attempts,
      update,
      annotate,
    };
    const clearTimer = host.setTimer((attempts().at(-1)?.startedAt ?? 0) + timeoutMs - host.now(), interrupt);
    for (const signal of [cancelled, host.signal]) signal.addEventListener('abort', interrupt);
    try {
      host.signal.throwIfAborted();
      cancelled.throwIfAborted();
      return await Promise.race([host.perform(work), rejection(interrupted.signal)]);
    } catch (error) {
      host.signal.throwIfAborted();
      if (!interrupted.signal.aborted && !cancelled.aborted) return { error: messageOf(error) };
      if (!cancelled.aborted && activity.sleep !== undefined) return {};
      if (!cancelled.aborted && activity.default === 'approve') return { output: { approved: true, by: null } };
      const { note } = this.#get(key);
      const stopped = await host.stop(work);
      if (stopped !== undefined && stopped.error === undefined) return stopped;
      const cause = cancelled.aborted
        ? 'cancelled'
        : `${activity.approval === undefined ? 'timed out' : 'rejected by default'} after ${formatDuration(timeoutMs)}`;
      const poolHint =
        activity.pool === undefined ? null : `check the workers with \`robonet pool status ${activity.pool}\``;
      const detail =
        stopped?.error ?? (cancelled.aborted || activity.approval !== undefined ? null : (note ?? poolHint));
      return { error: detail === null ? cause : `${cause}; ${detail}` };
    } finally {
      clearTimer();
      for (const signal of [cancelled, host.signal]) signal.removeEventListener('abort', interrupt);
    }
  }

  #versionsFor({ download }: Activity): Record<string, string> {
    if (download === undefined) return {};
    const { name, version } = this.#execution.run.trigger;
    const uploads = [...this.#records.values()]
      .sort((a, b) => (a.order ?? 0) - (b.order ?? 0))
      .flatMap(({ stored = {} }) => Object.entries(stored));
    const all = [
      ...(typeof name === 'string' && typeof version === 'string' ? [[name, version] as const] : []),
      ...uploads,
    ];
    return Object.fromEntries(all.filter(([stored]) => Object.values(download).includes(stored)));
  }

  async #sleep(delayMs: Millis, cancelled: AbortSignal): Promise<void> {
    const woken = new AbortController();
    const clearTimer = this.#host.setTimer(delayMs, () => woken.abort());
    await rejection(AbortSignal.any([woken.signal, cancelled, this.#host.signal])).catch(clearTimer);
    this.#host.signal.throwIfAborted();
  }

  async #keep({ name }: Vertex, { output, outputDropped, outputObject }: Outcome): Promise<Partial<StepRecord>> {
    if (outputDropped === true) return { outputDropped, ...(outputObject && { outputObject }) };
    const bytes = sizeOf(output);
    if (bytes <= LIMITS.outputBytesMax && this.#outputBytes + bytes <= LIMITS.runOutputBytesMax) {
      this.#outputBytes += bytes;
      return { output: output ?? null };
    }
    // If the output cannot be stored, the step that uses it fails.
    const stored = this.#used.has(name) ? await this.#host.store(output).catch(() => undefined) : undefined;
    return { outputDropped: true, ...(stored && { outputObject: stored }) };
  }

  /** Returns the value of `steps.NAME` in an expression. */
  #valuesOf(name: string): Scope {
    const { state, note, attempts, items, batches } = this.#get(name);
    const loaded = this.#loaded;
    const outputOf = (key: string): unknown => {
      if (loaded.has(key)) return loaded.get(key);
      const { output = null, outputDropped } = this.#get(key);
      if (outputDropped === true || batches !== undefined)
        throw new Error(
          `the output of ${key} is too large to pass on; write it to a file, and use \`upload\` and \`download\``,
        );
      return output;
    };
    return {
      state,
      error: state === 'failed' ? note : null,
      node: attempts.at(-1)?.node ?? null,
      get output() {
        return items === undefined
          ? outputOf(name)
          : Array.from({ length: items }, (_, index) => outputOf(itemKey(name, index)));
      },
    };
  }

  #get(key: string): StepRecord {
    return this.#records.get(key) ?? PENDING;
  }

  #change(key: string, change: Partial<StepRecord>, attempt?: Partial<Attempt>): StepRecord {
    const record = { ...this.#get(key), ...change };
    const last = record.attempts.at(-1);
    if (attempt !== undefined && last !== undefined)
      record.attempts = record.attempts.with(-1, { ...last, ...attempt });
    this.#records.set(key, record);
    return record;
  }

  #update(key: string, change: Partial<StepRecord>, attempt?: Partial<Attempt>): Promise<void> {
    return this.#host.save(key, this.#change(key, change, attempt));
  }

  #updateLater(key: string, change: Partial<StepRecord>, attempt?: Partial<Attempt>): void {
    this.#host.saveLater(key, this.#change(key, change, attempt));
  }

  #finish(key: string, change: Partial<StepRecord>): Promise<void> {
    this.#order += 1;
    const { question: _answered, ...record } = this.#change(key, { ...change, order: this.#order });
    this.#records.set(key, record);
    return this.#host.save(key, record);
  }
}

function timeoutOf({ sleep, timeout, approval }: Activity): Millis {
  const given = sleep ?? timeout;
  if (given !== undefined) return millisOf(given);
  return approval === undefined ? LIMITS.timeoutMsDefault : LIMITS.approvalMsDefault;
}

/**
 * Returns the digest by which a retry recognises an unchanged step. It omits `timeout`, `retry` and `repeatable`, which
 * do not change a step's result.
 */
function digestOf({ timeout: _timeout, retry: _retry, repeatable: _repeatable, ...inputs }: Activity): string {
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex').slice(0, 12);
}

function rejection(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const fail = (): void => reject(new Error('interrupted'));
    if (signal.aborted) fail();
    else signal.addEventListener('abort', fail, { once: true });
  });
}

function sizeOf(output: unknown): number {
  return output === undefined ? 0 : Buffer.byteLength(typeof output === 'string' ? output : JSON.stringify(output));
}

function errorText(error: unknown): string {
  const text = typeof error === 'string' ? error : messageOf(error);
  return Buffer.byteLength(text) > LIMITS.errorBytesMax
    ? `${Buffer.from(text).toString('utf8', 0, LIMITS.errorBytesMax - 6)}…`
    : text;
}
