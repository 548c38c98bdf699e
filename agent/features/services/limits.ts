/** Limits and timing of services. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const SERVICE_LIMITS = {
  /** Services in one mesh, and replicas of one service. */
  servicesMax: 64,
  replicasMax: 100,
  /** One service's definition as JSON. */
  specBytesMax: 8 * 1024,
  /** Processes and threads of one replica. */
  processesMax: 1_024,
  /** Time between SIGTERM and SIGKILL. */
  stopGraceMs: 10 * SECOND,
  /** Delay before a replica that exited starts again. */
  restartMs: 2 * SECOND,
  /** A process must stay up this long to count as healthy. */
  minUptimeMs: 2 * SECOND,
  /** Time between health checks, and the same while a replica starts. */
  checkMs: 5 * SECOND,
  startingCheckMs: 500,
  /** A health check or a call to another node fails after this time. */
  responseMsMax: 3 * SECOND,
  /** Failed checks in a row after which a replica is restarted. */
  failedChecksMax: 3,
  /** A new process is restarted if it passes no check within this time. */
  startMsMax: 2 * MINUTE,
  /** Replicas stay on a node this long after its agent stopped in order, as for an upgrade. */
  stoppedGraceMs: MINUTE,
  /** An agent that has just started waits this long for other members before it acts without them. */
  startupGraceMs: 15 * SECOND,
  /** Time between scheduling rounds, besides those that changes trigger. */
  scheduleMs: 2 * SECOND,
  /** Log lines per replica in one request, and the characters of a line. */
  logLinesMax: 1_000,
  logLineCharactersMax: 2_000,
} as const;
