/**
 * Fires triggers. A run is created in the transaction that advances its trigger's cursor, so it starts only once, even
 * if the coordinator changes.
 */
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Millis } from '#core/time/time.ts';
import type { Trigger, Workflow } from './public/definition.ts';
import { eventsOf, type TriggerEvent } from './event-sources.ts';
import type { Term } from './journal.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import { type Cursor, NO_STATUS, type RunRecord, type SavedRecord } from './public/records.ts';
import { type Change, cursorKey, newRun, subjectOf } from './repository.ts';
import { missedStatus } from './status.ts';
import { dueOf, isTimed, nextAfter } from './public/timing.ts';

/** The longest time between checks of the triggers, because the clock can be set at any moment. */
const CHECK_MS = 30_000;
const RETRY_MS = 1_000;
/** How long events are collected, so that those which arrive together are handled in the order of their times. */
const GATHER_MS = 50;

interface Entry {
  readonly key: string;
  readonly trigger: Trigger;
  readonly workflow: Workflow;
  readonly saved: SavedRecord;
}

interface Subscription {
  readonly ended: AbortController;
  readonly pending: Map<string, TriggerEvent>;
}

export function isNew({ position, seen }: Cursor, { id, at }: Pick<TriggerEvent, 'id' | 'at'>): boolean {
  return at >= position && !seen.some(([, other]) => other === id);
}

export function advance({ position, seen }: Cursor, { id, at }: Pick<TriggerEvent, 'id' | 'at'>): Cursor {
  const all = [...seen, [at, id] satisfies Cursor['seen'][number]].sort(([a], [b]) => a - b);
  const [forgotten] = all.splice(0, all.length - LIMITS.seenEventsMax);
  return { position: forgotten === undefined ? position : forgotten[0] + 1, seen: all };
}

export class Scheduler {
  readonly #platform: Platform;
  readonly #term: Term;
  /** The monotonic time before which timed triggers do not fire, so that other nodes can connect first. */
  readonly #settledAt: Millis;
  readonly #wakeup = new Wakeup();
  readonly #subscriptions = new Map<string, Subscription>();

  constructor(platform: Platform, term: Term, settledAt: Millis) {
    this.#platform = platform;
    this.#term = term;
    this.#settledAt = settledAt;
  }

