/**
 * Detects a leader that withholds requests or approvals from the log. After two minutes the voters ignore that leader,
 * which forces an election.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { requestFault } from '#mesh/approvals/apply.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { decodeRequestEntry, encodeRequestEntry, type RequestEntry, verifyRequest } from '#mesh/approvals/request.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { ApprovalRequests } from './approval-requests.ts';
import type { Approver } from './approver.ts';

interface AnnouncedRequest {
  readonly entry: RequestEntry;
  readonly since: Millis;
}

interface Dependencies {
  readonly gossip: GossipRouter;
  readonly requests: ApprovalRequests;
  readonly approver: Approver;
}

export class LeaderWatch {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /** Requests announced to the voters that are not in the log yet, by id. */
  readonly #announced = new Map<string, AnnouncedRequest>();
  /** The time since which each open request has had enough decisions, by request id. */
  readonly #decidedSince = new Map<string, Millis>();
  #ignored: { readonly leader: string; readonly until: Millis } | null = null;
  #wakeAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.gossip.handle(GOSSIP_TOPIC.REQUEST, (peer, body) => this.#onRequest(peer, body));
    deps.requests.forwarding.on((entry, mesh) => this.#announce(entry, mesh));
  }

  /** Announces this node's request to every voter. */
  #announce(entry: RequestEntry, mesh: MeshState): void {
    const body = encodeRequestEntry(entry);
    for (const { aid } of mesh.electorate.voters) {
      const session = this.#node.peers.get(aidText(aid))?.session;
      if (session == null) continue;
      session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.REQUEST, origin: this.#node.self.aid, serial: 0, body });
      this.#node.touched.add(session);
    }
    this.#keep(entry);
  }

  #onRequest(peer: Peer, body: Uint8Array): void {
    const entry = decodeRequestEntry(this.#node.crypto, body);
    const key = peer.established?.signKey;
    // Accept an announcement only from its initiator, whose key this link has proved.
    if (
      entry === undefined ||
      !bytesEqual(entry.request.initiator, peer.aid) ||
      !verifyRequest(this.#node.crypto, key, entry.request)
    )
      return;
    const own = [...this.#announced.values()].filter(({ entry: { request } }) =>
      bytesEqual(request.initiator, peer.aid),
    ).length;
    if (own < APPROVAL_LIMITS.pendingPerMemberMax && this.#announced.size < APPROVAL_LIMITS.pendingMax)
      this.#keep(entry);
  }

  #keep(entry: RequestEntry): void {
    this.#announced.set(hex(entry.request.id), { entry, since: this.#node.now.mono });
    this.#wakeAt = Math.min(this.#wakeAt, this.#node.now.mono + LIMITS.approvalRepeatMs);
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  tick(): void {
    const { mesh, now } = this.#node;
    if (now.mono < this.#wakeAt) return;
    this.#wakeAt = NEVER;
    if (mesh === null) return;
    for (const [number, heard] of [...this.#announced])
      if (!this.#isWanted(number, heard, mesh)) this.#announced.delete(number);
    this.#noteDecided(mesh);
    if (this.#announced.size + this.#decidedSince.size > 0) this.#wakeAt = now.mono + LIMITS.approvalRepeatMs;
    if (mesh.log.decides) for (const { entry } of this.#announced.values()) this.#deps.requests.take(entry, mesh);
    else if (this.#isSlow()) this.#distrust(mesh);
  }

  #isWanted(number: string, { entry, since }: AnnouncedRequest, mesh: MeshState): boolean {
    if (mesh.approvals.requests.has(number) || this.#node.now.mono - since > APPROVAL_LIMITS.validityMs) return false;
    const { initiator } = entry.request;
    const key = this.#node.peers.get(aidText(initiator))?.established?.signKey;
    const electorate = {
      ...mesh.electorate,
      keyOf: (aid: Uint8Array) => mesh.electorate.keyOf(aid) ?? (bytesEqual(aid, initiator) ? key : undefined),
    };
    return requestFault(this.#node.crypto, mesh.approvals, electorate, entry, mesh.log.commitIndex + 1) === undefined;
  }

  #noteDecided(mesh: MeshState): void {
    const ripe = new Set(this.#deps.approver.ripe(mesh));
    for (const number of this.#decidedSince.keys()) if (!ripe.has(number)) this.#decidedSince.delete(number);
    for (const number of ripe) if (!this.#decidedSince.has(number)) this.#decidedSince.set(number, this.#node.now.mono);
  }

  #isSlow(): boolean {
    const since = [...[...this.#announced.values()].map((heard) => heard.since), ...this.#decidedSince.values()];
    return since.some((at) => this.#node.now.mono - at >= LIMITS.leaderSlowMs);
  }

  #distrust({ log }: MeshState): void {
    const { leader } = log;
    const { mono } = this.#node.now;
    if (
      leader === null ||
      !log.isVoter(this.#node.self.text) ||
      (this.#ignored !== null && mono < this.#ignored.until + LIMITS.leaderSlowMs)
    )
      return;
    this.#ignored = { leader, until: mono + LIMITS.leaderIgnoredMs };
    this.#node.event(
      'LEADER_DISTRUSTED',
      'warning',
      `the leader ${this.#node.nameOf(leader)} is withholding requests or approvals from the log; this voter ignores it for ${LIMITS.leaderIgnoredMs / 1_000} s so that another can be elected`,
      leader,
      null,
    );
  }

  /** Whether this voter currently ignores the leader with the identity `text`. */
  ignores(text: string): boolean {
    return this.#ignored !== null && this.#ignored.leader === text && this.#node.now.mono < this.#ignored.until;
  }
}
