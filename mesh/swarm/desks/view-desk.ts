/**
 * What the node shows of itself and the others (views.ts); reads, never changes.
 */
import { hex } from '#core/bytes/bytes.ts';
import { effectiveRole, type Member, type RemovedIdentity } from '#mesh/admission/registry.ts';
import { findRequest } from '#mesh/approvals/state.ts';
import { isWitness } from '#mesh/consensus/config/configuration.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import { aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { type Address, addressText } from '#mesh/membership/address-policy.ts';
import { permittedActions, remedyFor, rightsFrom } from '#mesh/trust/rights.ts';
import { scoreNumber } from '#mesh/trust/score.ts';
import type { SwarmCore } from '../core.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import { liveView } from '../request-answer.ts';
import type { AccessView, BarredView, ClosedView, MeshView, NodeState, NodeView, StatusView, TrustView } from '../views.ts';
import type { ViewDoor } from '../doors/talk.ts';

export class ViewDesk implements ViewDoor {
  readonly #core: SwarmCore;

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  /** Everything `robonet status` needs. */
  status(): StatusView {
    const mesh = this.#core.mesh;
    const self = this.#selfView();
    const nodes = mesh === null ? [self] : mesh.members().map((member) => (member.text === this.#core.self.text ? self : this.#memberView(member)));
    const { state, reason } = this.#state();
    return {
      state,
      stateReason: reason,
      self,
      startReason: this.#core.options.startReason,
      degraded: this.#core.degraded,
      mesh: mesh === null ? null : { ...meshView(mesh), parting: this.#core.rooms.forks.view(mesh), repairs: this.#core.rooms.repairs.advice(mesh) },
      nodes,
      requests: this.#core.rooms.admission.requests(),
      approvals: mesh === null ? [] : this.#approvals(mesh),
      closed: mesh === null ? [] : closedViews(mesh),
      strangers: this.#core.strangers.alerts,
      barred: mesh === null ? [] : [...mesh.registry.removed.values()].flatMap((removed) => barredView(removed) ?? []),
    };
  }

  #approvals(mesh: MeshState): readonly CommandView[] {
    const states = [...mesh.approvals.requests.values()].filter(({ phase }) => phase === 'open' || phase === 'certified');
    return states.map((state) => liveView(this.#core, mesh, state));
  }

  request(typed: string): CommandView | undefined {
    const { mesh } = this.#core;
    const state = mesh === null ? undefined : findRequest(mesh.approvals, typed);
    return mesh === null || state === undefined || state === 'several' ? undefined : liveView(this.#core, mesh, state);
  }

  #state(): { readonly state: NodeState; readonly reason: string | null } {
    // A refusal is final; who is contested still waits for a word.
    if (this.#core.mesh !== null && this.#core.refused !== null) return { state: 'refused', reason: this.#core.refused };
    if (this.#core.contested !== null) return { state: 'contested', reason: this.#core.contested };
    if (this.#core.mesh !== null) return { state: 'member', reason: null };
    const joiner = this.#core.joiner;
    if (joiner === null)
      return this.#core.refused === null ? { state: 'unjoined', reason: 'this node belongs to no mesh' } : { state: 'refused', reason: this.#core.refused };
    const lobby = this.#core.lobbyMesh;
    if (joiner.lobby !== null && lobby !== null) {
      const trust = lobby.firstUse ? `; trust on first use: compare ${lobby.member} with the member's own screen` : '';
      return { state: 'lobby', reason: `waits for approval by the mesh "${lobby.name}" at the member ${lobby.member}${trust}` };
    }
    return { state: 'joining', reason: joiner.refusal?.text ?? 'looks for a member of the mesh' };
  }

  #selfView(): NodeView {
    const member = this.#core.mesh?.member(this.#core.self.text);
    return {
      aid: this.#core.self.text,
      fingerprint: fingerprintOf(this.#core.self.aid),
      name: member?.name ?? this.#core.facts.name,
      self: true,
      role: member?.role ?? 'none',
      voter: member?.voter ?? false,
      witness: member !== undefined && this.#core.mesh !== null && isWitness(this.#core.mesh.log.config, member.text),
      leader: this.#core.mesh?.log.leader === this.#core.self.text,
      liveness: 'up',
      unstable: false,
      link: 'none',
      lastSeen: this.#core.now.wall,
      rttMs: null,
      address: this.#core.addresses[0] === undefined ? null : addressText(this.#core.addresses[0]),
      trust: null,
      access: this.#accessView(member, null),
      incarnation: this.#core.self.boot.incarnation,
      rotation: this.#core.self.established.rotations,
      capabilities: this.#core.facts.capabilities,
      conditions: this.#core.facts.conditions,
      joinedAt: member?.admittedAt ?? null,
      contest: this.#core.rooms.contests.view(this.#core.self.text),
    };
  }

  #memberView(member: Member): NodeView {
    const peer = this.#core.peers.get(member.text);
    return peer === undefined ? this.nodeView(this.#core.peerOf(member.aid)) : this.nodeView(peer);
  }

  nodeView(peer: Peer): NodeView {
    const member = this.#core.mesh?.member(peer.text);
    const address = this.#addressOf(peer);
    return {
      aid: peer.text,
      fingerprint: member?.fingerprint ?? fingerprintOf(peer.aid),
      name: this.#core.nameOf(peer.text),
      self: false,
      role: member === undefined ? 'none' : effectiveRole(member),
      voter: member?.voter ?? false,
      witness: member !== undefined && this.#core.mesh !== null && isWitness(this.#core.mesh.log.config, member.text),
      leader: this.#core.mesh?.log.leader === peer.text,
      liveness: this.#core.rooms.presence.livenessOf(peer.text),
      unstable: this.#core.rooms.presence.isUnstable(peer.text),
      link: peer.session !== null ? 'open' : this.#core.dials.isFailing(peer.text) ? 'failing' : 'none',
      lastSeen: peer.heardWall,
      rttMs: peer.rttMs,
      address: address === undefined ? null : addressText(address),
      trust: this.#trustView(peer),
      access: this.#accessView(member, peer),
      incarnation: peer.boot?.incarnation ?? null,
      rotation: peer.established?.rotations ?? null,
      capabilities: peer.capabilities,
      conditions: peer.conditions,
      joinedAt: member?.admittedAt ?? null,
      contest: this.#core.rooms.contests.view(peer.text),
    };
  }

  /** Where it can be reached: where its link leads, if it has one. Others may have told of another place since, such as that of a copy. */
  #addressOf({ text, session }: Peer): Address | undefined {
    const known = this.#core.dials.addressesOf(text);
    if (session?.initiator === true) return session.remote;
    return known.find(({ host }) => host === session?.remote.host) ?? known[0];
  }

  #accessView(member: Member | undefined, peer: Peer | null): AccessView | null {
    if (member === undefined) return null;
    const basis = this.#core.rightsBasis(peer);
    const { admission, grants, suspended } = basis;
    const rights = rightsFrom(basis);
    const remedy = rights.work && suspended === null ? null : remedyFor(basis, member);
    return { admission, rights, grants, suspended, isNew: suspended === null && basis.earnedLevel < 2 && peer?.trust.isClean === true, remedy };
  }

  #trustView(peer: Peer): TrustView {
    const reading = peer.trust.reading();
    const votersScore = this.#core.votersScoreOf(peer);
    const received = peer.received;
    const sent = peer.link?.sending;
    return {
      score: scoreNumber(votersScore ?? reading.score),
      level: this.#core.earnedLevelOf(peer),
      ...(votersScore === null ? {} : { fromVoters: true }),
      standing: reading.standing,
      lengthCredit: reading.lengthCredit,
      timeCreditMs: reading.timeCreditMs,
      debt: reading.debt,
      breaks: countsOf(reading.breaks),
      sent: { incarnation: this.#core.self.boot.incarnation, sequence: sent?.sequence ?? 0 },
      received: { incarnation: received?.incarnation ?? 0, sequence: received?.sequence ?? 0 },
      lastCheckpointAt: peer.lastCheckpointAt,
      may: permittedActions(this.#core.rightsOf(peer), this.#core.levelOf(peer)),
    };
  }
}

function barredView({ aid, fingerprint, name, at, bar }: RemovedIdentity): BarredView | undefined {
  if (bar === null) return undefined;
  return {
    aid: aidText(aid),
    fingerprint,
    name,
    cause: bar.cause,
    reason: bar.reason,
    evidence: bar.evidence === null ? null : hex(bar.evidence),
    hardware: bar.binding?.kind ?? null,
    at,
  };
}

function countsOf(breaks: Readonly<Partial<Record<BreakClass, number>>>): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const [breakClass, count] of Object.entries(breaks)) if (count > 0) counts[breakClass] = count;
  return counts;
}

function closedViews(mesh: MeshState): readonly ClosedView[] {
  const closed = [...mesh.registry.removed.values()].filter((removed) => removed.how === 'close').slice(-LIMITS.closedShownMax);
  return closed.reverse().map(({ aid, fingerprint, name, at, successor }) => ({
    aid: aidText(aid),
    fingerprint,
    name,
    closedAt: at,
    successor:
      successor === null
        ? null
        : {
            aid: aidText(successor),
            fingerprint: fingerprintOf(successor),
            name: mesh.member(aidText(successor))?.name ?? mesh.removal(aidText(successor))?.name ?? null,
          },
  }));
}

function meshView(mesh: MeshState): Omit<MeshView, 'parting' | 'repairs'> {
  const { genesis } = mesh.mesh;
  return {
    id: hex(mesh.id),
    tag: hex(mesh.tag),
    name: genesis.name,
    admission: mesh.registry.admission,
    trustProfile: genesis.trustProfile,
    timing: genesis.timing,
    quorum: mesh.log.quorum,
    voters: [...mesh.registry.members.values()].filter((member) => member.voter).length,
    leader: mesh.log.leader === null ? null : (mesh.member(mesh.log.leader)?.name ?? mesh.log.leader),
    term: mesh.log.term,
    commitIndex: mesh.log.commitIndex,
    foundedAt: genesis.foundedAt,
    version: mesh.version,
    upgradeRequired: mesh.ledger.halted,
  };
}