  /** Fires the triggers of all saved workflows until the coordinator's term ends. */
  async run(): Promise<void> {
    const { repository, signal } = this.#term;
    const unsubscribe = repository.saved.onChange('', this.#wakeup.wake);
    while (!signal.aborted) {
      let delayMs = CHECK_MS;
      const keys = new Set<string>();
      for (const { key: name } of repository.saved.list())
        try {
          for (const { key } of this.#entriesOf(name)) {
            keys.add(key);
            delayMs = Math.min(delayMs, await this.#handle(name, key));
          }
        } catch (error) {
          this.#platform.log(isFault(error) ? 'debug' : 'error', `the triggers of ${name} failed: ${messageOf(error)}`);
          delayMs = Math.min(delayMs, RETRY_MS);
        }
      for (const [key, { ended }] of this.#subscriptions)
        if (!keys.has(key) && this.#subscriptions.delete(key)) ended.abort();
      await this.#wakeup.sleep(this.#platform.clock.realDelay(delayMs), signal);
    }
    unsubscribe();
  }

  #entriesOf(name: string): readonly Entry[] {
    const { repository } = this.#term;
    const saved = repository.saved.get(name);
    if (saved === undefined) return [];
    const workflow = repository.definition(saved.version);
    return (workflow.triggers ?? []).map((trigger) => ({ key: cursorKey(name, trigger), trigger, workflow, saved }));
  }

  /**
   * Fires one trigger if it is due, and returns the milliseconds until it must be checked again. Nothing is awaited
   * between reading its records and committing.
   */
  async #handle(name: string, key: string): Promise<Millis> {
    const entry = this.#entriesOf(name).find((one) => one.key === key);
    const cursor = this.#term.repository.cursors.get(key);
    if (entry === undefined || cursor === undefined) return CHECK_MS;
    return isTimed(entry.trigger) ? this.#handleTime(entry, cursor) : this.#handleEvent(entry, cursor);
  }

  async #handleTime(entry: Entry, { position }: Cursor): Promise<Millis> {
    const { trigger, workflow, saved } = entry;
    const { repository } = this.#term;
    const { wall: now, mono } = this.#platform.clock.now();
    const due = dueOf(trigger, position, now, saved.zone);
    if (due.kind === 'wait') return due.until - now;
    if (mono < this.#settledAt) return this.#settledAt - mono;
    const writes: Change[] = [];
    if (due.kind === 'missed' || (due.kind === 'run' && repository.isRunning(workflow.name))) {
      const before = repository.status.get(workflow.name) ?? NO_STATUS;
      writes.push(
        repository.status.put(
          workflow.name,
          missedStatus(before, workflow.name, saved.schedule, due.at, now, due.kind === 'run' ? 'running' : 'late'),
        ),
      );
    } else if (due.kind === 'run') {
      if (this.#isFull()) return RETRY_MS;
      writes.push(...this.#start(entry, { kind: 'time', time: new Date(due.at).toISOString() }));
    }
    return (await this.#commit(entry, { position: now, seen: [] }, writes))
      ? nextAfter(trigger, now, saved.zone) - this.#platform.clock.now().wall
      : RETRY_MS;
  }

  async #handleEvent(entry: Entry, cursor: Cursor): Promise<Millis> {
    const { pending } = this.#subscriptions.get(entry.key) ?? this.#subscribe(entry);
    for (const event of pending.values()) if (!isNew(cursor, event)) pending.delete(event.id);
    const [event] = [...pending.values()].sort((a, b) => a.at - b.at);
    if (event === undefined) return CHECK_MS;
    if (this.#isFull()) return RETRY_MS;
    return (await this.#commit(entry, advance(cursor, event), this.#start(entry, event.details))) ? 0 : RETRY_MS;
  }

  #subscribe({ key, trigger }: Entry): Subscription {
    const subscription: Subscription = { ended: new AbortController(), pending: new Map() };
    const signal = AbortSignal.any([subscription.ended.signal, this.#term.signal]);
    const { cursors } = this.#term.repository;
    const follow = async (): Promise<void> => {
      while (!signal.aborted) {
        try {
          for await (const event of eventsOf(this.#platform, trigger, cursors.get(key)?.position ?? 0, signal)) {
            const cursor = cursors.get(key);
            if (cursor === undefined || !isNew(cursor, event)) continue;
            if (subscription.pending.size === 0) systemClock.after(GATHER_MS, this.#wakeup.wake).unref();
            subscription.pending.set(event.id, event);
          }
        } catch (error) {
          if (!signal.aborted)
            this.#platform.log(
              isFault(error) ? 'debug' : 'error',
              `trigger ${key} lost its events: ${messageOf(error)}`,
            );
        }
        await systemClock.sleep(RETRY_MS, { signal }).catch(() => undefined); // aborted
      }
    };
    this.#subscriptions.set(key, subscription);
    void follow();
    return subscription;
  }

  #isFull(): boolean {
    return this.#term.repository.active.keys().length >= LIMITS.activeRunsMax;
  }

  #start({ workflow, saved }: Entry, trigger: RunRecord['trigger']): readonly Change[] {
    // No run starts if the author has lost their rights; `robonet status` reports that.
    if (this.#platform.authority.rightsOf(saved.author, subjectOf(saved.version)).role === null) return [];
    const startedAt = Math.round(this.#platform.clock.now().wall);
    return this.#term.repository.start(
      newRun(workflow, {
        trigger,
        origin: saved.origin,
        version: saved.version,
        author: saved.author,
        ...(saved.rules && { rules: saved.rules }),
        startedAt,
      }),
    );
  }

  #commit({ key, workflow }: Entry, cursor: Cursor, writes: readonly Change[]): Promise<boolean> {
    const { repository, fence } = this.#term;
    const { cursors, saved } = repository;
    return repository.commit(
      [cursors.put(key, cursor), ...writes],
      [...fence, cursors.unchanged(key), saved.unchanged(workflow.name), repository.status.unchanged(workflow.name)],
    );
  }
}
