/** Samples the peers' traffic counters, and applies the restrictions that the agent's Sentinel chooses. */
import { type Millis, NEVER } from '#core/time/time.ts';
import { admissionOf } from '#mesh/admission/admission-kind.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { type SignedObject, signObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import { countUnknownMethod, noTraffic, type Restriction, type Traffic } from '#mesh/node/state/traffic.ts';
import type { Liveness } from '#mesh/node/state/views.ts';
import type { Presence } from './presence.ts';

export interface MemberSample {
  readonly aid: string;
  readonly name: string;
  readonly voter: boolean;
  /** Whether the member was admitted as verified or invited, rather than unattended. */
  readonly isOwnerAdmitted: boolean;
  /** Whether the member created the mesh, in which case the owner probably works from it. */
  readonly isConsole: boolean;
}

export interface PeerSample extends MemberSample {
  readonly liveness: Liveness;
  /** How long the current link has been open, or null without a link. */
  readonly linkAgeMs: Millis | null;
  readonly rttMs: Millis | null;
  /** The peer's latest incarnation known to this node, or 0 if unknown. */
  readonly incarnation: number;
  /** The peer's traffic counters since the previous sample. */
  readonly traffic: Traffic;
}

export interface MeshSample {
  readonly self: MemberSample;
  readonly quorum: number;
  readonly peers: readonly PeerSample[];
}

export class PeerMonitor {
  readonly #node: NodeContext;
  readonly #presence: Presence;

  constructor(node: NodeContext, presence: Presence) {
    this.#node = node;
    this.#presence = presence;
  }

  get hasMesh(): boolean {
    return this.#node.mesh !== null;
  }

  /** Returns a sample of all members and resets the traffic counters. Returns null if this node is not in a mesh. */
  sample(): MeshSample | null {
    const { mesh, now } = this.#node;
    if (mesh === null) return null;
    const self = this.#member(this.#node.self.text);
    if (self === undefined) return null;
    const peers: PeerSample[] = [];
    for (const peer of this.#node.peers.values()) {
      const member = this.#member(peer.text);
      if (member === undefined) continue;
      peers.push({
        ...member,
        liveness: this.#presence.livenessOf(peer.text),
        linkAgeMs: peer.session === null ? null : now.mono - peer.linkedAt,
        rttMs: peer.rttMs,
        incarnation: peer.boot?.incarnation ?? 0,
        traffic: peer.traffic,
      });
      peer.traffic = noTraffic();
    }
    return { self, quorum: mesh.log.quorum, peers };
  }

  /** Counts a peer's call to a method that this node lacks, or a malformed request if `method` is null. */
  countInvalid(aid: string, method: string | null): void {
    const traffic = this.#node.peers.get(aid)?.traffic;
    if (traffic === undefined) return;
    if (method === null) traffic.malformed += 1;
    else countUnknownMethod(traffic, method);
  }

  /** Replaces all restrictions. */
  restrict(restrictions: ReadonlyMap<string, Restriction>): void {
    for (const peer of this.#node.peers.values()) {
      if (peer.restriction === 'disconnect') this.#node.dials.notBefore(peer.text, peer.pausedUntil);
      peer.restriction = restrictions.get(peer.text) ?? null;
      if (peer.restriction !== 'disconnect') continue;
      const { session } = peer;
      session?.refuse(rejection('RATE_LIMIT', disconnectReason(this.#node.nameOf(peer.text))));
      if (session !== null) this.#node.touched.add(session);
      this.#node.dials.notBefore(peer.text, NEVER);
    }
  }

  sign(report: Uint8Array): SignedObject {
    return signObject(this.#node.crypto, this.#node.self.signKey, LABELS.report, report);
  }

  verify(aid: string, report: SignedObject): boolean {
    const key = this.#node.peers.get(aid)?.established?.signKey;
    return key !== undefined && verifyObject(this.#node.crypto, key, LABELS.report, report);
  }

  #member(aid: string): MemberSample | undefined {
    const member = this.#node.mesh?.member(aid);
    return (
      member && {
        aid,
        name: member.name,
        voter: member.voter,
        isOwnerAdmitted: admissionOf(member) !== 'unattended',
        isConsole: member.record === null,
      }
    );
  }
}

export function disconnectReason(name: string): string {
  return `Sentinel has disconnected ${name}; run \`robonet sentinel explain ${name}\` on another node`;
}
