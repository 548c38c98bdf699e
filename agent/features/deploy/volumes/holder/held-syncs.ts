/**
 * Keeps the complete standbys complete. A sync that waits at the gate returns once each of them has a later snapshot,
 * or has left the record's list. Calls that wait together share a round.
 */
import { Mutex } from 'async-mutex';
import { systemClock } from '#agent/platform/time/clock.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { CompleteStandbys } from '../replication/complete-standbys.ts';
import type { Replicator } from '../replication/replicator.ts';
import { openLive } from '../sets/contents.ts';
import type { LocalSet } from '../sets/local-set.ts';

/** How often a round that waits checks its time limits. */
const POLL_MS = 250;
/**
 * The pauses between the looks for a change that follows a sync, which is then sent at once. Programs complete a commit
 * without a further sync, as by renaming a file or deleting a journal. On ext4, a power cut undoes that for 5 s.
 */
const LOOKS_AFTER_SYNC_MS = [20, 40, 80, 160, 300, 600, 1_000, 1_000, 1_000];

interface HolderCalls {
  /** Whether the record should list complete standbys: nothing else pins it, and the app accepts no loss. */
  readonly isListWanted: () => boolean;
  /** Whether the service should start under the gate's filter. */
  readonly needsFilter: () => boolean;
  /** Writes the record if it differs from the wanted one. */
  readonly updateRecord: () => Promise<void>;
}

/**
 * Runs one attempt at a time at something that a round needs. A failure only delays the next attempt: the holder's
 * regular rounds do the same work, and report it.
 */
class Attempts {
  #running: Promise<void> | undefined;
  #retryAt = -Infinity;

  /** Starts an attempt if one is due. Returns the attempt that is under way, if any. */
  start(work: () => Promise<unknown>): readonly Promise<void>[] {
    const end = (delayMs: number): void => {
      this.#running = undefined;
      this.#retryAt = sinceBoot() + delayMs;
    };
    if (sinceBoot() >= this.#retryAt)
      this.#running ??= work().then(
        () => end(POLL_MS),
        () => end(LIMITS.roundMs / 2),
      );
    return this.#running === undefined ? [] : [this.#running];
  }
}

export class HeldSyncs {
  readonly standbys: CompleteStandbys;
  readonly #set: LocalSet;
  readonly #epoch: number;
  readonly #replicator: Replicator;
  readonly #holder: HolderCalls;
  readonly #attachments = new Mutex();
  #isAttached = false;
  /** What the gate was last told about the service's next starts. */
  #hasFilter: boolean | undefined;
  /** Since when the oldest sync of the present round has waited. */
  #waitingSince: number | undefined;
  #isServing = false;
  /** True if a round must begin although no call waits. */
  #isRoundDue = false;
  #wake: (() => void) | undefined;
  /** The newest ticket that this agent has released. */
  #released: number | undefined;

  constructor(set: LocalSet, replicator: Replicator, holder: HolderCalls) {
    this.#set = set;
    this.#epoch = set.record.epoch;
    this.#replicator = replicator;
    this.#holder = holder;
    this.standbys = new CompleteStandbys(set, replicator);
  }

  get isServing(): boolean {
    return this.#isServing;
  }

  /** How long a sync has been waiting, or 0. */
  get waitingMs(): number {
    return this.#waitingSince === undefined ? 0 : sinceBoot() - this.#waitingSince;
  }

  /** Whether syncs wait only for the write of the record that drops a standby. */
  get awaitsRecord(): boolean {
    return this.#awaited.some((node) => this.standbys.isDropped(node));
  }

  /** Connects to the gate if it is needed, and applies the list to it. Call this before the service starts. */
  attach(): Promise<void> {
    return this.#attachments.runExclusive(async () => {
      const { parts, workload } = this.#set;
      const needsFilter = this.#holder.needsFilter();
      // An earlier agent may have left syncs waiting.
      const mustConnect = needsFilter
        ? this.#hasFilter !== true
        : !this.#isAttached && parts.gates.state(workload).isHolding;
      if (mustConnect) await parts.gates.attach(workload);
      this.#isAttached ||= mustConnect;
      if (!needsFilter && (mustConnect || this.#hasFilter !== false)) parts.gates.exempt(workload);
      this.#hasFilter = needsFilter;
      this.applyGate();
    });
  }

