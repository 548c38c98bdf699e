/** What must be true because the owner asked for it (docs/internals/health.md#obligations). */
import type { Millis } from '#core/time/time.ts';

export type ObligationKind = 'serving' | 'storing' | 'copied' | 'reachable' | 'certified' | 'backed-up' | 'on-schedule';

/**
 * Returns the id of a condition that should hold, so that problems can refer to each other and to obligations. The
 * subject of `online` and `disk` is a node's identity; `quorum` and `connected` have none.
 */
export function fact(
  kind: ObligationKind | 'online' | 'disk' | 'mounted' | 'quorum' | 'connected',
  subject = '',
): string {
  return `${kind} ${subject}`;
}

export type Evidence =
  | { readonly state: 'met'; readonly ageMs: Millis }
  | { readonly state: 'pending'; readonly reason: string; readonly limitMs: Millis };

/** Returns evidence that an obligation is met, observed `ageMs` ago. Old evidence counts as none. */
export const met = (ageMs: Millis = 0): Evidence => ({ state: 'met', ageMs });

/** Returns evidence that an obligation is not met yet. The obligation fails `limitMs` after it was last met. */
export const pending = (reason: string, limitMs: Millis): Evidence => ({ state: 'pending', reason, limitMs });

export interface Obligation {
  readonly kind: ObligationKind;
  readonly subject: string;
  readonly service?: string | undefined;
  /** The identity of the node that must confirm the obligation. If absent, each node uses its own evidence. */
  readonly witness?: string | undefined;
  /**
   * This node's evidence, which is ignored if another node is the witness. Without evidence, the obligation's state is
   * unknown.
   */
  readonly evidence?: Evidence | undefined;
  /** The facts (see `fact`) whose failure can cause this obligation to fail. */
  readonly dependsOn?: readonly string[];
}
