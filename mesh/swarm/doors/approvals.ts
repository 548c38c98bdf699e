/** What rooms may ask about commands that take approval. Types only. */
import type { Millis } from '#core/time/time.ts';
import type { EntryEffect } from '#mesh/admission/apply-entry.ts';
import type { LedgerChange } from '#mesh/admission/entries.ts';
import type { ApprovalEffect } from '#mesh/approvals/apply.ts';
import type { Decision } from '#mesh/approvals/decision.ts';
import type { Order, RequestEntry } from '#mesh/approvals/request.ts';
import type { RequestState } from '#mesh/approvals/state.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import type { Session } from '#mesh/session/session.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { CallRefusal, Refusal } from '../step.ts';

/** Something that takes approval, and who hears of it. */
export interface Wish {
  /** A person at this node asks, which is also its approval. */
  readonly person: boolean;
  /** Tell when it is settled, not already when it stands in the log. */
  readonly untilSettled?: true;
  readonly done: (failed: Refusal | undefined, request: string) => void;
}

/** Asking for what no node decides alone. */
export interface OrderDoor {
  /** A decision that may take approval: get it, and answer with the value once the request stands in the log. */
  decide(id: number, change: LedgerChange, value: unknown, reason?: string): void;
  order(id: number, order: Order, value: unknown, reason?: string): void;
  wish(order: Order, reason: string, wish: Wish): void;
  /** Runs a command's checks and replies with a preview; nothing is requested. */
  dryRun(id: number, run: () => void): void;
  isUp(aid: Aid): boolean;
  /** A request of this node, signed. */
  sign(order: Order, reason: string, mesh: MeshState): RequestEntry;
  /** A member's signed request, at the leader. */
  submit(id: number, body: Uint8Array, mesh: MeshState): void;
  /** The same without an answer. */
  take(entry: RequestEntry, mesh: MeshState): void;
  /** Whether a person asked for it here, in this run. */
  isPersonal(request: Uint8Array): boolean;
  onApproved(effects: readonly ApprovalEffect[], decided: readonly EntryEffect[]): void;
  /** Everything that followed at once has happened. */
  answer(): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** A voter's word on requests, and everybody's. */
export interface ApprovalDoor {
  onApproved(effects: readonly ApprovalEffect[]): void;
  /** A person says yes or no. */
  answer(id: number, typed: string, approves: boolean, reason: string, mesh: MeshState): void;
  decisionsOn(state: RequestState, mesh: MeshState): readonly Decision[];
  /** Numbers of open requests on which there are enough decisions. */
  ripe(mesh: MeshState): readonly string[];
  /** Why a person has to decide here; null where none is waited for. */
  waitsHere(request: Uint8Array): readonly string[] | null;
  /** Since this node has known of a request that waits, by its own clock; 0 for others. */
  openFor(request: Uint8Array): Millis;
  onDecision(from: string, body: Uint8Array): void;
  tell(session: Session): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Confirmations and cancellations of requests. */
export interface EndorsementDoor {
  /** Cancels a request that this node issued. */
  cancel(id: number, typed: string, mesh: MeshState): void;
  /** Replies once the endorsement is verified; the request shows when the log has it. */
  submit(id: number, body: Uint8Array, mesh: MeshState): void;
  onGossip(body: Uint8Array): void;
  isCancelled(state: RequestState): boolean;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Whether the leader keeps anything out of the log. */
export interface LeaderWatchDoor {
  /** A request of ours, told to every voter. */
  tellAll(entry: RequestEntry, mesh: MeshState): void;
  onRequest(peer: Peer, body: Uint8Array): void;
  /** Whether this voter does not follow that leader at the moment. */
  ignores(text: string): boolean;
  readonly wakeAt: Millis;
  tick(): void;
}

/** This machine's turns in commands. */
export interface TurnDoor {
  onApproved(effects: readonly ApprovalEffect[]): void;
  /** A snapshot may contain a command for this node. */
  onRestored(): void;
  /** It has acted, or could not; `told` is what it says of that. */
  onActed(refusal: CallRefusal | null, told: string): void;
  /** At the leader: a machine tells what became of its turn. */
  onOutcome(body: Uint8Array): void;
  readonly wakeAt: Millis;
  tick(): void;
}
