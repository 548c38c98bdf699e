import type { Summary } from './version.ts';

/** What this node observed when a version arrived. */
export interface Receipt {
  /** The node that sent the version first-hand, or otherwise its stated writer. */
  readonly origin: string;
  readonly receivedAt: number;
  /** The operator whose signature this node has verified. */
  readonly operator: string | undefined;
}

/** A version with its position in this node's log. Versions that an earlier release indexed have no receipt. */
export interface Entry extends Summary, Partial<Receipt> {
  readonly seq: number;
  readonly isCurrent: boolean;
}

export interface Page {
  readonly entries: readonly Entry[];
  readonly folders: readonly string[];
  /** Where the next page starts; null on the last page. */
  readonly next: { readonly after: string; readonly afterVersion: string | undefined } | null;
}
