/**
 * Compares membership with Serf's: a join, a killed process, a pulled cable, and the idle cost. Each row has its own
 * virtual LAN, with one agent per network namespace.
 */
import { measuredInLab } from '#bench/in-lab.ts';
import type { Spread } from './cluster.ts';

/** The results for one system and number of agents, as medians over the rounds. */
export interface MembershipRow {
  readonly system: 'robonet' | 'serf';
  readonly agents: number;
  /** The time from a new agent's join command until the first and the last other agent list it. */
  readonly joined: Spread;
  readonly killed: Spread;
  readonly silent: Spread;
  /** The packets that one idle agent sends per second. */
  readonly packetsPerSecond: number;
  readonly bytesPerSecond: number;
  readonly cpuPercent: number;
}

export interface MembershipOptions {
  readonly agents: readonly number[];
  readonly rounds: number;
  /** How long the idle agents' traffic and CPU time are measured. */
  readonly idleSeconds: number;
  readonly say: (line: string) => void;
}

/** Runs the membership benchmark for each number of agents. Needs root, Serf, and the x64 executable in dist/. */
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
