/**
 * The queue of one node: which task looks for a node next, what begins again when its node is gone, and whose late result is refused. Pure.
 * Must never begin twice what may not be repeated: where it was sent is kept before it is sent.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { compareEntries, type Dismissal, type Entry, type Job } from './job.ts';
import { QUEUE_LIMITS as LIMITS } from './limits.ts';

/** What happens. */
export type QueueInput =
  | { readonly kind: 'submit'; readonly job: Job }
  /** This node is about to be asked to run it. */
  | { readonly kind: 'try'; readonly id: string; readonly node: string }
  | { readonly kind: 'begun'; readonly id: string }
  /** Nobody takes it now; surely it runs nowhere. */
  | { readonly kind: 'no-room'; readonly id: string }
  /** It has ended, or nobody wants it any more. */
  | { readonly kind: 'over'; readonly id: string }
  /** Nobody wants it any more, and the node that runs it cannot be told now. The queue may not know it yet. */
  | { readonly kind: 'abandon'; readonly job: Job; readonly node: string; readonly attempt: number }
  /** Its node does not know it any more, or was silent for too long. */
  | { readonly kind: 'lost'; readonly id: string }
  /** That node has heard that it was given up. */
  | { readonly kind: 'dismissed'; readonly id: string; readonly node: string; readonly attempt: number }
  /** Time passes; these nodes are there. */
  | { readonly kind: 'look'; readonly online: ReadonlySet<string> };

/** What people are told. */
export type QueueEvent =
  | { readonly kind: 'refused'; readonly id: string; readonly why: 'full' | 'share'; readonly retryAfterMs: Millis }
  | { readonly kind: 'again'; readonly id: string; readonly node: string; readonly attempt: number }
  | { readonly kind: 'unknown'; readonly id: string; readonly node: string };

/** What the world outside has to do, in this order. */
export interface QueueOutput {
  /** On the disk before anything below. */
  readonly keep: readonly Entry[];
  readonly drop: readonly string[];
  /** Tell this node that its result is not heard. */
  readonly dismiss: readonly (Dismissal & { readonly id: string })[];
  /** Find a node for these now. */
  readonly begin: readonly string[];
  readonly events: readonly QueueEvent[];
}

/** An entry, and what need not survive. */
interface Line {
  entry: Entry;
  isKept: boolean;
  isBeginning: boolean;
  /** When its node was last there. */
  seenAt: Millis;
  /** When a node that was given up was last told so, and since when there is nothing else left to do. */
  dismissedAt: Millis;
  overAt: Millis;
}

const BEGUN_TIMES = 16;

export class WorkQueue {
  runningPerOwnerMax: number;
  readonly #lines = new Map<string, Line>();
  /** Who waits, in order. */
  #waiting: Line[] = [];
  /** Wishes for which there was no room, and until when nobody looks again. */
  readonly #paused = new Map<string, Millis>();
  #number = 0;
  /** The latest turn that has begun: who comes now is behind nobody but those who have waited longer. */
  #turn = 0;
  #begunAt: Millis[] = [];
  #lookedAt: Millis;
  #out = newOutput();

