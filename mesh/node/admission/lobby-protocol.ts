/** The messages between a waiting applicant and its voter. Nothing about them is signed or stored. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { isNodeName, nodeNameOf } from '#mesh/admission/names.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import { encodeCapabilitiesAlone } from '#mesh/node/links/facts-codec.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import type { Connection } from '#mesh/node/state/connection.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import { encodeMessage } from '#mesh/wire/codec/messages.ts';
import type { LinkMessage } from '#mesh/wire/message.ts';
import type { Admissions } from './admissions.ts';
import type { Joining } from './joining.ts';

interface Dependencies {
  readonly members: MemberTracker;
  readonly links: Links;
  readonly joining: Joining;
  readonly admission: Admissions;
}

export class LobbyProtocol {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.lobbyOpened.on((context, identity) => this.#onLobbyOpen(context, identity));
    deps.links.lobbyMessage.on((context, identity, message) => this.#onLobbyMessage(context, identity, message));
  }

  #onLobbyOpen(context: Connection, peer: PeerIdentity): void {
    const { session } = context;
    if (context.lobby === 'guest') {
      session.send({
        kind: 'admit-req',
        name: this.#node.facts.name.slice(0, 63),
        role: 'member',
        capabilities: encodeCapabilitiesAlone(this.#node.facts.capabilities),
      });
      if (this.#deps.joining.joiner !== null) {
        this.#deps.joining.joiner.lobby = session.id;
        this.#deps.joining.joined(null);
      }
      return;
    }
    // The applicant was approved during its handshake, when the welcome could not be sent yet.
    const member = this.#node.mesh?.member(peer.text);
    if (member !== undefined) {
      this.#deps.admission.lobbySessions.set(peer.text, session);
      return this.#deps.admission.welcomeIfWaiting(member);
    }
    session.send({ kind: 'admit-status', state: 'waiting', remainingMs: ADMISSION_LIMITS.lobbyMsMax, reason: null });
    this.#node.incident(
      'ADMIT_REQUESTED',
      'notice',
      `a machine asks to join: ${fingerprintOf(peer.aid)} at ${addressText(session.remote)}; compare with its screen, then \`robonet approve ${fingerprintOf(peer.aid)}\``,
      context.source,
      peer.text,
    );
    this.#deps.admission.gossipRequests();
  }

  #onLobbyMessage(context: Connection, peer: PeerIdentity, message: LinkMessage): void {
    const { session } = context;
    if (message.kind === 'ping') {
      session.send({ kind: 'pong', id: message.id, challenge: message.challenge });
      return;
    }
    if (context.lobby === 'host' && message.kind === 'admit-req') {
      // The machine may have been admitted while this message was under way.
      if (this.#deps.admission.lobbySessions.get(peer.text) !== session) return;
      const name = isNodeName(message.name) ? message.name : nodeNameOf(message.name);
      const before = this.#deps.admission.lobby.entries.find((entry) => bytesEqual(entry.aid, peer.aid));
      const capabilities = message.capabilities.slice();
      this.#deps.admission.lobby.enter(
        {
          aid: peer.aid,
          name,
          role: 'member',
          address: addressText(session.remote),
          machine: context.machine,
          capabilities,
        },
        this.#node.now,
      );
      const isNews = before?.name !== name || (before.capabilities.length === 0 && capabilities.length > 0);
      if (isNews) this.#deps.admission.gossipRequests();
      return;
    }
    if (context.lobby !== 'guest') return;
    if (message.kind === 'welcome') {
      const refusal = this.#deps.joining.acceptWelcome(encodeMessage(message), peer);
      if (refusal !== undefined) {
        session.refuse(refusal);
        return;
      }
      // Reconnect as a member. The lobby link's history is discarded.
      const { remote } = session;
      session.close('RENEW');
      this.#node.touched.add(session);
      this.#deps.members.watch(peer.aid);
      this.#node.dials.addressOf(peer.text, remote, this.#node.now.mono);
      this.#node.dials.broken(peer.text, this.#node.now.mono);
    } else if (message.kind === 'admit-status' && (message.state === 'denied' || message.state === 'expired')) {
      const text =
        message.state === 'denied'
          ? `the request was denied: ${message.reason ?? 'no reason given'}`
          : 'the request expired';
      this.#node.event('APPROVAL_DENIED', 'warning', text, peer.text, context.source);
      this.#node.health.markRefused(text);
      this.#deps.joining.endJoin({ code: ERROR_CODE.joinDenied, text });
      session.close('SHUTDOWN');
      this.#node.touched.add(session);
    }
  }
}
