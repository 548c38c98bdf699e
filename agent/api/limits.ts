/** Limits of the local API. */

/** The largest JSON request body; a larger one is refused with RN-AGENT-008. */
export const BODY_BYTES_MAX = 1024 * 1024;
/** The most event streams that are open at once; further ones are refused with RN-AGENT-002. */
export const STREAMS_MAX = 32;
/** A stream whose reader is this far behind is closed. */
export const STREAM_BACKLOG_BYTES_MAX = 1024 * 1024;
/** The most events that one request returns. */
export const EVENTS_MAX = 1_000;
/** The client's default timeout. Commands that wait for other nodes set their own. */
export const ANSWER_MS_MAX = 15_000;
/** Size of the record of the agent's last fault; a longer file is ignored. */
export const END_BYTES_MAX = 16 * 1024;
/** Largest answer the command line takes in. */
export const ANSWER_BYTES_MAX = 64 * 1024 * 1024;
