/**
 * Membership beside Serf: a join, a killed process, a pulled cable, and what it costs while nothing happens. Each row has a
 * virtual LAN of its own with an agent per network namespace.
 */
import { measuredInLab } from '#bench/in-lab.ts';
import type { Spread } from './cluster.ts';

/** One system with so many agents; medians over the rounds. */
export interface MembershipRow {
  readonly system: 'robonet' | 'serf';
  readonly agents: number;
  /** One newcomer, from its order to join to the first and the last that lists it. */
  readonly joined: Spread;
  readonly killed: Spread;
  readonly silent: Spread;
  /** Sent by one agent while nothing happens. */
  readonly packetsPerSecond: number;
  readonly bytesPerSecond: number;
  readonly cpuPercent: number;
}

export interface MembershipOptions {
  readonly agents: readonly number[];
  readonly rounds: number;
  /** For how long idle agents are watched. */
  readonly idleSeconds: number;
  readonly say: (line: string) => void;
}

/** Needs root, Serf, and the x64 executable in dist/. */
export async function runMembership({
  agents,
  rounds,
  idleSeconds,
  say,
}: MembershipOptions): Promise<readonly MembershipRow[]> {
  const rows: MembershipRow[] = [];
  for (const count of agents)
    for (const system of ['serf', 'robonet'] as const) {
      say(`membership: ${system}, ${String(count)} agents`);
      rows.push(
        (await measuredInLab(
          'bench/membership/inside.ts',
          system,
          String(count),
          String(rounds),
          String(idleSeconds),
        )) as MembershipRow,
      );
    }
  return rows;
}
