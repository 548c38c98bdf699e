/** `inside.ts ROUNDS`, in a network namespace of its own. Both systems keep their state in dist/, which is on the disk. */
import { mkdtempSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '#bench/statistics.ts';
import { startBullmq } from './bullmq.ts';
import type { Figures } from './figures.ts';
import { measureKills } from './kills.ts';
import { emptyJobs, Mesh } from './mesh.ts';

const JOBS = 10_000;
const LONG_JOBS = 100_000;
const CONCURRENCY = 100;
const LATENCY_JOBS = 50;
const POLL_MS = 20;
const rounds = Number(process.argv[2]);
const folder = mkdtempSync(resolve('dist/bench-pools-'));
const mesh = new Mesh(folder);
const bullmq = await startBullmq(folder, CONCURRENCY);
let batches = 0;

/**
 * Submits `count` jobs without waiting for results, and returns the milliseconds until the coordinator counts all as
 * finished.
 */
async function timeRobonet(count: number): Promise<number> {
  const client = mesh.client(0);
  const startedAt = performance.now();
  batches += 1;
  for (const jobs of emptyJobs(`r${String(batches)}`, count))
    await client.call('pools.submit', { pool: 'empty', jobs }, { timeoutMs: 0 });
  for (;;) {
    const {
      waiting = 0,
      running = 0,
      failed = 0,
      parked = 0,
    } = (await client.call('pools.status', { pool: 'empty' }, { timeoutMs: 0 })).pools[0]?.jobs ?? {};
    if (failed + parked > 0) throw new Error('a job failed');
    if (waiting + running === 0) return performance.now() - startedAt;
    await sleep(POLL_MS);
  }
}

async function timeOneJob(): Promise<number> {
  const startedAt = performance.now();
  batches += 1;
  await Array.fromAsync(mesh.run(0, 'empty', `r${String(batches)}`, 1));
  return performance.now() - startedAt;
}

try {
  await mesh.start();
  for (const node of [1, 2]) mesh.startWorker(node, 'empty', CONCURRENCY, 0);
  const times: Record<'bullmqMs' | 'robonetMs' | 'longMs', number[]> = { bullmqMs: [], robonetMs: [], longMs: [] };
  // Warm-up.
  await bullmq.time(JOBS);
  await timeRobonet(JOBS);
  for (let round = 0; round < rounds; round += 1) {
    times.bullmqMs.push(await bullmq.time(JOBS));
    times.robonetMs.push(await timeRobonet(JOBS));
    times.longMs.push(await timeRobonet(LONG_JOBS));
    process.stderr.write(`pools: ${JSON.stringify(times)}\n`);
  }
  const latencies: number[] = [];
  while (latencies.length < LATENCY_JOBS) latencies.push(await timeOneJob());
  const figures: Figures = {
    jobs: JOBS,
    longJobs: LONG_JOBS,
    ...times,
    robonetLatencyMs: median(latencies),
    kills: await measureKills(mesh, JOBS),
  };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await Promise.all([bullmq.stop(), mesh.stop()]);
  rmSync(folder, { recursive: true, force: true });
}
