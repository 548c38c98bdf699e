/**
 * Schedules one node's tasks from a `JobQueue`: which task looks for a node next, what begins again when its node is gone, and whose late result is refused. Pure.
 * Must never begin twice what may not be repeated: where it was sent is kept before it is sent.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { Dismissal, Entry, Job, Ticket } from './job.ts';
import { QUEUE_LIMITS as LIMITS } from './limits.ts';
import { JobQueue } from './queue.ts';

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
  readonly ticket: Ticket<Job>;
  dismissals: readonly Dismissal[];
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
  readonly #queue = new JobQueue<Job>();
  readonly #lines = new Map<string, Line>();
  /** Wishes for which there was no room, and until when nobody looks again. */
  readonly #paused = new Map<string, Millis>();
  #begunAt: Millis[] = [];
  #lookedAt: Millis;
  #out = newOutput();

  /** Where an earlier one stopped: `entries` as they were kept. */
  constructor(entries: readonly Entry[], now: Millis, runningPerOwnerMax: number = LIMITS.runningPerOwnerMax) {
    this.runningPerOwnerMax = runningPerOwnerMax;
    this.#lookedAt = now;
    for (const { dismissals, ...kept } of entries) {
      // It was being sent there when this node stopped: it may have arrived.
      const ticket: Ticket<Job> = kept.phase === 'waiting' && kept.node !== null ? { ...kept, phase: 'running' } : kept;
      this.#queue.restore(ticket);
      this.#lines.set(ticket.job.id, { ...newLine(ticket, now), dismissals, isKept: true, seenAt: now + LIMITS.goneMsMaxAtStart - LIMITS.goneMsMax });
    }
    for (const { job } of this.#queue.waiting()) this.#paused.set(job.wish, now); // the first look begins them
  }

  /** Those that wait, the next first. */
  get waiting(): readonly string[] {
    return [...this.#queue.waiting()].map(({ job }) => job.id);
  }

  /** Everything that is not over. */
  get entries(): readonly Entry[] {
    return [...this.#lines.values()].map(entryOf);
  }

  /** When the next `look` is due, however much happens until then. */
  get wakeAt(): Millis {
    for (const { ticket, dismissals } of this.#lines.values())
      if (dismissals.length > 0 || (ticket.phase === 'running' && ticket.job.repeatable)) return this.#lookedAt + LIMITS.lookMs;
    return this.#queue.waitingCount === 0 ? NEVER : Math.min(NEVER, ...this.#paused.values());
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
    const queue = this.#queue;
    const isFull = queue.waitingCount >= LIMITS.waitingMax || queue.waitingBytes + job.bytes > LIMITS.waitingBytesMax;
    if (isFull || queue.countOf(job.owner, 'waiting') >= LIMITS.waitingPerOwnerMax)
      this.#out.events.push({ kind: 'refused', id: job.id, why: isFull ? 'full' : 'share', retryAfterMs: this.#retryAfterMs(now) });
    else this.#lines.set(job.id, newLine(queue.add(job), now));
  }

  #onNews(line: Line, input: Exclude<QueueInput, { kind: 'submit' | 'look' | 'abandon' }>, now: Millis): void {
    const { ticket } = line;
    switch (input.kind) {
      case 'try':
        // What has never waited, and is not repeated, needs no disk: who asked is still there and hears what becomes of it.
        if (ticket.phase !== 'waiting') return;
        this.#queue.offer(ticket, input.node);
        if (line.isKept || ticket.job.repeatable) this.#keep(line);
        return;
      case 'begun':
        line.isBeginning = false;
        if (ticket.phase !== 'waiting') return;
        line.seenAt = now;
        this.#begunAt = [...this.#begunAt, now].slice(-BEGUN_TIMES);
        this.#queue.start(ticket, ticket.node); // on the disk it counts as begun since it was tried
        return;
      case 'no-room':
        line.isBeginning = false;
        this.#paused.set(ticket.job.wish, now + LIMITS.retryMs);
        if (ticket.phase !== 'waiting' || (line.isKept && ticket.node === null)) return;
        this.#queue.offer(ticket, null);
        this.#keep(line);
        return;
      case 'over':
        this.#paused.clear();
        this.#end(line, now);
        return;
      case 'lost':
        if (ticket.phase === 'running') this.#lose(line, now);
        return;
      case 'dismissed':
        line.dismissals = line.dismissals.filter(({ node, attempt }) => node !== input.node || attempt > input.attempt);
        this.#settle(line);
    }
  }

  #look(online: ReadonlySet<string>, now: Millis): void {
    this.#lookedAt = now;
    for (const line of this.#lines.values()) {
      const { dismissals } = line;
      const { phase, node, job } = line.ticket;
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
    const { job, node, attempt } = line.ticket;
    if (node === null) return;
    this.#paused.clear();
    line.dismissals = [...line.dismissals, { node, attempt, ends: job.repeatable }];
    if (job.repeatable && attempt < LIMITS.attemptsMax) {
      this.#queue.requeue(line.ticket);
      this.#out.events.push({ kind: 'again', id: job.id, node, attempt: attempt + 1 });
    } else {
      line.overAt = now;
      this.#queue.finish(line.ticket);
      this.#out.events.push({ kind: 'unknown', id: job.id, node });
    }
    this.#keep(line);
  }

  /** It is over here; its node hears so when it is back, also after a restart of this one. */
  #abandon(job: Job, dismissal: Dismissal, now: Millis): void {
    const known = this.#lines.get(job.id);
    const ticket = known?.ticket ?? this.#queue.add(job, dismissal.attempt);
    this.#queue.finish(ticket);
    const line = { ...newLine(ticket, now), dismissals: [...(known?.dismissals ?? []).filter(({ node }) => node !== dismissal.node), dismissal] };
    this.#lines.set(job.id, line);
    this.#paused.clear();
    this.#keep(line);
  }

  #end(line: Line, now: Millis): void {
    if (line.ticket.phase === 'over') return;
    line.isBeginning = false; // whoever looks for a node finds that it is over
    line.overAt = now;
    this.#queue.finish(line.ticket);
    this.#settle(line);
  }

  /** The best of those that may, as many as are looked after at one time. */
  #plan(now: Millis): void {
    for (const [wish, until] of this.#paused) if (until <= now) this.#paused.delete(wish);
    const beginning = [...this.#lines.values()].filter(({ isBeginning }) => isBeginning).map(({ ticket }) => ticket.job.owner);
    for (const { job } of this.#queue.waiting()) {
      if (beginning.length >= LIMITS.beginningMax) return;
      const line = this.#lines.get(job.id);
      const running = this.#queue.countOf(job.owner, 'running') + beginning.filter((owner) => owner === job.owner).length;
      if (line === undefined || line.isBeginning || this.#paused.has(job.wish) || running >= this.runningPerOwnerMax) continue;
      line.isBeginning = true;
      beginning.push(job.owner);
      this.#out.begin.push(job.id);
    }
  }

  #keep(line: Line): void {
    line.isKept = true;
    this.#out.keep.push(entryOf(line));
  }

  /** Keep it as it is now, as long as there is something left to do. */
  #settle(line: Line): void {
    if (line.ticket.phase === 'over' && line.dismissals.length === 0) this.#forget(line);
    else this.#keep(line);
  }

  #forget(line: Line): void {
    this.#lines.delete(line.ticket.job.id);
    if (line.isKept) this.#out.drop.push(line.ticket.job.id);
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

function newLine(ticket: Ticket<Job>, now: Millis): Line {
  return { ticket, dismissals: [], isKept: false, isBeginning: false, seenAt: now, dismissedAt: -Infinity, overAt: now };
}

function entryOf({ ticket: { job, number, turn, attempt, phase, node }, dismissals }: Line): Entry {
  return { job, number, turn, attempt, phase, node, dismissals };
}
