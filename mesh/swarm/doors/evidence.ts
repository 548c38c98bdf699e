/** What rooms may ask about proofs, doubts and how they end. Types only. */
import type { SettledMachines } from '#mesh/admission/entries.ts';
import type { Member, Registry } from '#mesh/admission/registry.ts';
import type { Boot } from '#mesh/hcth/boot-event.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { ProofKind } from '#mesh/hcth/proof.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { PeerIdentity, Turned } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Contest } from '../contest.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { AsideReason } from '../step.ts';
import type { ContestView, KeptEvidence } from '../views.ts';

/** Proofs. */
export interface EvidenceDoor {
  /** Proofs of earlier runs. */
  load(): void;
  /** Digest of the proof that convicts an identity. */
  proofOf(text: AidText): Uint8Array | undefined;
  /** That proof, encoded. */
  bytesOf(text: AidText): Uint8Array | undefined;
  /** The two signatures of that proof. */
  shown(text: AidText): readonly SignedObject[];
  /** We found a contradiction ourselves; whether it convicts. */
  found(kind: ProofKind, established: Established, objects: readonly SignedObject[], why: string): boolean;
  /** Somebody brings a proof. */
  onProof(from: Peer, bytes: Uint8Array): void;
  /** Two of our own signatures are shown to us as a contradiction. */
  onOwnContradiction(objects: readonly SignedObject[]): void;
  /** What a new link is told. */
  tell(session: Session): void;
  /** What cannot convict but must not be lost; under this name, else under one of its contents. */
  keep(breakClass: BreakClass, aid: Aid, objects: readonly SignedObject[], why: string, name?: string): void;
  /** Pieces kept about an identity that convict nobody. */
  kept(text: AidText): readonly KeptEvidence[];
  /** The voter writes convictions into the ledger that are not in it yet. */
  barConvicted(): void;
}

/** One identity, two machines. */
export interface ContestDoor {
  load(): void;
  view(text: AidText): ContestView | null;
  views(): readonly ContestView[];
  /** We have just seen both holders. */
  seen(incumbent: PeerIdentity, incumbentAt: string, newcomer: PeerIdentity, newcomerAt: string): void;
  /** A peer refused us as the newcomer and shows the incumbent's boot event; whether we believe it. */
  refused(by: PeerIdentity, incumbent: SignedObject, meaning: Boot): boolean;
  /** Whether which of two machines speaks is in doubt, and not only by one member's word. */
  isDisputed(text: AidText): boolean;
  /** A peer has answered a question of ours. */
  onAnswer(peer: Peer, question: number): void;
  onNeighbour(host: string, mac: string): void;
  onNotice(from: Peer, bytes: Uint8Array): void;
  tell(session: Session): void;
  contestOf(text: AidText): Contest | undefined;
  /** It is settled, or the identity has a new key. */
  over(text: AidText): void;
  /** All of them: this machine leaves. */
  forget(): void;
}

/** What the owner says about identities on two machines. */
export interface SettlementDoor {
  settle(id: number, who: string, copy: string | null, mesh: MeshState): void;
  onSettled(member: Member, machines: SettledMachines | null): void;
  /** A snapshot has come in the place of entries: what they have settled since `before` holds here, too. */
  onRestored(before: Registry, mesh: MeshState): void;
  /** Whether this run is one of a machine that was settled to be a copy. */
  isCopy(boot: Boot, object: SignedObject): boolean;
  /** The refusal of such a machine. */
  refusalFor(peer: PeerIdentity): Turned | undefined;
  /** The newest settlement of an identity, as an object to show. */
  newestAbout(aid: Aid): readonly SignedObject[];
  /** What we show of ourselves while a copy keeps us out. */
  ownWord(): SignedObject | null;
  /** The only voter's machine that stays comes while a copy has our link: the copy goes. */
  onWord(peer: PeerIdentity, word: SignedObject): void;
  /** A member keeps this machine out, because another one with its identity lives. */
  keptOut(): void;
  /** A settlement is shown to us; whether it made us give up the identity. */
  onShown(by: PeerIdentity, objects: readonly SignedObject[]): boolean;
  /** This machine goes on as somebody new. */
  giveUp(why: string, aside: AsideReason): void;
}
