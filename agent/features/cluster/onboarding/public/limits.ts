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
/** The smallest disk on which roboNet installs itself. */
export const INSTALL_DISK_BYTES_MIN = 7e9;
/** Disks of one PC. One with more is not installed. */
export const PC_DISKS_MAX = 16;
/** PCs that the Colonize node remembers. Beyond that it forgets the one that it has not seen for longest. */
export const PCS_MAX = 64;
/** A PC's report of its disks. */
export const PC_REPORT_BYTES_MAX = 16 * 1024;
/** How long the confirmation to erase a disk is valid. */
export const INSTALL_CONFIRMED_MS = DAY;
/** How long after its installation a PC is admitted without a further confirmation. */
export const INSTALL_JOIN_MS = 30 * MINUTE;
/** Failed installations after which a PC needs a new confirmation. */
export const INSTALL_FAILURES_MAX = 3;
/** Network boots without a report, after which a PC gets no answer and starts its own system. */
export const SILENT_BOOTS_MAX = 2;
/** A member that was online so recently is only restarting, and its network boot gets no answer. */
export const MEMBER_RESTART_MS = 5 * MINUTE;
