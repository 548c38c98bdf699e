/** Raft's timing parameters, in monotonic milliseconds. They are validated together, because each depends on the others. */
import type { Millis } from '#core/time/time.ts';

export interface Timing {
  /** The heartbeat interval. At least twice the 99th percentile round trip; raise it if heartbeats congest a slow network. */
  readonly heartbeatMs: Millis;
  /**
   * The lower bound of the random election timeout. A server also refuses votes for this long after it has heard a leader. At least 5 × heartbeat and 10 × the
   * 99th percentile of fsync.
   */
  readonly electionMsMin: Millis;
  /**
   * The upper bound of the random election timeout. The closer it is to the lower bound, the more often votes split;
   * twice the lower bound is a good value.
   */
  readonly electionMsMax: Millis;
  /** How long a confirmed heartbeat lets the leader act alone: ≤ electionMsMin · (1 − clockErrorPercent/100) − heartbeat. */
  readonly leaseMs: Millis;
  /** The interval at which an idle leader writes to check its disk. Each write wears an SD card. */
  readonly probeMs: Millis;
  /** How much faster one machine's clock may run than another's, in per cent. */
  readonly clockErrorPercent: number;
  /** How far a voter may extend its timeouts after stalls (lease/stall-watch.ts); 0 if absent. */
  readonly slackMsMax?: Millis;
}

export const TIMING_PROFILES = {
  /** The profile for a wired network and disks that sync within a few milliseconds. */
  lan: {
    heartbeatMs: 100,
    electionMsMin: 1_000,
    electionMsMax: 2_000,
    leaseMs: 700,
    probeMs: 5_000,
    clockErrorPercent: 5,
  },
  /** The profile for Wi-Fi and SD cards, which occasionally stall for a quarter of a second. */
  sdcard: {
    heartbeatMs: 500,
    electionMsMin: 3_000,
    electionMsMax: 6_000,
    leaseMs: 2_000,
    probeMs: 600_000,
    clockErrorPercent: 5,
  },
  /** The default: fast failover, which slows to about that of `sdcard` while disks or links stall. */
  adaptive: {
    heartbeatMs: 300,
    electionMsMin: 1_500,
    electionMsMax: 2_300,
    leaseMs: 1_000,
    probeMs: 600_000,
    clockErrorPercent: 5,
    slackMsMax: 3_500,
  },
} as const satisfies Record<string, Timing>;

export type TimingProfile = keyof typeof TIMING_PROFILES;

/** Latencies measured in the deployment. */
export interface Measured {
  readonly roundTripMs: Millis;
  readonly fsyncMs: Millis;
}

/** Every violated constraint, with its values; empty if the timing is valid (C-27). */
export function timingFaults(timing: Timing, measured: Measured | null = null): readonly string[] {
  const { heartbeatMs, electionMsMin, electionMsMax, leaseMs, probeMs, clockErrorPercent } = timing;
  const faults: string[] = [];
  for (const [name, value] of Object.entries(timing))
    if (!(value > 0 && Number.isFinite(value))) faults.push(`${name} is ${value}: it must be above 0`);
  if (faults.length > 0) return faults;
  const leaseMsMax = leaseCeiling(timing);
  if (electionMsMin < 5 * heartbeatMs)
    faults.push(`electionMsMin ${electionMsMin} is below 5 × heartbeatMs = ${5 * heartbeatMs}`);
  if (electionMsMax < 1.5 * electionMsMin)
    faults.push(
      `electionMsMax ${electionMsMax} is below 1.5 × electionMsMin = ${1.5 * electionMsMin}: votes would split`,
    );
  if (leaseMs > leaseMsMax)
    faults.push(
      `leaseMs ${leaseMs} is above electionMsMin · (1 − ${clockErrorPercent} %) − heartbeatMs = ${leaseMsMax}: two leaders could hold it at once`,
    );
  if (probeMs < electionMsMin)
    faults.push(`probeMs ${probeMs} is below electionMsMin ${electionMsMin}: the disk would be written to for nothing`);
  if (measured === null) return faults;
  if (heartbeatMs < 2 * measured.roundTripMs)
    faults.push(`heartbeatMs ${heartbeatMs} is below 2 × the round trip of ${measured.roundTripMs} ms`);
  if (electionMsMin < 10 * measured.fsyncMs)
    faults.push(`electionMsMin ${electionMsMin} is below 10 × the fsync of ${measured.fsyncMs} ms`);
  return faults;
}

function leaseCeiling({ electionMsMin, heartbeatMs, clockErrorPercent }: Timing): Millis {
  return Math.floor((electionMsMin * (100 - clockErrorPercent)) / 100 - heartbeatMs);
}

/**
 * How far the wall and monotonic clocks may diverge before a lease is void: one second, or the lease's safety margin if that is less. A machine that slept for
 * longer could outlive the followers' promise.
 */
export function clockJumpMsMax({ electionMsMin, leaseMs, clockErrorPercent }: Timing): Millis {
  return Math.min(1_000, Math.floor((electionMsMin * (100 - clockErrorPercent)) / 100 - leaseMs));
}
