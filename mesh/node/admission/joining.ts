/** Joins a mesh: finds members, verifies the welcome, and reports failures. */
import { hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { FaultCode } from '#core/errors/fault.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { verifyGenesis } from '#mesh/admission/genesis.ts';
import { verifyMembership } from '#mesh/admission/welcome.ts';
import { EMPTY_LOG } from '#mesh/consensus/node/stored-log.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { type Address, addressText, isLocalAddress, isOnLink, parseAddress } from '#mesh/membership/address-policy.ts';
import type { DialTarget } from '#mesh/membership/dial-plan.ts';
import type { Connections } from '#mesh/node/links/connections.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { EntryPoints } from '#mesh/node/relay/entry-points.ts';
import type { Connection } from '#mesh/node/state/connection.ts';
import { decodeIntent, encodeIntent, Joiner, readIntent } from '#mesh/node/state/joiner.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import { LOBBY_RATE, type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import type { JoinOptions } from '#mesh/node/state/views.ts';
import type { Ending, PeerIdentity, PeerVerdict, Rejection } from '#mesh/session/host.ts';
import { decodeMessage, encodeMessage } from '#mesh/wire/codec/messages.ts';
import { payloadBytesMaxAt } from '#mesh/wire/limits.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import type { Accept } from '#mesh/wire/message.ts';
import { type RefusalCode, refusalText } from '#mesh/wire/refusal.ts';
import { lobbyLink } from './lobby-link.ts';

interface Dependencies {
  readonly links: Links;
  readonly connections: Connections;
  readonly replica: LogReplica;
  readonly entries: EntryPoints;
}

export class Joining {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #joiner: Joiner | null = null;
  /** Mesh tags discovered before any join began. */
  readonly #discoveredTags = new Map<string, { readonly address: Address; readonly at: Millis }>();
  #lobbyMesh: { readonly name: string; readonly member: string; readonly firstUse: boolean } | null = null;
  #awaitsLedger: { readonly command: number | null; readonly until: Millis } | null = null;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.handshakeFailed.on((context, ending, code) => {
      const { session, target } = context;
      if (context.lobby === 'guest' && this.#joiner !== null) this.#joiner.lobby = null;
      if (session.initiator && target !== null) this.#joinAttemptEnded(context, target, ending, code);
    });
    deps.connections.reached.on((address) => this.#queueAt(addressText(address)));
    deps.connections.dialFailed.on((target, refusal) => {
      if (target.kind === 'hint') node.dials.leaveQueue(target.key);
      this.#joinFailed(target, refusal, false);
    });
    deps.connections.hinted.on((address, meshTag) => this.#onHint(address, meshTag));
    deps.replica.idle.on(() => this.#maybeAnswerJoin());
    deps.links.peerBusy.on((address) => this.#onBusy(addressText(address)));
  }

  enterLobbyAsGuest(context: Connection, peer: PeerIdentity, accept: Accept, joiner: Joiner): PeerVerdict {
    const verdict = verifyGenesis(this.#node.crypto, accept.proof ?? new Uint8Array(0), accept.meshId ?? undefined);
    if (verdict.kind === 'bad') return rejection('HS_FAIL', verdict.why);
    const { meshName } = joiner.intent;
    if (meshName !== null && verdict.mesh.genesis.name !== meshName)
      return rejection('MESH_MISMATCH', `the mesh there is called "${verdict.mesh.genesis.name}", not "${meshName}"`);
    context.lobby = 'guest';
    this.#lobbyMesh = {
      name: verdict.mesh.genesis.name,
      member: fingerprintOf(peer.aid),
      firstUse: joiner.intent.expect === null,
    };
    const own: Accept = {
      kind: 'accept',
      meshId: null,
      level: 0,
      role: 'lobby',
      verdict: 'first-contact',
      resume: null,
      limits: { payloadBytesMax: payloadBytesMaxAt(0), ...LOBBY_RATE },
      proof: null,
    };
    return { kind: 'accept', accept: own, link: lobbyLink(this.#node, peer) };
  }

  /** Verifies a welcome: the expected mesh's genesis, and this node's membership record signed by a voter. */
  acceptWelcome(bytes: Uint8Array | null, peer: PeerIdentity): Rejection | undefined {
    const joiner = this.#joiner;
    const decoded = bytes === null ? undefined : decodeMessage(MESSAGE_TYPE.WELCOME, bytes);
    if (joiner === null || decoded === undefined || decoded.kind === 'refused' || decoded.message.kind !== 'welcome')
      return rejection('HS_FAIL', 'accepted without a proof of admission');
    const { message } = decoded;
    const { token, meshTag, meshName } = joiner.intent;
    const verdict = verifyMembership(this.#node.crypto, message.genesis, message.record, {
      self: this.#node.self.established,
      meshId: token?.meshId ?? null,
      meshTag,
      pins: token?.pins ?? [],
      host: peer.established,
      // Unless an invitation or a fingerprint identifies the host, the host is trusted on first use. It counts as a
      // voter only once the ledger confirms that it is one.
      hostVotes: true,
    });
    if (verdict.kind === 'refuse') return rejection(verdict.code, verdict.why);
    const { genesis } = verdict.mesh;
    if (meshName !== null && genesis.name !== meshName)
      return rejection('MESH_MISMATCH', `the mesh there is called "${genesis.name}", not "${meshName}"`);
    this.#deps.replica.becomeMember(verdict.mesh, verdict.recordBytes, { ...EMPTY_LOG, intact: true });
    this.#node.mesh?.addProvisionalHost(peer.aid, peer.established.head, Math.floor(this.#node.now.wall));
    this.#node.fx.persist({ kind: 'document', name: 'membership', record: encodeMessage({ ...message }) });
    this.#node.fx.persist({ kind: 'document', name: 'intent', record: null });
    this.#node.event(
      'JOINED',
      'notice',
      `joined the mesh "${genesis.name}" through ${fingerprintOf(peer.aid)}`,
      this.#node.self.text,
      null,
      {
        mesh: hex(verdict.mesh.id),
      },
    );
    // Reply when the ledger has arrived, so that the user sees this node in the member list.
    this.#awaitsLedger = { command: joiner.command, until: this.#node.now.mono + LIMITS.firstLedgerMsMax };
    this.#joiner = null;
    this.#lobbyMesh = null;
    return undefined;
  }

  #maybeAnswerJoin(): void {
    const waiting = this.#awaitsLedger;
    if (waiting === null) return;
    if (this.#node.mesh?.registry.members.has(this.#node.self.text) !== true && this.#node.now.mono < waiting.until)
      return;
    this.#awaitsLedger = null;
    // A member of a partial mesh dials only the members that it needs.
    if (this.#node.mesh?.isPartial === true) this.#node.dials.clearHints();
    else this.#node.dials.leaveQueue();
    if (waiting.command !== null) this.#node.fx.reply({ id: waiting.command, kind: 'done', value: null });
  }

  startJoin(command: number | null, options: JoinOptions): void {
    const understood = readIntent(this.#node.crypto, options);
    if (understood.kind === 'refused') {
      if (command !== null) this.#node.refuse(command, understood.refusal.code, understood.refusal.text);
      return;
    }
    const { intent } = understood;
    const { mono } = this.#node.now;
    if (this.#joiner !== null) this.endJoin({ code: ERROR_CODE.nodeStopped, text: 'replaced by a newer join request' });
    this.#node.health.clearRefusal();
    this.#joiner = new Joiner(intent, command, mono);
    this.#node.fx.persist({ kind: 'document', name: 'intent', record: encodeIntent(options) });
    // The connection of an earlier request would make the new one a duplicate.
    for (const { lobby, session } of [...this.#node.contexts.values()]) {
      if (lobby !== 'guest') continue;
      session.close('RENEW');
      this.#node.touched.add(session);
      if (intent.token === null && options.peers.length === 0) this.#node.dials.addHint(session.remote, mono);
    }
    const distant = new Map<string, Address>();
    for (const text of [...options.peers, ...(intent.token?.peers ?? [])]) {
      const address = parseAddress(text, this.#node.options.port);
      if (address === undefined) continue;
      if (options.peers.includes(text) || isLocalAddress(address.host)) this.#node.dials.addHint(address, mono);
      if (!isOnLink(address.host, this.#node.addresses)) distant.set(addressText(address), address);
    }
    this.#deps.entries.remember([...distant.values()]);
    for (const [tag, { address }] of this.#discoveredTags)
      if (this.#joiner.wants(/^[0-9a-f]{16}$/.test(tag) ? tag : null)) this.#node.dials.addHint(address, mono);
    if (this.#joiner.isAmbiguous) this.#joinAmbiguous();
  }

  #onBusy(where: string): void {
    this.#joiner?.onBusy(where, this.#node.now.mono);
    this.#queueAt(where);
  }

  /**
   * Slows the dials to other members while the host at `where` responds, if the invitation or the user named that
   * address. Any other host could stall the join on purpose.
   */
  #queueAt(where: string): void {
    if (this.#joiner !== null && this.#isNamed(this.#joiner, where))
      this.#node.dials.queueAt(where, this.#node.now.mono);
  }

  /**
   * Treats a handshake timeout at a named address as a busy signal, not a failure, while the mesh is growing. A voter
   * that admits many machines can be too busy to request a retry.
   */
  #onTimeout(joiner: Joiner, address: Address): void {
    const { dials, now } = this.#node;
    const where = addressText(address);
    if (!joiner.isMeshGrowing || !this.#isNamed(joiner, where)) return;
    joiner.onBusy(where, now.mono);
    dials.removeHint(where);
    dials.addHint(address, now.mono);
  }

  #isNamed({ intent }: Joiner, where: string): boolean {
    const named = [...intent.options.peers, ...(intent.token?.peers ?? [])];
    return named.some((text) => addressTextOf(text, this.#node.options.port) === where);
  }

  #joinAmbiguous(): void {
    const tags = [...(this.#joiner?.tags ?? [])].sort().join(', ');
    this.#node.dials.clearHints();
    this.endJoin({
      code: ERROR_CODE.severalMeshesFound,
      text: `found ${this.#joiner?.tags.size ?? 0} meshes (${tags})`,
    });
  }

  #joinerTick(): void {
    const joiner = this.#joiner;
    if (joiner === null || joiner.command === null || this.#node.now.mono < joiner.until) return;
    const { command } = joiner;
    joiner.command = null;
    const refusal = joiner.refusal ?? {
      code: ERROR_CODE.noMemberFound,
      text: `no member of the mesh answered within ${LIMITS.joinMsMax / 1_000} s`,
    };
    this.#node.refuse(command, refusal.code, `${refusal.text}; this node keeps trying to join`);
  }

  /** Records the most informative failure of a join attempt, and gives up if retrying cannot help. */
  #joinFailed(target: DialTarget, refusal: Refusal, final: boolean): void {
    const joiner = this.#joiner;
    if (joiner === null || target.kind !== 'hint') return;
    if (joiner.refusal === null || (refusal.code !== ERROR_CODE.noMemberFound && !joiner.isRefusalFinal))
      joiner.refusal = refusal;
    if (final) this.endJoin(refusal);
  }

  #joinAttemptEnded(context: Connection, target: DialTarget, ending: Ending, code: RefusalCode | null): void {
    const joiner = this.#joiner;
    if (joiner === null) return;
    const typed =
      target.kind === 'hint' &&
      joiner.intent.options.peers.some((text) => addressTextOf(text, this.#node.options.port) === target.key);
    const where = addressText(context.session.remote);
    if (code === 'HS_TIMEOUT') this.#onTimeout(joiner, context.session.remote);
    else this.#node.dials.leaveQueue(where);
    if (code === null)
      return this.#joinFailed(
        target,
        { code: ERROR_CODE.peerClosedConnection, text: `${where} closed the connection: ${ending.why}` },
        false,
      );
    const known = JOIN_REFUSALS[code] ?? { code: ERROR_CODE.peerClosedConnection, final: false };
    // A refusal before key exchange is unauthenticated. It counts only for an address that a waiting user typed, and never deletes stored state.
    const proven = ending.by === 'us' || ending.reject?.sealed === true || (typed && joiner.command !== null);
    const refusal = { code: known.code, final: known.final && proven };
    const why = ending.by === 'us' ? ending.why : refusalText(code);
    const code2 =
      code === 'IDENTITY_BAD' && ending.by === 'us' && joiner.intent.expect !== null
        ? ERROR_CODE.unexpectedFingerprint
        : refusal.code;
    // While a user waits, do not retry this address, and report the refusal when no other remains. An unattended join keeps retrying, so that a false refusal
    // on the LAN cannot end it.
    const person = joiner.command !== null;
    if (
      target.kind === 'hint' &&
      (code === 'MESH_MISMATCH' || code2 === ERROR_CODE.unexpectedFingerprint || (known.final && person))
    ) {
      this.#node.dials.removeHint(target.key);
      joiner.rejected.add(target.key);
      if (person && code !== 'MESH_MISMATCH' && !joiner.isRefusalFinal) {
        joiner.refusal = { code: code2, text: `${where}: ${why}` };
        joiner.isRefusalFinal = true;
      }
    }
    if (target.kind === 'hint' && code === 'QUORUM_UNREACHABLE') joiner.undecided.add(target.key);
    if (
      joiner.refusal !== null &&
      joiner.isRefusalFinal &&
      this.#node.dials.hints.every((key) => joiner.undecided.has(key))
    )
      return this.endJoin(joiner.refusal);
    this.#joinFailed(
      target,
      { code: code2, text: `${where}: ${why}` },
      refusal.final || (typed && (code === 'MESH_MISMATCH' || code2 === ERROR_CODE.unexpectedFingerprint)),
    );
  }

  /** Replies to the join command once this node is a member or waits in a lobby. */
  joined(value: null): void {
    const joiner = this.#joiner;
    if (joiner === null || joiner.command === null) return;
    const { command } = joiner;
    joiner.command = null;
    this.#node.fx.reply({ id: command, kind: 'done', value });
  }

  endJoin(refusal: Refusal): void {
    const joiner = this.#joiner;
    if (joiner === null) return;
    this.#joiner = null;
    this.#lobbyMesh = null;
    this.#node.dials.clearHints();
    this.#node.fx.persist({ kind: 'document', name: 'intent', record: null });
    if (joiner.command !== null) this.#node.refuse(joiner.command, refusal.code, refusal.text);
  }

  /** Resumes a join that a restart interrupted. */
  load(): void {
    const { documents } = this.#node.options;
    const intent = documents.intent === null || this.#node.mesh !== null ? undefined : decodeIntent(documents.intent);
    if (intent !== undefined) this.startJoin(null, intent);
  }

  #onHint(address: Address, meshTag: string | null): void {
    const { mono } = this.#node.now;
    if (this.#joiner?.wants(meshTag) === true) {
      if (this.#joiner.isAmbiguous) return this.#joinAmbiguous();
      if (this.#joiner.rejected.has(addressText(address))) return;
      this.#joiner.onSighted(addressText(address), mono);
      this.#node.dials.addHint(address, mono);
    } else if (meshTag !== null) this.#discoveredTags.set(meshTag, { address, at: mono });
    if (meshTag === null && this.#joiner === null)
      this.#discoveredTags.set(addressText(address), { address, at: mono });
    if (this.#discoveredTags.size > 512) this.#discoveredTags.clear();
  }

  get wakeAt(): Millis {
    return Math.min(this.#joiner?.command == null ? NEVER : this.#joiner.until, this.#awaitsLedger?.until ?? NEVER);
  }

  tick(): void {
    this.#joinerTick();
    this.#maybeAnswerJoin();
  }

  get joiner(): Joiner | null {
    return this.#joiner;
  }

  get lobbyMesh(): { readonly name: string; readonly member: string; readonly firstUse: boolean } | null {
    return this.#lobbyMesh;
  }
}

/** The error that the user sees for each refusal, and whether it ends the join. */
const JOIN_REFUSALS: Readonly<Partial<Record<RefusalCode, { readonly code: FaultCode; readonly final: boolean }>>> = {
  TOKEN_BAD: { code: ERROR_CODE.invitationNotAccepted, final: true },
  TOKEN_EXPIRED: { code: ERROR_CODE.invitationExpired, final: true },
  TOKEN_USED: { code: ERROR_CODE.invitationUsed, final: true },
  MESH_MISMATCH: { code: ERROR_CODE.differentMeshAnswered, final: false },
  APPROVAL_DENIED: { code: ERROR_CODE.joinDenied, final: true },
  LOBBY_FULL: { code: ERROR_CODE.tooManyJoinRequests, final: true },
  VERSION_FLOOR: { code: ERROR_CODE.protocolIncompatible, final: true },
  FRAME_VERSION: { code: ERROR_CODE.protocolIncompatible, final: true },
  NOT_PERMITTED: { code: ERROR_CODE.meshClosed, final: true },
  IDENTITY_BARRED: { code: ERROR_CODE.removedFromMesh, final: true },
  IDENTITY_CONTESTED: { code: ERROR_CODE.identityConflict, final: true },
  QUORUM_UNREACHABLE: { code: ERROR_CODE.noQuorum, final: false },
  IDENTITY_BAD: { code: ERROR_CODE.peerClosedConnection, final: false },
};

function addressTextOf(text: string, portDefault: number): string | undefined {
  const address = parseAddress(text, portDefault);
  return address === undefined ? undefined : addressText(address);
}
