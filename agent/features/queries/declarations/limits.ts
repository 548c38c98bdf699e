/** Bounds of asking many nodes at once. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const QUESTION_LIMITS = {
  /** Rows of one answer; more are cut, the least important ones. */
  rowsMax: 200,
  /** Characters of one value; longer ones are cut. */
  valueCharactersMax: 200,
  /** How long all nodes together may take; who has not answered by then is named as silent. */
  deadlineMsMax: 10 * MINUTE,
  /** Bytes of one answer after it was unpacked; a larger one is not read. */
  answerBytesMax: 1024 * 1024,
  /** Files named by one security scan, each kind by itself. */
  filesMax: 50,
  /** What a search of the disk, or of outdated packages, may take. */
  searchMsMax: 45 * SECOND,
  /** An answer is given again for as long as it took to find, and for so long at least. */
  freshMsMin: SECOND / 2,
  /** How long CPU use is measured. */
  cpuSampleMs: SECOND / 5,
  /** The largest processes that are told of. */
  processesMax: 10,
  /** Ports that one node is knocked at; more are not looked at. */
  portsMax: 400,
  /** How long a port may take to answer: long enough for a second attempt, where the first was lost. */
  knockMsMax: 1.5 * SECOND,
  /** How long an open port may take to speak first, and to close its end. */
  greetingMsMax: SECOND,
  farewellMsMax: SECOND / 2,
  /** Ports that this node knocks at in one moment, whoever asks; the others wait. */
  knocksMax: 500,
  /** How long a member may take to knock at this node at all of them, and how many are asked before it gives up. */
  knockedMsMax: 15 * SECOND,
  knockersMax: 3,
  /** How far a look into the system log goes back, and how many messages and bytes of each log it reads, the newest. */
  logMsMax: HOUR,
  logMessagesMax: 5_000,
  logBytesMax: 2 * 1024 * 1024,
  /** What the system's own reader of its log may take. */
  logReadMsMax: 10 * SECOND,
  /** Different messages that are told of, the worst first. */
  logRowsMax: 50,
} as const;
