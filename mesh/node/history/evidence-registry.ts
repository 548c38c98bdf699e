/**
 * Verifies, stores and spreads proofs of equivocation. Any peer may send a proof; only the work that it causes is
 * limited.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import { type Aid, aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import { decodeKept, encodeKept } from '#mesh/hcth/kept-evidence.ts';
import {
  decodeProof,
  encodeProof,
  type EquivocationProof,
  proofDigest,
  type ProofKind,
  proveContradiction,
  verifyProof,
} from '#mesh/hcth/proof.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { KeptEvidence } from '#mesh/node/state/views.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { NewsIntake } from './news-intake.ts';
import type { Penalties } from './penalties.ts';

/** The name prefix of the evidence files that hold a conviction's proof. These files are evicted last. */
export const PROOF_PREFIX = 'proof-';

interface Conviction {
  readonly proof: EquivocationProof;
  readonly digest: Uint8Array;
  readonly bytes: Uint8Array;
  readonly place: string;
}

interface Dependencies {
  readonly links: Links;
  readonly gossip: GossipRouter;
  readonly replica: LogReplica;
  readonly penalties: Penalties;
}

export class EvidenceRegistry {
  readonly convicted = new Signal<[]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /** The conviction of each identity. Only the first proof is kept, because one is enough. */
  readonly #convictions = new Map<AidText, Conviction>();
  readonly #intake = new NewsIntake();
  readonly #kept = new Map<AidText, readonly KeptEvidence[]>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.opened.on((_peer, session) => this.#sendProofs(session));
    deps.gossip.handle(GOSSIP_TOPIC.PROOF, (peer, body) => this.#onProof(peer, body.slice()));
  }

  /** Loads stored proofs and verifies them again. */
  load(): void {
    for (const { name, record } of this.#node.options.evidence) {
      if (name.startsWith(PROOF_PREFIX)) this.#judge(record, null, false);
      else this.#note(name, record);
    }
  }

  /** Returns the digest of the proof that convicts an identity, or undefined if it is not convicted. */
  proofOf(text: AidText): Uint8Array | undefined {
    return this.#convictions.get(text)?.digest;
  }

  /** The encoded proof that convicts an identity. */
  bytesOf(text: AidText): Uint8Array | undefined {
    return this.#convictions.get(text)?.bytes;
  }

  /** Returns the two conflicting signed objects, which are sent to the convicted identity when it connects. */
  shown(text: AidText): readonly SignedObject[] {
    const proof = this.#convictions.get(text)?.proof;
    return proof === undefined ? [] : [proof.first, proof.second];
  }

