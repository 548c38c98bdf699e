/** `inside.ts ROUNDS [brief]`, in a network namespace of its own. The agents keep their state in dist/, which is on the disk. */
import { mkdtempSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { Mesh } from '#bench/pools/mesh.ts';

const CONCURRENCY = 100;

const [, , rounds = '1', size] = process.argv;
/** The workloads: how many workflow runs execute at once, each a chain of `steps` empty steps. */
const LOADS = [
  size === 'brief' ? { runs: 20, steps: 10 } : { runs: 50, steps: 20 },
  { runs: 1, steps: size === 'brief' ? 10 : 50 },
];
const folder = mkdtempSync(resolve('dist/bench-workflows-'));
const mesh = new Mesh(folder);

async function executeChains(runs: number, count: number): Promise<void> {
  const client = mesh.client(0);
  const steps = Array.from(
    { length: count },
    (_, index) =>
      [`s${String(index)}`, { pool: 'empty', after: index === 0 ? [] : [`s${String(index - 1)}`] }] as const,
  );
  await client.call('workflows.apply', { definition: { name: 'chain', steps: Object.fromEntries(steps) } });
  const execute = async (): Promise<void> => {
    const { id } = await client.call('workflows.run', { workflow: 'chain' });
    for await (const { state } of client.stream('workflows.watch', { run: id, endOnly: true }))
      if (state !== 'succeeded') throw new Error(`run ${id} ${state}`);
  };
  await Promise.all(Array.from({ length: runs }, execute));
}

/** Executes the runs, and returns the steps per second from the first submission until the client has every result. */
async function rate(runs: number, steps: number): Promise<number> {
  const startedAt = performance.now();
  await executeChains(runs, steps);
  return (1_000 * runs * steps) / (performance.now() - startedAt);
}

try {
  await mesh.start();
  mesh.startWorker(1, 'empty', CONCURRENCY, 0);
  // Warm-up.
  await (size === 'brief' ? executeChains(10, 5) : executeChains(25, 20));
  const figures = LOADS.map((load) => ({ ...load, rates: [] as number[] }));
  for (let round = 0; round < Number(rounds); round += 1)
    for (const { runs, steps, rates } of figures) rates.push(await rate(runs, steps));
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await mesh.stop();
  rmSync(folder, { recursive: true, force: true });
}
