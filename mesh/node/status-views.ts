/** Builds the status views from all layers. */
import { hex } from '#core/bytes/bytes.ts';
import { effectiveRole, type Member, type RemovedIdentity } from '#mesh/admission/registry.ts';
import { findRequest } from '#mesh/approvals/state.ts';
import { isWitness } from '#mesh/consensus/config/configuration.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import { aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { type Address, addressText } from '#mesh/membership/address-policy.ts';
import type { Admissions } from '#mesh/node/admission/admissions.ts';
import type { Joining } from '#mesh/node/admission/joining.ts';
import type { Approver } from '#mesh/node/approvals/approver.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import type { Statements } from '#mesh/node/history/statements.ts';
import type { Connections } from '#mesh/node/links/connections.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { ForkHandler } from '#mesh/node/log/fork-handler.ts';
import type { RelayDialer } from '#mesh/node/relay/relay-dialer.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { TrustAccount } from '#mesh/node/state/trust-explanation.ts';
import type {
  AccessView,
  BannedView,
  ClosedView,
  MeshView,
  NodeState,
  NodeView,
  OwnStatusView,
  StatusView,
  TrustView,
} from '#mesh/node/state/views.ts';
import type { QuorumRepair } from '#mesh/node/voters/quorum-repair.ts';
import { explainBeginning, explainResult, explainTrust, trustSteps } from '#mesh/trust/explain.ts';
import { exportTrust } from '#mesh/trust/export/export-trust.ts';
import type { JsonDocument } from '#mesh/trust/export/plain-document.ts';
import { permittedActions, remedyFor, type RightsBasis, rightsFrom } from '#mesh/trust/rights.ts';
import { scoreNumber } from '#mesh/trust/score.ts';

interface Dependencies {
  readonly access: PeerAccess;
  readonly presence: Presence;
  readonly connections: Connections;
  readonly relays: RelayDialer;
  readonly forks: ForkHandler;
  readonly evidence: EvidenceRegistry;
  readonly statements: Statements;
  readonly conflicts: IdentityConflicts;
  readonly approver: Approver;
  readonly repairs: QuorumRepair;
  readonly joining: Joining;
  readonly admission: Admissions;
}

