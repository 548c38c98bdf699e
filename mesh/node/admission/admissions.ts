/** Admits applicants at a voter, by invitation or by a person's approval. An admission takes effect when it is committed. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { type Millis, MINUTE, NEVER } from '#core/time/time.ts';
import { admissionGivenBy, admissionOf, verifiedMember } from '#mesh/admission/admission-kind.ts';
import type { LedgerChange } from '#mesh/admission/entries.ts';
import { INVITATION_RANDOM_BYTES, makeInvitation } from '#mesh/admission/invitation.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { Lobby, type LobbyEntry } from '#mesh/admission/lobby.ts';
import { decideClosing, decidePromotion, findSuspended, promotion } from '#mesh/admission/membership-changes.ts';
import { isNodeName, nodeNameOf } from '#mesh/admission/names.ts';
import { admission, decideAdmission } from '#mesh/admission/policy.ts';
import { type Member, predecessorOf } from '#mesh/admission/registry.ts';
import type { StrangerGroup } from '#mesh/admission/stranger-watch.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import { type Aid, type AidText, aidText, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import { governedAs, orderOf } from '#mesh/ledger/governed.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import type { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import type { LinkHistory } from '#mesh/node/history/link-history.ts';
import type { Connections } from '#mesh/node/links/connections.ts';
import { decodeRequests, encodeRequests } from '#mesh/node/links/facts-codec.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { MembershipChanges } from '#mesh/node/log/membership-changes.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { Connection } from '#mesh/node/state/connection.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import { LOBBY_RATE, type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Command, Refusal } from '#mesh/node/state/step.ts';
import type { AdmissionRequest, InviteOptions } from '#mesh/node/state/views.ts';
import type { PeerIdentity, PeerVerdict } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import { decodeMessage } from '#mesh/wire/codec/messages.ts';
import { payloadBytesMaxAt } from '#mesh/wire/limits.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import { type Accept, GOSSIP_TOPIC, type HandshakePayload } from '#mesh/wire/message.ts';
import { pendingInvitationKey } from '#mesh/admission/remote.ts';
import type { InvitationSecrets } from './invitation-secrets.ts';
import { lobbyLink } from './lobby-link.ts';
import { invitationView, requestView } from './request-views.ts';

interface Dependencies {
  readonly access: PeerAccess;
  readonly links: Links;
  readonly gossip: GossipRouter;
  readonly connections: Connections;
  readonly replica: LogReplica;
  readonly membership: MembershipChanges;
  readonly proposals: Proposals;
  readonly history: LinkHistory;
  readonly requests: ApprovalRequests;
  readonly secrets: InvitationSecrets;
}

export class Admissions {
  readonly lobby = new Lobby();
  /** The connections of machines that wait for approval here. */
  readonly lobbySessions = new Map<AidText, Session>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /** The join requests that wait for approval at other voters, by voter. */
  readonly #remoteRequests = new Map<AidText, readonly AdmissionRequest[]>();
  #promoteAt: Millis = NEVER;
  /** Invitation reuses that have been reported, so that each is reported once. */
  readonly #alarms = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.ended.on((context) => {
      const { session } = context;
      if (context.lobby === 'host' && session.peer !== null && this.lobbySessions.get(session.peer.text) === session)
        this.lobbySessions.delete(session.peer.text);
    });
    deps.gossip.handleFirstHand(GOSSIP_TOPIC.MEMBERSHIP, (peer, body) => {
      if (this.#node.mesh?.isVoter(peer.text) === true) this.#remoteRequests.set(peer.text, decodeRequests(body) ?? []);
    });
    deps.gossip.announcing.on((session) => this.#sendRequests(session));
    deps.membership.admitted.on((member) => this.welcomeIfWaiting(member));
    deps.replica.joined.on(() => {
      this.#promoteAt = this.#node.now.mono + MINUTE;
    });
  }

  judgeApplicant(context: Connection, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict {
    const mesh = this.#node.mesh;
    const { session } = context;
    if (mesh === null) return rejection('MESH_MISMATCH', 'this node belongs to no mesh');
    if (!this.mayAdmit) return rejection('QUORUM_UNREACHABLE', 'only a voter connected to the leader can admit nodes');
    const tokenId = session.tokenId;
    if (tokenId !== null && mesh.store.get(pendingInvitationKey(hex(tokenId))) !== undefined)
      return rejection('NOT_PERMITTED', 'this invitation is for a remote device, and no admin has approved it yet');
    const waiting = this.lobby.entries.find((entry) => bytesEqual(entry.aid, peer.aid));
    const decision = decideAdmission(
      {
        established: peer.established,
        approach: session.mode === 1 && tokenId !== null ? { kind: 'token', tokenId } : { kind: 'request' },
        meshTag: null,
        name: waiting?.name ?? nodeNameOf(payload.name ?? ''),
        role: 'member',
        hardware: null,
      },
      {
        registry: mesh.registry,
        lobby: this.lobby,
        now: this.#node.now,
        // A member whose vote was approved counts as trust level 2, so that it cannot be suspended (C-62).
        levelOf: (aid) =>
          mesh.ledger.approvers.granted.has(aidText(aid)) ? 2 : this.#deps.access.levelOf(this.#node.peerOf(aid)),
      },
    );
    switch (decision.kind) {
      case 'refuse': {
        const alarmKey = decision.alarm === null ? '' : `${hex(decision.alarm.tokenId)}/${peer.text}`;
        if (decision.alarm !== null && !this.#alarms.has(alarmKey)) {
          if (this.#alarms.size >= LIMITS.alarmsMax) this.#alarms.clear();
          this.#alarms.add(alarmKey);
          this.#node.event('TOKEN_REUSED', 'critical', decision.alarm.text, peer.text, session.source, {
            token: hex(decision.alarm.tokenId),
            first: aidText(decision.alarm.first),
            second: aidText(decision.alarm.second),
          });
          if (decision.alarm.suspend !== null) this.#deps.proposals.commit(decision.alarm.suspend);
        }
        const turnedAway = rejection(decision.code, decision.why);
        return decision.retryAfterMs === null ? turnedAway : { ...turnedAway, retryAfterMs: decision.retryAfterMs };
      }
      case 'admit': {
        const change = admission(
          this.#node.crypto,
          this.#node.self.signKey,
          mesh.registry,
          decision.draft,
          this.#node.self.aid,
          Math.floor(this.#node.now.wall),
        );
        return this.#admit(context, peer, payload, change);
      }
      case 'member':
        return this.#deps.history.resume(context, peer, payload.resume, mesh.welcomeFor(peer.text), null);
      case 'lobby':
        return this.#enterLobbyAsHost(context, peer);
    }
  }

  /**
   * Commits an admission and returns the handshake verdict. The verdict is `wait` until the commit, which is immediate
   * with a sole voter.
   */
  #admit(context: Connection, peer: PeerIdentity, payload: HandshakePayload, change: LedgerChange): PeerVerdict {
    const { session } = context;
    let verdict: PeerVerdict = { kind: 'wait' };
    let isLate = false;
    this.#deps.proposals.commit(change, (failed) => {
      const { mesh } = this.#node;
      // A verdict for a closed connection would displace the applicant's newer one.
      if (session.state === 'closed') return;
      // Another voter may have admitted the applicant first, which also counts as success.
      if (mesh?.registry.members.has(peer.text) !== true)
        verdict = rejection(
          failed === undefined || failed.code === ERROR_CODE.nodeNotPermitted ? 'NOT_PERMITTED' : 'QUORUM_UNREACHABLE',
          failed?.text ?? 'this node has left',
        );
      else verdict = this.#deps.history.resume(context, peer, payload.resume, mesh.welcomeFor(peer.text), null);
      if (!isLate) return;
      session.decide(verdict, this.#node.now.mono);
      this.#node.touched.add(session);
    });
    isLate = true;
    return verdict;
  }

  #enterLobbyAsHost(context: Connection, peer: PeerIdentity): PeerVerdict {
    const mesh = this.#node.mesh;
    const { session } = context;
    if (mesh === null) return rejection('MESH_MISMATCH', 'this node belongs to no mesh');
    const known = this.lobby.entries.find((entry) => bytesEqual(entry.aid, peer.aid));
    const told = context.payload?.name ?? '';
    const sameMachine =
      known === undefined ? this.lobby.entries.filter(({ machine }) => machine === context.machine).length : 0;
    if (sameMachine >= ADMISSION_LIMITS.lobbyPerMachineMax)
      return rejection(
        'LOBBY_FULL',
        `${sameMachine} identities from the machine ${context.machine} are already waiting`,
      );
    const request = {
      aid: peer.aid,
      name: known?.name ?? (isNodeName(told) ? told : nodeNameOf(told)),
      role: 'member' as const,
      address: addressText(session.remote),
      machine: context.machine,
      capabilities: known?.capabilities ?? new Uint8Array(0),
    };
    this.lobby.enter(request, this.#node.now);
    context.lobby = 'host';
    // Keep only an identity's newest connection, because the earlier one may be dead.
    const former = this.lobbySessions.get(peer.text);
    this.lobbySessions.set(peer.text, session);
    if (former !== undefined) {
      former.refuse(rejection('DUP_CONN', 'it is waiting on a newer connection'));
      this.#node.touched.add(former);
    }
    const accept: Accept = {
      kind: 'accept',
      meshId: mesh.id,
      level: 0,
      role: 'lobby',
      verdict: 'first-contact',
      resume: null,
      limits: { payloadBytesMax: payloadBytesMaxAt(0), ...LOBBY_RATE },
      proof: mesh.mesh.bytes,
    };
    return { kind: 'accept', accept, link: lobbyLink(this.#node, peer) };
  }

  /** Sends the welcome to a newly admitted machine, if it is connected. */
  welcomeIfWaiting(member: Member): void {
    const session = this.lobbySessions.get(member.text);
    this.lobby.remove(member.aid);
    this.lobbySessions.delete(member.text);
    const bytes = this.#node.mesh?.welcomeFor(member.text) ?? null;
    this.gossipRequests();
    if (session === undefined || bytes === null) return;
    const decoded = decodeMessage(MESSAGE_TYPE.WELCOME, bytes);
    if (decoded.kind === 'ok' && decoded.message.kind === 'welcome') session.send(decoded.message);
    this.#node.touched.add(session);
  }

  /**
   * Disconnects the waiting machines if this node is no longer a voter, so that they apply to a voter. A non-voter can
   * neither admit nor advertise them.
   */
  #maybeCloseLobby(): void {
    const { mesh, self } = this.#node;
    const remoteRequests = this.#remoteRequests;
    const lobbySessions = this.lobbySessions;
    const lobby = this.lobby;
    if (mesh === null) return;
    for (const host of remoteRequests.keys()) if (!mesh.isVoter(host)) remoteRequests.delete(host);
    if (mesh.log.isVoter(self.text) || lobby.entries.length === 0) return;
    for (const { aid } of [...lobby.entries]) lobby.remove(aid);
    for (const session of [...lobbySessions.values()]) {
      session.refuse(rejection('QUORUM_UNREACHABLE', 'this node is no longer a voter'));
      this.#node.touched.add(session);
    }
  }

  /** In an open mesh, promotes the most trusted quarantined member, at most one per hour. */
  #maybePromote(): void {
    const mesh = this.#node.mesh;
    this.#promoteAt = NEVER;
    if (mesh === null) return;
    this.#promoteAt = this.#node.now.mono + MINUTE;
    this.#deps.secrets.dropExpired();
    if (!mesh.log.decides) return;
    if (mesh.registry.admission !== 'open') return;
    const candidates = [...mesh.registry.members.values()].flatMap((member) => {
      const peer = this.#node.peers.get(member.text);
      return member.role === 'quarantine' && peer !== undefined ? [{ aid: member.aid, score: peer.trust.score }] : [];
    });
    const decision = decidePromotion(mesh.registry, candidates, Math.floor(this.#node.now.wall));
    if (decision.kind === 'promote')
      this.#deps.proposals.commit(
        promotion(
          this.#node.crypto,
          this.#node.self.signKey,
          mesh.registry,
          decision.member,
          this.#node.self.aid,
          Math.floor(this.#node.now.wall),
        ),
      );
  }

  verify(id: number, who: string, by: Aid, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const value = { aid: member.text, name: member.name, fingerprint: member.fingerprint };
    if (admissionOf(member) === 'verified') return this.#node.fx.reply({ id, kind: 'done', value });
    const outcome = verifiedMember(mesh.registry, member, by);
    if (typeof outcome === 'string') return this.#node.refuse(id, ERROR_CODE.nodeNotPermitted, outcome);
    this.#deps.proposals.decide(id, { kind: 'verify', aid: member.aid, by }, value);
  }

  invite(id: number, options: InviteOptions, by: Aid, mesh: MeshState): void {
    const tooOld = versionRefusal(mesh.version, 2, 'an unattended invitation');
    if (options.unattended === true && tooOld !== undefined) return this.#node.refuse(id, tooOld.code, tooOld.text);
    const unattended =
      tooOld === undefined && (options.unattended === true || admissionGivenBy(mesh.registry, by) === 'unattended');
    const [own, ...ownOthers] = this.#node.addresses;
    // Any voter can admit, so list one address of each.
    const voters = mesh.log.config.voters.flatMap((voter) => this.#node.dials.addressesOf(voter).slice(0, 1));
    const { publicAddresses = [] } = this.#node.facts;
    const peers = [...(own === undefined ? [] : [own]), ...publicAddresses, ...voters, ...ownOthers].map(addressText);
    const order = {
      role: options.role,
      uses: options.uses,
      expiresInMs: options.expiresInMs,
      label: options.label,
      hardware: null,
      peers,
      unattended,
    };
    const outcome = makeInvitation(
      this.#node.crypto,
      mesh.registry,
      order,
      by,
      this.#node.now.wall,
      this.#node.entropy(INVITATION_RANDOM_BYTES),
    );
    if (outcome.kind === 'refuse') return this.#node.refuse(id, ERROR_CODE.optionOutOfRange, outcome.why);
    const { psk, text, change } = outcome;
    const tokenId = hex(change.tokenId);
    // Share the secret first, so that the next leader has it.
    this.#deps.secrets.keep(tokenId, psk);
    const answer = (failed: Refusal | undefined, request: string | null): void => {
      if (failed !== undefined) return this.#node.refuse(id, failed.code, failed.text);
      // An invitation that awaits approval is not in the ledger yet.
      const token = mesh.registry.tokens.get(tokenId) ?? {
        ...change,
        text: tokenId,
        madeAt: this.#node.now.wall,
        revokedAt: null,
        usedBy: [],
        unattended,
      };
      this.#node.fx.reply({
        id,
        kind: 'done',
        value: { token: text, ...invitationView(token, mesh, this.#node.now.wall), request },
      });
    };
    if (governedAs(change) === null) return this.#deps.proposals.commit(change, (failed) => answer(failed, null));
    // The requester must sign a voter invitation itself, so it cannot be forwarded.
    if (id < 0 && mesh.electorate.voters.length > 1)
      return this.#node.refuse(
        id,
        ERROR_CODE.nodeNotPermitted,
        `only a voter can invite a voter: run the command on ${this.#node.nameOf(this.#node.self.text)}`,
      );
    // A forwarded command does not count as a manual approval on this node (ADR 0020).
    this.#deps.requests.propose(orderOf(change, 'token-voter'), '', { person: id >= 0, done: answer });
  }

  approve(id: number, typed: string, replaces: string | null, by: Aid, mesh: MeshState): void {
    const old = replaces === null ? null : mesh.find(replaces);
    if (old === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${replaces}"`);
    if (old !== null && mesh.electorate.voters.length > 1)
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        `closing ${old.name} needs the approval of other voters: first run \`robonet node close ${old.name} --replaced-by\` with the identity of the waiting machine`,
      );
    if (old !== null && id < 0)
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        `closing ${old.name} must be done on ${this.#node.nameOf(this.#node.self.text)}: approve the machine there`,
      );
    const closable = old === null ? null : decideClosing(mesh.registry, old.aid, null, this.#node.self.aid);
    if (closable?.kind === 'refuse') return this.#node.refuse(id, ERROR_CODE.membershipChangeImpossible, closable.why);
    const suspended = findSuspended(mesh.registry, typed);
    if (suspended !== undefined && old !== null)
      return this.#node.refuse(
        id,
        ERROR_CODE.membershipChangeImpossible,
        `${suspended.name} is already a member; close the other one with \`robonet node close\``,
      );
    if (suspended !== undefined) {
      const request = {
        fingerprint: suspended.fingerprint,
        aid: suspended.text,
        name: suspended.name,
        address: '',
        since: suspended.suspended?.since ?? 0,
        expiresAt: 0,
        capabilities: null,
      };
      return this.#deps.proposals.decide(id, { kind: 'confirm', aid: suspended.aid, by: this.#node.self.aid }, request);
    }
    // The approver caps the new member's rights, which a version 1 ledger cannot record.
    const decision = this.lobby.approve(typed, mesh.version >= 2 ? by : this.#node.self.aid, this.#node.now);
    if (decision.kind === 'incomplete') return this.#node.refuse(id, ERROR_CODE.fingerprintIncomplete, decision.why);
    if (decision.kind === 'mismatch') {
      this.#node.event(
        'APPROVAL_MISMATCH',
        'warning',
        `${decision.fingerprint} was approved, but no waiting machine has this fingerprint`,
        null,
        null,
        {
          fingerprint: decision.fingerprint,
          waiting: decision.waiting,
        },
      );
      return this.#node.refuse(id, ERROR_CODE.noMachineWithFingerprint, decision.why);
    }
    const { entry } = decision;
    const established = this.lobbySessions.get(aidText(entry.aid))?.peer?.established;
    if (old === null) return this.#admitFromLobby(id, entry, established);
    // Close the old identity first, so that the new one can take its name.
    this.#deps.proposals.commit(
      { kind: 'close', aid: old.aid, successor: entry.aid, by: this.#node.self.aid },
      (failed) => {
        if (failed !== undefined) return this.#node.refuse(id, failed.code, failed.text);
        this.#admitFromLobby(id, entry, established);
      },
    );
  }

  #admitFromLobby(id: number, entry: LobbyEntry, established: Established | undefined): void {
    const { mesh } = this.#node;
    if (mesh === null) return;
    const view = requestView(entry);
    this.#node.event(
      'ADMIT_APPROVED',
      'notice',
      `${entry.name} (${entry.fingerprint}) was approved`,
      aidText(entry.aid),
      entry.address,
    );
    // The lobby remembers the approval, so a machine that has disconnected is admitted when it returns.
    if (established === undefined) return this.#node.fx.reply({ id, kind: 'done', value: view });
    const draft = {
      aid: entry.aid,
      establishment: established.head,
      // An observer's replacement is an observer. A vote is not inherited.
      role: predecessorOf(mesh.registry, entry.aid)?.role === 'observer' ? ('observer' as const) : entry.role,
      name: entry.name,
      way: { kind: 'approval' as const, by: entry.approvedBy ?? this.#node.self.aid },
    };
    const change = admission(
      this.#node.crypto,
      this.#node.self.signKey,
      mesh.registry,
      draft,
      this.#node.self.aid,
      Math.floor(this.#node.now.wall),
    );
    this.#deps.proposals.commit(change, (failed) => {
      if (failed === undefined) return this.#node.fx.reply({ id, kind: 'done', value: view });
      this.lobby.reopen(entry.aid);
      this.#node.refuse(id, failed.code, failed.text);
    });
  }

  deny(id: number, typed: string, reason: string): void {
    const decision = this.lobby.deny(typed, reason, this.#node.now);
    if (decision.kind === 'incomplete') return this.#node.refuse(id, ERROR_CODE.fingerprintIncomplete, decision.why);
    if (decision.kind === 'mismatch') return this.#node.refuse(id, ERROR_CODE.noMachineWithFingerprint, decision.why);
    const { entry } = decision;
    const text = aidText(entry.aid);
    this.#node.event(
      'APPROVAL_DENIED',
      'notice',
      `${entry.name} (${entry.fingerprint}) was denied: ${reason}`,
      text,
      entry.address,
    );
    const session = this.lobbySessions.get(text);
    this.lobbySessions.delete(text);
    if (session !== undefined) {
      session.send({ kind: 'admit-status', state: 'denied', remainingMs: null, reason: reason.slice(0, 256) });
      session.flush(this.#node.now.mono);
      session.refuse(rejection('APPROVAL_DENIED', reason));
      this.#node.touched.add(session);
    }
    this.gossipRequests();
    this.#node.fx.reply({ id, kind: 'done', value: requestView(entry) });
  }

  /** Whether this node accepts join requests: it is a voter that can propose entries. */
  get mayAdmit(): boolean {
    const { mesh, self } = this.#node;
    return mesh !== null && mesh.log.isVoter(self.text) && mesh.log.proposes;
  }

  /** Returns the join requests in this node's lobby that are not approved yet. */
  #waitingHere(): readonly AdmissionRequest[] {
    return this.lobby.entries.filter((entry) => entry.approvedBy === null).map(requestView);
  }

  requests(): readonly AdmissionRequest[] {
    const known = new Map(this.#waitingHere().map((request) => [request.aid, request]));
    for (const [voter, requests] of this.#remoteRequests)
      if (this.#node.mesh?.isVoter(voter) === true)
        for (const request of requests) if (!known.has(request.aid)) known.set(request.aid, request);
    return [...known.values()];
  }

  /**
   * Returns the voter that must run the command, usually the voter at which the applicant waits. Returns null if the
   * leader runs the command.
   */
  hostOf(command: Command): AidText | null {
    // The requester signs a voter invitation itself, and any voter can store the secret.
    if (command.kind === 'invite' && command.options.role === 'voter')
      return this.#node.mesh?.log.proposes === true ? this.#node.self.text : null;
    if (command.kind !== 'approve' && command.kind !== 'deny') return null;
    const wanted = parseFingerprint(command.fingerprint);
    const isMeant = ({ fingerprint }: AdmissionRequest): boolean => fingerprint === wanted;
    if (this.#waitingHere().some(isMeant)) return this.#node.self.text;
    for (const [voter, requests] of this.#remoteRequests)
      if (this.#node.mesh?.isVoter(voter) === true && requests.some(isMeant)) return voter;
    return null;
  }

  /** Sends the list of machines that wait in this node's lobby to all connected peers. */
  gossipRequests(): void {
    for (const { session } of this.#node.peers.values()) if (session !== null) this.#sendRequests(session);
  }

  #sendRequests(session: Session): void {
    if (this.#node.mesh?.isVoter(this.#node.self.text) === true)
      this.#deps.gossip.send(session, GOSSIP_TOPIC.MEMBERSHIP, encodeRequests(this.#waitingHere()));
  }

  /** Raises a single alert for all join attempts that one machine made under many unknown identities (A11). */
  #onStrangers(group: StrangerGroup): void {
    const { mac, addresses, identities, turnedAway, firstAt, lastAt } = group;
    const from = mac === null ? `the address ${addresses.join(', ')}` : `one machine (${mac}; ${addresses.join(', ')})`;
    this.#node.event(
      'SYBIL_SUSPECTED',
      'critical',
      `${identities} unknown identities asked to join from ${from}; ${turnedAway} attempts were refused. None was admitted. Approve only a fingerprint that you have read on the machine itself`,
      null,
      addresses[0] ?? null,
      {
        mac,
        identities,
        turnedAway,
        firstAt: Math.floor(firstAt),
        lastAt: Math.floor(lastAt),
        addresses: addresses.join(' '),
      },
    );
  }

  get wakeAt(): Millis {
    const lobbyAt = this.lobby.entries.length === 0 ? NEVER : Math.min(this.lobby.wakeAt, this.#node.now.mono + MINUTE);
    return Math.min(lobbyAt, this.#promoteAt, this.#deps.connections.strangers.wakeAt);
  }

  tick(): void {
    for (const context of this.#node.contexts.values())
      if (context.lobby === 'host' && context.session.peer !== null)
        this.lobby.renew(context.session.peer.aid, this.#node.now);
    this.#maybeCloseLobby();
    for (const entry of this.lobby.expire(this.#node.now)) {
      this.#node.event(
        'ADMIT_EXPIRED',
        'notice',
        `${entry.name} (${entry.fingerprint}) is no longer waiting`,
        aidText(entry.aid),
        entry.address,
      );
      this.gossipRequests();
    }
    for (const group of this.#deps.connections.strangers.tick(this.#node.now)) this.#onStrangers(group);
    if (this.#node.now.mono >= this.#promoteAt) this.#maybePromote();
  }
}
