/** Limits of queries to many nodes. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const QUESTION_LIMITS = {
  /** Rows of one answer; the least important ones are dropped. */
  rowsMax: 200,
  /** Characters of one value; longer ones are cut. */
  valueCharactersMax: 200,
  /** The longest deadline of a query; nodes that miss it are reported as silent. */
  deadlineMsMax: 10 * MINUTE,
  /** Added to a question's usual duration to give its default deadline. */
  slackMs: 3 * SECOND,
  /** Bytes of one answer after it was unpacked; a larger one is not read. */
  answerBytesMax: 1024 * 1024,
  /** World-writable files that one security scan lists. */
  filesMax: 50,
  /** How long security scans keep reporting a change. */
  changeReportedMs: 7 * DAY,
  /** Failed logins in a day that a security scan takes as normal. */
  failedLoginsMax: 20,
  /** How long a search of the disk or for outdated packages may take. */
  searchMsMax: 45 * SECOND,
  /** With package lists older than this, a node is not called up to date. */
  packageListsMsMax: 7 * DAY,
  /** An answer is cached for as long as it took to compute, and at least this long. A security scan waits for that time to pass instead. */
  freshMsMin: SECOND / 2,
  /** How long CPU use is measured. */
  cpuSampleMs: SECOND / 5,
  /** How many of the largest processes are listed. */
  processesMax: 10,
  /** Ports probed on one node; the rest are skipped. */
  portsMax: 400,
  /** How long a port may take to respond: enough for one retransmission. */
  probeMsMax: 1.5 * SECOND,
  /** How long to wait for an open port's greeting. */
  greetingMsMax: SECOND,
  /** How long to wait for a probed connection to close. */
  farewellMsMax: SECOND / 2,
  /** Concurrent port probes from this node; further ones wait. */
  probesMax: 500,
  /** How long a member may take to probe this node. */
  remoteProbeMsMax: 15 * SECOND,
  /** Members that are asked to probe this node. */
  probersMax: 3,
  /** How far back the system log is read. */
  logMsMax: HOUR,
  /** Messages read from the end of each log. */
  logMessagesMax: 5_000,
  /** Bytes read from the end of each log. */
  logBytesMax: 2 * 1024 * 1024,
  /** How long the system's log reader may take. */
  logReadMsMax: 10 * SECOND,
  /** Distinct messages listed, the most severe first. */
  logRowsMax: 50,
} as const;
