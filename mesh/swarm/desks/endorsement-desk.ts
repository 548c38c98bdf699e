/**
 * Carries confirmations and cancellations into the log. They go to every linked peer until the log has them, so a cancellation
 * holds a command back even while the mesh has no quorum.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER, SECOND } from '#core/time/time.ts';
import { APPROVAL_ENTRIES } from '#mesh/approvals/apply.ts';
import { decodeEndorsement, encodeEndorsement, endorse, type Endorsement, signEndorsement } from '#mesh/approvals/endorsement.ts';
import { findRequest, type RequestState } from '#mesh/approvals/state.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { SwarmCore } from '../core.ts';
import type { EndorsementDoor } from '../doors/approvals.ts';
import type { MeshState } from '../mesh-state.ts';

const REPEAT_MS = SECOND;

export class EndorsementDesk implements EndorsementDoor {
  readonly #core: SwarmCore;
  /** Valid endorsements that the log lacks, by action, request and signer. */
  readonly #pending = new Map<string, Endorsement>();
  readonly #proposed = new Set<Endorsement>();
  #wakeAt: Millis = NEVER;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  cancel(id: number, typed: string, mesh: MeshState): void {
    const state = findRequest(mesh.approvals, typed);
    if (state === undefined || state === 'several') return this.#core.refuse(id, 'RN-MESH-073', `no request, or more than one, begins with "${typed}"`);
    this.submit(id, encodeEndorsement(signEndorsement(this.#core.crypto, this.#core.self.signKey, 'cancel', state.request.digest)), mesh);
  }

  submit(id: number, body: Uint8Array, mesh: MeshState): void {
    const tooOld = versionRefusal(mesh.ledger.version, 2, 'signing or cancelling a request');
    if (tooOld !== undefined) return this.#core.refuse(id, tooOld.code, tooOld.text);
    const accepted = this.#accept(body, mesh);
    if (typeof accepted === 'string') return this.#core.refuse(id, 'RN-MESH-074', accepted);
    this.#deliver(accepted, mesh);
    this.#core.fx.reply({ id, kind: 'done', value: null });
  }

  onGossip(body: Uint8Array): void {
    const { mesh } = this.#core;
    if (mesh === null || mesh.ledger.version < 2) return;
    const accepted = this.#accept(body, mesh);
    if (typeof accepted !== 'string' && mesh.log.decides) this.#deliver(accepted, mesh);
  }

  isCancelled({ request }: RequestState): boolean {
    return [...this.#pending.values()].some(({ action, digest }) => action === 'cancel' && bytesEqual(digest, request.digest));
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  tick(): void {
    const { mesh, now, crypto } = this.#core;
    if (now.mono < this.#wakeAt) return;
    for (const [key, endorsement] of this.#pending) {
      if (mesh === null || typeof endorse(crypto, mesh.approvals, mesh.electorate, endorsement) === 'string') this.#pending.delete(key);
      else this.#deliver(endorsement, mesh);
    }
    this.#wakeAt = this.#pending.size === 0 ? NEVER : now.mono + REPEAT_MS;
  }

  #accept(body: Uint8Array, mesh: MeshState): Endorsement | string {
    const endorsement = decodeEndorsement(body);
    if (endorsement === undefined) return 'the signature does not decode';
    const result = endorse(this.#core.crypto, mesh.approvals, mesh.electorate, endorsement);
    if (typeof result === 'string') return result;
    const key = `${endorsement.action} ${hex(endorsement.digest)} ${hex(endorsement.key)}`;
    const kept = this.#pending.get(key) ?? endorsement;
    this.#pending.set(key, kept);
    this.#wakeAt = Math.min(this.#wakeAt, this.#core.now.mono + REPEAT_MS);
    return kept;
  }

  #deliver(endorsement: Endorsement, mesh: MeshState): void {
    if (this.#proposed.has(endorsement)) return;
    const body = encodeEndorsement(endorsement);
    for (const { session } of this.#core.peers.values()) {
      if (session === null) continue;
      session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.ENDORSEMENT, origin: this.#core.self.aid, serial: 0, body });
      this.#core.touched.add(session);
    }
    if (!mesh.log.decides) return;
    this.#proposed.add(endorsement);
    this.#core.rooms.decisions.enter({ kind: APPROVAL_ENTRIES.endorsement, body }, () => this.#proposed.delete(endorsement));
  }
}
