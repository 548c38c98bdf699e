import { HOUR, SECOND } from '#core/time/time.ts';

export const CONFIG_LIMITS = {
  /** Changes kept for history and rollback; older ones are merged into the baseline. */
  historyMax: 100,
  /** Bytes of one change as JSON; a larger one is refused. */
  changeBytesMax: 20 * 1024,
  /** A node reverts a staged change if no member has connected to it within this time. */
  contactMsMax: 20 * SECOND,
  /** How long each stage must stay healthy with `--staged`, unless `--soak` says otherwise. */
  soakMsDefault: 10 * SECOND,
  /** The longest `--soak`. */
  soakMsMax: HOUR,
  /** A health check that runs longer has failed. */
  checkMsMax: 30 * SECOND,
  /** A node that takes longer to answer is listed as pending or unreachable. */
  answerMsMax: 8 * SECOND,
  /** How long after joining a re-flashed board is offered its old name and labels. */
  offerMsMax: 7 * 24 * HOUR,
  /** Boards that a node remembers; the oldest are forgotten. */
  boardsMax: 256,
} as const;
