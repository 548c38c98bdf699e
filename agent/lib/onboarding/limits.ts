/** Limits of reports. */
import { MINUTE } from '#core/time/time.ts';

/** Longest report; more is cut off. */
export const REPORT_CHARACTERS_MAX = 400;
/** Reports from one member that another records as events; the rest stay on the sender. */
export const REPORTS_PER_MINUTE_MAX = 6;
/** How long a card with an open invitation may be silent before every member reports it. */
export const CARD_SILENT_MS_MAX = 10 * MINUTE;
