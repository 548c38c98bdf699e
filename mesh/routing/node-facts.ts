/** The facts about a node that placement uses: its capabilities, its conditions, and the requesting node's trust in it. */

/** One node, as the requesting node sees it. */
export interface NodeFacts {
  readonly aid: string;
  readonly name: string;
  /** It is the requesting node. */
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
  /** CPU use in percent; null if it was not asked. */
  readonly busyPercent: number | null;
}
