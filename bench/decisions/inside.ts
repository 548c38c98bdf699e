/** `inside.ts writes|failover ROUNDS [CHECKOUT]`, in a network namespace. Both systems keep their state in dist/, which is on the disk. */
import { mkdtempSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { processorMs } from '#bench/processor-time.ts';
import { inTurns } from '#bench/turns.ts';
import { TIMING_PROFILES } from '#mesh/consensus/config/timing.ts';
import type { Deciders } from './deciders.ts';
import { startEtcd } from './etcd.ts';
import { startRobonet } from './robonet.ts';
import type { FailoverSample, System, WriteSample } from './run.ts';

const IN_FLIGHT = [64, 1];
/**
 * The wait before measuring. An agent changes its V8 settings and discards its compiled code ten seconds after its
 * start.
 */
const SETTLE_MS = 12_000;
const TURN_MS = 500;
const TURNS_PER_ROUND = 4;
/** The number of warm-up turns, which is enough for V8 to compile the write path. */
const WARM_TURNS = 20;
const MEASURE_MS = 2_000;
const IDLE_MS = 5_000;
/** The wait for a leader that was frozen to become a follower. */
const THAW_MS = 2_000;
const OTHER_FIRST_PORT = 7_600;

const [part, rounds = '1', beside] = process.argv.slice(2);
process.stdout.write(`${JSON.stringify(await (part === 'writes' ? withBoth(writes) : failovers()))}\n`);

async function withBoth<Result>(measure: (systems: ReadonlyMap<System, Deciders>) => Promise<Result>): Promise<Result> {
  const folder = mkdtempSync(resolve('dist/bench-decisions-'));
  const systems = new Map<System, Deciders>();
  try {
    systems.set('robonet', await startRobonet(mkdtempSync(`${folder}/robonet-`)));
    if (beside === undefined)
      systems.set('etcd', await startEtcd(mkdtempSync(`${folder}/etcd-`), TIMING_PROFILES.adaptive.electionMsMin));
    else {
      const program = `${beside}/dist/robonet-linux-${process.arch}`;
      systems.set('other build', await startRobonet(mkdtempSync(`${folder}/robonet-`), program, OTHER_FIRST_PORT));
    }
    return await measure(systems);
  } finally {
    await Promise.all([...systems.values()].map((voters) => voters.stop()));
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Measures each system's write rate and CPU time in alternating turns. They also warm up in turns, because an idle
 * agent releases its memory.
 */
async function writes(systems: ReadonlyMap<System, Deciders>): Promise<readonly WriteSample[]> {
  const samples: WriteSample[] = [];
  await sleep(SETTLE_MS);
  for (const voters of inTurns([...systems.values()], WARM_TURNS)) await voters.load(64, TURN_MS);
  for (let round = 0; round < Number(rounds); round += 1)
    for (const inFlight of IN_FLIGHT)
      for (const [system, voters] of inTurns([...systems], TURNS_PER_ROUND)) {
        const before = processorMs(voters.pids);
        const perSecond = await voters.load(inFlight, TURN_MS);
        samples.push({
          system,
          inFlight,
          perSecond,
          cpuUsEach: (1e6 * (processorMs(voters.pids) - before)) / (perSecond * TURN_MS),
        });
      }
  return samples;
}

async function failovers(): Promise<readonly FailoverSample[]> {
  const samples: FailoverSample[] = [];
  for (let round = 0; round < Number(rounds); round += 1)
    await withBoth(async (systems) => {
      for (const [system, voters] of systems) samples.push({ system, ...(await failover(voters)) });
    });
  return samples;
}

async function failover(voters: Deciders): Promise<Omit<FailoverSample, 'system'>> {
  await voters.load(1, MEASURE_MS);
  const before = processorMs(voters.pids);
  await sleep(IDLE_MS);
  const idleCpuPercent = (100 * (processorMs(voters.pids) - before)) / IDLE_MS / voters.pids.length;
  const frozenMs = await voters.loseLeader('SIGSTOP');
  await sleep(THAW_MS);
  return { idleCpuPercent, frozenMs, killedMs: await voters.loseLeader('SIGKILL') };
}
