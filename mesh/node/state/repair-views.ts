/** The repair of a lost quorum as people see it. Plain data, safe to print. */

/** What `robonet voters repair` would do at this node, or has done. */
export interface RepairPlan {
  /** Names the plan: another one where others are lost. */
  readonly id: string;
  /** Why nothing can be decided. */
  readonly why: string;
  /** This node: the only voter afterwards. */
  readonly heir: string;
  /** Voters that cannot be reached. */
  readonly lost: readonly string[];
  /** Members that have answered, and this one; the newest log first. */
  readonly survivors: readonly { readonly name: string; readonly voter: boolean; readonly entries: number; readonly term: number }[];
  /** Other members, which have not. */
  readonly silent: readonly string[];
  /** Entries that stay, and how many of them were not known to be decided. */
  readonly entries: number;
  readonly undecided: number;
  /** Commands that wait or run, and are stopped. */
  readonly stopped: readonly string[];
  /** Its number in `robonet audit`; null as long as it is a plan. */
  readonly repair: string | null;
}

/** What `robonet voters follow` would do at this node, or has done. */
export interface FollowPlan {
  /** Names the plan: another one for another member or repair. */
  readonly id: string;
  readonly from: string;
  /** The newest repair in that log, verified; null where it has none. */
  readonly repair: { readonly id: string; readonly heir: string; readonly at: number; readonly reason: string } | null;
  readonly voters: readonly string[];
  readonly entries: number;
  /** What is different by that log, in words. */
  readonly differences: readonly string[];
  /** The voters that this node goes by until now can still be reached. */
  readonly hasQuorum: boolean;
  readonly done: boolean;
}

/** What waits for the owner's word. */
export interface RepairAdvice {
  /** `stalled`: voters elect nobody. `offered`: others go by a repair that this node lacks. `unfollowed`: the reverse. `forked`: C-59. */
  readonly kind: 'stalled' | 'offered' | 'unfollowed' | 'forked';
  /** Those others. */
  readonly nodes: readonly string[];
  readonly text: string;
  readonly next: string;
}
