/** The events of a trust history. Times are spans of the observer's monotonic clock. */
import type { Millis } from '#core/time/time.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';

export type TrustEvent =
  /**
   * Slots that earned trust, because each had a fresh checkpoint and no break. `frames` is the number of frames counted
   * in each slot (at most 8).
   */
  | { readonly kind: 'credited'; readonly slots: number; readonly frames: number; readonly slotMs: Millis }
  /** A span in which the peer was linked, but earned no trust. */
  | { readonly kind: 'connected'; readonly ms: Millis }
  | { readonly kind: 'absent'; readonly ms: Millis }
  /** A proven irregularity in the peer's history. `at` (wall clock) and `why` are only for display. */
  | { readonly kind: 'break'; readonly class: BreakClass; readonly at: Millis; readonly why: string }
  /** The owner has resolved a freeze or an identity conflict. */
  | { readonly kind: 'settled'; readonly at: Millis };
