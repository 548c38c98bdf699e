/** What rooms may ask about the mesh's log, and who votes on it. Types only. */
import type { Millis } from '#core/time/time.ts';
import type { LedgerChange } from '#mesh/admission/entries.ts';
import type { Mesh } from '#mesh/admission/genesis.ts';
import type { Registry } from '#mesh/admission/registry.ts';
import type { ApprovalEffect } from '#mesh/approvals/apply.ts';
import type { ConfigChange } from '#mesh/consensus/config/change.ts';
import type { Timing } from '#mesh/consensus/config/timing.ts';
import type { LogEntry, ProposalKey } from '#mesh/consensus/log.ts';
import type { LogFault, LogOutput, Parting, Replaced } from '#mesh/consensus/node/log-effects.ts';
import type { StoredLog } from '#mesh/consensus/node/stored-log.ts';
import type { Answer, ConsensusEvent } from '#mesh/consensus/raft/inputs.ts';
import type { CopyOptions } from '#mesh/consensus/repair/log-copy.ts';
import type { WholeLog } from '#mesh/consensus/repair/whole-log.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Welcome } from '#mesh/wire/message.ts';
import type { GovernedCommand } from '../forwarded-command.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { Refusal, Reply } from '../step.ts';
import type { FoundOptions, PartingView } from '../views.ts';

/** A ledger as the disk has it. */
export interface StoredLedger extends Pick<StoredLog, 'snapshot' | 'entries' | 'hard'> {
  readonly intact: boolean;
}

/** The log. */
export interface LedgerDoor {
  /** Persist, replicate, apply. */
  onLog(output: LogOutput): void;
  found(id: number, options: FoundOptions): void;
  becomeMember(mesh: Mesh, ownRecord: Uint8Array | null, stored: StoredLedger): void;
  /** Send the body of a RAFT frame, where there is a link. */
  send(to: AidText, body: Uint8Array): void;
  /** What a log of this mesh is judged by, and its times. */
  rulesOf(mesh: Mesh): CopyOptions & { readonly timing: Timing };
  /** The mesh as it would be by another log; nothing is changed. */
  preview(mesh: MeshState, log: WholeLog): MeshState;
  /** That log takes the place of this node's, on the disk in one piece. */
  exchange(mesh: MeshState, log: WholeLog): void;
  loadMesh(welcome: Welcome): void;
  /** No membership could be read: take it from the ledger, where that is ours. */
  recoverMembership(): void;
}

/** Getting something decided. */
export interface DecisionDoor {
  nextKey(): ProposalKey;
  /** Whether something was proposed here under this key, and is not settled. */
  isWaiting(key: ProposalKey): boolean;
  /** Propose a decision; `done` hears why it was not taken, or nothing, at once where this node is the only voter. */
  commit(change: LedgerChange, done?: (failed: Refusal | undefined) => void): void;
  /** The same for who votes. */
  change(change: ConfigChange, done: (failed: Refusal | undefined) => void): void;
  /** The same for an entry that is none of admission; `evenContested`: also while this voter is on two machines. */
  enter(entry: { readonly kind: string; readonly body: Uint8Array }, done: (failed: Refusal | undefined) => void, evenContested?: boolean): void;
  /** Commit and answer. */
  decide(id: number, change: LedgerChange, value: unknown): void;
  /** The first decision that comes of the action goes under this key. */
  under(key: ProposalKey, action: () => void): void;
  /** Whether enough voters can be reached. */
  hasQuorum(mesh: MeshState): boolean;
  /** Why nothing can be decided here. */
  noLeaderWords(mesh: MeshState): string;
  onCommitted(entry: LogEntry, refused: string | undefined): void;
  onAnswer(answer: Answer): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Commands on their way to a voter. */
export interface ForwardDoor {
  /** Have a voter carry a command out. */
  forward(id: number, command: GovernedCommand, mesh: MeshState): void;
  /** The same for a command that no operator has given. */
  ask(command: GovernedCommand, mesh: MeshState, done: (reply: Reply) => void): void;
  /** Who leads, and in which term, may have changed. */
  onLeaderHeard(mesh: MeshState): void;
  onCommitted(): void;
  /** What became of a call of ours; false where it was about something else. */
  onAnswer(id: number, body: Uint8Array): boolean;
  onRefusal(id: number, code: string, text: string): boolean;
  /** A member asks for a decision here. */
  onCall(session: Session, peer: Peer, wireId: number, body: Uint8Array): void;
  onServed(reply: Reply): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Other histories of the mesh. */
export interface ForkDoor {
  onFault(fault: LogFault): void;
  onParted(parting: Parting, mesh: MeshState): void;
  /** Ours is gone, and what takes its place has been believed; `before` is what we had believed. */
  onReplaced(replaced: Replaced, before: Registry, mesh: MeshState): void;
  /** What the owner has to decide; null for nearly everybody. */
  view(mesh: MeshState): PartingView | null;
}

/** Who votes. */
export interface VoterDoor {
  add(id: number, who: string, witness: boolean, mesh: MeshState): void;
  remove(id: number, who: string, mesh: MeshState): void;
  /** The log learns the keys of a member, so that everybody can judge what it signs. */
  introduce(aid: Aid, mesh: MeshState, done: (failed: Refusal | undefined) => void): void;
  /** Votes were given or taken: whoever leads changes the configuration. */
  onApproved(effects: readonly ApprovalEffect[]): void;
  readonly wakeAt: Millis;
  tick(): void;
  /** What the log's servers find out. */
  onEvent(event: ConsensusEvent): void;
}

/** This voter's scores, for the log. */
export interface ScoreDoor {
  readonly wakeAt: Millis;
  tick(): void;
}

/** Who is to vote, as the mesh chooses by itself. */
export interface GrowthDoor {
  /** Whether this voter would give a member a vote without a person's word. */
  mayVote(text: AidText): boolean;
  readonly wakeAt: Millis;
  tick(): void;
}

/** The mesh version. */
export interface VersionDoor {
  /** Ends the rollback window now. Runs at the leader. */
  finalize(id: number, dryRun: boolean, mesh: MeshState): void;
  /** Needs no timer of its own: a member ticks at least once a minute. */
  tick(): void;
}
