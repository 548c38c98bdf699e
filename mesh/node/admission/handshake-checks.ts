/** Decides whether a handshake may continue, and supplies what this node presents in it. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { verifyMembershipRecord, type VoterKeys } from '#mesh/admission/membership-record.ts';
import { judgeTokenNumber } from '#mesh/admission/policy.ts';
import { judgePresentedRecord } from '#mesh/admission/presented-record.ts';
import { removalWords, voterKeysOf } from '#mesh/admission/registry.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import { type Aid, aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { addressText, isPublic, isRelayed } from '#mesh/membership/address-policy.ts';
import type { ConflictResolutions } from '#mesh/node/history/conflict-resolutions.ts';
import type { EvidenceRegistry } from '#mesh/node/history/evidence-registry.ts';
import type { KeyRotations } from '#mesh/node/history/key-rotations.ts';
import type { LinkHistory } from '#mesh/node/history/link-history.ts';
import type { Statements } from '#mesh/node/history/statements.ts';
import type { Connections } from '#mesh/node/links/connections.ts';
import type { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import type { Rpc } from '#mesh/node/links/rpc.ts';
import type { JoinForwarder } from '#mesh/node/relay/join-forwarder.ts';
import type { Connection } from '#mesh/node/state/connection.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import { HandshakeMemory } from '#mesh/session/handshake-memory.ts';
import type { HelloVerdict, PeerIdentity, PeerVerdict, Rejection } from '#mesh/session/host.ts';
import { SEEN_THROUGH_RELAY } from '#mesh/session/opening.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Accept, HandshakePayload, Hello, HelloMode, ResumeBlock } from '#mesh/wire/message.ts';
import { disconnectReason } from '#mesh/node/links/peer-monitor.ts';
import type { Admissions } from './admissions.ts';
import type { InvitationSecrets } from './invitation-secrets.ts';
import type { Joining } from './joining.ts';

const ZERO_TAG = new Uint8Array(8);

/** Two connections between the same nodes that open within this time count as a simultaneous dial. */
const SIMULTANEOUS_MS: Millis = 5_000;

const OVERTAKEN = rejection('DUP_CONN', 'this node has become a member meanwhile');

interface Dependencies {
  readonly members: MemberTracker;
  readonly connections: Connections;
  readonly rpc: Rpc;
  readonly joins: JoinForwarder;
  readonly evidence: EvidenceRegistry;
  readonly statements: Statements;
  readonly rotations: KeyRotations;
  readonly resolutions: ConflictResolutions;
  readonly history: LinkHistory;
  readonly secrets: InvitationSecrets;
  readonly joining: Joining;
  readonly admission: Admissions;
}

