/**
 * The way in, at a voter: judging applicants, invitations, a person's approval (protocol.md §2.14). Decides by the policy
 * of mesh/admission; what is decided takes effect when the ledger has it.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { MINUTE, NEVER } from '#core/time/time.ts';
import type { LedgerChange } from '#mesh/admission/entries.ts';
import type { LobbyEntry } from '#mesh/admission/lobby.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { INVITATION_RANDOM_BYTES, makeInvitation } from '#mesh/admission/invitation.ts';
import { decideClosing, decidePromotion, findSuspended, promotion } from '#mesh/admission/membership-changes.ts';
import { isNodeName, nodeNameOf } from '#mesh/admission/names.ts';
import { admission, decideAdmission } from '#mesh/admission/policy.ts';
import { type Member, predecessorOf } from '#mesh/admission/registry.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import { type Aid, aidText, type AidText, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { governedAs, orderOf } from '#mesh/ledger/governed.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import type { PeerIdentity, PeerVerdict } from '#mesh/session/host.ts';
import { decodeMessage } from '#mesh/wire/codec.ts';
import { payloadBytesMaxAt } from '#mesh/wire/limits.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import type { Accept, HandshakePayload } from '#mesh/wire/message.ts';
import { admissionGivenBy, admissionOf, verifiedMember } from '#mesh/admission/admission-kind.ts';
import { versionRefusal } from '#mesh/ledger/entry-versions.ts';
import type { Context } from '../context.ts';
import { LOBBY_RATE, type SwarmCore, turned } from '../core.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { MeshState } from '../mesh-state.ts';
import { invitationView, requestView } from '../request-views.ts';
import type { Command, Refusal } from '../step.ts';
import type { AdmissionRequest, InviteOptions } from '../views.ts';
import type { AdmissionDoor } from '../doors/admission.ts';

export class AdmissionDesk implements AdmissionDoor {
  readonly #core: SwarmCore;
  /** Second users of invitations that were reported; each once. */
  readonly #alarms = new Set<string>();

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  judgeApplicant(context: Context, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict {
    const mesh = this.#core.mesh;
    const { session } = context;
    if (mesh === null) return turned('MESH_MISMATCH', 'this node is in no mesh');
    if (!this.mayAdmit) return turned('QUORUM_UNREACHABLE', 'only a voter that knows the leader can admit');
    const tokenId = session.tokenId;
    const waiting = this.#core.lobby.entries.find((entry) => bytesEqual(entry.aid, peer.aid));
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
        lobby: this.#core.lobby,
        now: this.#core.now,
        // Who has been given a vote is not suspended any more (C-62).
        levelOf: (aid) => (mesh.ledger.voices.granted.has(aidText(aid)) ? 2 : this.#core.levelOf(this.#core.peerOf(aid))),
      },
    );
    switch (decision.kind) {
      case 'refuse': {
        const alarmKey = decision.alarm === null ? '' : `${hex(decision.alarm.tokenId)}/${peer.text}`;
        if (decision.alarm !== null && !this.#alarms.has(alarmKey)) {
          if (this.#alarms.size >= LIMITS.alarmsMax) this.#alarms.clear();
          this.#alarms.add(alarmKey);
          this.#core.event('TOKEN_REUSED', 'critical', decision.alarm.text, peer.text, session.source, {
            token: hex(decision.alarm.tokenId),
            first: aidText(decision.alarm.first),
            second: aidText(decision.alarm.second),
          });
          if (decision.alarm.suspend !== null) this.#core.rooms.decisions.commit(decision.alarm.suspend);
        }
        const turnedAway = turned(decision.code, decision.why);
        return decision.retryAfterMs === null ? turnedAway : { ...turnedAway, retryAfterMs: decision.retryAfterMs };
      }
      case 'admit': {
        const change = admission(
          this.#core.crypto,
          this.#core.self.signKey,
          mesh.registry,
          decision.draft,
          this.#core.self.aid,
          Math.floor(this.#core.now.wall),
        );
        return this.#admit(context, peer, payload, change);
      }
      case 'member':
        return this.#core.rooms.history.resume(context, peer, payload.resume, mesh.welcomeFor(peer.text), null);
      case 'lobby':
        return this.#enterLobbyAsHost(context, peer);
    }
  }

  /** The applicant waits in its handshake until the mesh has decided; where this node decides alone, that is at once. */
  #admit(context: Context, peer: PeerIdentity, payload: HandshakePayload, change: LedgerChange): PeerVerdict {
    const { session } = context;
    let verdict: PeerVerdict = { kind: 'wait' };
    let isLate = false;
    this.#core.rooms.decisions.commit(change, (failed) => {
      const { mesh } = this.#core;
      // To judge a connection that is gone would take the place of the one over which it has come since.
      if (session.state === 'closed') return;
      // Another voter may have been faster: it is in all the same.
      if (mesh?.registry.members.has(peer.text) !== true)
        verdict = turned(failed === undefined || failed.code === 'RN-MESH-030' ? 'NOT_PERMITTED' : 'QUORUM_UNREACHABLE', failed?.text ?? 'this node has left');
      else verdict = this.#core.rooms.history.resume(context, peer, payload.resume, mesh.welcomeFor(peer.text), null);
      if (!isLate) return;
      session.decide(verdict, this.#core.now.mono);
      this.#core.touched.add(session);
    });
    isLate = true;
    return verdict;
  }

  #enterLobbyAsHost(context: Context, peer: PeerIdentity): PeerVerdict {
    const mesh = this.#core.mesh;
    const { session } = context;
    if (mesh === null) return turned('MESH_MISMATCH', 'this node is in no mesh');
    const known = this.#core.lobby.entries.find((entry) => bytesEqual(entry.aid, peer.aid));
    const told = context.payload?.name ?? '';
    const sameMachine = known === undefined ? this.#core.lobby.entries.filter(({ machine }) => machine === context.machine).length : 0;
    if (sameMachine >= ADMISSION_LIMITS.lobbyPerMachineMax)
      return turned('LOBBY_FULL', `${sameMachine} identities of the machine ${context.machine} already wait`);
    const request = {
      aid: peer.aid,
      name: known?.name ?? (isNodeName(told) ? told : nodeNameOf(told)),
      role: 'member' as const,
      address: addressText(session.remote),
      machine: context.machine,
      capabilities: known?.capabilities ?? new Uint8Array(0),
    };
    const standing = this.#core.lobby.enter(request, this.#core.now);
    if (standing.kind === 'full') return { ...turned('LOBBY_FULL', 'too many machines already wait'), retryAfterMs: standing.retryAfterMs };
    context.lobby = 'host';
    // One connection per identity, here too: the newest counts, the one before may be dead without our knowing.
    const former = this.#core.lobbySessions.get(peer.text);
    this.#core.lobbySessions.set(peer.text, session);
    if (former !== undefined) {
      former.refuse(turned('DUP_CONN', 'it waits over a newer connection'));
      this.#core.touched.add(former);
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
    return { kind: 'accept', accept, link: this.#core.rooms.lobby.lobbyLink(peer) };
  }

  /** The machine that waits has become a member: tell it, if it is there. */
  welcomeIfWaiting(member: Member): void {
    const session = this.#core.lobbySessions.get(member.text);
    this.#core.lobby.remove(member.aid);
    this.#core.lobbySessions.delete(member.text);
    const bytes = this.#core.mesh?.welcomeFor(member.text) ?? null;
    this.#core.rooms.gossip.gossipRequests();
    if (session === undefined || bytes === null) return;
    const decoded = decodeMessage(MESSAGE_TYPE.WELCOME, bytes);
    if (decoded.kind === 'ok' && decoded.message.kind === 'welcome') session.send(decoded.message);
    this.#core.touched.add(session);
  }

  /** Nobody else lists who waits at a node without a vote, and that one can let nobody in: sent away, they ask at a voter. */
  maybeCloseLobby(): void {
    const { lobby, lobbySessions, mesh, remoteRequests, self } = this.#core;
    if (mesh === null) return;
    for (const host of remoteRequests.keys()) if (!mesh.isVoter(host)) remoteRequests.delete(host);
    if (mesh.log.isVoter(self.text) || lobby.entries.length === 0) return;
    for (const { aid } of [...lobby.entries]) lobby.remove(aid);
    for (const session of [...lobbySessions.values()]) {
      session.refuse(turned('QUORUM_UNREACHABLE', 'this node is no voter any more'));
      this.#core.touched.add(session);
    }
  }

  /** In an open mesh the best of the quarantined rises, at most one per hour (§2.14). */
  maybePromote(): void {
    const mesh = this.#core.mesh;
    this.#core.promoteAt = NEVER;
    if (mesh === null) return;
    this.#core.promoteAt = this.#core.now.mono + MINUTE;
    this.#core.rooms.secrets.dropExpired();
    if (!mesh.log.decides) return;
    if (mesh.registry.admission !== 'open') return;
    const candidates = [...mesh.registry.members.values()].flatMap((member) => {
      const peer = this.#core.peers.get(member.text);
      return member.role === 'quarantine' && peer !== undefined ? [{ aid: member.aid, score: peer.trust.score }] : [];
    });
    const decision = decidePromotion(mesh.registry, candidates, Math.floor(this.#core.now.wall));
    if (decision.kind === 'promote')
      this.#core.rooms.decisions.commit(
        promotion(this.#core.crypto, this.#core.self.signKey, mesh.registry, decision.member, this.#core.self.aid, Math.floor(this.#core.now.wall)),
      );
  }

  verify(id: number, who: string, by: Aid, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${who}"`);
    const value = { aid: member.text, name: member.name, fingerprint: member.fingerprint };
    if (admissionOf(member) === 'verified') return this.#core.fx.reply({ id, kind: 'done', value });
    const outcome = verifiedMember(mesh.registry, member, by);
    if (typeof outcome === 'string') return this.#core.refuse(id, 'RN-MESH-030', outcome);
    this.#core.rooms.decisions.decide(id, { kind: 'verify', aid: member.aid, by }, value);
  }

  invite(id: number, options: InviteOptions, by: Aid, mesh: MeshState): void {
    const tooOld = versionRefusal(mesh.version, 2, 'an unattended invitation');
    if (options.unattended === true && tooOld !== undefined) return this.#core.refuse(id, tooOld.code, tooOld.text);
    const unattended = tooOld === undefined && (options.unattended === true || admissionGivenBy(mesh.registry, by) === 'unattended');
    const [own, ...ownOthers] = this.#core.addresses;
    // Any voter answers: one address of each is better than all of this one.
    const voters = mesh.log.config.voters.flatMap((voter) => this.#core.dials.addressesOf(voter).slice(0, 1));
    const peers = [...(own === undefined ? [] : [own]), ...voters, ...ownOthers].map(addressText);
    const order = { role: options.role, uses: options.uses, expiresInMs: options.expiresInMs, label: options.label, hardware: null, peers, unattended };
    const outcome = makeInvitation(
      this.#core.crypto,
      mesh.registry,
      order,
      this.#core.self.aid,
      this.#core.now.wall,
      this.#core.entropy(INVITATION_RANDOM_BYTES),
    );
    if (outcome.kind === 'refuse') return this.#core.refuse(id, 'RN-MESH-028', outcome.why);
    const { psk, text, change } = outcome;
    const tokenId = hex(change.tokenId);
    // First, so that whoever decides next has it, too.
    this.#core.rooms.secrets.keep(tokenId, psk);
    const answer = (failed: Refusal | undefined, request: string | null): void => {
      if (failed !== undefined) return this.#core.refuse(id, failed.code, failed.text);
      // One that waits for approval is not in the ledger yet.
      const token = mesh.registry.tokens.get(tokenId) ?? { ...change, text: tokenId, madeAt: this.#core.now.wall, revokedAt: null, usedBy: [], unattended };
      this.#core.fx.reply({ id, kind: 'done', value: { token: text, ...invitationView(token, mesh, this.#core.now.wall), request } });
    };
    if (governedAs(change) === null) return this.#core.rooms.decisions.commit(change, (failed) => answer(failed, null));
    // Whoever asks for a voter signs for it.
    if (id < 0 && mesh.electorate.voters.length > 1)
      return this.#core.refuse(id, 'RN-MESH-030', `an invitation for a voter is made at a voter: run it at ${this.#core.nameOf(this.#core.self.text)}`);
    // A person at another node is none at this one (ADR 0020).
    this.#core.rooms.orders.wish(orderOf(change, 'token-voter'), '', { person: id >= 0, done: answer });
  }

  approve(id: number, typed: string, replaces: string | null, by: Aid, mesh: MeshState): void {
    const old = replaces === null ? null : mesh.find(replaces);
    if (old === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${replaces}"`);
    if (old !== null && mesh.electorate.voters.length > 1)
      return this.#core.refuse(
        id,
        'RN-MESH-027',
        `closing ${old.name} takes the approval of other voters: first \`robonet node close ${old.name} --replaced-by\` with the identity of the machine that waits`,
      );
    if (old !== null && id < 0)
      return this.#core.refuse(id, 'RN-MESH-027', `closing ${old.name} is decided at ${this.#core.nameOf(this.#core.self.text)}: approve the machine there`);
    const closable = old === null ? null : decideClosing(mesh.registry, old.aid, null, this.#core.self.aid);
    if (closable?.kind === 'refuse') return this.#core.refuse(id, 'RN-MESH-027', closable.why);
    const suspended = findSuspended(mesh.registry, typed);
    if (suspended !== undefined && old !== null)
      return this.#core.refuse(id, 'RN-MESH-027', `${suspended.name} is a member already; close the other one with \`robonet node close\``);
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
      return this.#core.rooms.decisions.decide(id, { kind: 'confirm', aid: suspended.aid, by: this.#core.self.aid }, request);
    }
    // The approver caps the new member's rights, which a version 1 ledger cannot record.
    const decision = this.#core.lobby.approve(typed, mesh.version >= 2 ? by : this.#core.self.aid, this.#core.now);
    if (decision.kind === 'incomplete') return this.#core.refuse(id, 'RN-MESH-026', decision.why);
    if (decision.kind === 'mismatch') {
      this.#core.event('APPROVAL_MISMATCH', 'warning', `somebody approved ${decision.fingerprint}, but no waiting machine has this fingerprint`, null, null, {
        fingerprint: decision.fingerprint,
        waiting: decision.waiting,
      });
      return this.#core.refuse(id, 'RN-MESH-018', decision.why);
    }
    const { entry } = decision;
    const established = this.#core.lobbySessions.get(aidText(entry.aid))?.peer?.established;
    if (old === null) return this.#letIn(id, entry, established);
    // First, so that the newcomer may have its name.
    this.#core.rooms.decisions.commit({ kind: 'close', aid: old.aid, successor: entry.aid, by: this.#core.self.aid }, (failed) => {
      if (failed !== undefined) return this.#core.refuse(id, failed.code, failed.text);
      this.#letIn(id, entry, established);
    });
  }

  #letIn(id: number, entry: LobbyEntry, established: Established | undefined): void {
    const { mesh } = this.#core;
    if (mesh === null) return;
    const view = requestView(entry);
    this.#core.event('ADMIT_APPROVED', 'notice', `${entry.name} (${entry.fingerprint}) was approved`, aidText(entry.aid), entry.address);
    // A machine that has gone meanwhile is admitted when it comes back: the lobby remembers the approval.
    if (established === undefined) return this.#core.fx.reply({ id, kind: 'done', value: view });
    const draft = {
      aid: entry.aid,
      establishment: established.head,
      // Who takes the place of an observer observes; a vote is earned anew.
      role: predecessorOf(mesh.registry, entry.aid)?.role === 'observer' ? ('observer' as const) : entry.role,
      name: entry.name,
      way: { kind: 'approval' as const, by: entry.approvedBy ?? this.#core.self.aid },
    };
    const change = admission(this.#core.crypto, this.#core.self.signKey, mesh.registry, draft, this.#core.self.aid, Math.floor(this.#core.now.wall));
    this.#core.rooms.decisions.commit(change, (failed) => {
      if (failed === undefined) return this.#core.fx.reply({ id, kind: 'done', value: view });
      this.#core.lobby.reopen(entry.aid);
      this.#core.refuse(id, failed.code, failed.text);
    });
  }

  deny(id: number, typed: string, reason: string): void {
    const decision = this.#core.lobby.deny(typed, reason, this.#core.now);
    if (decision.kind === 'incomplete') return this.#core.refuse(id, 'RN-MESH-026', decision.why);
    if (decision.kind === 'mismatch') return this.#core.refuse(id, 'RN-MESH-018', decision.why);
    const { entry } = decision;
    const text = aidText(entry.aid);
    this.#core.event('APPROVAL_DENIED', 'notice', `${entry.name} (${entry.fingerprint}) was denied: ${reason}`, text, entry.address);
    const session = this.#core.lobbySessions.get(text);
    this.#core.lobbySessions.delete(text);
    if (session !== undefined) {
      session.send({ kind: 'admit-status', state: 'denied', remainingMs: null, reason: reason.slice(0, 256) });
      session.flush(this.#core.now.mono);
      session.refuse(turned('APPROVAL_DENIED', reason));
      this.#core.touched.add(session);
    }
    this.#core.rooms.gossip.gossipRequests();
    this.#core.fx.reply({ id, kind: 'done', value: requestView(entry) });
  }

  get mayAdmit(): boolean {
    const { mesh, self } = this.#core;
    return mesh !== null && mesh.log.isVoter(self.text) && mesh.log.proposes;
  }

  waitingHere(): readonly AdmissionRequest[] {
    return this.#core.lobby.entries.filter((entry) => entry.approvedBy === null).map(requestView);
  }

  requests(): readonly AdmissionRequest[] {
    const known = new Map(this.waitingHere().map((request) => [request.aid, request]));
    for (const [voter, requests] of this.#core.remoteRequests)
      if (this.#core.mesh?.isVoter(voter) === true) for (const request of requests) if (!known.has(request.aid)) known.set(request.aid, request);
    return [...known.values()];
  }

  hostOf(command: Command): AidText | null {
    // Who asks for another voter signs for it, and every voter can keep the secret.
    if (command.kind === 'invite' && command.options.role === 'voter') return this.#core.mesh?.log.proposes === true ? this.#core.self.text : null;
    if (command.kind !== 'approve' && command.kind !== 'deny') return null;
    const wanted = parseFingerprint(command.fingerprint);
    const isMeant = ({ fingerprint }: AdmissionRequest): boolean => fingerprint === wanted;
    if (this.waitingHere().some(isMeant)) return this.#core.self.text;
    for (const [voter, requests] of this.#core.remoteRequests) if (this.#core.mesh?.isVoter(voter) === true && requests.some(isMeant)) return voter;
    return null;
  }
}
