/** The messages between the launcher and a simulator process. */

export const MESH_SIZES = [1, 2, 3];

/** The name of a scenario that each kind of operation has for each size. */
export const powerCutScenario = (kind: string, nodes: number): string =>
  `${kind} outlasts power cuts in a mesh of ${nodes}`;

export interface Job {
  readonly seed: number;
  /** Instead of the seed's random plan. */
  readonly scenario?: string | undefined;
  /** Only these steps of the plan, counted from 1. */
  readonly steps?: readonly number[] | undefined;
  /** Instead, the seed's household for so many days. */
  readonly days?: number | undefined;
  readonly isVerbose?: boolean;
}

/** What one node stores at the end of a day. */
export interface Sizes {
  readonly day: number;
  readonly node: string;
  /** Of the agent's state folder, without its journals and the space that it reserves. */
  readonly stateBytes: number;
  /** The files that grow until they are compacted or rotated. */
  readonly journalBytes: number;
  /** Of the replicated store, without the keys that have a lease. */
  readonly storeBytes: number;
  /** In the container runtime, and in the mesh. */
  readonly images: number;
  readonly meshImages: number;
  /** Of all volumes. */
  readonly snapshots: number;
}

export interface Violation {
  readonly check: string;
  readonly text: string;
}

export interface Outcome {
  /** With the steps that began before the run ended. */
  readonly job: Job;
  /** The first one ends the run. */
  readonly violation: Violation | undefined;
  readonly history: readonly string[];
  /** A hash of the history and of all logs, with their times. */
  readonly trace: string;
  /** With the skipped time. */
  readonly virtualMs: number;
  /** Empty unless the job has `days`. */
  readonly sizes: readonly Sizes[];
}
