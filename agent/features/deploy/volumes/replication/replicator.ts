/**
 * Takes the holder's snapshots and transfers them. Each standby has its own transfer, so a slow standby delays no
 * other.
 */
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { majorityWall } from '#core/time/majority.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { completeStandbysOf } from '../lease/completeness.ts';
import { missing } from '../sets/contents.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isOnline, nameOf } from '../sets/parts.ts';
import { volumesOfKind } from '../public/records.ts';
import { type Label, parseSnapshot } from '../public/snapshot-id.ts';
import { compareSnapshots, isAhead, newestOf } from '../model/snapshots.ts';
import type { Renewal, RenewalRequest } from '../public/schemas.ts';
import { refused } from '../public/errors.ts';
import { checkpointWindowMs, SnapshotPacer, snapshotWindowMs, TokenBucket } from '../model/pacing.ts';
import { type Mark, Transfers } from './transfer.ts';

const CLOCK_TOLERANCE_MS = 5 * SECOND;

interface Peer {
  readonly knownSince: number;
  /** The standby's snapshots. Null until it has reported them. */
  snapshots: readonly string[] | null;
  /** The later snapshots, of which the standby has only logged the streams. */
  logged: readonly string[];
  /** The replication window that the standby's disk can afford. */
  windowMs?: number | undefined;
  readonly transfers: TokenBucket;
  readonly checkpoints: TokenBucket;
  /** True if the last difference was too large for the standby's log. */
  wasLarge?: boolean;
  matchedAt?: number;
  transfer?: { readonly done: Promise<void>; readonly needs: readonly (string | undefined)[] } | undefined;
  failure?: { readonly text: string; readonly retryAt: number; readonly count: number } | undefined;
  /** The standby's wall clock minus this node's time since boot. */
  clockBase?: number | undefined;
  /** Why the standby cannot use its copy, or null. */
  diskFailure?: string | null;
}

interface Announcement {
  readonly fields: Omit<RenewalRequest, 'epoch' | 'isBroken' | 'revision' | 'service'>;
  readonly onResponse: (response: Renewal) => void;
}

/**
 * The number of failed transfers in a row after which a full snapshot is sent, because the standby's parent snapshot
 * may be the cause.
 */
const INCREMENTAL_FAILURES_MAX = 3;

/**
 * Returns the delay before a failed transfer is retried. It grows with the transfer's duration, because a long transfer
 * that keeps failing, as to a disk that is too small, would wear out the standby's SD card.
 */
function retryDelayMs(earlierFailures: number, tookMs: number): number {
  return Math.max(
    Math.min((earlierFailures + 1) * LIMITS.roundMs, LIMITS.retryMs),
    Math.min(earlierFailures * tookMs, LIMITS.retryMsMax),
  );
}

const isSamePeriod = (a: number, b: number, periodMs: number): boolean =>
  Math.floor(a / periodMs) === Math.floor(b / periodMs);

export class Replicator {
  /** Snapshots that an export reads. */
  readonly #reading: string[] = [];
  /** Since when this node's disk has been unavailable. */
  brokenSince: number | undefined;
  /** When the volumes were last found to have changed. */
  changedAt = -Infinity;
  readonly #set: LocalSet;
  readonly #epoch: number;
  readonly #renew: (node: string) => Promise<unknown>;
  readonly #peers = new Map<string, Peer>();
  /** The newest snapshot that each node had before this agent took or sent any. */
  readonly #found = new Map<string, string | undefined>();
  readonly #transfers: Transfers;
  readonly #pacer = new SnapshotPacer();
  #newest: Mark | undefined;
  /** The last snapshot that a move, an update or a backup asked for. Standbys apply it at once. */
  #requested: string | undefined;
  /**
   * The last snapshot that was found equal to the volumes after a sync of the pool. Until then, `wasWritten` can miss a
   * write through `mmap` or AIO from while the snapshot was taken.
   */
  #compared: string | undefined;

  constructor(set: LocalSet, epoch: number, renew: (node: string) => Promise<unknown>) {
    this.#renew = renew;
    this.#set = set;
    this.#epoch = epoch;
    this.#transfers = new Transfers(set, epoch);
  }

