/** The holder's snapshots and their transfer. Each standby has its own transfer, so a slow one delays no other. */
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { majorityWall } from '#core/time/majority.ts';
import { SECOND } from '#core/time/time.ts';
import { missing } from './contents.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalSet } from './local-set.ts';
import { isOnline, nameOf } from './parts.ts';
import { volumesOfKind } from './records.ts';
import { historyOf, isAhead, type Label, newestOf } from './snapshots.ts';
import type { Renewal, RenewalRequest } from './contract.ts';
import { refused } from './public/errors.ts';

const CLOCK_TOLERANCE_MS = 5 * SECOND;

/** A snapshot, and the last time at which the volumes had its contents. */
interface Mark {
  readonly id: string;
  readonly at: number;
}

interface Peer {
  readonly knownSince: number;
  /** Null until it has told them. */
  snapshots: readonly string[] | null;
  matchedAt?: number;
  transfer?: { readonly done: Promise<void>; readonly needs: readonly (string | undefined)[] } | undefined;
  failure?: { readonly text: string; readonly retryAt: number; readonly count: number } | undefined;
  /** Its wall clock, less this node's time since boot. */
  clockBase?: number | undefined;
  /** Why it cannot use its copy. */
  diskFailure?: string | null;
}

interface Announcement {
  readonly fields: Omit<RenewalRequest, 'epoch' | 'isBroken' | 'revision' | 'service'>;
  readonly onResponse: (response: Renewal) => void;
}

/** After this many failures in a row, the standby's parent snapshot may be the cause. */
const INCREMENTAL_FAILURES_MAX = 3;

/** A long transfer that keeps failing, as to a disk that is too small, would wear out the standby's card. */
function retryDelayMs(earlierFailures: number, tookMs: number): number {
  return Math.max(
    Math.min((earlierFailures + 1) * LIMITS.roundMs, LIMITS.retryMs),
    Math.min(earlierFailures * tookMs, LIMITS.retryMsMax),
  );
}

export class Replicator {
  /** Snapshots that an export reads. */
  readonly #reading: string[] = [];
  /** Since when this node's disk has been unavailable. */
  brokenSince: number | undefined;
  readonly #set: LocalSet;
  readonly #epoch: number;
  readonly #renew: (node: string) => Promise<unknown>;
  readonly #peers = new Map<string, Peer>();
  /** The newest snapshot that each node had before this agent took or sent one. */
  readonly #found = new Map<string, string | undefined>();
  #newest: Mark | undefined;

  constructor(set: LocalSet, epoch: number, renew: (node: string) => Promise<unknown>) {
    this.#renew = renew;
    this.#set = set;
    this.#epoch = epoch;
  }

  /** `lagMs` stands in for an age that is unknown. */
  statusOf(node: string): {
    readonly ageMs: number | null;
    readonly lagMs: number;
    readonly failure: string | undefined;
  } {
    const { matchedAt, knownSince, failure, diskFailure } = this.#peer(node);
    const lagMs = Math.max(0, sinceBoot() - (matchedAt ?? knownSince));
    return { ageMs: matchedAt === undefined ? null : lagMs, lagMs, failure: diskFailure ?? failure?.text };
  }

