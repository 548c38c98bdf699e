/** `inside.ts DIVISOR REST_SECONDS`, in a network namespace: a put of 1 GB, the repair of one node's copy, 20,000 jobs, and a rest. */
import { randomBytes } from 'node:crypto';
import { appendFileSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Mesh } from '#bench/pools/mesh.ts';
import { dropFromPageCache, memoryOf } from '#bench/process-memory.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import type { Step } from './run.ts';

const [divisor = 1, restSeconds = 120] = process.argv.slice(2).map(Number);
const MEGABYTES = 1_000 / divisor;
const JOBS = 20_000 / divisor;
const CONCURRENCY = 100;
/** The wait before measuring. An agent changes its V8 settings ten seconds after its start. */
const SETTLE_MS = 12_000;

const folder = mkdtempSync(resolve('dist/bench-memory-'));
const mesh = new Mesh(folder);
const steps: Step[] = [];

async function step(name: string, work: () => Promise<unknown>): Promise<void> {
  await work();
  steps.push({ name, nodes: mesh.pids.map(memoryOf) });
  process.stderr.write(`memory: ${name}\n`);
}

async function put(): Promise<void> {
  const file = join(folder, 'large');
  for (let written = 0; written < MEGABYTES; written += 1) appendFileSync(file, randomBytes(1e6));
  await mesh.robonet(0, ['store', 'put', file, 'large']);
}

async function repair(): Promise<void> {
  const chunks = (): string[] => globSync(join(mesh.stateDirectory(2), 'features/objects/*/chunks/*'));
  const lost = chunks();
  if (lost.length === 0) throw new Error('the third node holds no copy');
  for (const path of lost) rmSync(path);
  await waitFor('all nodes are scrubbed', { withinMs: 600_000, everyMs: 1_000 }, () =>
    mesh.robonet(0, ['store', 'scrub']),
  );
  await waitFor('the copy is restored', { withinMs: 600_000, everyMs: 1_000 }, () => chunks().length === lost.length);
}

async function runJobs(): Promise<void> {
  for (const node of [1, 2]) mesh.startWorker(node, 'empty', CONCURRENCY, 0);
  let done = 0;
  for await (const jobs of mesh.run(0, 'empty', 'job', JOBS))
    done += jobs.filter(({ state }) => state === 'succeeded').length;
  if (done !== JOBS) throw new Error(`${String(done)} of ${String(JOBS)} jobs succeeded`);
}

try {
  dropFromPageCache(robonetProgram());
  await step('idle', () => mesh.start().then(() => sleep(SETTLE_MS)));
  await step(`put of ${String(MEGABYTES)} MB`, put);
  await step('repair', repair);
  await step(`${String(JOBS)} jobs`, runJobs);
  await step(`${String(restSeconds)} s later`, () => sleep(restSeconds * 1_000));
  process.stdout.write(`${JSON.stringify(steps)}\n`);
} finally {
  await mesh.stop();
  rmSync(folder, { recursive: true, force: true });
}
