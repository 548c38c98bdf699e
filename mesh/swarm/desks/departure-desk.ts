/**
 * Leaving and being forgotten (protocol.md §2.14). An identity that has left is never admitted again.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { decideClosing, decideRemoval } from '#mesh/admission/membership-changes.ts';
import { nameKey } from '#mesh/admission/names.ts';
import type { Member } from '#mesh/admission/registry.ts';
import { cutReason, decodeRequestEntry, encodeRequestEntry } from '#mesh/approvals/request.ts';
import { aidText, fingerprintOf, parseAid, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { orderOf } from '#mesh/ledger/governed.ts';
import type { Session } from '#mesh/session/session.ts';
import type { SwarmCore } from '../core.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { DepartureDoor } from '../doors/admission.ts';

/** A machine that is to be let in after this is named in full. */
function waiting(text: string): Pick<Member, 'aid' | 'text' | 'fingerprint' | 'name'> | undefined {
  const aid = parseAid(text.trim());
  return aid === undefined ? undefined : { aid, text: aidText(aid), fingerprint: fingerprintOf(aid), name: fingerprintOf(aid) };
}

export class DepartureDesk implements DepartureDoor {
  readonly #core: SwarmCore;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  forget(id: number, who: string, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${who}"`);
    const decision = decideRemoval(mesh.registry, member.aid, this.#core.self.aid);
    if (decision.kind === 'refuse' || member.text === this.#core.self.text)
      return this.#core.refuse(id, 'RN-MESH-027', decision.kind === 'refuse' ? decision.why : 'use `robonet leave` for this node itself');
    const peer = this.#core.peers.get(member.text);
    const view = peer === undefined ? null : this.#core.rooms.views.nodeView(peer);
    this.#core.rooms.orders.decide(id, decision.change, view);
  }

  close(id: number, who: string, replacedBy: string | null, mesh: MeshState): void {
    const member = mesh.find(who);
    const successor = replacedBy === null ? null : (mesh.find(replacedBy) ?? waiting(replacedBy));
    if (member === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${who}"`);
    if (successor === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${replacedBy}"`);
    const decision = decideClosing(mesh.registry, member.aid, successor?.aid ?? null, this.#core.self.aid);
    if (decision.kind === 'refuse') return this.#core.refuse(id, 'RN-MESH-027', decision.why);
    const { text, fingerprint, name } = member;
    const by = successor === null ? null : { aid: successor.text, fingerprint: successor.fingerprint, name: successor.name };
    this.#core.rooms.orders.decide(id, decision.change, { aid: text, fingerprint, name, closedAt: Math.floor(this.#core.now.wall), successor: by });
  }

  bar(id: number, who: string, reason: string, mesh: MeshState): void {
    const member = mesh.find(who);
    const aid = member?.aid ?? parseAid(who.trim());
    if (aid === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${who}"; an identity that is none is named in full, rn1…`);
    const text = aidText(aid);
    const binding = this.#core.peers.get(text)?.established?.binding;
    this.#core.rooms.orders.decide(
      id,
      {
        kind: 'bar',
        aid,
        cause: 'owner',
        evidence: this.#core.rooms.evidence.proofOf(text) ?? null,
        binding: binding?.kind === 'otp' || binding?.kind === 'tpm' ? { kind: binding.kind, digest: binding.digest } : null,
        reason: cutReason(reason),
        by: this.#core.self.aid,
        certificate: null,
      },
      { aid: text, name: member?.name ?? fingerprintOf(aid), fingerprint: fingerprintOf(aid) },
    );
  }

  unbar(id: number, who: string, mesh: MeshState): void {
    const wanted = who.trim();
    const found = [...mesh.registry.removed.values()].filter(
      ({ aid, name, fingerprint, bar }) =>
        bar !== null && (nameKey(name) === nameKey(wanted) || fingerprint === parseFingerprint(wanted) || aidText(aid) === wanted),
    );
    const [barred] = found;
    if (barred === undefined || found.length > 1)
      return this.#core.refuse(
        id,
        'RN-MESH-020',
        barred === undefined ? `nobody called "${who}" is barred` : `${found.length} barred identities are called "${who}"; give a fingerprint`,
      );
    const value = { aid: aidText(barred.aid), name: barred.name, fingerprint: barred.fingerprint };
    this.#core.rooms.orders.decide(id, { kind: 'unbar', aid: barred.aid, by: this.#core.self.aid, certificate: null }, value);
  }

  leave(id: number, votersLost: boolean, mesh: MeshState): void {
    // Whoever is refused by all others has nobody to ask, and nothing to decide.
    if (this.#core.refused !== null) return this.leftUnrecorded(id, 'its members refuse this node');
    if (votersLost) return this.#abandon(id, mesh);
    const others = mesh.registry.members.size - 1;
    if (mesh.log.isVoter(this.#core.self.text) && mesh.log.config.voters.length > 1)
      return this.#core.refuse(id, 'RN-MESH-027', 'this node has a vote; `robonet node drain` hands it on, `robonet voters remove` takes it');
    if (mesh.log.decides) {
      if (others > 0) return this.#core.refuse(id, 'RN-MESH-027', `this node is the only voter, and ${others} other members remain`);
      return this.left(id);
    }
    const voter = this.#core.mesh?.log.leader ?? null;
    const session = voter === null ? null : (this.#core.peers.get(voter)?.session ?? null);
    if (session === null || session.state !== 'open') {
      return this.leftUnrecorded(id, 'its voter was not reachable');
    }
    this.#core.leaving = id;
    const wireId = this.#core.calls.open(id, session.peer?.text ?? '', this.#core.now.mono, 10_000);
    const change = { kind: 'remove', aid: this.#core.self.aid, how: 'leave', by: this.#core.self.aid } as const;
    const body = encodeRequestEntry(this.#core.rooms.orders.sign(orderOf(change, 'member-leave'), '', mesh));
    session.send({ kind: 'req', id: wireId, key: this.#core.entropy(16), method: 'mesh.leave', timeoutMs: 10_000, body });
    this.#core.touched.add(session);
  }

  /** Nobody there to write it down: we go, and the mesh may see us as down until somebody forgets us. */
  /** A mesh that has lost most of its voters for good can decide nothing, not even who leaves it. */
  #abandon(id: number, mesh: MeshState): void {
    const { decisions } = this.#core.rooms;
    if (decisions.hasQuorum(mesh)) return this.#core.refuse(id, 'RN-MESH-027', 'enough voters can be reached: nothing is lost, leave without `--voters-lost`');
    this.leftUnrecorded(id, `the owner says that its voters will not come back (${decisions.noLeaderWords(mesh)})`);
  }

  leftUnrecorded(id: number, why: string): void {
    this.#core.event(
      'LEFT_UNRECORDED',
      'warning',
      `left the mesh, but ${why}; the others may list this node until it is forgotten there`,
      this.#core.self.text,
      null,
    );
    this.left(id);
  }

  /** The leader's side of an orderly departure: the member's own signature stands in the log. */
  onLeaveCall(session: Session, peer: Peer, wireId: number, body: Uint8Array): void {
    const mesh = this.#core.mesh;
    const entry = decodeRequestEntry(this.#core.crypto, body);
    const refuse = (code: string, text: string): void => void session.send({ kind: 'err', id: wireId, code, text });
    if (mesh === null || !mesh.log.decides) return refuse('QUORUM_UNREACHABLE', 'no leader is ready to record the departure; try again in a few seconds');
    if (entry?.order.operation !== 'member-leave' || !bytesEqual(entry.request.initiator, peer.aid))
      return refuse('NOT_PERMITTED', 'a departure is signed by who leaves');
    session.send({ kind: 'res', id: wireId, body: new Uint8Array(0) });
    session.flush(this.#core.now.mono);
    this.#core.rooms.orders.take(entry, mesh);
    this.#core.touched.add(session);
  }

  /** Everything of the mesh goes; the identity is used up, an identity is never admitted twice. */
  left(id: number): void {
    this.#core.rooms.presence.farewell(true);
    for (const { session } of [...this.#core.contexts.values()]) {
      if (session.state === 'open') session.close('LEAVE');
      else session.disconnected('this node leaves the mesh');
      this.#core.touched.add(session);
    }
    this.#core.rooms.contests.forget();
    this.#core.mesh = null;
    this.#core.peers.clear();
    this.#core.stopping = true;
    this.#core.event('LEFT', 'notice', 'left the mesh; this machine goes on with a new identity', this.#core.self.text, null);
    this.#core.fx.persist({ kind: 'forget-mesh' });
    this.#core.fx.reply({ id, kind: 'done', value: null });
  }
}
