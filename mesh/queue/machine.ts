/**
 * Schedules one node's tasks from a `JobQueue`: which is placed next, which restarts when its node is lost, and which late results are refused. A task that is
 * not repeatable must never start twice, so its node is persisted before it is sent.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { Dismissal, Entry, Job, Ticket } from './job.ts';
import { QUEUE_LIMITS as LIMITS } from './limits.ts';
import { JobQueue } from './queue.ts';

export type QueueInput =
  | { readonly kind: 'submit'; readonly job: Job }
  /** The task is about to be sent to this node. */
  | { readonly kind: 'try'; readonly id: string; readonly node: string }
  | { readonly kind: 'begun'; readonly id: string }
  /** No node accepted the task, and it is not running anywhere. */
  | { readonly kind: 'no-room'; readonly id: string }
  /** The task has finished or was cancelled. */
  | { readonly kind: 'over'; readonly id: string }
  /** The task was cancelled, and its node cannot be notified now. The queue may not have the task yet. */
  | { readonly kind: 'abandon'; readonly job: Job; readonly node: string; readonly attempt: number }
  /** The task's node no longer has a record of it, or has been silent for too long. */
  | { readonly kind: 'lost'; readonly id: string }
  /** The node has acknowledged its dismissal. */
  | { readonly kind: 'dismissed'; readonly id: string; readonly node: string; readonly attempt: number }
  /** A periodic tick, with the nodes that are online. */
  | { readonly kind: 'look'; readonly online: ReadonlySet<string> };

export type QueueEvent =
  | { readonly kind: 'refused'; readonly id: string; readonly why: 'full' | 'share'; readonly retryAfterMs: Millis }
  | { readonly kind: 'again'; readonly id: string; readonly node: string; readonly attempt: number }
  | { readonly kind: 'unknown'; readonly id: string; readonly node: string };

/** The effects, to be performed in this order. */
export interface QueueOutput {
  /** The entries to persist before the effects below are performed. */
  readonly keep: readonly Entry[];
  readonly drop: readonly string[];
  /** The nodes to notify that their results will be refused. */
  readonly dismiss: readonly (Dismissal & { readonly id: string })[];
  /** The ids of the tasks to place on a node now. */
  readonly begin: readonly string[];
  readonly events: readonly QueueEvent[];
}

/** An entry with its in-memory state. */
interface TrackedEntry {
  readonly ticket: Ticket<Job>;
  dismissals: readonly Dismissal[];
  isKept: boolean;
  isBeginning: boolean;
  /** When the task's node was last online. */
  seenAt: Millis;
  /** When the task's dismissals were last sent. `overAt` is when the task ended, leaving only its dismissals. */
  dismissedAt: Millis;
  overAt: Millis;
}

const BEGUN_TIMES = 16;

export class WorkQueue {
  runningPerOwnerMax: number;
  readonly #queue = new JobQueue<Job>();
  readonly #tracked = new Map<string, TrackedEntry>();
  /** The placement constraints for which no node had capacity, with the time at which to try each again. */
  readonly #paused = new Map<string, Millis>();
  #begunAt: Millis[] = [];
  #checkedAt: Millis;
  #out = newOutput();

