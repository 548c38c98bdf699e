/** `inside.ts ROUNDS`, in a network namespace of its own. Both systems keep their state in dist/, which is on the disk. */
import { mkdtempSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { median } from '#bench/statistics.ts';
import { startBullmq } from './bullmq.ts';
import type { Figures } from './figures.ts';
import { measureKills } from './kills.ts';
import { Mesh } from './mesh.ts';

const [JOBS, LONG_JOBS, CONCURRENCY, LATENCY_JOBS] = [10_000, 100_000, 100, 50];
const rounds = Number(process.argv[2]);
const folder = mkdtempSync(resolve('dist/bench-pools-'));
const mesh = new Mesh(folder);
const bullmq = await startBullmq(folder, CONCURRENCY);
let batches = 0;

/** From the first submission until the client has every result. */
async function timeRobonet(count: number): Promise<number> {
  const startedAt = performance.now();
  let succeeded = 0;
  batches += 1;
  for await (const results of mesh.run(0, 'empty', `r${String(batches)}`, count)) succeeded += results.filter(({ state }) => state === 'succeeded').length;
  if (succeeded !== count) throw new Error(`${String(succeeded)} of ${String(count)} jobs succeeded`);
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
  while (latencies.length < LATENCY_JOBS) latencies.push(await timeRobonet(1));
  const figures: Figures = { jobs: JOBS, longJobs: LONG_JOBS, ...times, robonetLatencyMs: median(latencies), kills: await measureKills(mesh, JOBS) };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await Promise.all([bullmq.stop(), mesh.stop()]);
  rmSync(folder, { recursive: true, force: true });
}
