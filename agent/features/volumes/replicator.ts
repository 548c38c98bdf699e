/** The holder's snapshots and their transfer. Each standby has its own transfer, so a slow one delays no other. */
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { LocalSet } from './local-set.ts';
import { isOnline } from './parts.ts';
import { historyOf, type Label, newestOf } from './snapshots.ts';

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
  failure?: { readonly text: string; readonly at: number; readonly count: number } | undefined;
}

/** After this many failures in a row, the standby's parent snapshot may be the cause. */
const INCREMENTAL_FAILURES_MAX = 3;

export class Replicator {
  /** Snapshots that an export reads. */
  readonly reading: string[] = [];
  readonly #set: LocalSet;
  readonly #epoch: number;
  readonly #peers = new Map<string, Peer>();
  #newest: Mark | undefined;

  constructor(set: LocalSet, epoch: number) {
    this.#set = set;
    this.#epoch = epoch;
  }

  /** `lagMs` stands in for an age that is unknown. */
  statusOf(node: string): { readonly ageMs: number | null; readonly lagMs: number; readonly failure: string | undefined } {
    const { matchedAt, knownSince, failure } = this.#peer(node);
    const lagMs = Math.max(0, sinceBoot() - (matchedAt ?? knownSince));
    return { ageMs: matchedAt === undefined ? null : lagMs, lagMs, failure: failure?.text };
  }

  /** Call on the disk queue. */
  async snapshot(label?: Label): Promise<string> {
    const { copy, parts, record } = this.#set;
    const at = sinceBoot();
    const parents = record.standbys.map((node) => this.#peer(node)).flatMap((peer) => [this.#parentFor(peer), ...(peer.transfer?.needs ?? [])]);
    const id = await copy.snapshot(this.#epoch, parts.platform.clock.now().wall, [record.base, ...parents, ...this.reading], label);
    this.#newest = { id, at };
    return id;
  }

  /** Returns whether the standby has promised. Throws if it does not respond. */
  async renew(node: string, revision: number): Promise<boolean> {
    const { parts, service } = this.#set;
    const [newest, peer] = [this.#newest, this.#peer(node)];
    const request = { service, revision, epoch: this.#epoch, newest: newest?.id ?? null, ageMs: newest === undefined ? null : sinceBoot() - newest.at };
    const before = peer.snapshots;
    const { isPromised, snapshots } = await parts.platform.rpc.call(node, 'volumes.renew', request, { timeoutMs: LIMITS.responseMsMax });
    // A transfer that has ended meanwhile knows better.
    if (snapshots !== null && peer.snapshots === before) peer.snapshots = snapshots;
    if (newest !== undefined && snapshots?.includes(newest.id) === true) peer.matchedAt = Math.max(peer.matchedAt ?? 0, newest.at);
    return isPromised;
  }

  /** Starts the transfers that are due. Their failures show in `statusOf`. */
  sendAll(): void {
    const demand = this.#set.parts.demandOf?.(this.#set.service);
    for (const node of this.#set.record.standbys.filter((each) => demand?.allows(each) !== false)) {
      const { transfer, failure, snapshots } = this.#peer(node);
      const isDue = failure === undefined || sinceBoot() - failure.at >= Math.min(failure.count * LIMITS.roundMs, LIMITS.retryMs);
      if (transfer === undefined && snapshots !== null && isDue && isOnline(this.#set.parts, node)) void this.#start(node);
    }
  }

  /** Resolves when the standby has the newest snapshot. */
  async flush(node: string): Promise<void> {
    const peer = this.#peer(node);
    await peer.transfer?.done;
    await this.renew(node, this.#set.entry.revision);
    await (peer.transfer?.done ?? this.#start(node));
    if (peer.snapshots?.includes(this.#newest?.id ?? '') !== true) throw new Error(peer.failure?.text ?? 'the standby lacks the newest snapshot');
  }

  #start(node: string): Promise<void> {
    const [newest, peer] = [this.#newest, this.#peer(node)];
    if (newest === undefined || peer.snapshots?.includes(newest.id) === true) return Promise.resolve();
    const failures = peer.failure?.count ?? 0;
    const parent = failures % (INCREMENTAL_FAILURES_MAX + 1) === INCREMENTAL_FAILURES_MAX ? undefined : this.#parentFor(peer);
    const done = this.#send(node, newest, parent)
      .then(
        () => void Object.assign(peer, { snapshots: [...(peer.snapshots ?? []), newest.id], matchedAt: newest.at, failure: undefined }),
        (error: unknown) => void (peer.failure = { text: messageOf(error), at: sinceBoot(), count: failures + 1 }),
      )
      .finally(() => (peer.transfer = undefined));
    peer.transfer = { done, needs: [newest.id, parent] };
    return done;
  }

  async #send(node: string, { id, at }: Mark, parent: string | undefined): Promise<void> {
    const { parts, copy, service } = this.#set;
    const stalled = new AbortController();
    const timer = setTimeout(() => stalled.abort(), LIMITS.stallMsMax);
    async function* upload(): AsyncGenerator<Uint8Array> {
      for await (const piece of copy.send(id, parent)) {
        timer.refresh();
        yield piece;
      }
    }
    const request = { service, epoch: this.#epoch, snapshot: id, ageMs: sinceBoot() - at };
    const signal = AbortSignal.any([stalled.signal, parts.platform.signal]);
    await Array.fromAsync(parts.platform.streams.open(node, 'volumes.receive', request, { upload: upload(), signal })).finally(() => clearTimeout(timer));
  }

  #parentFor({ snapshots }: Peer): string | undefined {
    return newestOf(historyOf(this.#set.copy.snapshots).flatMap(({ id }) => (snapshots?.includes(id) === true ? [id] : [])))?.id;
  }

  #peer(node: string): Peer {
    const peer = this.#peers.get(node) ?? { knownSince: sinceBoot(), snapshots: null };
    this.#peers.set(node, peer);
    return peer;
  }
}