  /** Restores the queue from the persisted `entries`. */
  constructor(entries: readonly Entry[], now: Millis, runningPerOwnerMax: number = LIMITS.runningPerOwnerMax) {
    this.runningPerOwnerMax = runningPerOwnerMax;
    this.#checkedAt = now;
    for (const { dismissals, ...kept } of entries) {
      // A waiting task with a node was being sent to that node when this node stopped. It may have arrived, so treat it
      // as running.
      const ticket: Ticket<Job> = kept.phase === 'waiting' && kept.node !== null ? { ...kept, phase: 'running' } : kept;
      this.#queue.restore(ticket);
      this.#tracked.set(ticket.job.id, {
        ...newLine(ticket, now),
        dismissals,
        isKept: true,
        seenAt: now + LIMITS.goneMsMaxAtStart - LIMITS.goneMsMax,
      });
    }
    for (const { job } of this.#queue.waiting()) this.#paused.set(job.wish, now); // the first tick starts them
  }

  /** The ids of waiting jobs, the next first. */
  get waiting(): readonly string[] {
    return [...this.#queue.waiting()].map(({ job }) => job.id);
  }

  /** All unfinished jobs. */
  get entries(): readonly Entry[] {
    return [...this.#tracked.values()].map(entryOf);
  }

  /** When the next `look` tick is due. Other inputs do not postpone it. */
  get wakeAt(): Millis {
    for (const { ticket, dismissals } of this.#tracked.values())
      if (dismissals.length > 0 || (ticket.phase === 'running' && ticket.job.repeatable))
        return this.#checkedAt + LIMITS.lookMs;
    return this.#queue.waitingCount === 0 ? NEVER : Math.min(NEVER, ...this.#paused.values());
  }

  step(input: QueueInput, now: Millis): QueueOutput {
    this.#out = newOutput();
    if (input.kind === 'submit') this.#submit(input.job, now);
    else if (input.kind === 'look') this.#checkNodes(input.online, now);
    else if (input.kind === 'abandon')
      this.#abandon(input.job, { node: input.node, attempt: input.attempt, ends: true }, now);
    else {
      const line = this.#tracked.get(input.id);
      if (line !== undefined) this.#onJobEvent(line, input, now);
    }
    this.#plan(now);
    // A job that is not being placed yet may wait long, so persist it.
    const added = input.kind === 'submit' ? this.#tracked.get(input.job.id) : undefined;
    if (added !== undefined && !added.isBeginning) this.#keep(added);
    return this.#out;
  }

  #submit(job: Job, now: Millis): void {
    const queue = this.#queue;
    const isFull = queue.waitingCount >= LIMITS.waitingMax || queue.waitingBytes + job.bytes > LIMITS.waitingBytesMax;
    if (isFull || queue.countOf(job.owner, 'waiting') >= LIMITS.waitingPerOwnerMax)
      this.#out.events.push({
        kind: 'refused',
        id: job.id,
        why: isFull ? 'full' : 'share',
        retryAfterMs: this.#retryAfterMs(now),
      });
    else this.#tracked.set(job.id, newLine(queue.add(job), now));
  }

  #onJobEvent(
    line: TrackedEntry,
    input: Exclude<QueueInput, { kind: 'submit' | 'look' | 'abandon' }>,
    now: Millis,
  ): void {
    const { ticket } = line;
    switch (input.kind) {
      case 'try':
        // A job that never waited and is not repeatable needs no persistence, because its submitter is still connected.
        if (ticket.phase !== 'waiting') return;
        this.#queue.offer(ticket, input.node);
        if (line.isKept || ticket.job.repeatable) this.#keep(line);
        return;
      case 'begun':
        line.isBeginning = false;
        if (ticket.phase !== 'waiting') return;
        line.seenAt = now;
        this.#begunAt = [...this.#begunAt, now].slice(-BEGUN_TIMES);
        this.#queue.start(ticket, ticket.node); // on disk it has counted as started since `try`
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

  #checkNodes(online: ReadonlySet<string>, now: Millis): void {
    this.#checkedAt = now;
    for (const line of this.#tracked.values()) {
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

  /** Handles the loss of a job's node: the job restarts, or its outcome is unknown. */
  #lose(line: TrackedEntry, now: Millis): void {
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

  /** Ends a job on this node, and persists a dismissal to send when the job's node returns. */
  #abandon(job: Job, dismissal: Dismissal, now: Millis): void {
    const known = this.#tracked.get(job.id);
    const ticket = known?.ticket ?? this.#queue.add(job, dismissal.attempt);
    this.#queue.finish(ticket);
    const line = {
      ...newLine(ticket, now),
      dismissals: [...(known?.dismissals ?? []).filter(({ node }) => node !== dismissal.node), dismissal],
    };
    this.#tracked.set(job.id, line);
    this.#paused.clear();
    this.#keep(line);
  }

  #end(line: TrackedEntry, now: Millis): void {
    if (line.ticket.phase === 'over') return;
    line.isBeginning = false; // a placement in progress will find that it has ended
    line.overAt = now;
    this.#queue.finish(line.ticket);
    this.#settle(line);
  }

  /** Starts placing the first eligible jobs, up to the concurrency limit. */
  #plan(now: Millis): void {
    for (const [wish, until] of this.#paused) if (until <= now) this.#paused.delete(wish);
    const beginning = [...this.#tracked.values()]
      .filter(({ isBeginning }) => isBeginning)
      .map(({ ticket }) => ticket.job.owner);
    for (const { job } of this.#queue.waiting()) {
      if (beginning.length >= LIMITS.beginningMax) return;
      const line = this.#tracked.get(job.id);
      const running =
        this.#queue.countOf(job.owner, 'running') + beginning.filter((owner) => owner === job.owner).length;
      if (line === undefined || line.isBeginning || this.#paused.has(job.wish) || running >= this.runningPerOwnerMax)
        continue;
      line.isBeginning = true;
      beginning.push(job.owner);
      this.#out.begin.push(job.id);
    }
  }

  #keep(line: TrackedEntry): void {
    line.isKept = true;
    this.#out.keep.push(entryOf(line));
  }

  /** Persists the entry, or deletes it if nothing remains to be done. */
  #settle(line: TrackedEntry): void {
    if (line.ticket.phase === 'over' && line.dismissals.length === 0) this.#forget(line);
    else this.#keep(line);
  }

  #forget(line: TrackedEntry): void {
    this.#tracked.delete(line.ticket.job.id);
    if (line.isKept) this.#out.drop.push(line.ticket.job.id);
  }

  /** Estimates when the next waiting job starts, from recent start times. */
  #retryAfterMs(now: Millis): Millis {
    const [first] = this.#begunAt;
    const each = first === undefined ? LIMITS.retryAfterMsMax : (now - first) / this.#begunAt.length;
    return Math.min(LIMITS.retryAfterMsMax, Math.max(LIMITS.retryAfterMsMin, Math.ceil(each)));
  }
}

type Mutable<Output> = {
  -readonly [Key in keyof Output]: Output[Key] extends readonly (infer Item)[] ? Item[] : Output[Key];
};

function newOutput(): Mutable<QueueOutput> {
  return { keep: [], drop: [], dismiss: [], begin: [], events: [] };
}

function newLine(ticket: Ticket<Job>, now: Millis): TrackedEntry {
  return {
    ticket,
    dismissals: [],
    isKept: false,
    isBeginning: false,
    seenAt: now,
    dismissedAt: -Infinity,
    overAt: now,
  };
}

function entryOf({ ticket: { job, number, turn, attempt, phase, node }, dismissals }: TrackedEntry): Entry {
  return { job, number, turn, attempt, phase, node, dismissals };
}
