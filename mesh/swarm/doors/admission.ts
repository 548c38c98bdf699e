/** What rooms may ask about the way into the mesh and out of it. Types only. */
import type { Member } from '#mesh/admission/registry.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { DialTarget } from '#mesh/membership/dial-plan.ts';
import type { Ending, PeerIdentity, PeerVerdict, Turned } from '#mesh/session/host.ts';
import type { LinkStart } from '#mesh/session/link.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Accept, HandshakePayload, LinkMessage } from '#mesh/wire/message.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import type { Context } from '../context.ts';
import type { Joiner } from '../joiner.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { Command, Refusal } from '../step.ts';
import type { AdmissionRequest, InviteOptions, JoinOptions } from '../views.ts';

/** The way in, at a voter. */
export interface AdmissionDoor {
  judgeApplicant(context: Context, peer: PeerIdentity, payload: HandshakePayload): PeerVerdict;
  /** The machine that waits has become a member: tell it, if it is there. */
  welcomeIfWaiting(member: Member): void;
  /** Nobody waits at a node that has lost its vote. */
  maybeCloseLobby(): void;
  /** In an open mesh the best of the quarantined rises, at most one per hour (§2.14). */
  maybePromote(): void;
  invite(id: number, options: InviteOptions, by: Aid, mesh: MeshState): void;
  verify(id: number, who: string, by: Aid, mesh: MeshState): void;
  approve(id: number, typed: string, replaces: string | null, by: Aid, mesh: MeshState): void;
  deny(id: number, typed: string, reason: string): void;
  /** Whether machines may ask here to be let in: at voters that can get something decided. */
  readonly mayAdmit: boolean;
  /** Machines that wait here, and with those at other voters. */
  waitingHere(): readonly AdmissionRequest[];
  requests(): readonly AdmissionRequest[];
  /** The voter at which the machine waits that a command is about; null where it is about none, or about one that waits nowhere. */
  hostOf(command: Command): AidText | null;
}

/** Keys of open invitations. */
export interface SecretDoor {
  load(): void;
  /** The key of an invitation, by its number. */
  of(id: string): Uint8Array | undefined;
  /** Keep it, and tell the other voters. */
  keep(id: string, psk: Uint8Array): void;
  forget(id: string): void;
  /** Those that came in this step go to the disk with it. */
  endStep(): void;
  onLinkOpen(peer: Peer, session: Session): void;
  onTold(peer: Peer, body: Uint8Array): void;
  /** Newcomers get them; who votes no more has none. */
  onVotersChanged(): void;
  /** Those of invitations that are over; once a minute. */
  dropExpired(): void;
}

/** The lobby. */
export interface LobbyDoor {
  /** A throw-away history: nothing is signed or remembered about strangers, and its heads meet no member's. */
  lobbyLink(peer: PeerIdentity): LinkStart;
  onLobbyOpen(context: Context, peer: PeerIdentity): void;
  onLobbyMessage(context: Context, peer: PeerIdentity, message: LinkMessage): void;
}

/** The way in, at the joiner. */
export interface JoiningDoor {
  enterLobbyAsGuest(context: Context, peer: PeerIdentity, accept: Accept, joiner: Joiner): PeerVerdict;
  /** Believe that we have been admitted: genesis of the mesh we were told, our own record, signed by a voter (§2.4). */
  believeWelcome(bytes: Uint8Array | null, peer: PeerIdentity): Turned | undefined;
  maybeAnswerJoin(): void;
  startJoin(command: number | null, options: JoinOptions): void;
  joinAmbiguous(): void;
  joinerTick(): void;
  /** Some attempt of the joiner failed; remember the most telling reason, give up where trying again is pointless. */
  joinFailed(target: DialTarget, refusal: Refusal, final: boolean): void;
  joinAttemptEnded(context: Context, target: DialTarget, ending: Ending, code: RefusalCode | null): void;
  /** The wish came true: member, or standing in the lobby. */
  joined(value: null): void;
  endJoin(refusal: Refusal): void;
}

/** Leaving. */
export interface DepartureDoor {
  forget(id: number, who: string, mesh: MeshState): void;
  /** An identity whose keys are gone: closed for ever, everywhere; `replacedBy` names the member that has taken its place. */
  close(id: number, who: string, replacedBy: string | null, mesh: MeshState): void;
  leave(id: number, votersLost: boolean, mesh: MeshState): void;
  /** Nobody there to write it down: we go, and the mesh may see us as down until somebody forgets us. */
  leftUnrecorded(id: number, why: string): void;
  /** The voter's side of an orderly departure. */
  onLeaveCall(session: Session, peer: Peer, wireId: number, body: Uint8Array): void;
  /** The owner bars an identity, and lifts a bar. */
  bar(id: number, who: string, reason: string, mesh: MeshState): void;
  unbar(id: number, who: string, mesh: MeshState): void;
  /** Everything of the mesh goes; the identity is used up, an identity is never admitted twice. */
  left(id: number): void;
}