export class StatusViews {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  /** Everything `robonet status` needs. */
  status(): StatusView {
    const mesh = this.#node.mesh;
    const own = this.ownStatus();
    const nodes =
      mesh === null
        ? [own.self]
        : mesh.members().map((member) => (member.text === own.self.aid ? own.self : this.#memberView(member)));
    return {
      ...own,
      nodes,
      requests: this.#deps.admission.requests(),
      approvals: mesh === null ? [] : this.#approvals(mesh),
      closed: mesh === null ? [] : closedViews(mesh),
      barred: mesh === null ? [] : [...mesh.registry.removed.values()].flatMap((removed) => bannedView(removed) ?? []),
    };
  }

  ownStatus(): OwnStatusView {
    const { mesh } = this.#node;
    const { state, reason } = this.#state();
    return {
      state,
      stateReason: reason,
      self: this.#selfView(),
      startReason: this.#node.options.startReason,
      degraded: this.#node.health.degraded,
      strangers: this.#deps.connections.strangers.alerts,
      mesh:
        mesh === null
          ? null
          : { ...meshView(mesh), parting: this.#deps.forks.view(mesh), repairs: this.#deps.repairs.advice(mesh) },
    };
  }

  memberView(aid: string): NodeView | undefined {
    const { mesh, self } = this.#node;
    if (mesh === null) return aid === self.text ? this.#selfView() : undefined;
    const member = mesh.member(aid);
    if (member === undefined) return undefined;
    return aid === self.text ? this.#selfView() : this.#memberView(member);
  }

  #approvals(mesh: MeshState): readonly CommandView[] {
    const states = [...mesh.approvals.requests.values()].filter(
      ({ phase }) => phase === 'open' || phase === 'certified',
    );
    return states.map((state) => this.#deps.approver.liveView(mesh, state));
  }

  /** Finds a high-risk command by id prefix. */
  request(typed: string): CommandView | undefined {
    const { mesh } = this.#node;
    const state = mesh === null ? undefined : findRequest(mesh.approvals, typed);
    return mesh === null || state === undefined || state === 'several'
      ? undefined
      : this.#deps.approver.liveView(mesh, state);
  }

  #state(): { readonly state: NodeState; readonly reason: string | null } {
    // A refusal is final, so it takes precedence over an unresolved conflict.
    if (this.#node.mesh !== null && this.#node.health.refused !== null)
      return { state: 'refused', reason: this.#node.health.refused };
    if (this.#node.health.contested !== null) return { state: 'contested', reason: this.#node.health.contested };
    if (this.#node.mesh !== null) return { state: 'member', reason: null };
    const joiner = this.#deps.joining.joiner;
    if (joiner === null)
      return this.#node.health.refused === null
        ? { state: 'unjoined', reason: 'this node belongs to no mesh' }
        : { state: 'refused', reason: this.#node.health.refused };
    const lobby = this.#deps.joining.lobbyMesh;
    if (joiner.lobby !== null && lobby !== null) {
      const trust = lobby.firstUse
        ? `; to be sure that this is your mesh, check that \`robonet nodes\` on a member lists that fingerprint`
        : '';
      return {
        state: 'lobby',
        reason: `waiting for approval to join the mesh "${lobby.name}" through its member ${lobby.member}${trust}`,
      };
    }
    return { state: 'joining', reason: joiner.refusal?.text ?? 'looking for a member of the mesh' };
  }

  #selfView(): NodeView {
    const member = this.#node.mesh?.member(this.#node.self.text);
    return {
      aid: this.#node.self.text,
      fingerprint: fingerprintOf(this.#node.self.aid),
      name: member?.name ?? this.#node.facts.name,
      self: true,
      role: member?.role ?? 'none',
      voter: member?.voter ?? false,
      witness: member !== undefined && this.#node.mesh !== null && isWitness(this.#node.mesh.log.config, member.text),
      leader: this.#node.mesh?.log.leader === this.#node.self.text,
      liveness: 'up',
      unstable: false,
      link: 'none',
      lastSeen: this.#node.now.wall,
      rttMs: null,
      address: this.#node.addresses[0] === undefined ? null : addressText(this.#node.addresses[0]),
      trust: null,
      access: accessView(member, this.#deps.access.rightsBasis(null), false),
      incarnation: this.#node.self.boot.incarnation,
      rotation: this.#node.self.established.rotations,
      capabilities: this.#node.facts.capabilities,
      conditions: this.#node.facts.conditions,
      joinedAt: member?.admittedAt ?? null,
      contest: this.#deps.conflicts.view(this.#node.self.text),
    };
  }

  #memberView(member: Member): NodeView {
    const peer = this.#node.peers.get(member.text);
    return peer === undefined ? this.nodeView(this.#node.peerOf(member.aid)) : this.nodeView(peer);
  }

  nodeView(peer: Peer): NodeView {
    const member = this.#node.mesh?.member(peer.text);
    const address = this.#addressOf(peer);
    const basis = this.#deps.access.rightsBasis(peer);
    return {
      aid: peer.text,
      fingerprint: member?.fingerprint ?? fingerprintOf(peer.aid),
      name: this.#node.nameOf(peer.text),
      self: false,
      role: member === undefined ? 'none' : effectiveRole(member),
      voter: member?.voter ?? false,
      witness: member !== undefined && this.#node.mesh !== null && isWitness(this.#node.mesh.log.config, member.text),
      leader: this.#node.mesh?.log.leader === peer.text,
      liveness: this.#deps.presence.livenessOf(peer.text),
      unstable: this.#deps.presence.isUnstable(peer.text),
      link: this.#linkState(peer),
      ...(peer.session !== null && peer.via !== null && { via: this.#node.nameOf(peer.via) }),
      lastSeen: peer.heardWall,
      rttMs: peer.rttMs,
      address: address === undefined ? null : addressText(address),
      trust: this.#trustView(peer, basis),
      access: accessView(member, basis, peer.trust.isClean),
      incarnation: peer.boot?.incarnation ?? null,
      rotation: peer.established?.rotations ?? null,
      capabilities: peer.capabilities,
      conditions: peer.conditions,
      joinedAt: member?.admittedAt ?? null,
      contest: this.#deps.conflicts.view(peer.text),
    };
  }

  #linkState(peer: Peer): NodeView['link'] {
    if (peer.session !== null) return 'open';
    const isFailing = peer.isRemote ? this.#deps.relays.hasFailed(peer) : this.#node.dials.isFailing(peer.text);
    return isFailing || peer.restriction === 'disconnect' ? 'failing' : 'none';
  }

  /**
   * Returns the peer's address, preferring the address of its link, because a gossiped address may belong to a copy of
   * the peer.
   */
  #addressOf({ text, session }: Peer): Address | undefined {
    const known = this.#node.dials.addressesOf(text);
    if (session?.initiator === true && !session.isCarried) return session.remote;
    return known.find(({ host }) => host === session?.remote.host) ?? known[0];
  }

  #trustView(peer: Peer, basis: RightsBasis): TrustView {
    const reading = peer.trust.reading();
    const votersScore = this.#deps.access.votersScoreOf(peer);
    const received = peer.received;
    const sent = peer.link?.sending;
    return {
      score: scoreNumber(votersScore ?? reading.score),
      level: basis.earnedLevel,
      ...(votersScore === null ? {} : { fromVoters: true }),
      standing: reading.standing,
      lengthCredit: reading.lengthCredit,
      timeCreditMs: reading.timeCreditMs,
      debt: reading.debt,
      breaks: countsOf(reading.breaks),
      sent: { incarnation: this.#node.self.boot.incarnation, sequence: sent?.sequence ?? 0 },
      received: { incarnation: received?.incarnation ?? 0, sequence: received?.sequence ?? 0 },
      lastCheckpointAt: peer.lastCheckpointAt,
      may: permittedActions(rightsFrom(basis), basis.level),
    };
  }

  accountFor(peer: Peer): TrustAccount {
    const { history, profile } = peer.trust;
    const votersScore = this.#deps.access.votersScoreOf(peer);
    const voters =
      votersScore === null
        ? []
        : [
            `The voters share more history with it, so their median score of ${scoreNumber(votersScore).toFixed(2)} counts here.`,
          ];
    return {
      beginning: explainBeginning(history, profile),
      steps: trustSteps(history, profile),
      result: [...explainResult(history, profile), ...voters],
      lines: [...explainTrust(history, profile), ...voters],
      evidence: this.#deps.evidence.kept(peer.text),
      exported: this.#exportOf(peer),
    };
  }

  #exportOf(peer: Peer): JsonDocument | null {
    const { self } = this.#node;
    if (peer.established === null) return null;
    const proof = this.#deps.evidence.bytesOf(peer.text);
    return exportTrust(this.#node.crypto, {
      observer: {
        established: self.established,
        signKey: self.signKey,
        boot: self.bootObject,
        statement: this.#deps.statements.newest,
        checkpoints: peer.ownCheckpoints,
        position: peer.link?.sending.position ?? null,
      },
      peer: {
        established: peer.established,
        name: this.#node.nameOf(peer.text),
        boot: peer.bootObject,
        statement: peer.statement,
        checkpoints: peer.peerCheckpoints,
        position: peer.received,
      },
      proofs: proof === undefined ? [] : [proof],
      profile: peer.trust.profile,
      history: peer.trust.history,
      at: this.#node.now.wall,
    });
  }
}

function accessView(member: Member | undefined, basis: RightsBasis, isClean: boolean): AccessView | null {
  if (member === undefined) return null;
  const { admission, grants } = basis;
  const suspended = basis.suspended ?? (basis.isRestricted === true ? 'quarantine' : null);
  const rights = rightsFrom(basis);
  const remedy = rights.work && suspended === null ? null : remedyFor(basis, member);
  return {
    admission,
    ...(basis.isRemote === true && { remote: true }),
    rights,
    grants,
    suspended,
    isNew: suspended === null && basis.earnedLevel < 2 && isClean,
    remedy,
  };
}

function bannedView({ aid, fingerprint, name, at, bar }: RemovedIdentity): BannedView | undefined {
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
  const closed = [...mesh.registry.removed.values()]
    .filter((removed) => removed.how === 'close')
    .slice(-LIMITS.closedShownMax);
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
