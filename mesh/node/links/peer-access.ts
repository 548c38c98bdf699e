/** Determines each peer's trust level, rights, rate limit and maximum frame size on this node. */
import { type Millis, NEVER } from '#core/time/time.ts';
import { admissionOf } from '#mesh/admission/admission-kind.ts';
import { meshScoreOf } from '#mesh/admission/mesh-scores.ts';
import { effectiveRole, type Registry } from '#mesh/admission/registry.ts';
import { roleLevelMax } from '#mesh/admission/roles.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { LOBBY_RATE, type NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { TrustLevel } from '#mesh/node/state/views.ts';
import { FULL_SPEED, type LevelRate } from '#mesh/session/limits.ts';
import { bareLevel } from '#mesh/trust/levels.ts';
import { type Access, hasAccess, remedyFor, type Rights, type RightsBasis, rightsFrom } from '#mesh/trust/rights.ts';
import { type Score, scoreNumber } from '#mesh/trust/score.ts';
import { PAYLOAD_BYTES_MAX_MEMBER, payloadBytesMaxAt } from '#mesh/wire/limits.ts';

export class PeerAccess {
  readonly trustChanged = new Signal<[]>();
  readonly #node: NodeContext;
  /** A cache of the voters' median trust score for each member, valid for one immutable registry. */
  #meshScores: { readonly registry: Registry; readonly scores: Map<AidText, Score | null> } | undefined;

  constructor(node: NodeContext) {
    this.#node = node;
  }

