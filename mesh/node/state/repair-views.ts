/** Quorum repair for display. Plain data, safe to print. */

/** What `robonet voters repair` would do at this node, or has done. */
export interface RepairPlan {
  /** The plan's id. It changes with the set of lost voters. */
  readonly id: string;
  /** Why the mesh has no quorum. */
  readonly why: string;
  /** The name of this node, which is the only voter after the repair. */
  readonly heir: string;
  /** Voters that cannot be reached. */
  readonly lost: readonly string[];
  /** The members that responded, including this node, with the newest log first. */
  readonly survivors: readonly {
    readonly name: string;
    readonly voter: boolean;
    readonly entries: number;
    readonly term: number;
  }[];
  /** The names of the members that did not respond. */
  readonly silent: readonly string[];
  /** The number of log entries that are kept. `undecided` counts those that were not known to be committed. */
  readonly entries: number;
  readonly undecided: number;
  /** The pending and running commands that the repair stops. */
  readonly stopped: readonly string[];
  /** The repair's id in `robonet audit`; null for a plan that has not run. */
  readonly repair: string | null;
}

/** What `robonet voters follow` would do at this node, or has done. */
export interface FollowPlan {
  /** The plan's id. It changes with the member or the repair. */
  readonly id: string;
  readonly from: string;
  /** The newest quorum repair in the other member's log, verified; null if that log has none. */
  readonly repair: { readonly id: string; readonly heir: string; readonly at: number; readonly reason: string } | null;
  readonly voters: readonly string[];
  readonly entries: number;
  /** Descriptions of what adopting the other member's log would change. */
  readonly differences: readonly string[];
  /** Whether this node's current voters still have a quorum. */
  readonly hasQuorum: boolean;
  readonly done: boolean;
}

/** A repair decision that the owner must make. */
export interface RepairAdvice {
  /**
   * The kind of problem. `stalled`: no leader can be elected. `offered`: other members follow a repair that this node
   * lacks. `unfollowed`: this node follows a repair that other members lack. `forked`: the logs diverged before the
   * oldest entry that either still has (C-59). `behind`: this node cannot verify a voter change that it missed (C-81).
   */
  readonly kind: 'stalled' | 'offered' | 'unfollowed' | 'forked' | 'behind';
  /** The names of the other nodes concerned. If this node should follow one of them, that node is first. */
  readonly nodes: readonly string[];
  readonly text: string;
  readonly next: string;
}
