import type { Millis } from '#core/time/time.ts';

/** The preview of a schedule. */
export interface Draft {
  readonly nextAt: Millis;
  /** The names of the nodes that the schedule selects now. */
  readonly targets: readonly string[];
  /** The risk class of the schedule's action; `none` for a query. */
  readonly risk: string;
  /** The number of approvals that each run needs; null for a query, or with too few voters. */
  readonly needed: number | null;
  readonly voters: number;
  /** True if another node must approve each run. */
  readonly asksOthers: boolean;
}

export function isScheduleName(name: string): boolean {
  return /^schedule-[0-9a-f]{16}$/.test(name);
}

/** The name prefix of the workflows that `robonet auto-update` saves. */
export const AUTO_UPDATE_PREFIX = 'auto-update-';