  /**
   * Returns the voters' median trust score for a peer, or null if this node's own score applies. The median is used if
   * it is higher and this node shares little history with most members: in a partial mesh, or when either end is a
   * remote device. It is never used once this node has seen the peer misbehave.
   */
  votersScoreOf(peer: Peer): Score | null {
    const { mesh } = this.#node;
    if (mesh === null || !peer.trust.isClean) return null;
    if (!mesh.isPartial && !this.#node.isRemote && !peer.isRemote) return null;
    const score = this.#meshScoreOf(mesh.registry, peer.text);
    return score !== null && score > peer.trust.score ? score : null;
  }

  #meshScoreOf(registry: Registry, member: AidText): Score | null {
    if (this.#meshScores?.registry !== registry) this.#meshScores = { registry, scores: new Map() };
    const { scores } = this.#meshScores;
    if (!scores.has(member)) scores.set(member, meshScoreOf(registry, member));
    return scores.get(member) ?? null;
  }

  earnedLevelOf(peer: Peer): TrustLevel {
    const score = this.votersScoreOf(peer);
    return score === null ? peer.trust.level : levelOf(Math.max(peer.trust.level, bareLevel(score)));
  }

  levelOf(peer: Peer): TrustLevel {
    const member = this.#node.mesh?.member(peer.text);
    if (member === undefined) return 0;
    // Voters and learners get at least level 2. Otherwise the rate limit would keep a young mesh from replicating its log.
    const floor = Math.max(
      this.#node.options.levelFloor ?? 0,
      (member.voter || this.#node.mesh?.log.isServer(peer.text) === true) && peer.trust.suspension === null ? 2 : 0,
    );
    const ceiling = Math.min(
      roleLevelMax(effectiveRole(member)),
      this.#node.mesh?.isRemote(peer.text) === true ? 1 : 4,
    );
    return levelOf(Math.min(ceiling, Math.max(floor, this.earnedLevelOf(peer))));
  }

  /**
   * Returns the inputs that determine a member's rights on this node. `peer` is null for this node itself, which has no
   * record of how far other members trust it.
   */
  rightsBasis(peer: Peer | null): RightsBasis {
    const member = this.#node.mesh?.member((peer ?? this.#node.self).text);
    const evidence =
      peer === null ? (this.#node.health.contested === null ? null : 'identity-conflict') : peer.trust.suspension;
    return {
      admission: member === undefined ? 'unattended' : admissionOf(member),
      grants: member?.grants ?? [],
      policy: this.#node.mesh?.registry.strict === true ? 'strict' : 'admission',
      suspended: member?.suspended == null ? evidence : 'token-reused',
      isRestricted: peer?.restriction != null,
      isRemote: member !== undefined && this.#node.mesh?.isRemote(member.text) === true,
      level: peer === null ? (member?.voter === true ? 2 : 0) : this.levelOf(peer),
      earnedLevel: peer === null ? 0 : this.earnedLevelOf(peer),
      levelMax: member === undefined ? 0 : roleLevelMax(effectiveRole(member)),
    };
  }

  rightsOf(peer: Peer): Rights {
    return rightsFrom(this.rightsBasis(peer));
  }

  isSuspended(peer: Peer): boolean {
    return this.rightsBasis(peer).suspended !== null;
  }

  /**
   * Returns why a peer lacks this access on this node, with the command that grants it. Returns null if the peer has
   * the access.
   */
  accessRefusal(peer: Peer, access: Access): string | null {
    const member = this.#node.mesh?.member(peer.text);
    if (member === undefined) return `${this.#node.nameOf(peer.text)} is not a member of this mesh`;
    const basis = this.rightsBasis(peer);
    if (hasAccess(rightsFrom(basis), access, member.voter && peer.restriction === null)) return null;
    return `${member.name} may not ${access === 'read' ? 'query' : 'start work on'} other members: ${remedyFor(basis, member)}`;
  }

  /** Returns the largest frame payload, in bytes, that a peer may send. */
  payloadBytesMaxOf(peer: Peer): number {
    return this.rightsOf(peer).fullSpeed ? PAYLOAD_BYTES_MAX_MEMBER : payloadBytesMaxAt(this.levelOf(peer));
  }

  applyLevel(peer: Peer): void {
    const { session } = peer;
    if (session === null) return;
    // The advertised frame size stays valid for the life of the link, because the peer is not notified when its trust
    // falls.
    const context = this.#node.contexts.get(session.id);
    const told = context?.payloadBytesMaxAdvertised ?? 0;
    // A larger frame size can be advertised only in a handshake, so renew the link.
    if (context !== undefined && told < PAYLOAD_BYTES_MAX_MEMBER && this.rightsOf(peer).fullSpeed)
      context.renewWanted = true;
    session.setLevel(this.rateOf(peer), Math.max(told, this.payloadBytesMaxOf(peer)), this.#node.now.mono);
  }

  /**
   * Returns a peer's rate limit. Voters and learners keep a rate high enough for replication even when distrusted,
   * because the quorum that resolves their state may need them.
   */
  rateOf(peer: Peer): LevelRate {
    if (this.rightsOf(peer).fullSpeed || (this.#node.mesh?.log.isServer(peer.text) === true && !this.isSuspended(peer)))
      return FULL_SPEED;
    const level = this.levelOf(peer);
    const isNeeded = this.#node.mesh?.log.isServer(peer.text) === true && peer.trust.standing !== 'convicted';
    return this.#node.rates[isNeeded ? Math.max(level, 2) : level] ?? LOBBY_RATE;
  }

  levelChanged(peer: Peer): void {
    this.trustChanged.emit();
    this.applyLevel(peer);
    const context = peer.session === null ? undefined : this.#node.contexts.get(peer.session.id);
    if (context !== undefined && this.payloadBytesMaxOf(peer) !== context.payloadBytesMaxAdvertised)
      context.renewWanted = true;
    this.#node.event(
      'TRUST_LEVEL',
      'info',
      `${this.#node.nameOf(peer.text)} is at level T${peer.trust.level} now`,
      peer.text,
      null,
      {
        level: peer.trust.level,
        score: scoreNumber(peer.trust.score),
      },
    );
  }

  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const peer of this.#node.peers.values()) earliest = Math.min(earliest, peer.meter.wakeAt);
    return earliest;
  }

  tick(): void {
    for (const peer of this.#node.peers.values())
      if (this.#node.now.mono >= peer.meter.wakeAt && peer.advanceTrust(this.#node.now.mono)) this.levelChanged(peer);
  }
}

function levelOf(value: number): TrustLevel {
  return value <= 0 ? 0 : value === 1 ? 1 : value === 2 ? 2 : value === 3 ? 3 : 4;
}
