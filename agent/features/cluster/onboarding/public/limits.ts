/** Limits of reports, of new machines and of installations. */
import { DAY, MINUTE } from '#core/time/time.ts';

/** The most characters of a report about a failed SD card or update. The rest is cut off. */
export const REPORT_CHARACTERS_MAX = 400;
/**
 * The most reports a minute from one node that another node records as events. The rest are recorded only on the
 * sender.
 */
export const REPORTS_PER_MINUTE_MAX = 6;
/** The time for which an SD card with an open invitation may go unseen before every node reports it. */
export const CARD_SILENT_MS_MAX = 10 * MINUTE;
/** The largest compressed agent that a node keeps for provisioning other machines. */
export const AGENT_BYTES_MAX = 128 * 1024 * 1024;
/** The most lines of the provisioning node's activity that `robonet colonize` shows. */
export const REPORTS_SHOWN = 20;
/** How long `robonet status` shows a machine that could not be provisioned; longer than the pause between attempts. */
export const FAILURE_SHOWN_MS = 2 * DAY;
/** The most machines whose progress the provisioning node keeps. Those that refused the login are dropped first. */
export const MACHINES_SHOWN = 64;
/** The most unconfirmed members, and the most machines without a proof, that `robonet status` asks about at one time. */
export const QUESTIONS_MAX = 5;
/** The smallest disk on which roboNet installs itself. */
export const INSTALL_DISK_BYTES_MIN = 7e9;
/** The most disks in a PC. A PC with more is not installed. */
export const PC_DISKS_MAX = 16;
/**
 * The most network-booted PCs that the provisioning node records. Beyond that, it drops the PC that it has not seen for
 * longest.
 */
export const PCS_MAX = 64;
/** The largest report of its disks that a network-booted PC may send. */
export const PC_REPORT_BYTES_MAX = 16 * 1024;
/** How long the confirmation to erase a disk is valid. */
export const INSTALL_CONFIRMED_MS = DAY;
/** How long after its installation a PC is admitted without a further confirmation. */
export const INSTALL_JOIN_MS = 30 * MINUTE;
/** The number of failed installations after which a PC needs a new confirmation. */
export const INSTALL_FAILURES_MAX = 3;
/** The number of network boots without a report after which a PC gets no response and starts its own system. */
export const SILENT_BOOTS_MAX = 2;
/**
 * The time after a node was last online during which it counts as restarting, so that its network boot gets no
 * response.
 */
export const MEMBER_RESTART_MS = 5 * MINUTE;
