/** The rate at which journald accepts the output of a service or container. */

/**
 * journald's default drops all lines after the first 10,000 until 30 seconds have passed, and so the error that follows
 * a burst. This limit still restrains an endless loop, and its short interval keeps a gap short.
 */
export const LOG_LIMIT_PROPERTIES: readonly string[] = ['LogRateLimitIntervalSec=5s', 'LogRateLimitBurst=100000'];