export class HandshakeChecks {
  readonly memory = new HandshakeMemory();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  helloTag(mode: HelloMode): Uint8Array {
    if (this.#node.mesh !== null) return this.#node.mesh.tag;
    return mode === 0 ? ZERO_TAG : (this.#deps.joining.joiner?.helloTag ?? ZERO_TAG);
  }

  ledgerPosition(): { readonly term: number; readonly commit: number } {
    const log = this.#node.mesh?.log;
    if (log === undefined) return { term: 0, commit: 0 };
    // The stored commit index lags until the next entry. Entries that this node signed for and still holds count as committed.
    const signedFor =
      log.storedIndex > log.commitIndex ? Math.min(log.storedIndex, this.#deps.statements.ledgerExpected()) : 0;
    return { term: log.term, commit: Math.max(log.commitIndex, signedFor) };
  }

  hostName(): string {
    return this.#node.facts.name;
  }

  membershipRecord(): Uint8Array | null {
    return this.#node.mesh?.ownRecord ?? null;
  }

  establishedOf(aid: Aid): Established | undefined {
    for (const peer of this.#node.peers.values()) if (bytesEqual(peer.aid, aid)) return peer.established ?? undefined;
    return undefined;
  }

  establishedByHead(head: Uint8Array): Established | undefined {
    for (const peer of this.#node.peers.values())
      if (peer.established !== null && bytesEqual(peer.established.head, head)) return peer.established;
    return undefined;
  }

  maySpendHandshake(session: Session): boolean {
    if (
      session.mode === 1 &&
      session.peer === null &&
      this.#admissionsUnderWay >= ADMISSION_LIMITS.concurrentAdmissionsMax
    )
      return false;
    const isMember = (session.isCarried && session.mode === 0) || this.#node.isKnownHost(session.remote.host);
    return this.#node.gate.spend(isMember, this.#node.now.mono);
  }

  get #admissionsUnderWay(): number {
    return [...this.#node.contexts.values()].filter(
      ({ session }) => session.mode === 1 && session.state === 'opening' && session.peer !== null,
    ).length;
  }

  /** Rejects a repeated per-handshake random value, which indicates a replay or a reflection. */
  recognize(session: Session, once: Uint8Array): Rejection | undefined {
    const known = this.memory.recognize(once);
    if (known === undefined) return undefined;
    const where = addressText(session.remote);
    if (known.kind === 'reflected') {
      this.#node.incident(
        'HANDSHAKE_REFLECTED',
        'warning',
        `${where} reflected this node's own handshake; it was refused`,
        session.source,
        null,
      );
      return rejection('HS_FAIL', 'our own handshake came back to us');
    }
    const { at, source } = known.first;
    const text = `refused a replayed handshake from ${where}; it was first made with ${source} ${Math.round((this.#node.now.wall - at) / 1_000)} s ago`;
    this.#node.incident('HANDSHAKE_REPLAYED', 'warning', text, session.source, null, {
      firstAt: Math.floor(at),
      firstSource: source,
    });
    return rejection('HS_FAIL', 'a recorded handshake is replayed');
  }

  /**
   * Returns the reason to refuse a connection that passes through an unannounced relay, or null. Without NAT on the
   * link, the peer must see this node at this node's own address (W-27).
   */
  #noteRelay(context: Connection, peer: PeerIdentity, payload: HandshakePayload): string | null {
    const { session, local, route } = context;
    const { seenAt } = payload;
    const isAnnounced = seenAt === SEEN_THROUGH_RELAY;
    if (isAnnounced && session.initiator && session.mode === 1) context.route = { kind: 'forwarded' };
    else if (isAnnounced !== (route?.kind === 'relayed')) {
      const why = `only one end of the connection with ${this.#node.nameOf(peer.text)} knows that it is relayed`;
      this.#node.incident('RELAY_SUSPECTED', 'warning', `${why}; it was refused`, session.source, peer.text);
      return why;
    }
    if (local === null || seenAt === undefined || isRelayed(seenAt, local.host) !== true) return null;
    // A router may give a forwarded connection its own LAN address, and two sites may number their LANs alike.
    if (session.initiator && isPublic(session.remote.host, [local])) return null;
    const who = this.#node.nameOf(peer.text);
    const why = session.initiator
      ? `${who} answered at ${session.remote.host}, but saw the connection come from ${seenAt} instead of this node (${local.host}): something is relaying the handshake`
      : `${who} dialled ${seenAt} instead of this node (${local.host}), and arrives from ${session.remote.host}: something is relaying the handshake`;
    this.#node.incident('RELAY_SUSPECTED', 'warning', `${why}; the connection was refused`, session.source, peer.text, {
      seenAt,
      local: local.host,
    });
    return why;
  }

  onHello(session: Session, hello: Hello): HelloVerdict {
    const mesh = this.#node.mesh;
    // A node without a mesh answers with a zero tag, so that a scan can identify it.
    if (mesh === null) return { kind: 'go', psk: null, answerTag: ZERO_TAG };
    const meshTag = mesh.tag;
    const { route } = this.#node.contextOf(session);
    if (route !== undefined && hello.mode !== (route.kind === 'relayed' ? 0 : 1))
      return rejection('NOT_PERMITTED', 'a relay serves only members and invited machines');
    const anyMesh = hello.mode === 2 && bytesEqual(hello.meshTag, ZERO_TAG);
    const asksFromInternet = hello.mode === 2 && isPublic(session.remote.host, this.#node.addresses);
    if (asksFromInternet && (anyMesh || mesh.registry.admission === 'open'))
      return rejection('NOT_PERMITTED', 'a machine on the internet needs an invitation');
    if (!anyMesh && !bytesEqual(hello.meshTag, meshTag))
      return rejection('MESH_MISMATCH', `it asks for mesh ${hex(hello.meshTag)}, this is ${hex(meshTag)}`);
    const outdated = this.#checkVersion(session);
    if (outdated !== undefined) return outdated;
    if (hello.mode !== 1) return { kind: 'go', psk: null, answerTag: meshTag };
    if (!this.#deps.admission.mayAdmit)
      return (
        this.#deps.joins.verdictFor(session) ??
        rejection('QUORUM_UNREACHABLE', 'only a voter connected to the leader can accept an invitation')
      );
    const judged = judgeTokenNumber(mesh.registry, hello.tokenId ?? new Uint8Array(8), this.#node.now.wall);
    if (judged.kind === 'refuse') return rejection(judged.code, judged.why);
    const psk = this.#deps.secrets.of(judged.token.text);
    // Another voter may have the secret, so the applicant keeps trying.
    if (psk === undefined)
      return rejection('QUORUM_UNREACHABLE', 'this voter does not have the secret of that invitation');
    return { kind: 'go', psk, answerTag: meshTag };
  }

  onHelloAnswer(session: Session, hello: Hello): Rejection | undefined {
    const expected = this.#node.mesh?.tag;
    if (this.#isObsolete(session)) return OVERTAKEN;
    if (expected !== undefined)
      return bytesEqual(hello.meshTag, expected)
        ? this.#checkVersion(session)
        : rejection('MESH_MISMATCH', `mesh ${hex(hello.meshTag)} answers, ${hex(expected)} was expected`);
    if (this.#deps.joining.joiner === null) return rejection('MESH_MISMATCH', 'this node no longer looks for a mesh');
    return this.#deps.joining.joiner.acceptsTag(hello.meshTag)
      ? undefined
      : rejection('MESH_MISMATCH', tagText(hello.meshTag));
  }

  /**
   * Returns a rejection if the peer's agent is too old for the mesh version. An outdated agent may not join. An
   * outdated member may connect to fetch an update, except at version 1, which skips the log entries that it cannot
   * read.
   */
  #checkVersion({ peerVersion, mode }: Session): Rejection | undefined {
    const version = this.#node.mesh?.version ?? 1;
    if (peerVersion >= version || (mode === 0 && peerVersion > 1)) return undefined;
    return rejection(
      'VERSION_FLOOR',
      `its agent supports mesh version ${peerVersion}, and this mesh is at version ${version}: upgrade the agent there`,
    );
  }

  /** Whether this join connection is obsolete because another one has completed the join. */
  #isObsolete(session: Session): boolean {
    return session.mode !== 0 && this.#node.mesh !== null;
  }

  /** Whether this node has sent its identity to a voter in a handshake and awaits the voter's decision. */
  #isApplying(): boolean {
    return [...this.#node.contexts.values()].some(
      ({ session, ourBlock }) => session.initiator && session.state === 'opening' && ourBlock !== null,
    );
  }

  onResponder(
    session: Session,
    peer: PeerIdentity,
    payload: HandshakePayload,
  ): { readonly kind: 'go'; readonly resume: ResumeBlock | null } | Rejection {
    const context = this.#node.contextOf(session);
    if (this.#isObsolete(session)) return OVERTAKEN;
    context.payload = payload;
    // Refuse only after the peer has received this side's payload, so that both ends can report it.
    context.relayed = this.#noteRelay(context, peer, payload);
    if (this.#node.mesh === null) {
      const expect = this.#deps.joining.joiner?.intent.expect ?? null;
      const pins = this.#deps.joining.joiner?.intent.token?.pins ?? [];
      if (expect !== null && fingerprintOf(peer.aid) !== expect)
        return rejection(
          'IDENTITY_BAD',
          `the member there has the fingerprint ${fingerprintOf(peer.aid)}, not ${expect}`,
        );
      if (pins.length > 0 && !pins.some((pin) => bytesEqual(pin, peer.aid)))
        return rejection('IDENTITY_BAD', 'the member there is not among those the invitation names');
      const duplicate = this.#checkDuplicate(session, peer);
      if (duplicate !== undefined) return duplicate;
      // Only a holder of the invitation's secret gets this far, so a stranger cannot block other attempts.
      if (session.mode === 1 && this.#isApplying())
        return rejection('DUP_CONN', 'another voter is deciding about this node');
      // The shared history is empty unless the nodes have met before.
      context.ourBlock = this.#deps.history.blockFor(this.#node.peers.get(peer.text));
      return { kind: 'go', resume: context.ourBlock };
    }
    const turnedAway = this.#checkMember(session, peer, payload) ?? this.#checkTarget(context, peer);
    if (turnedAway !== undefined) return turnedAway;
    this.#deps.rotations.onProved(session, peer);
    if (payload.settlement !== undefined) this.#deps.resolutions.onOwnResolution(peer, payload.settlement);
    const duplicate = this.#replaceRelayed(context, peer) ?? this.#checkDuplicate(session, peer);
    if (duplicate !== undefined) return duplicate;
    context.ourBlock = this.#deps.history.blockFor(this.#node.peerOf(peer.aid));
    return { kind: 'go', resume: context.ourBlock };
  }

  onInitiator(session: Session, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict {
    const context = this.#node.contextOf(session);
    context.payload = payload;
    const mesh = this.#node.mesh;
    if (mesh === null) return rejection('MESH_MISMATCH', 'this node belongs to no mesh');
    const relayed = this.#noteRelay(context, peer, payload);
    if (relayed !== null) return rejection('HS_FAIL', relayed);
    const removal = mesh.removal(peer.text);
    if (removal?.bar != null)
      this.#node.incident(
        'BARRED_SEEN',
        'critical',
        `refused ${removal.name}, which is banned, at ${session.remote.host}: the machine is on this network. Find it, or rotate the secrets that it had`,
        peer.text,
        peer.text,
      );
    if (removal !== undefined)
      return rejection('IDENTITY_BARRED', `${removal.name} (${removal.fingerprint}) ${removalWords(removal)}`);
    const known = mesh.member(peer.text);
    if (peer.boot.why === 'drill' && session.mode !== 0) return rejection('NOT_PERMITTED', 'a drill cannot join');
    if (known === undefined && session.mode !== 0) {
      const verdict = this.#deps.admission.judgeApplicant(context, peer, payload);
      this.#recordUnknown(context, peer, verdict);
      return verdict;
    }
    const turnedAway = this.#checkMember(session, peer, payload) ?? this.#checkTarget(context, peer);
    if (turnedAway !== undefined) return turnedAway;
    this.#deps.rotations.onProved(session, peer);
    if (payload.settlement !== undefined) this.#deps.resolutions.onOwnResolution(peer, payload.settlement);
    const duplicate = this.#checkDuplicate(session, peer);
    if (duplicate !== undefined) return duplicate;
    return this.#deps.history.resume(
      context,
      peer,
      payload.resume,
      session.mode === 0 ? null : mesh.welcomeFor(peer.text),
      null,
    );
  }

  /**
   * Counts the connection of an unknown identity towards Sybil detection, unless the identity was just admitted by
   * invitation or by an open mesh.
   */
  #recordUnknown(context: Connection, peer: PeerIdentity, verdict: PeerVerdict): void {
    if (this.#node.mesh?.member(peer.text) !== undefined) return;
    const machine = { key: context.machine, mac: context.mac, address: context.session.remote.host };
    this.#deps.connections.strangers.identity(machine, peer.text, this.#node.now);
    if (verdict.kind === 'refuse') this.#deps.connections.strangers.turnedAway(machine, this.#node.now);
  }

  onAccepted(session: Session, peer: PeerIdentity, accept: Accept): PeerVerdict {
    const context = this.#node.contextOf(session);
    if (context.relayed !== null) return rejection('HS_FAIL', context.relayed);
    if (this.#isObsolete(session)) return OVERTAKEN;
    if (this.#node.mesh === null) {
      const joiner = this.#deps.joining.joiner;
      if (joiner === null) return rejection('MESH_MISMATCH', 'this node no longer looks for a mesh');
      if (joiner.mode === 2 && accept.role === 'lobby')
        return this.#deps.joining.enterLobbyAsGuest(context, peer, accept, joiner);
      const refusal = this.#deps.joining.acceptWelcome(accept.proof, peer);
      if (refusal !== undefined) return refusal;
    }
    return this.#deps.history.resume(context, peer, accept.resume, null, null);
  }

  #checkMember(session: Session, peer: PeerIdentity, payload: HandshakePayload): Rejection | undefined {
    const mesh = this.#node.mesh;
    if (mesh === null) return rejection('MESH_MISMATCH', 'this node belongs to no mesh');
    const voterKeys = this.#voterKeys(mesh);
    // The local log may not have the peer's admission yet, so accept a membership record signed by a voter.
    const standing = this.#node.peers.get(peer.text);
    if (standing?.trust.standing === 'convicted')
      return {
        ...rejection('EQUIVOCATION', `${this.#node.nameOf(peer.text)} is banned for signing conflicting statements`),
        evidence: this.#deps.evidence.shown(peer.text),
      };
    if (standing?.restriction === 'disconnect')
      return rejection('RATE_LIMIT', disconnectReason(this.#node.nameOf(peer.text)));
    const pause = (standing?.pausedUntil ?? 0) - this.#node.now.mono;
    if (pause > 0)
      return {
        ...rejection(
          'RATE_LIMIT',
          `${this.#node.nameOf(peer.text)} broke the protocol and is blocked for another ${Math.ceil(pause / 1_000)} s`,
        ),
        retryAfterMs: pause,
      };
    const copy = this.#deps.resolutions.refusalFor(peer);
    if (copy !== undefined) return copy;
    const verdict = judgePresentedRecord(this.#node.crypto, mesh.registry, peer.established, payload.record, voterKeys);
    if (verdict.kind === 'refuse' && verdict.code === 'IDENTITY_STALE')
      this.#deps.rotations.onOldKey(session, peer.aid, verdict.why);
    if (
      verdict.kind === 'refuse' &&
      verdict.code === 'NOT_PERMITTED' &&
      !mesh.registry.members.has(this.#node.self.text)
    )
      return rejection(
        'QUORUM_UNREACHABLE',
        'this node has not received the log up to its own admission, so it cannot verify members yet',
      );
    if (verdict.kind === 'refuse') return rejection(verdict.code, verdict.why);
    if (verdict.by === 'ledger' || payload.record === null) return undefined;
    const record = verifyMembershipRecord(this.#node.crypto, payload.record, mesh.id, voterKeys);
    if (record.kind === 'valid') mesh.believe(record.record, payload.record.slice());
    this.#deps.members.watch(peer.aid);
    return undefined;
  }

  /**
   * Returns a lookup of each voter's signing keys: the keys in the ledger, and the newest key that the voter has
   * proven, because the local ledger may not have its rotation yet.
   */
  #voterKeys(mesh: MeshState): VoterKeys {
    const sealed = voterKeysOf(mesh.registry);
    return (voter) => {
      const keys = sealed(voter);
      const newest = this.#node.peers.get(aidText(voter))?.established?.signKey;
      return keys === undefined || newest === undefined ? keys : [...keys, newest];
    };
  }

  #checkTarget(context: Connection, peer: PeerIdentity): Rejection | undefined {
    const { target, route } = context;
    const dialled = target?.kind === 'member' ? target.id : undefined;
    const expected = route?.kind === 'relayed' ? route.member : dialled;
    if (expected === undefined || expected === peer.text) return undefined;
    return rejection(
      'IDENTITY_BAD',
      `${this.#node.nameOf(peer.text)} answers where ${this.#node.nameOf(expected)} was expected`,
    );
  }

  /**
   * Closes the relayed link to a peer that a direct dial has reached, before the shared history is compared. Returns a
   * rejection of the direct connection if a call is in progress on the relayed link.
   */
  #replaceRelayed(context: Connection, peer: PeerIdentity): Rejection | undefined {
    const known = this.#node.peers.get(peer.text);
    if (known?.session == null || known.via === null || context.route !== undefined) return undefined;
    const isSameProcess = known.session.peer !== null && bytesEqual(known.session.peer.boot.nonce, peer.boot.nonce);
    if (!isSameProcess || context.relayed !== null) return undefined;
    if (!this.#deps.rpc.table.isIdle(peer.text))
      return rejection('DUP_CONN', 'a call is under way on the relayed link');
    known.session.close('RENEW');
    return undefined;
  }

  /**
   * Allows one connection per peer. This node never continues a second outgoing one. After a simultaneous dial, the connection initiated by the lower identity
   * is kept. A peer that reconnects while an older connection is open is handled by the history rules instead (R0, R1, R4).
   */
  #checkDuplicate(session: Session, peer: PeerIdentity): Rejection | undefined {
    for (const { session: other } of [...this.#node.contexts.values()]) {
      if (other === session || other.state === 'closed' || other.peer?.text !== peer.text) continue;
      const sameProcess = bytesEqual(other.peer.boot.nonce, peer.boot.nonce);
      if (session.initiator && other.initiator)
        return rejection('DUP_CONN', 'this node is already connected to it, or about to be');
      if (other.initiator === session.initiator || !sameProcess) continue;
      // A direct dial's initiator has closed the relayed link, and its RENEW takes the longer path (RL-5).
      const replacesRelayed = other.isCarried && !session.isCarried;
      const isReconnection = replacesRelayed || this.#node.now.mono - other.openedAt >= SIMULTANEOUS_MS;
      if (other.state === 'open' && !session.initiator && isReconnection) continue;
      const keepOther = other.initiator === this.#node.self.text < peer.text;
      // Never withdraw an acceptance in flight: the peer might already have refused this connection for it, and both would be lost.
      const isAccepted =
        other.state === 'open' || (session.initiator && this.#node.peers.get(peer.text)?.judged === other);
      if (keepOther || isAccepted)
        return rejection('DUP_CONN', 'both ends dialled at once; the other connection is kept');
      other.refuse(rejection('DUP_CONN', 'both ends dialled at once; the other connection is kept'));
      this.#node.touched.add(other);
    }
    return undefined;
  }
}

function tagText(tag: Uint8Array): string {
  return tag.every((byte) => byte === 0)
    ? 'the node there belongs to no mesh'
    : `the node there belongs to mesh ${hex(tag)}`;
}
