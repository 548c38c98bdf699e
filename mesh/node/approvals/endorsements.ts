/**
 * Commits endorsements (signed confirmations and cancellations of requests) to the log. Each endorsement is sent to
 * every linked peer until the log has it, so a cancellation stops a command even while the mesh has no quorum.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER, SECOND } from '#core/time/time.ts';
import { APPROVAL_ENTRIES } from '#mesh/approvals/apply.ts';
import {
  decodeEndorsement,
  encodeEndorsement,
  endorse,
  type Endorsement,
  signEndorsement,
} from '#mesh/approvals/endorsement.ts';
import { findRequest, type RequestState } from '#mesh/approvals/state.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';

const REPEAT_MS = SECOND;

interface Dependencies {
  readonly gossip: GossipRouter;
  readonly proposals: Proposals;
}

export class Endorsements {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /** Valid endorsements that the log lacks, by action, request and signer. */
  readonly #pending = new Map<string, Endorsement>();
  readonly #proposed = new Set<Endorsement>();
  #wakeAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.gossip.handle(GOSSIP_TOPIC.ENDORSEMENT, (_peer, body) => this.#onGossip(body));
  }

  /** Cancels a request that this node issued. */
  cancel(id: number, typed: string, mesh: MeshState): void {
    const state = findRequest(mesh.approvals, typed);
    if (state === undefined || state === 'several')
      return this.#node.refuse(
        id,
        ERROR_CODE.unknownApprovalRequest,
        `no request, or more than one, begins with "${typed}"`,
      );
    this.submit(
      id,
      encodeEndorsement(signEndorsement(this.#node.crypto, this.#node.self.signKey, 'cancel', state.request.digest)),
      mesh,
    );
  }

  /**
   * Verifies an endorsement and starts delivering it. Replies without waiting for the commit, which shows later in the
   * request's state.
   */
  submit(id: number, body: Uint8Array, mesh: MeshState): void {
    const tooOld = versionRefusal(mesh.ledger.version, 2, 'signing or cancelling a request');
    if (tooOld !== undefined) return this.#node.refuse(id, tooOld.code, tooOld.text);
    const accepted = this.#accept(body, mesh);
    if (typeof accepted === 'string') return this.#node.refuse(id, ERROR_CODE.nodeCannotApprove, accepted);
    this.#deliver(accepted, mesh);
    this.#node.fx.reply({ id, kind: 'done', value: null });
  }

  #onGossip(body: Uint8Array): void {
    const { mesh } = this.#node;
    if (mesh === null || mesh.ledger.version < 2) return;
    const accepted = this.#accept(body, mesh);
    if (typeof accepted !== 'string' && mesh.log.decides) this.#deliver(accepted, mesh);
  }

  isCancelled({ request }: RequestState): boolean {
    return [...this.#pending.values()].some(
      ({ action, digest }) => action === 'cancel' && bytesEqual(digest, request.digest),
    );
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  tick(): void {
    const { mesh, now, crypto } = this.#node;
    if (now.mono < this.#wakeAt) return;
    for (const [key, endorsement] of this.#pending) {
      if (mesh === null || typeof endorse(crypto, mesh.approvals, mesh.electorate, endorsement) === 'string')
        this.#pending.delete(key);
      else this.#deliver(endorsement, mesh);
    }
    this.#wakeAt = this.#pending.size === 0 ? NEVER : now.mono + REPEAT_MS;
  }

  #accept(body: Uint8Array, mesh: MeshState): Endorsement | string {
    const endorsement = decodeEndorsement(body);
    if (endorsement === undefined) return 'the signature does not decode';
    const result = endorse(this.#node.crypto, mesh.approvals, mesh.electorate, endorsement);
    if (typeof result === 'string') return result;
    const key = `${endorsement.action} ${hex(endorsement.digest)} ${hex(endorsement.key)}`;
    const kept = this.#pending.get(key) ?? endorsement;
    this.#pending.set(key, kept);
    this.#wakeAt = Math.min(this.#wakeAt, this.#node.now.mono + REPEAT_MS);
    return kept;
  }

  #deliver(endorsement: Endorsement, mesh: MeshState): void {
    if (this.#proposed.has(endorsement)) return;
    const body = encodeEndorsement(endorsement);
    for (const { session } of this.#node.peers.values()) {
      if (session === null) continue;
      session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.ENDORSEMENT, origin: this.#node.self.aid, serial: 0, body });
      this.#node.touched.add(session);
    }
    if (!mesh.log.decides) return;
    this.#proposed.add(endorsement);
    this.#deps.proposals.enter({ kind: APPROVAL_ENTRIES.endorsement, body }, () => this.#proposed.delete(endorsement));
  }
}
