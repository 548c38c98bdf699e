/**
 * Decisions of three voters beside etcd, fsync on, on one disk: how many a second, what each costs the processors, and how long
 * nobody decides after the leader was killed, with equal times of election.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { processorMs } from '#bench/processor-time.ts';
import { median } from '#bench/statistics.ts';
import { TIMING_PROFILES } from '#mesh/consensus/config/timing.ts';
import type { Deciders } from './deciders.ts';
import { startEtcd } from './etcd.ts';
import { startRobonet } from './robonet.ts';

/** One system; medians over the rounds. */
export interface DecisionRow {
  readonly system: 'robonet' | 'etcd';
  readonly loads: readonly { readonly inFlight: number; readonly perSecond: number; readonly cpuUsEach: number }[];
  /** From the death of the leader to the next decision. */
  readonly failoverMs: number;
  /** The same where it is frozen, and its connections stay. */
  readonly frozenMs: number;
  /** Of one idle voter. */
  readonly idleCpuPercent: number;
}

export interface DecisionOptions {
  readonly rounds: number;
  readonly inFlight: readonly number[];
  readonly measureMs: number;
  readonly say: (line: string) => void;
}

/** Servers run for months: their code is compiled, their caches are filled. */
const WARM_MS = 8_000;
const IDLE_MS = 5_000;
/** For a leader that was frozen to become a follower. */
const THAW_MS = 2_000;

/** Needs etcd; state lies in dist/, which is no memory disk. */
export async function runDecisions({ rounds, inFlight, measureMs, say }: DecisionOptions): Promise<readonly DecisionRow[]> {
  const results: Record<DecisionRow['system'], DecisionRow[]> = { robonet: [], etcd: [] };
  for (let round = 1; round <= rounds; round += 1)
    for (const system of ['etcd', 'robonet'] as const) {
      const folder = mkdtempSync(join('dist', `bench-${system}-`));
      const voters = system === 'etcd' ? await startEtcd(folder, TIMING_PROFILES.adaptive.electionMsMin) : await startRobonet(folder);
      try {
        const row = await measure(system, voters, inFlight, measureMs);
        results[system].push(row);
        say(`decisions, round ${String(round)}: ${JSON.stringify(row)}`);
      } finally {
        await voters.stop();
        rmSync(folder, { recursive: true, force: true });
      }
    }
  return Object.values(results).map(middle);
}

async function measure(system: DecisionRow['system'], voters: Deciders, inFlight: readonly number[], ms: number): Promise<DecisionRow> {
  for (const count of [64, 1]) await voters.load(count, WARM_MS);
  const loads = [];
  for (const count of inFlight) {
    const before = processorMs(voters.pids);
    const perSecond = await voters.load(count, ms);
    loads.push({ inFlight: count, perSecond, cpuUsEach: ((processorMs(voters.pids) - before) * 1_000) / ((perSecond * ms) / 1_000) });
  }
  const before = processorMs(voters.pids);
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  const idleCpuPercent = ((processorMs(voters.pids) - before) / IDLE_MS / voters.pids.length) * 100;
  const frozenMs = await voters.loseLeader('SIGSTOP');
  await new Promise((resolve) => setTimeout(resolve, THAW_MS));
  return { system, loads, idleCpuPercent, frozenMs, failoverMs: await voters.loseLeader('SIGKILL') };
}

function middle(rows: readonly DecisionRow[]): DecisionRow {
  const [first] = rows;
  if (first === undefined) throw new Error('nothing was measured');
  const loads = first.loads.map(({ inFlight }, at) => ({
    inFlight,
    perSecond: median(rows.map((row) => row.loads[at]?.perSecond ?? Number.NaN)),
    cpuUsEach: median(rows.map((row) => row.loads[at]?.cpuUsEach ?? Number.NaN)),
  }));
  return {
    ...first,
    loads,
    frozenMs: median(rows.map((row) => row.frozenMs)),
    failoverMs: median(rows.map((row) => row.failoverMs)),
    idleCpuPercent: median(rows.map((row) => row.idleCpuPercent)),
  };
}