  /** Where an earlier one stopped: `entries` as they were kept. */
  constructor(entries: readonly Entry[], now: Millis, runningPerOwnerMax: number = LIMITS.runningPerOwnerMax) {
    this.runningPerOwnerMax = runningPerOwnerMax;
    this.#lookedAt = now;
    const seenAt = now + LIMITS.goneMsMaxAtStart - LIMITS.goneMsMax;
    for (const kept of entries) {
      // It was being sent there when this node stopped: it may have arrived.
      const entry: Entry = kept.phase === 'waiting' && kept.node !== null ? { ...kept, phase: 'running' } : kept;
      this.#lines.set(entry.job.id, { entry, isKept: true, isBeginning: false, seenAt, dismissedAt: -Infinity, overAt: now });
      this.#number = Math.max(this.#number, entry.number);
    }
    this.#waiting = [...this.#lines.values()].filter(({ entry }) => entry.phase === 'waiting').sort((a, b) => compareEntries(a.entry, b.entry));
    for (const { entry } of this.#waiting) this.#paused.set(entry.job.wish, now); // the first look begins them
    this.#turn = this.#waiting.reduce((least, { entry }) => Math.min(least, entry.turn - 1), this.#waiting[0]?.entry.turn ?? 0);
  }

  /** Those that wait, the next first. */
  get waiting(): readonly string[] {
    return this.#waiting.map(({ entry }) => entry.job.id);
  }

  /** Everything that is not over. */
  get entries(): readonly Entry[] {
    return [...this.#lines.values()].map(({ entry }) => entry);
  }

  /** When the next `look` is due, however much happens until then. */
  get wakeAt(): Millis {
    for (const { entry } of this.#lines.values())
      if (entry.dismissals.length > 0 || (entry.phase === 'running' && entry.job.repeatable)) return this.#lookedAt + LIMITS.lookMs;
    return this.#waiting.length === 0 ? NEVER : Math.min(NEVER, ...this.#paused.values());
  }

  step(input: QueueInput, now: Millis): QueueOutput {
    this.#out = newOutput();
    if (input.kind === 'submit') this.#submit(input.job, now);
    else if (input.kind === 'look') this.#look(input.online, now);
    else if (input.kind === 'abandon') this.#abandon(input.job, { node: input.node, attempt: input.attempt, ends: true }, now);
    else {
      const line = this.#lines.get(input.id);
      if (line !== undefined) this.#onNews(line, input, now);
    }
    this.#plan(now);
    // What nobody looks after yet may wait for long: it has to survive a restart.
    const added = input.kind === 'submit' ? this.#lines.get(input.job.id) : undefined;
    if (added !== undefined && !added.isBeginning) this.#keep(added);
    return this.#out;
  }

  #submit(job: Job, now: Millis): void {
    const own = this.#waiting.filter(({ entry }) => entry.job.owner === job.owner);
    const bytes = this.#waiting.reduce((sum, { entry }) => sum + entry.job.bytes, job.bytes);
    const isFull = this.#waiting.length >= LIMITS.waitingMax || bytes > LIMITS.waitingBytesMax;
    if (isFull || own.length >= LIMITS.waitingPerOwnerMax) {
      this.#out.events.push({ kind: 'refused', id: job.id, why: isFull ? 'full' : 'share', retryAfterMs: this.#retryAfterMs(now) });
      return;
    }
    this.#number += 1;
    const turn = Math.max(this.#turn, ...own.filter(({ entry }) => entry.job.priority === job.priority).map(({ entry }) => entry.turn)) + 1;
    const entry: Entry = { job, number: this.#number, turn, attempt: 1, phase: 'waiting', node: null, dismissals: [] };
    const line: Line = { entry, isKept: false, isBeginning: false, seenAt: now, dismissedAt: -Infinity, overAt: now };
    this.#lines.set(job.id, line);
    this.#queue(line);
  }

  #onNews(line: Line, input: Exclude<QueueInput, { kind: 'submit' | 'look' | 'abandon' }>, now: Millis): void {
    const { entry } = line;
    switch (input.kind) {
      case 'try':
        // What has never waited, and is not repeated, needs no disk: who asked is still there and hears what becomes of it.
        if (entry.phase !== 'waiting') return;
        line.entry = { ...entry, node: input.node };
        if (line.isKept || entry.job.repeatable) this.#keep(line);
        return;
      case 'begun':
        line.isBeginning = false;
        if (entry.phase !== 'waiting') return;
        this.#leave(line);
        line.seenAt = now;
        this.#turn = Math.max(this.#turn, entry.turn);
        this.#begunAt = [...this.#begunAt, now].slice(-BEGUN_TIMES);
        line.entry = { ...entry, phase: 'running' }; // on the disk it counts as begun since it was tried
        return;
      case 'no-room':
        line.isBeginning = false;
        this.#paused.set(entry.job.wish, now + LIMITS.retryMs);
        if (entry.phase !== 'waiting' || (line.isKept && entry.node === null)) return;
        line.entry = { ...entry, node: null };
        this.#keep(line);
        return;
      case 'over':
        this.#paused.clear();
        this.#end(line, now);
        return;
      case 'lost':
        if (entry.phase === 'running') this.#lose(line, now);
        return;
      case 'dismissed':
        line.entry = { ...entry, dismissals: entry.dismissals.filter(({ node, attempt }) => node !== input.node || attempt > input.attempt) };
        this.#settle(line);
    }
  }

  #look(online: ReadonlySet<string>, now: Millis): void {
    this.#lookedAt = now;
    for (const line of this.#lines.values()) {
      const { phase, node, job, dismissals } = line.entry;
      if (phase === 'running' && node !== null && job.repeatable) {
        if (online.has(node)) line.seenAt = Math.max(line.seenAt, now);
        else if (now - line.seenAt >= LIMITS.goneMsMax) this.#lose(line, now);
      }
      if (phase === 'over' && now - line.overAt >= LIMITS.dismissMsMax) this.#forget(line);
      else if (dismissals.length > 0 && now - line.dismissedAt >= LIMITS.dismissAgainMs) {
        const there = dismissals.filter((each) => online.has(each.node));
        if (there.length > 0) line.dismissedAt = now;
        for (const each of there) this.#out.dismiss.push({ ...each, id: job.id });
      }
    }
  }

  /** Its node is gone, and with it what it has done: it begins again, or nobody knows. */
  #lose(line: Line, now: Millis): void {
    const { job, node, attempt, dismissals } = line.entry;
    if (node === null) return;
    this.#paused.clear();
    const change = { dismissals: [...dismissals, { node, attempt, ends: job.repeatable }] };
    if (job.repeatable && attempt < LIMITS.attemptsMax) {
      line.entry = { ...line.entry, ...change, phase: 'waiting', node: null, attempt: attempt + 1 };
      this.#keep(line);
      this.#queue(line);
      this.#out.events.push({ kind: 'again', id: job.id, node, attempt: attempt + 1 });
      return;
    }
    line.overAt = now;
    line.entry = { ...line.entry, ...change, phase: 'over', node: null };
    this.#keep(line);
    this.#out.events.push({ kind: 'unknown', id: job.id, node });
  }

  /** It is over here; its node hears so when it is back, also after a restart of this one. */
  #abandon(job: Job, dismissal: Dismissal, now: Millis): void {
    const known = this.#lines.get(job.id);
    if (known?.entry.phase === 'waiting') this.#leave(known);
    this.#number += 1;
    const entry: Entry = known?.entry ?? { job, number: this.#number, turn: this.#turn, attempt: dismissal.attempt, phase: 'over', node: null, dismissals: [] };
    const dismissals = [...entry.dismissals.filter(({ node }) => node !== dismissal.node), dismissal];
    const line: Line = {
      entry: { ...entry, phase: 'over', node: null, dismissals },
      isKept: true,
      isBeginning: false,
      seenAt: now,
      dismissedAt: -Infinity,
      overAt: now,
    };
    this.#lines.set(job.id, line);
    this.#paused.clear();
    this.#keep(line);
  }

  #end(line: Line, now: Millis): void {
    if (line.entry.phase === 'over') return;
    if (line.entry.phase === 'waiting') this.#leave(line);
    line.isBeginning = false; // whoever looks for a node finds that it is over
    line.overAt = now;
    line.entry = { ...line.entry, phase: 'over', node: null };
    this.#settle(line);
  }

