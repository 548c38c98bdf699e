/** Limits of reports. */
import { MINUTE } from '#core/time/time.ts';

/** Longest report; more is cut off. */
export const REPORT_CHARACTERS_MAX = 400;
/** Reports of one member that become events at another; the rest stay with who made them. */
export const REPORTS_PER_MINUTE_MAX = 6;
/** How long a card with an open invitation may be silent; then every member says so, and which machine it is for. */
export const CARD_SILENT_MS_MAX = 10 * MINUTE;
