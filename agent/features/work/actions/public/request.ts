/** A user's request to run an action on nodes. */
export interface ActRequest {
  readonly action: string;
  readonly words: readonly string[];
  readonly needs: string;
  /** Node names; empty selects all nodes that meet `needs`. */
  readonly on: readonly string[];
  readonly reason: string;
  readonly dryRun: boolean;
  readonly unattended?: boolean | undefined;
}

export interface ActTarget {
  readonly aid: string;
  readonly name: string;
  readonly voter: boolean;
  /** The node's own preview of the action. */
  readonly text: string;
}

/** The plan of an action, and the high-risk request that was made for it unless this is a dry run. */
export interface ActAnswer {
  readonly action: string;
  readonly what: string;
  readonly risk: string;
  /** The nodes that run the action, in execution order. */
  readonly targets: readonly ActTarget[];
  /** Selected nodes that were skipped. */
  readonly left: readonly { readonly name: string; readonly why: string }[];
  /** The approvals needed, the number of voters, and whether a person must approve. */
  readonly needed: number | null;
  readonly voters: number;
  readonly person: boolean;
  /** True if the action shuts down every online voter. */
  readonly wholeMesh?: boolean;
  /** The request ID; null for a dry run. */
  readonly request: string | null;
}
