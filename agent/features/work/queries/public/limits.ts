/** Limits of queries to many nodes. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const QUESTION_LIMITS = {
  /** The most rows in one node's answer to a query; the least important ones are dropped. */
  rowsMax: 200,
  /** The most characters of one value in an answer; a longer value is truncated. */
  valueCharactersMax: 200,
  /** The longest deadline of a query; nodes that miss it are reported as silent. */
  deadlineMsMax: 10 * MINUTE,
  /** The time that is added to a query's usual duration to give its default deadline. */
  slackMs: 3 * SECOND,
  /** The largest answer after decompression; a larger one is not read. */
  answerBytesMax: 1024 * 1024,
  /** The most world-writable files that one security scan lists. */
  filesMax: 50,
  /** How long security scans keep reporting a change. */
  changeReportedMs: 7 * DAY,
  /** The most failed logins in a day that a security scan treats as normal. */
  failedLoginsMax: 20,
  /** How long a search of the disk or for outdated packages may take. */
  searchMsMax: 45 * SECOND,
  /** The age of a node's package lists beyond which the node is not reported as up to date. */
  packageListsMsMax: 7 * DAY,
  /**
   * The shortest time for which an answer is cached; it is cached for as long as it took to compute, if that is longer.
   * A repeated security scan waits for that time to pass instead of using the cache.
   */
  freshMsMin: SECOND / 2,
  /** How long CPU use is measured. */
  cpuSampleMs: SECOND / 5,
  /** How many of the largest processes are listed. */
  processesMax: 10,
  /** The most ports probed on one node; the rest are skipped. */
  portsMax: 400,
  /** How long a port may take to respond: enough for one retransmission. */
  probeMsMax: 1.5 * SECOND,
  /** How long to wait for an open port's greeting. */
  greetingMsMax: SECOND,
  /** How long to wait for a probed connection to close. */
  farewellMsMax: SECOND / 2,
  /** The most concurrent port probes from one node; further ones wait. */
  probesMax: 500,
  /** How long another member may take to probe a node's ports. */
  remoteProbeMsMax: 15 * SECOND,
  /** The most members that a node asks, one after another, to probe its ports. */
  probersMax: 3,
  /** How far back the system log is read. */
  logMsMax: HOUR,
  /** The most messages read from the end of each log. */
  logMessagesMax: 5_000,
  /** The most bytes read from the end of each log. */
  logBytesMax: 2 * 1024 * 1024,
  /** How long the system's log reader may take. */
  logReadMsMax: 10 * SECOND,
  /** The most distinct log messages listed, the most severe first. */
  logRowsMax: 50,
} as const;
