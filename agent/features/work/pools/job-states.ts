/** Apart from the schemas, because every command loads it. */
export const JOB_STATES = ['waiting', 'running', 'succeeded', 'failed', 'parked', 'cancelled'] as const;
export type JobState = (typeof JOB_STATES)[number];