  /** Reviews the list. Call this in every round, and then `serve`. */
  async review(): Promise<void> {
    await this.attach();
    if (this.#hasEnded) return;
    const { parts, workload } = this.#set;
    this.standbys.review(parts.gates.state(workload), this.#holder.isListWanted());
    this.applyGate();
    this.#isRoundDue ||= this.standbys.hasNewJoiner || this.#hasOldChange();
  }

  /**
   * Makes the gate hold exactly while a standby is awaited. Until that is known, the gate stays as an earlier agent has
   * left it.
   */
  applyGate(): void {
    const { parts, workload, record, self } = this.#set;
    const { awaited } = this.standbys;
    if (awaited === undefined || record.holder !== self || record.epoch !== this.#epoch) return;
    const { isHolding } = parts.gates.state(workload);
    if (awaited.length > 0 && !isHolding) parts.gates.hold(workload);
    if (awaited.length === 0 && isHolding) parts.gates.open(workload);
  }

  /** Makes a running `serve` look at the gate again. */
  wake(): void {
    this.#wake?.();
  }

  /** Runs rounds for as long as one is due. While `isServing`, call `wake` instead. */
  async serve(): Promise<void> {
    if (!this.#isAttached) return;
    this.#isServing = true;
    let looks: number[] = [];
    try {
      while (!this.#hasEnded) {
        const gate = this.#set.parts.gates.state(this.#set.workload);
        if (!gate.isHolding) return;
        const { waiting, gap } = gate;
        const ticket = waiting === this.#released ? undefined : waiting;
        this.#waitingSince = ticket === undefined ? undefined : sinceBoot();
        if (gap !== undefined) return await this.#openForGap();
        if (ticket !== undefined) looks = [...LOOKS_AFTER_SYNC_MS];
        if (ticket !== undefined || this.#isRoundDue) {
          await this.#round(ticket);
          continue;
        }
        const delayMs = looks.shift();
        if (delayMs === undefined || !this.standbys.mayFollowUp) return;
        if (await this.#hasChangeAfter(delayMs)) {
          looks = [];
          this.#isRoundDue = true;
        }
      }
    } finally {
      this.#isServing = false;
      this.#waitingSince = undefined;
    }
  }

  /** Whether an awaited standby lacks a change after this delay. False as soon as `wake` is called. */
  #hasChangeAfter(delayMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#wake = () => resolve(false);
    // After a failure of the disk, the round meets it again and handles it.
    const look = (): void => void this.#replicator.hasUnsentChange(this.#awaited).then(resolve, () => resolve(true));
    const timer = systemClock.after(delayMs, look);
    return promise.finally(() => clearTimeout(timer));
  }

  get #hasEnded(): boolean {
    const { record, parts, self } = this.#set;
    return record.holder !== self || record.epoch !== this.#epoch || record.waitMs > 0 || parts.platform.signal.aborted;
  }

  get #awaited(): readonly string[] {
    return this.standbys.awaited ?? this.#set.record.standbys;
  }

  /** Whether the app's own sync would hang or fail too. The list then stays, so that a standby can take over. */
  get #isDiskFailing(): boolean {
    const { pool } = this.#set.parts;
    return this.#replicator.brokenSince !== undefined || pool.stalledMs > 0 || pool.isDiskFull;
  }

  #hasOldChange(): boolean {
    const isBehind = (node: string): boolean => (this.#replicator.statusOf(node).ageMs ?? 0) >= LIMITS.unsyncedRoundMs;
    return !this.#isDiskFailing && this.#awaited.some(isBehind);
  }