  /** The best of those that may, as many as are looked after at one time. */
  #plan(now: Millis): void {
    for (const [wish, until] of this.#paused) if (until <= now) this.#paused.delete(wish);
    const running = new Map<string, number>();
    let beginning = 0;
    for (const { entry, isBeginning } of this.#lines.values()) {
      if (isBeginning) beginning += 1;
      if (isBeginning || entry.phase === 'running') running.set(entry.job.owner, (running.get(entry.job.owner) ?? 0) + 1);
    }
    for (const line of this.#waiting) {
      if (beginning >= LIMITS.beginningMax) return;
      const { id, owner, wish } = line.entry.job;
      const own = running.get(owner) ?? 0;
      if (line.isBeginning || this.#paused.has(wish) || own >= this.runningPerOwnerMax) continue;
      line.isBeginning = true;
      beginning += 1;
      running.set(owner, own + 1);
      this.#out.begin.push(id);
    }
  }

  #queue(line: Line): void {
    const at = this.#waiting.findIndex(({ entry }) => compareEntries(line.entry, entry) < 0);
    this.#waiting.splice(at === -1 ? this.#waiting.length : at, 0, line);
  }

  #leave(line: Line): void {
    this.#waiting.splice(this.#waiting.indexOf(line), 1);
  }

  #keep(line: Line): void {
    line.isKept = true;
    this.#out.keep.push(line.entry);
  }

  /** Keep it as it is now, as long as there is something left to do. */
  #settle(line: Line): void {
    if (line.entry.phase === 'over' && line.entry.dismissals.length === 0) this.#forget(line);
    else this.#keep(line);
  }

  #forget(line: Line): void {
    this.#lines.delete(line.entry.job.id);
    if (line.isKept) this.#out.drop.push(line.entry.job.id);
  }

  /** How long it takes until one of those that wait begins, going by the last ones. */
  #retryAfterMs(now: Millis): Millis {
    const [first] = this.#begunAt;
    const each = first === undefined ? LIMITS.retryAfterMsMax : (now - first) / this.#begunAt.length;
    return Math.min(LIMITS.retryAfterMsMax, Math.max(LIMITS.retryAfterMsMin, Math.ceil(each)));
  }
}

type Growing<Output> = { -readonly [Key in keyof Output]: Output[Key] extends readonly (infer Item)[] ? Item[] : Output[Key] };

function newOutput(): Growing<QueueOutput> {
  return { keep: [], drop: [], dismiss: [], begin: [], events: [] };
}
