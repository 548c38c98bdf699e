/** What the leases of all services on a node share: one call to each peer and one read with a quorum in each round. */
import { hash } from 'node:crypto';
import { batched } from '#agent/platform/control/batched.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import type { BatchedRenewal, BatchedRequest, Renewal, RenewalRequest } from '../public/schemas.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { notFound } from '../public/errors.ts';
import type { VolumeSet } from '../public/records.ts';

const CALL_OPTIONS = { timeoutMs: LIMITS.latePromiseMsMax };

const digestOf = (snapshots: readonly string[]): string => hash('sha256', snapshots.join(), 'base64').slice(0, 16);

/**
 * Handles a batch of renewals on a standby. Omits the lists of snapshots that the holder already has, and those that do
 * not fit a frame.
 */
export function renewAll(
  requests: readonly BatchedRequest[],
  renew: (request: RenewalRequest) => Renewal | undefined,
): (BatchedRenewal | null)[] {
  let room: number = LIMITS.listedSnapshotsMax;
  return requests.map((request) => {
    const response = renew(request);
    if (response === undefined) return null;
    if (response.snapshots === null) return response;
    if (digestOf(response.snapshots) === request.digest) return { ...response, snapshots: null, omitted: 'unchanged' };
    if (response.snapshots.length > room) return { ...response, snapshots: null, omitted: 'too long' };
    room -= response.snapshots.length;
    return response;
  });
}

class Peer {
  readonly #platform: Platform;
  readonly #node: string;
  /** The peer's snapshots of each service, as it last listed them. */
  readonly #snapshots = new Map<string, readonly string[]>();
  readonly #enqueue = batched(async (requests: readonly BatchedRequest[]) => {
    const calls = batchesOf(requests, LIMITS.renewalsPerCall).map((renewals) =>
      this.#platform.rpc.call(this.#node, 'volumes.renew-all', { renewals }, CALL_OPTIONS),
    );
    return (await Promise.all(calls)).flat();
  });

  constructor(platform: Platform, node: string) {
    this.#platform = platform;
    this.#node = node;
  }

  async renew(request: RenewalRequest): Promise<Renewal> {
    const response = (await this.#renewInBatch(request)) ?? (await this.#renewAlone(request));
    if (response.snapshots !== null) this.#snapshots.set(request.service, response.snapshots);
    return response;
  }

  /** Returns undefined if the standby's list of snapshots does not fit the response to a batch. */
  async #renewInBatch(request: RenewalRequest): Promise<Renewal | undefined> {
    const known = this.#snapshots.get(request.service) ?? [];
    const response = await this.#enqueue({ ...request, digest: digestOf(known) });
    if (!response) throw notFound(`the standby knows no volumes of ${request.service}`);
    if (response.omitted === 'too long') return undefined;
    return response.omitted === 'unchanged' ? { ...response, snapshots: known } : response;
  }

  #renewAlone(request: RenewalRequest): Promise<Renewal> {
    return this.#platform.rpc.call(this.#node, 'volumes.renew', request, CALL_OPTIONS);
  }
}

export class NodeLeases {
  /**
   * Reads a service's record with a quorum. Calls are batched, because such a read of any key brings the whole local
   * copy of the store up to date.
   */
  readonly read: (service: string) => Promise<unknown>;
  readonly #platform: Platform;
  readonly #peers = new Map<string, Peer>();
  /** Since when this node has reached no majority of the voters. */
  #cutOffSince: number | undefined;
  #reconnectedBy = -Infinity;

  constructor(platform: Platform, sets: FeatureStore<VolumeSet>) {
    this.#platform = platform;
    this.read = batched(async ([service = '']: readonly string[]) => [await sets.get(service)]);
  }

  /**
   * Whether this node is cut off, or was so recently that some links may still be down. After a network switch has
   * restarted, the links return one by one, and later the longer they were down.
   */
  get isReconnecting(): boolean {
    this.watchLinks();
    return this.#cutOffSince !== undefined || sinceBoot() < this.#reconnectedBy;
  }

  /** Whether this node reaches no majority of the voters now. */
  get isCutOff(): boolean {
    this.watchLinks();
    return this.#cutOffSince !== undefined;
  }

  /** Updates whether this node reaches a majority of the voters. Call this when the members change. */
  watchLinks(): void {
    const now = sinceBoot();
    const voters = this.#platform.members.list().filter(({ voter }) => voter);
    const reachable = voters.filter(({ self, liveness }) => self || liveness === 'up');
    if (2 * reachable.length <= voters.length) this.#cutOffSince ??= now;
    else if (this.#cutOffSince !== undefined) {
      const graceMs = Math.min(2 * (now - this.#cutOffSince), LIMITS.reconnectMsMax);
      this.#reconnectedBy = Math.max(this.#reconnectedBy, now + graceMs);
      this.#cutOffSince = undefined;
    }
  }

  /** Requests a standby's promise for a lease. Throws if the standby does not respond. */
  renew(node: string, request: RenewalRequest): Promise<Renewal> {
    const peer = this.#peers.get(node) ?? new Peer(this.#platform, node);
    this.#peers.set(node, peer);
    return peer.renew(request);
  }
}
