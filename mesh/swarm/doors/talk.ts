/** What rooms may ask about what members and people say and see. Types only. */
import type { Shape } from '#core/msgpack/shape.ts';
import type { Millis } from '#core/time/time.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Address } from '#mesh/membership/address-policy.ts';
import type { Session } from '#mesh/session/session.ts';
import type { ReqInPlace, ResInPlace } from '#mesh/wire/codec/call.ts';
import type { Verb } from '#mesh/wire/verb.ts';
import type { Peer } from '../peer.ts';
import type { Command } from '../step.ts';
import type { NodeView, StatusView } from '../views.ts';

/** Calls. */
export interface CallDoor {
  /** Ask a peer something; answered by an effect of this number. */
  ask<Question>(id: number, who: string, verb: Verb<Question, unknown>, question: Question, timeoutMs: Millis): void;
  onCall(session: Session, peer: Peer, call: ReqInPlace, record: Uint8Array): void;
  onAnswer(peer: Peer, answer: ResInPlace, record: Uint8Array): void;
  /** What our handler says to an incoming call. */
  answer<Answer>(call: number, shape: Shape<Answer>, answer: Answer): void;
  refuse(call: number, code: string, text: string): void;
}

/** News. */
export interface GossipDoor {
  /** Own facts have changed: every linked member hears them. */
  gossipFacts(): void;
  /** A new link hears them, and where the others are. */
  tellFacts(session: Session): void;
  /** Nothing has changed: one member hears them again, however many there are (M-23). */
  repeatFacts(): void;
  /** In a partial mesh: ask for the facts of members without a link. */
  requestMissingFacts(): void;
  gossipRequests(): void;
  onGossip(peer: Peer, topic: number, body: Uint8Array, origin: Uint8Array): void;
  learnAddresses(about: AidText, addresses: readonly Address[]): void;
  /** The voter keeps the name that a machine's host has; one entry in the log per change, and not often. */
  maybeRename(aid: Aid, wanted: string): void;
}

/** Commands. */
export interface CommandDoor {
  /** `by` is the member that asks; this node where absent. */
  onCommand(id: number, command: Command, by?: Aid): void;
}

/** What is shown. */
export interface ViewDoor {
  /** Everything `robonet status` needs. */
  status(): StatusView;
  nodeView(peer: Peer): NodeView;
  /** A high-risk command by the beginning of its number. */
  request(typed: string): CommandView | undefined;
}
