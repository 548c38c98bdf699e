/**
 * The job queue of both tasks and worker pools: order, fair turns between owners, attempts, and the node or worker that
 * runs each job. Pure.
 */
import { SortedList } from '#core/collections/sorted-list.ts';
import { compareEntries, type QueuedJob, type Ticket } from './job.ts';

type Mutable<Job extends QueuedJob> = { -readonly [Key in keyof Ticket<Job>]: Ticket<Job>[Key] };

interface Owner {
  waiting: number;
  running: number;
  /** The turn of the owner's last queued job, by priority. */
  readonly turns: Map<string, number>;
}

/**
 * A priority queue of jobs that serves owners round-robin. Every operation takes logarithmic time. Tickets are modified
 * in place.
 */
export class JobQueue<Job extends QueuedJob> {
  readonly #waiting = new SortedList<Ticket<Job>>((a, b) => compareEntries(a, b) < 0);
  readonly #owners = new Map<string, Owner>();
  #waitingCount = 0;
  #waitingBytes = 0;
  #number = 0;
  /** The latest turn that has started. A new owner queues behind it, not behind another owner's backlog. */
  #turn = 0;

  get waitingCount(): number {
    return this.#waitingCount;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  countOf(owner: string, phase: 'waiting' | 'running'): number {
    return this.#owners.get(owner)?.[phase] ?? 0;
  }

  /** Returns the waiting jobs, with the next to run first. The queue must not change during the iteration. */
  waiting(): Iterable<Ticket<Job>> {
    return this.#waiting.values();
  }

  add(job: Job, attempt = 1): Ticket<Job> {
    this.#number += 1;
    const turn = Math.max(this.#turn, this.#owners.get(job.owner)?.turns.get(job.priority) ?? 0) + 1;
    const ticket: Ticket<Job> = { job, number: this.#number, turn, attempt, phase: 'waiting', node: null };
    this.#count(ticket, 1);
    return ticket;
  }

  /** Restores a ticket that was persisted before a restart. */
  restore(ticket: Ticket<Job>): void {
    this.#number = Math.max(this.#number, ticket.number);
    if (ticket.phase === 'waiting')
      this.#turn = this.#waitingCount === 0 ? ticket.turn - 1 : Math.min(this.#turn, ticket.turn - 1);
    this.#count(ticket, 1);
  }

  /** Records the node to which a waiting job is offered, or null to withdraw the offer. */
  offer(ticket: Mutable<Job>, node: string | null): void {
    ticket.node = node;
  }

  start(ticket: Ticket<Job>, node: string | null): void {
    this.#turn = Math.max(this.#turn, ticket.turn);
    this.#move(ticket, 'running', node);
  }

  /**
   * Returns a job to its old place in the queue as a new attempt, so that results of the previous attempt are refused.
   */
  requeue(ticket: Mutable<Job>): void {
    ticket.attempt += 1;
    this.#move(ticket, 'waiting', null);
  }

  finish(ticket: Ticket<Job>): void {
    this.#move(ticket, 'over', null);
  }

  #move(ticket: Mutable<Job>, phase: Ticket['phase'], node: string | null): void {
    this.#count(ticket, -1);
    ticket.phase = phase;
    ticket.node = node;
    this.#count(ticket, 1);
    const owner = this.#owners.get(ticket.job.owner);
    if (owner?.waiting === 0) owner.turns.clear();
    if (owner?.waiting === 0 && owner.running === 0) this.#owners.delete(ticket.job.owner);
  }

  #count(ticket: Ticket<Job>, change: 1 | -1): void {
    const { job, phase, turn } = ticket;
    if (phase === 'over') return;
    const owner = this.#owners.get(job.owner) ?? { waiting: 0, running: 0, turns: new Map<string, number>() };
    this.#owners.set(job.owner, owner);
    owner[phase] += change;
    if (phase === 'running') return;
    this.#waitingCount += change;
    this.#waitingBytes += change * job.bytes;
    if (change === -1) return this.#waiting.delete(ticket);
    owner.turns.set(job.priority, Math.max(turn, owner.turns.get(job.priority) ?? 0));
    this.#waiting.add(ticket);
  }
}
