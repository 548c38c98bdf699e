/** Limits of reports. */
import { DAY, MINUTE } from '#core/time/time.ts';

/** Longest report; more is cut off. */
export const REPORT_CHARACTERS_MAX = 400;
/** Reports from one member that another records as events; the rest stay on the sender. */
export const REPORTS_PER_MINUTE_MAX = 6;
/** How long a card with an open invitation may be silent before every member reports it. */
export const CARD_SILENT_MS_MAX = 10 * MINUTE;
/** A compressed agent that a node keeps for provisioning others. */
export const AGENT_BYTES_MAX = 128 * 1024 * 1024;
/** Lines of its activity that `robonet colonize` shows. */
export const REPORTS_SHOWN = 20;
/** How long `robonet status` shows a machine that could not be provisioned; longer than the pause between attempts. */
export const FAILURE_SHOWN_MS = 2 * DAY;
