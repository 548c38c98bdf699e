/** The events of a trust history. Times are spans of the observer's monotonic clock. */
import type { Millis } from '#core/time/time.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';

export type TrustEvent =
  /** Slots with a fresh checkpoint and no break, and the frames counted in each (at most 8). */
  | { readonly kind: 'credited'; readonly slots: number; readonly frames: number; readonly slotMs: Millis }
  /** Linked, but nothing was earned. */
  | { readonly kind: 'connected'; readonly ms: Millis }
  | { readonly kind: 'absent'; readonly ms: Millis }
  /** `at` (wall clock) and `why` are only for display. */
  | { readonly kind: 'break'; readonly class: BreakClass; readonly at: Millis; readonly why: string }
  /** The owner has resolved a freeze or an identity conflict. */
  | { readonly kind: 'settled'; readonly at: Millis };