  /** Handles two contradictory signed objects that this node found. Returns whether they convict the signer. */
  found(kind: ProofKind, established: Established, objects: readonly SignedObject[], why: string): boolean {
    const [a, b] = objects;
    const proof =
      a === undefined || b === undefined ? undefined : proveContradiction(this.#node.crypto, kind, established, a, b);
    if (proof !== undefined) return this.#judge(encodeProof(proof), null, true);
    this.keep('B5', established.aid, objects, why);
    return false;
  }

  #onProof(from: Peer, bytes: Uint8Array): void {
    if (!this.#intake.admits(from.text, hex(this.#node.crypto.sha256(bytes)), this.#node.now.mono)) return;
    this.#judge(bytes, from, true);
  }

  /** Sends the known proofs on each new link, for peers that were offline. */
  #sendProofs(session: Session): void {
    let told = 0;
    for (const [text, { bytes }] of this.#convictions) {
      // Every node learns of a ban from the ledger, so the proof against a banned identity is no longer sent.
      if (this.#node.mesh?.removal(text)?.how === 'bar' || told >= LIMITS.proofsSentMax) continue;
      told += 1;
      this.#send(session, bytes);
    }
  }

  /** Stores evidence that does not convict. It is not sent to peers. */
  keep(breakClass: BreakClass, aid: Aid, objects: readonly SignedObject[], why: string, name?: string): void {
    const record = encodeKept({ class: breakClass, aid, objects, why });
    const file = name ?? `break-${hex(this.#node.crypto.sha256(record))}`;
    this.#node.fx.persist({ kind: 'evidence', name: file, record });
    this.#note(file, record);
  }

  /** The stored non-convicting evidence about an identity. */
  kept(text: AidText): readonly KeptEvidence[] {
    return this.#kept.get(text) ?? [];
  }

  #note(name: string, record: Uint8Array): void {
    const piece = decodeKept(record);
    if (piece === undefined) return;
    const text = aidText(piece.aid);
    const entry = {
      name,
      class: piece.class,
      why: piece.why,
      objects: piece.objects.map(({ body, sig }) => ({ body: hex(body), sig: hex(sig) })),
    };
    this.#kept.set(
      text,
      [...this.kept(text).filter((other) => other.name !== name), entry].slice(-LIMITS.evidenceShownMax),
    );
  }

  #judge(bytes: Uint8Array, from: Peer | null, news: boolean): boolean {
    const { mesh } = this.#node;
    const decoded = decodeProof(bytes);
    if (decoded === undefined) return false;
    const text = aidText(decoded.aid);
    const own = text === this.#node.self.text;
    // Anyone can create identities that contradict themselves, so only current and former members matter.
    const concerns = own || mesh?.member(text) !== undefined || mesh?.removal(text) !== undefined;
    if (!concerns || this.#convictions.has(text)) return false;
    const verdict = verifyProof(this.#node.crypto, decoded);
    if (verdict.kind === 'refused') {
      if (from !== null)
        this.#node.incident(
          'EVIDENCE_REFUSED',
          'notice',
          `${this.#node.nameOf(from.text)} sent an invalid proof: ${verdict.why}`,
          from.text,
          from.text,
        );
      return false;
    }
    const known = own ? this.#node.self.established : this.#node.peers.get(text)?.established;
    if (decoded.kind !== 'rotation' && known != null && known.rotations > verdict.epoch) {
      // A replaced key's signatures do not convict, because they may have been made after the rotation.
      this.keep(
        'B5',
        decoded.aid,
        [decoded.first, decoded.second],
        `signed by the key before rotation ${verdict.epoch + 1}`,
      );
      return false;
    }
    const digest = proofDigest(this.#node.crypto, decoded);
    const kept = encodeProof(decoded);
    this.#convictions.set(text, { proof: decoded, digest, bytes: kept, place: verdict.place });
    if (news) this.#node.fx.persist({ kind: 'evidence', name: `${PROOF_PREFIX}${hex(digest)}`, record: kept });
    this.#convict(decoded.aid, verdict.place, digest, from, news);
    if (news)
      for (const peer of this.#node.peers.values())
        if (peer !== from && peer.session !== null && peer.text !== text) this.#send(peer.session, kept);
    return true;
  }

  #convict(aid: Aid, place: string, digest: Uint8Array, from: Peer | null, news: boolean): void {
    const text = aidText(aid);
    const why = `it signed two different things for ${place}`;
    const told = from === null ? 'found here' : `proof from ${this.#node.nameOf(from.text)}, verified here`;
    if (news)
      this.#node.event(
        'EQUIVOCATION',
        'critical',
        `${this.#node.nameOf(text)}: ${why} (${told}); every member now refuses this identity. Run \`robonet leave\` on that machine to give it a new one`,
        text,
        null,
        {
          class: 'B5',
          proof: hex(digest),
          place,
        },
      );
    if (text === this.#node.self.text) {
      this.#node.health.markRefused(
        `this identity is convicted: ${why}. A snapshot of this running machine was restored, or its key was stolen; run \`robonet leave\` to get a new identity`,
      );
      return;
    }
    if (this.#node.mesh?.member(text) === undefined) return;
    const peer = this.#node.peerOf(aid);
    if (peer.trust.standing !== 'convicted') this.#deps.penalties.break(peer, 'B5', why);
    this.#node.dials.removeMember(text);
    if (peer.session !== null) {
      const { session } = peer;
      // Send the proof to the convicted node, so that its owner sees it there.
      const bytes = this.#convictions.get(text)?.bytes;
      if (bytes !== undefined) this.#send(session, bytes);
      session.refuse(rejection('EQUIVOCATION', why));
      this.#node.touched.add(session);
    }
    // A convicted sole voter can no longer commit entries or choose between histories.
    const { mesh, now } = this.#node;
    if (mesh?.log.isVoter(text) === true) this.#deps.replica.onLog(mesh.log.reconsider(now));
    if (news) this.convicted.emit();
  }

  #send(session: Session, body: Uint8Array): void {
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.PROOF, origin: this.#node.self.aid, serial: 0, body });
    this.#node.touched.add(session);
  }

  /**
   * Convicts this node itself if the two signed objects, which a peer sent with the code EQUIVOCATION, prove that it
   * contradicted itself.
   */
  onOwnContradiction(objects: readonly SignedObject[]): void {
    const [a, b] = objects;
    if (a === undefined || b === undefined || bytesEqual(a.body, b.body)) return;
    for (const kind of ['checkpoint', 'statement', 'rotation'] as const) {
      const proof = proveContradiction(this.#node.crypto, kind, this.#node.self.established, a, b);
      if (proof !== undefined) {
        this.#judge(encodeProof(proof), null, true);
        return;
      }
    }
  }

  get convictions(): ReadonlyMap<AidText, Conviction> {
    return this.#convictions;
  }

  onEquivocation(aid: Aid, proof: readonly SignedObject[], why: string): void {
    const established = this.#node.peerOf(aid).established;
    // The conflict is at the newest locally known rotation that the proof contradicts. Both key logs are equal before
    // that rotation.
    if (established !== null) this.found('rotation', established, proof, why);
  }
}
