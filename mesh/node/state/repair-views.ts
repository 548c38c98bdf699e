/** Quorum repair for display. Plain data, safe to print. */

/** What `robonet voters repair` would do at this node, or has done. */
export interface RepairPlan {
  /** The plan's id. It changes with the set of lost voters. */
  readonly id: string;
  /** Why the mesh has no quorum. */
  readonly why: string;
  /** This node: the only voter afterwards. */
  readonly heir: string;
  /** Voters that cannot be reached. */
  readonly lost: readonly string[];
  /** The members that answered, including this one; newest log first. */
  readonly survivors: readonly {
    readonly name: string;
    readonly voter: boolean;
    readonly entries: number;
    readonly term: number;
  }[];
  /** The members that did not answer. */
  readonly silent: readonly string[];
  /** The entries that are kept, and how many of them were not known to be committed. */
  readonly entries: number;
  readonly undecided: number;
  /** The pending and running commands that the repair stops. */
  readonly stopped: readonly string[];
  /** Its id in `robonet audit`; null for a plan that has not run. */
  readonly repair: string | null;
}

/** What `robonet voters follow` would do at this node, or has done. */
export interface FollowPlan {
  /** The plan's id. It changes with the member or the repair. */
  readonly id: string;
  readonly from: string;
  /** The newest repair in that log, verified; null where it has none. */
  readonly repair: { readonly id: string; readonly heir: string; readonly at: number; readonly reason: string } | null;
  readonly voters: readonly string[];
  readonly entries: number;
  /** Descriptions of what that log would change. */
  readonly differences: readonly string[];
  /** This node's current voters still have a quorum. */
  readonly hasQuorum: boolean;
  readonly done: boolean;
}

/** A repair decision that the owner must make. */
export interface RepairAdvice {
  /** `stalled`: no leader can be elected. `offered`: others follow a repair that this node lacks. `unfollowed`: the reverse. `forked`: C-59. `behind`: C-81. */
  readonly kind: 'stalled' | 'offered' | 'unfollowed' | 'forked' | 'behind';
  /** The other nodes concerned. If this node should follow one, it is the first. */
  readonly nodes: readonly string[];
  readonly text: string;
  readonly next: string;
}
