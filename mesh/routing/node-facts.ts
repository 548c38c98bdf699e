/** The facts about a node that placement uses: its capabilities, its conditions, and the requesting node's trust in it. */

/** One node, as the requesting node sees it. */
export interface NodeFacts {
  readonly aid: string;
  readonly name: string;
  /** Whether this is the requesting node itself. */
  readonly self: boolean;
  readonly online: boolean;
  readonly arch: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly diskFreeBytes: number;
  readonly gpu: boolean;
  /** The node's skills, and its labels in the form `room=attic`. */
  readonly skills: readonly string[];
  /** The requesting node's trust score for the node, from 0 to 1. */
  readonly trust: number;
  /** Whether the node's admission or trust level lets it receive work. */
  readonly trusted: boolean;
  /** Why the node may not receive work, with the command that resolves this. */
  readonly remedy?: string | null;
  readonly troubles: readonly { readonly kind: string; readonly critical: boolean }[];
  /** The node's CPU use in percent; null if it was not queried. */
  readonly busyPercent: number | null;
}
