/** Limits of provisioning one host. */

/** Interval for renewing the lease on the staging folder. */
export const leaseIntervalMs = 4_000;
/** Seconds without a renewal after which the host rolls back by itself. */
export const guardPatienceSeconds = 25;
/** The longest time that a run waits for an earlier, interrupted run to be rolled back. */
export const leftoverWaitMs = 60_000;
/** The longest first pause after two runs collide on a host. It doubles with each further collision. */
export const collisionPauseMs = 2_000;
/** The longest pause between the retries of a run that collides with another run; then the run fails. */
export const collisionPauseMsMax = 16_000;
/** Timeout for uploading the agent: 4 s at 100 Mbit/s, minutes on poor Wi-Fi. */
export const pushTimeoutMs = 600_000;
/** Timeout for verifying the uploaded agent, which allows for a slow SD card. */
export const verifyTimeoutMs = 180_000;
/** Timeout for `robonet agent install`, including the start of the agent. */
export const serviceTimeoutMs = 90_000;
/** How long the joining agent waits for admission. */
export const joinWaitSeconds = 45;
/** Timeout for the join command. */
export const joinTimeoutMs = 75_000;
/** Timeout for the host and the inviting member to confirm each other. */
export const confirmTimeoutMs = 40_000;
/** Time between checks of whether the host and the inviting member have confirmed each other. */
export const confirmIntervalMs = 700;
/** Timeout for a rollback while the host is still reachable. */
export const rollbackTimeoutMs = 60_000;
/** How long the host probes the inviting node's port after a failed join. No reply counts as a firewall. */
export const portProbeSeconds = 4;
