/** The facts about a node that placement uses: its capabilities, its conditions, and the requesting node's trust in it. */

/** One node, as the node that asks sees it. */
export interface NodeFacts {
  readonly aid: string;
  readonly name: string;
  /** The node that asks. */
  readonly self: boolean;
  readonly online: boolean;
  readonly arch: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly diskFreeBytes: number;
  readonly gpu: boolean;
  /** Skills, and labels as `room=attic`. */
  readonly skills: readonly string[];
  /** 0 … 1. */
  readonly trust: number;
  /** Its admission or trust level lets it receive work. */
  readonly trusted: boolean;
  /** Why it may not, with the command that resolves it. */
  readonly remedy?: string | null;
  readonly troubles: readonly { readonly kind: string; readonly critical: boolean }[];
  /** Share of its processors in use, percent; null where nobody has asked it. */
  readonly busyPercent: number | null;
}
