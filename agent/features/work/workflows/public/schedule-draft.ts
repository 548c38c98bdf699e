import type { Millis } from '#core/time/time.ts';

/** The preview of a schedule. */
export interface Draft {
  readonly nextAt: Millis;
  /** The nodes that it selects now. */
  readonly targets: readonly string[];
  /** The risk class of its action; `none` for a query. */
  readonly risk: string;
  /** Approvals for each run; null for a query, or with too few voters. */
  readonly needed: number | null;
  readonly voters: number;
  /** Another node must approve each run. */
  readonly asksOthers: boolean;
}

export function isScheduleName(name: string): boolean {
  return /^schedule-[0-9a-f]{16}$/.test(name);
}

/** Begins the names of the workflows that `robonet auto-update` saves. */
export const AUTO_UPDATE_PREFIX = 'auto-update-';
