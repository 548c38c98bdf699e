import { HOUR, SECOND } from '#core/time/time.ts';

export const CONFIG_LIMITS = {
  /** The most configuration changes kept for history and rollback. Older changes are merged into the baseline. */
  historyMax: 100,
  /** The largest configuration change, as JSON. A larger change is refused. */
  changeBytesMax: 20 * 1024,
  /**
   * The time within which another node must connect to a node that tries a staged change. Otherwise that node reverts
   * the change.
   */
  contactMsMax: 20 * SECOND,
  /** The time for which each stage must stay healthy with `--staged`, unless `--soak` sets another. */
  soakMsDefault: 10 * SECOND,
  /** The longest `--soak`. */
  soakMsMax: HOUR,
  /** The longest run of a staged change's health check. A check that runs longer has failed. */
  checkMsMax: 30 * SECOND,
  /** The longest wait for a node's response about its settings. A slower node is listed as pending or unreachable. */
  answerMsMax: 8 * SECOND,
  /** The time after joining during which a re-flashed machine is offered its former name and labels. */
  offerMsMax: 7 * 24 * HOUR,
  /** The most machines whose hardware a node records. The oldest records are dropped. */
  boardsMax: 256,
} as const;