  /**
   * Returns the state of a standby's copy. `lagMs` is its age minus the delay from an SD card's write budget, or if the
   * age is unknown, the time since this holder first tracked the standby.
   */
  statusOf(node: string): {
    readonly ageMs: number | null;
    readonly lagMs: number;
    readonly windowMs: number;
    readonly failure: string | undefined;
  } {
    const { matchedAt, knownSince, failure, diskFailure } = this.#peer(node);
    const ageMs = matchedAt === undefined ? null : Math.max(0, sinceBoot() - matchedAt);
    const windowMs = this.#windowOf(node);
    const lagMs = ageMs === null ? sinceBoot() - knownSince : ageMs - (windowMs - LIMITS.roundMs);
    return { ageMs, lagMs: Math.max(0, lagMs), windowMs, failure: diskFailure ?? failure?.text };
  }

  /** Returns the replication window of each standby. */
  windows(): Record<string, number> {
    return Object.fromEntries(this.#set.record.standbys.map((node) => [node, this.#windowOf(node)]));
  }

  /** Takes a snapshot that standbys apply at once, and returns its id. Call this on the disk queue. */
  async snapshot(label?: Label, isChanged = false): Promise<string> {
    this.#requested = await this.#take(label, isChanged);
    return this.#requested;
  }

  /**
   * Returns a snapshot with every change until now, whatever the write budget's pacing. Call this on the disk queue.
   */
  async snapshotForSync(): Promise<string> {
    const { copy, parts, service } = this.#set;
    const earlier = this.#newest?.id;
    const isChanged = await copy.wasWritten(this.#epoch, earlier);
    if (isChanged === false && earlier !== undefined && earlier === this.#compared) return earlier;
    const id = await this.#take(undefined, isChanged === true);
    if (id === earlier) {
      this.#compared = id;
      return id;
    }
    this.#pacer.onTaken(sinceBoot());
    parts.pool.budget.charge(service, 'snapshot');
    return id;
  }

  /** Whether the standby has applied or logged this snapshot of this epoch, or a later one that this node took. */
  has(node: string, snapshot: string): boolean {
    const { snapshots, logged } = this.#peer(node);
    const newest = newestOf([...(snapshots ?? []), ...logged]);
    if (newest === undefined || newest.epoch !== this.#epoch || this.#isAhead(node)) return false;
    return compareSnapshots(newest, parseSnapshot(snapshot)) >= 0;
  }

  /** Whether one of these standbys lacks a change that is known by now. */
  async hasUnsentChange(nodes: readonly string[]): Promise<boolean> {
    const isChanged = await this.#set.copy.wasWritten(this.#epoch);
    const newest = this.#newest?.id;
    return isChanged !== false || newest === undefined || nodes.some((node) => !this.has(node, newest));
  }

  hasDiskFailed(node: string): boolean {
    return typeof this.#peer(node).diskFailure === 'string';
  }

  async #take(label: Label | undefined, isChanged: boolean): Promise<string> {
    const { copy, parts, record } = this.#set;
    const at = sinceBoot();
    const clocks = record.standbys
      .map((node) => this.#peer(node).clockBase)
      .flatMap((base) => (base === undefined ? [] : [{ wall: base + at }]));
    const wall = majorityWall(parts.platform.clock.now(), clocks, CLOCK_TOLERANCE_MS);
    this.#note(this.#set.self, copy.snapshots);
    // What a version on trial writes may be undone, so neither a standby nor a backup gets it.
    if (label === undefined && record.trial?.epoch === this.#epoch) {
      this.#newest = { id: record.trial.snapshot, at };
      return record.trial.snapshot;
    }
    const volumes = volumesOfKind(record, 'replicated');
    const needed = [record.base, ...this.needed()];
    const id = await copy.snapshot({ epoch: this.#epoch, wall, volumes, needed, label, isChanged });
    if (id === undefined) throw missing(this.#set.service, 'one of its volumes');
    if (id !== this.#newest?.id) this.changedAt = at;
    this.#newest = { id, at };
    return id;
  }

  /**
   * Takes a snapshot and starts the transfers, as far as they are due. Call this in every round, on the disk queue.
   * Returns the snapshot that has every change, if there is one.
   */
  async round(): Promise<string | undefined> {
    const startedAt = sinceBoot();
    await this.#refresh();
    this.sendAll();
    return this.#newest !== undefined && this.#newest.at >= startedAt ? this.#newest.id : undefined;
  }

  async #refresh(): Promise<void> {
    const { copy, record, parts, service } = this.#set;
    const newest = this.#newest;
    if (newest === undefined) {
      await this.#take(undefined, false);
      return;
    }
    const at = sinceBoot();
    // All volumes without a standby are due in the same round, and share its transactions.
    if (record.standbys.length === 0 && isSamePeriod(at, newest.at, LIMITS.quietCheckMs)) return;
    const isChanged = await copy.wasWritten(this.#epoch, newest.id);
    if (isChanged === false) {
      this.#newest = { id: newest.id, at };
      this.#pacer.onUnchanged(at);
      return;
    }
    if (isChanged === true) this.changedAt = at;
    const payer = this.#pacer.onChanged(at, this.#windowOf());
    const isDue = payer === 'token' || (payer === 'reserve' && parts.pool.budget.takeReserve());
    // A full disk is about to fail over.
    if (!isDue && !parts.pool.isDiskFull) return;
    if ((await this.#take(undefined, isChanged === true)) === newest.id) return;
    this.#pacer.onTaken(at);
    parts.pool.budget.charge(service, 'snapshot');
  }

  /** Returns the replication window of a standby's copy, or without a standby the window for taking snapshots. */
  #windowOf(standby?: string): number {
    const { parts, record, service } = this.#set;
    const affordedBy = (node: string): number => this.#peer(node).windowMs ?? LIMITS.roundMs;
    const ofSnapshots = snapshotWindowMs(parts.pool.budget.windowMs(), record.standbys.map(affordedBy));
    const afforded = standby === undefined ? ofSnapshots : Math.max(ofSnapshots, affordedBy(standby));
    if (afforded === LIMITS.roundMs) return afforded;
    const demanded = Object.values(parts.plans.get(service)?.volumes ?? {}).flatMap(({ windowMs }) => windowMs ?? []);
    return Math.min(afforded, ...demanded);
  }

  /**
   * Returns a standby whose copy is newer than this node's, which shows that this node's disk has lost data. Call this
   * once the copy is loaded.
   */
  standbyAhead(): string | undefined {
    this.#note(this.#set.self, this.#set.copy.snapshots);
    const ahead = this.#set.record.standbys.filter((node) => this.#isAhead(node));
    const newest = newestOf(ahead.flatMap((node) => this.#found.get(node) ?? []));
    return ahead.find((node) => this.#found.get(node) === newest?.id);
  }

  /** Whether a standby has snapshots of a later epoch than the record's. */
  get hasUndoneTakeover(): boolean {
    const newest = newestOf(this.#set.record.standbys.flatMap((node) => this.#peer(node).snapshots ?? []));
    return newest !== undefined && newest.epoch > this.#epoch;
  }

  /** Whether an earlier agent has taken snapshots in this epoch. */
  get isResumed(): boolean {
    return Number.parseInt(this.#found.get(this.#set.self) ?? '', 10) === this.#epoch;
  }

  /** Whether every standby has reported its snapshots. */
  get hasCompared(): boolean {
    return this.#set.record.standbys.every((node) => this.#found.has(node));
  }

  /**
   * Returns the fields about the data for a renewal request to a standby, and the handler that learns about its copy
   * from the response.
   */
  announce(node: string): Announcement {
    const newest = this.#newest;
    const peer = this.#peer(node);
    const before = { ...peer };
    const onResponse = ({ snapshots, logged = [], windowMs, failure, wall }: Renewal): void => {
      peer.windowMs = windowMs;
      peer.diskFailure = failure;
      peer.clockBase = wall === undefined ? undefined : wall - sinceBoot();
      if (snapshots === null) return;
      const all = [...snapshots, ...logged];
      this.#note(node, all);
      // A transfer that has ended meanwhile has newer information.
      if (peer.snapshots === before.snapshots && peer.logged === before.logged)
        Object.assign(peer, { snapshots, logged });
      if (newest !== undefined && all.includes(newest.id)) peer.matchedAt = Math.max(peer.matchedAt ?? 0, newest.at);
    };
    const ageMs = newest === undefined ? null : sinceBoot() - newest.at;
    const { wall } = this.#set.parts.platform.clock.now();
    return { fields: { newest: newest?.id ?? null, ageMs, wall, windowMs: this.#windowOf(node) }, onResponse };
  }

  /** Starts the transfers that are due. Their failures show in `statusOf`. */
  sendAll(): void {
    const { standbys } = this.#set.record;
    for (const [node, { transfer }] of this.#peers)
      if (!standbys.includes(node) && transfer === undefined) this.#peers.delete(node);
    for (const node of standbys) if (this.#maySend(node)) void this.#start(node);
  }

  /** Sends the newest snapshot by the quickest way, whatever the window. Returns the transfer that is under way, if any. */
  sendNow(node: string): Promise<void> | undefined {
    if (this.#maySend(node)) void this.#start(node, true);
    return this.#peer(node).transfer?.done;
  }

  #maySend(node: string): boolean {
    const { parts, service } = this.#set;
    const { transfer, failure, snapshots, diskFailure = null } = this.#peer(node);
    const isAllowed = parts.plans.get(service)?.allowed.includes(node) !== false;
    const isDue = diskFailure === null && sinceBoot() >= (failure?.retryAt ?? 0);
    return isAllowed && isDue && transfer === undefined && snapshots !== null && isOnline(parts, node);
  }

  /** Resolves when the standby has the newest snapshot. */
  async flush(node: string): Promise<void> {
    const peer = this.#peer(node);
    await peer.transfer?.done;
    await this.#renew(node);
    await peer.transfer?.done;
    this.#requested = this.#newest?.id;
    await (peer.transfer?.done ?? this.#start(node));
    // The other standbys need a parent in common with a new holder.
    this.sendAll();
    if (peer.snapshots?.includes(this.#newest?.id ?? '') !== true)
      throw new Error(peer.failure?.text ?? 'the standby lacks the newest snapshot');
  }

  /**
   * Like `flush`, but tries up to three times, and accepts a copy that is as new as this call. A new standby may not
   * have seen the record yet, and newer snapshots are taken meanwhile.
   */
  async flushPatiently(to: string): Promise<void> {
    const startedAt = sinceBoot();
    for (let attempt = 1; ; attempt += 1) {
      const error: unknown = await this.flush(to).catch((reason: unknown) => reason);
      if (error === undefined || (this.statusOf(to).ageMs ?? Infinity) <= sinceBoot() - startedAt + LIMITS.roundMs)
        return;
      if (attempt === 3) throw refused(`${nameOf(this.#set.parts, to)} did not get a copy: ${messageOf(error)}`);
    }
  }

  /**
   * Sends the newest snapshot to the online standbys that have a copy. Returns whether every complete standby then has
   * `snapshot`.
   */
  async flushAll(snapshot: string): Promise<boolean> {
    const { parts, record } = this.#set;
    const lacking = record.standbys.filter(
      (node) => isOnline(parts, node) && this.statusOf(node).ageMs !== null && !this.has(node, snapshot),
    );
    await Promise.allSettled(lacking.map((node) => this.flush(node)));
    return completeStandbysOf(this.#set.record).every((node) => this.has(node, snapshot));
  }

  /** Keeps the snapshot until a while after the returned function is called. */
  hold(snapshot: string): () => void {
    const reading = this.#reading;
    reading.push(snapshot);
    return () => void systemClock.after(LIMITS.holdMs, () => reading.splice(reading.indexOf(snapshot), 1)).unref();
  }

  #start(node: string, isUrgent = false): Promise<void> {
    const newest = this.#newest;
    const peer = this.#peer(node);
    if (newest === undefined || peer.snapshots?.includes(newest.id) === true || this.#isAhead(node))
      return Promise.resolve();
    this.#note(node, []);
    const failures = peer.failure?.count ?? 0;
    const startedAt = sinceBoot();
    const parent =
      failures % (INCREMENTAL_FAILURES_MAX + 1) === INCREMENTAL_FAILURES_MAX ? undefined : this.#parentFor(peer);
    const kind = this.#dueTransfer(node, newest.id, parent, isUrgent);
    if (kind === undefined) return Promise.resolve();
    const logAfter = kind === 'log' ? (peer.logged.at(-1) ?? parent) : undefined;
    const done = this.#send(node, newest, parent, logAfter)
      .then(
        () => void Object.assign(peer, { matchedAt: newest.at, failure: undefined }),
        (error: unknown) => {
          peer.failure = {
            text:
              error instanceof Error && error.name === 'AbortError' ? 'the transfer was interrupted' : messageOf(error),
            retryAt: sinceBoot() + retryDelayMs(failures, sinceBoot() - startedAt),
            count: failures + 1,
          };
        },
      )
      .finally(() => {
        peer.transfer = undefined;
      });
    peer.transfer = { done, needs: [newest.id, parent, logAfter] };
    return done;
  }

  /**
   * Returns whether a snapshot that the standby has not applied should now be sent to apply or to log, or undefined if
   * neither is due. Takes the tokens for that transfer.
   */
  #dueTransfer(node: string, id: string, parent: string | undefined, isUrgent: boolean): 'apply' | 'log' | undefined {
    const peer = this.#peer(node);
    if (parent === undefined || id === this.#requested || peer.failure !== undefined) return 'apply';
    // Thinning keeps the first snapshot of each hour, so all nodes have those in common.
    const applied = parseSnapshot(parent);
    if (applied.epoch !== this.#epoch || !isSamePeriod(applied.at, parseSnapshot(id).at, HOUR)) return 'apply';
    const now = sinceBoot();
    const windowMs = this.#windowOf(node);
    // A checkpoint takes longer than an entry in the log, so it is left to a regular round.
    if (!isUrgent && peer.checkpoints.hasToken(now, checkpointWindowMs(windowMs))) {
      peer.checkpoints.take();
      return 'apply';
    }
    const isPacedBySnapshots = windowMs === this.#windowOf();
    const isDue = isUrgent || isPacedBySnapshots || peer.transfers.hasToken(now, windowMs);
    if (peer.logged.includes(id) || !isDue) return undefined;
    peer.transfers.take();
    const hasRoom = peer.logged.length < LIMITS.loggedStreamsMax;
    const canContinue = this.#set.copy.snapshots.includes(peer.logged.at(-1) ?? parent);
    return hasRoom && canContinue && peer.wasLarge !== true ? 'log' : 'apply';
  }

  async #send(node: string, mark: Mark, parent: string | undefined, logAfter: string | undefined): Promise<void> {
    const peer = this.#peer(node);
    const { logged } = peer;
    if (logAfter !== undefined && (await this.#transfers.sendToLog(node, mark, logAfter))) {
      peer.logged = [...logged, mark.id];
      return;
    }
    const bytes = await this.#transfers.sendToApply(node, mark, parent);
    const isOneChange = logged.length === 0 || logAfter !== undefined;
    peer.wasLarge = isOneChange && bytes > LIMITS.loggedBytesMax;
    peer.snapshots = [...(peer.snapshots ?? []), mark.id];
    peer.logged = [];
  }

  #note(node: string, snapshots: readonly string[]): void {
    if (!this.#found.has(node)) this.#found.set(node, newestOf(snapshots)?.id);
  }

  #isAhead(node: string): boolean {
    return isAhead(this.#found.get(node), this.#found.get(this.#set.self), this.#epoch);
  }

  /**
   * Returns the snapshots that transfers and exports still need. Until a standby has reported what it has, the newest
   * snapshot that this agent found is its likeliest parent.
   */
  needed(): readonly (string | undefined)[] {
    const peers = this.#set.record.standbys.map((node) => this.#peer(node));
    const parents = peers.map((peer) =>
      peer.snapshots === null ? this.#found.get(this.#set.self) : this.#parentFor(peer),
    );
    return [
      ...parents,
      ...peers.flatMap(({ transfer, logged }) => [logged.at(-1), ...(transfer?.needs ?? [])]),
      ...this.#reading,
    ];
  }

  #parentFor({ snapshots }: Peer): string | undefined {
    const theirs = new Set(snapshots);
    return newestOf(this.#set.copy.snapshots.filter((id) => theirs.has(id)))?.id;
  }

  #peer(node: string): Peer {
    const peer = this.#peers.get(node) ?? {
      knownSince: sinceBoot(),
      snapshots: null,
      logged: [],
      transfers: new TokenBucket(),
      checkpoints: new TokenBucket(),
    };
    this.#peers.set(node, peer);
    return peer;
  }
}
