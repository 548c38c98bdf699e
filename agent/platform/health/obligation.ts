/** What must be true because the owner asked for it (docs/internals/health.md#obligations). */
import type { Millis } from '#core/time/time.ts';

export type ObligationKind = 'serving' | 'storing' | 'copied' | 'reachable' | 'certified' | 'backed-up' | 'on-schedule';

/**
 * Names something that should be true, so that problems can refer to each other and to obligations. The subject of
 * `online` and `disk` is a node's identity; `quorum` and `connected` have none.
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

/** `ageMs` is the time since the observation. Old evidence counts as none. */
export const met = (ageMs: Millis = 0): Evidence => ({ state: 'met', ageMs });

/** It fails `limitMs` after it was last met. */
export const pending = (reason: string, limitMs: Millis): Evidence => ({ state: 'pending', reason, limitMs });

export interface Obligation {
  readonly kind: ObligationKind;
  readonly subject: string;
  readonly service?: string | undefined;
  /** The identity of the node that must confirm it. Without one, each node judges by its own evidence. */
  readonly witness?: string | undefined;
  /** Ignored if another node is the witness. Without evidence, the obligation is unknown. */
  readonly evidence?: Evidence | undefined;
  /** As in a problem. */
  readonly dependsOn?: readonly string[];
}
