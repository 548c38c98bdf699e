/** What rooms may ask about the repair of a lost quorum. Types only. */
import type { Millis } from '#core/time/time.ts';
import type { LogMessage } from '#mesh/consensus/log.ts';
import type { Fetched } from '#mesh/consensus/node/log-peer.ts';
import type { ConsensusMessage } from '#mesh/consensus/raft/messages.ts';
import type { Standing } from '#mesh/consensus/repair/standing.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { MeshState } from '../mesh-state.ts';
import type { RepairAdvice } from '../repair-views.ts';

/** Between the links and the log. */
export interface FenceDoor {
  onLinked(peer: AidText, commit: number): void;
  onUnlinked(peer: AidText): void;
  onMessage(from: AidText, message: LogMessage | ConsensusMessage | Standing, bytesMax: number): void;
  /** This node has another log. */
  onExchanged(): void;
  /** Whether a linked member goes by another repair than this node. */
  isApart(peer: AidText): boolean;
  /** All of those, each with its repair. */
  apart(): readonly { readonly peer: AidText; readonly repair: Standing['repair'] }[];
  /** Ask those of these that are linked where they stand; `done` hears of those that have answered in time. */
  survey(peers: readonly AidText[], done: (answers: ReadonlyMap<AidText, Standing>) => void): void;
  readonly wakeAt: Millis;
  tick(): void;
}

/** Becoming the only voter. */
export interface RepairDoor {
  repair(id: number, reason: string, plan: string | null): void;
  advice(mesh: MeshState): readonly RepairAdvice[];
}

/** Taking the log of another member. */
export interface FollowDoor {
  follow(id: number, who: string, plan: string | null, mesh: MeshState): void;
  /** A member goes by another repair than this node. */
  onApart(from: AidText, standing: Standing, mesh: MeshState): void;
  /** False where no log is being copied from there. */
  onPart(from: AidText, part: Fetched): boolean;
  readonly wakeAt: Millis;
  tick(): void;
}
