/** The findings of `doctor`, one for each check, in the order of the checks. */

export type FindingLevel = 'ok' | 'notice' | 'warning' | 'critical';

/** The result of one check. */
export interface Finding {
  /** Stable name of the question: `interface`, `multicast-out`, `multicast-in`, `multicast-peer`, `unicast`, `pair`, `clock`, `version`, `identity`, `disk`, `mesh`, `timing`, `commands`, `plugins`, `condition`, `problem`. */
  readonly check: string;
  /** What the finding is about: an interface, a peer's name or address, or a path. */
  readonly subject: string;
  readonly level: FindingLevel;
  readonly text: string;
  /** What to do; null where nothing needs doing. */
  readonly next: string | null;
}

export interface DoctorReport {
  readonly findings: readonly Finding[];
  readonly tookMs: number;
}