  /** Call on the disk queue. */
  async snapshot(label?: Label, isChanged = false): Promise<string> {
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
    const needed = [record.base, ...this.#needed()];
    const id = await copy.snapshot({ epoch: this.#epoch, wall, volumes, needed, label, isChanged });
    if (id === undefined) throw missing(this.#set.service, 'one of its volumes');
    this.#newest = { id, at };
    return id;
  }

  /** Takes a snapshot and starts the transfers, as far as they are due. Call in every round, on the disk queue. */
  async round(): Promise<void> {
    await this.#refresh();
    this.sendAll();
  }

  async #refresh(): Promise<void> {
    const { copy, record } = this.#set;
    const newest = this.#newest;
    await this.#set.makeRoom(this.#needed());
    if (newest !== undefined && record.standbys.length === 0 && sinceBoot() - newest.at < LIMITS.quietCheckMs) return;
    const at = sinceBoot();
    const isChanged = newest && (await copy.wasWritten(this.#epoch, newest.id));
    if (newest !== undefined && isChanged === false) this.#newest = { id: newest.id, at };
    else await this.snapshot(undefined, isChanged);
  }

  /** Call once the copy is loaded. A standby whose copy is newer than this node's shows that this node's disk has lost data. */
  standbyAhead(): string | undefined {
    this.#note(this.#set.self, this.#set.copy.snapshots);
    const ahead = this.#set.record.standbys.filter((node) => this.#isAhead(node));
    const newest = newestOf(ahead.flatMap((node) => this.#found.get(node) ?? []));
    return ahead.find((node) => this.#found.get(node) === newest?.id);
  }

  /** Whether a standby has snapshots of a later epoch, which the record does not know. */
  get hasUndoneTakeover(): boolean {
    const newest = newestOf(this.#set.record.standbys.flatMap((node) => this.#peer(node).snapshots ?? []));
    return newest !== undefined && newest.epoch > this.#epoch;
  }

  /** Whether an earlier agent has taken snapshots in this epoch. */
  get isResumed(): boolean {
    return Number.parseInt(this.#found.get(this.#set.self) ?? '', 10) === this.#epoch;
  }

  /** Whether every standby has told its snapshots. */
  get hasCompared(): boolean {
    return this.#set.record.standbys.every((node) => this.#found.has(node));
  }

  /** What a renewal of the lease tells the standby about the data, and learns about its copy. */
  announce(node: string): Announcement {
    const newest = this.#newest;
    const peer = this.#peer(node);
    const before = peer.snapshots;
    const onResponse = ({ snapshots, failure, wall }: Renewal): void => {
      peer.diskFailure = failure;
      peer.clockBase = wall === undefined ? undefined : wall - sinceBoot();
      if (snapshots !== null) this.#note(node, snapshots);
      // A transfer that has ended meanwhile knows better.
      if (snapshots !== null && peer.snapshots === before) peer.snapshots = snapshots;
      if (newest !== undefined && snapshots?.includes(newest.id) === true)
        peer.matchedAt = Math.max(peer.matchedAt ?? 0, newest.at);
    };
    const ageMs = newest === undefined ? null : sinceBoot() - newest.at;
    const { wall } = this.#set.parts.platform.clock.now();
    return { fields: { newest: newest?.id ?? null, ageMs, wall }, onResponse };
  }

  /** Starts the transfers that are due. Their failures show in `statusOf`. */
  sendAll(): void {
    const plan = this.#set.parts.plans.get(this.#set.service);
    const { standbys } = this.#set.record;
    for (const [node, { transfer }] of this.#peers)
      if (!standbys.includes(node) && transfer === undefined) this.#peers.delete(node);
    for (const node of standbys.filter((each) => plan?.allowed.includes(each) !== false)) {
      const { transfer, failure, snapshots, diskFailure = null } = this.#peer(node);
      const isDue = diskFailure === null && sinceBoot() >= (failure?.retryAt ?? 0);
      if (transfer === undefined && snapshots !== null && isDue && isOnline(this.#set.parts, node))
        void this.#start(node);
    }
  }

  /** Resolves when the standby has the newest snapshot. */
  async flush(node: string): Promise<void> {
    const peer = this.#peer(node);
    await peer.transfer?.done;
    await this.#renew(node);
    await (peer.transfer?.done ?? this.#start(node));
    if (peer.snapshots?.includes(this.#newest?.id ?? '') !== true)
      throw new Error(peer.failure?.text ?? 'the standby lacks the newest snapshot');
  }

  /** A new standby may not have seen the record yet, and newer snapshots are taken meanwhile. */
  async flushPatiently(to: string): Promise<void> {
    const startedAt = sinceBoot();
    for (let attempt = 1; ; attempt += 1) {
      const error: unknown = await this.flush(to).catch((reason: unknown) => reason);
      if (error === undefined || (this.statusOf(to).ageMs ?? Infinity) <= sinceBoot() - startedAt + LIMITS.roundMs)
        return;
      if (attempt === 3) throw refused(`${nameOf(this.#set.parts, to)} did not get a copy: ${messageOf(error)}`);
    }
  }

  /** Keeps the snapshot until a while after the returned function is called. */
  hold(snapshot: string): () => void {
    const reading = this.#reading;
    reading.push(snapshot);
    return () => void systemClock.after(LIMITS.holdMs, () => reading.splice(reading.indexOf(snapshot), 1)).unref();
  }

  #start(node: string): Promise<void> {
    const newest = this.#newest;
    const peer = this.#peer(node);
    if (newest === undefined || peer.snapshots?.includes(newest.id) === true || this.#isAhead(node))
      return Promise.resolve();
    this.#note(node, []);
    const failures = peer.failure?.count ?? 0;
    const startedAt = sinceBoot();
    const parent =
      failures % (INCREMENTAL_FAILURES_MAX + 1) === INCREMENTAL_FAILURES_MAX ? undefined : this.#parentFor(peer);
    const done = this.#send(node, newest, parent)
      .then(
        () =>
          void Object.assign(peer, {
            snapshots: [...(peer.snapshots ?? []), newest.id],
            matchedAt: newest.at,
            failure: undefined,
          }),
        (error: unknown) => {
          peer.failure = {
            text: messageOf(error),
            retryAt: sinceBoot() + retryDelayMs(failures, sinceBoot() - startedAt),
            count: failures + 1,
          };
        },
      )
      .finally(() => {
        peer.transfer = undefined;
      });
    peer.transfer = { done, needs: [newest.id, parent] };
    return done;
  }

  async #send(node: string, { id, at }: Mark, parent: string | undefined): Promise<void> {
    const { parts, copy, service } = this.#set;
    const stalled = new AbortController();
    const timer = systemClock.after(LIMITS.stallMsMax, () => stalled.abort());
    async function* upload(): AsyncGenerator<Uint8Array> {
      for await (const block of copy.send(id, parent)) {
        timer.refresh();
        yield block;
      }
    }
    const request = {
      service,
      epoch: this.#epoch,
      snapshot: id,
      ageMs: sinceBoot() - at,
      wall: parts.platform.clock.now().wall,
    };
    const signal = AbortSignal.any([stalled.signal, parts.platform.signal]);
    await Array.fromAsync(
      parts.platform.streams.open(node, 'volumes.receive', request, { upload: upload(), signal }),
    ).finally(() => clearTimeout(timer));
  }

  #note(node: string, snapshots: readonly string[]): void {
    if (!this.#found.has(node)) this.#found.set(node, newestOf(snapshots)?.id);
  }

  #isAhead(node: string): boolean {
    return isAhead(this.#found.get(node), this.#found.get(this.#set.self), this.#epoch);
  }

  /** Until a standby has told what it has, the newest snapshot that this agent found is its likeliest parent. */
  #needed(): readonly (string | undefined)[] {
    const peers = this.#set.record.standbys.map((node) => this.#peer(node));
    const parents = peers.map((peer) =>
      peer.snapshots === null ? this.#found.get(this.#set.self) : this.#parentFor(peer),
    );
    return [...parents, ...peers.flatMap(({ transfer }) => transfer?.needs ?? []), ...this.#reading];
  }

  #parentFor({ snapshots }: Peer): string | undefined {
    return newestOf(
      historyOf(this.#set.copy.snapshots).flatMap(({ id }) => (snapshots?.includes(id) === true ? [id] : [])),
    )?.id;
  }

  #peer(node: string): Peer {
    const peer = this.#peers.get(node) ?? { knownSince: sinceBoot(), snapshots: null };
    this.#peers.set(node, peer);
    return peer;
  }
}