  /** Whether a wait of this length uses up the time that a stopping service has for saving. */
  async #delaysStop(waitedMs: number): Promise<boolean> {
    const { parts, workload } = this.#set;
    if (waitedMs < LIMITS.stoppingSyncMsMax || this.#isDiskFailing) return false;
    if (this.#awaited.every((node) => this.standbys.isDropped(node))) return false;
    return parts.gates.state(workload).waiting !== undefined && parts.gates.isStopping(workload);
  }

  /** The call that makes a gap waits until the gate opens. */
  async #openForGap(): Promise<void> {
    this.standbys.cancelJoins();
    await this.#holder.updateRecord();
    this.applyGate();
  }

  /** Brings a snapshot from after this call to every awaited standby, and then releases the syncs up to `ticket`. */
  async #round(ticket: number | undefined): Promise<void> {
    const { parts, workload } = this.#set;
    this.#isRoundDue = false;
    this.standbys.beginRound();
    const snapshot = await this.#snapshot();
    if (snapshot !== undefined) await this.#deliver(snapshot);
    if (this.#hasEnded) return;
    if (snapshot === undefined || snapshot === this.#set.record.trial?.snapshot) this.standbys.cancelJoins();
    this.standbys.endRound();
    if (ticket !== undefined) parts.gates.release(workload, ticket);
    this.#released = ticket ?? this.#released;
    this.applyGate();
  }

  /** Returns a snapshot with every change until now, or undefined if no standby is awaited any more. */
  async #snapshot(): Promise<string | undefined> {
    const set = this.#set;
    const attempts = new Attempts();
    let snapshot: string | undefined;
    const take = async (): Promise<void> => {
      if (this.#hasEnded) return;
      await openLive(set);
      snapshot = await this.#replicator.snapshotForSync();
    };
    await this.#untilNoneLacks({
      lacking: () => (snapshot === undefined ? this.#awaited : []),
      work: () => attempts.start(() => set.disk.runExclusive(take)),
      limitMs: () => (this.#isDiskFailing ? LIMITS.failingDiskSyncMsMax : LIMITS.syncSnapshotMsMax),
    });
    return snapshot;
  }

  async #deliver(snapshot: string): Promise<void> {
    const lacking = (): readonly string[] => this.#awaited.filter((node) => !this.#replicator.has(node, snapshot));
    for (const node of this.#awaited) {
      if (this.#replicator.has(node, snapshot)) this.standbys.chargeCheck(node, this.waitingMs);
      else this.standbys.charge(node);
    }
    await this.#untilNoneLacks({
      lacking,
      work: () => lacking().flatMap((node) => this.#replicator.sendNow(node) ?? []),
      limitMs: () => (this.#isDiskFailing ? LIMITS.failingDiskSyncMsMax : LIMITS.syncTransferMsMax),
    });
  }

  /**
   * Repeats `work` while a standby lacks something, and drops the standbys that still do after the limit. Without a
   * quorum they stay awaited, and so this goes on.
   */
  async #untilNoneLacks({ lacking, work, limitMs }: Stage): Promise<void> {
    const writes = new Attempts();
    let waitedMs = 0;
    while (!this.#hasEnded) {
      if (waitedMs >= limitMs() || (await this.#delaysStop(waitedMs)))
        for (const node of lacking()) this.standbys.drop(node);
      if (lacking().length === 0) return;
      const needsWrite = lacking().some((node) => this.standbys.isDropped(node));
      const pending = [...work(), ...(needsWrite ? writes.start(this.#holder.updateRecord) : [])];
      const startedAt = sinceBoot();
      await Promise.race([...pending, systemClock.sleep(POLL_MS)]);
      // A stall of this agent does not count against a standby.
      waitedMs += Math.min(sinceBoot() - startedAt, 2 * POLL_MS);
    }
  }
}

interface Stage {
  /** The awaited standbys that lack what this stage provides. */
  readonly lacking: () => readonly string[];
  /** Starts what is due, and returns all that is under way. */
  readonly work: () => readonly Promise<unknown>[];
  readonly limitMs: () => number;
}
