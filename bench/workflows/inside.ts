/** `inside.ts TEMPORAL SDK ROUNDS [brief]`, in a network namespace of its own. Both systems keep their state in dist/, which is on the disk. */
import { mkdtempSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { Mesh } from '#bench/pools/mesh.ts';
import { Temporal } from './temporal.ts';

/** The default of Temporal's worker. */
const CONCURRENCY = 100;

const [, , program = '', sdk = '', rounds = '1', size] = process.argv;
/** Each run is a chain of empty steps. */
const LOADS = [size === 'brief' ? { runs: 20, steps: 10 } : { runs: 50, steps: 20 }, { runs: 1, steps: size === 'brief' ? 10 : 50 }];
const folder = mkdtempSync(resolve('dist/bench-workflows-'));
const [mesh, temporal] = [new Mesh(folder), new Temporal()];

async function executeOnRobonet(runs: number, count: number): Promise<void> {
  const client = mesh.client(0);
  const steps = Array.from(
    { length: count },
    (_, index) => [`s${String(index)}`, { pool: 'empty', after: index === 0 ? [] : [`s${String(index - 1)}`] }] as const,
  );
  await client.call('workflows.apply', { definition: { name: 'chain', steps: Object.fromEntries(steps) } });
  const execute = async (): Promise<void> => {
    const { id } = await client.call('workflows.run', { workflow: 'chain' });
    for await (const { state } of client.stream('workflows.watch', { run: id, endOnly: true }))
      if (state !== 'succeeded') throw new Error(`run ${id} ${state}`);
  };
  await Promise.all(Array.from({ length: runs }, execute));
}

/** From the first submission until the client has every result. */
async function rate(execute: typeof executeOnRobonet, runs: number, steps: number): Promise<number> {
  const startedAt = performance.now();
  await execute(runs, steps);
  return (1_000 * runs * steps) / (performance.now() - startedAt);
}

try {
  await Promise.all([mesh.start(), temporal.start(program, sdk, folder)]);
  mesh.startWorker(1, 'empty', CONCURRENCY, 0);
  const systems = { robonet: executeOnRobonet, temporal: temporal.execute.bind(temporal) };
  // Warm-up.
  for (const execute of Object.values(systems)) await (size === 'brief' ? execute(10, 5) : execute(25, 20));
  const figures = LOADS.map((load) => ({ ...load, robonet: [] as number[], temporal: [] as number[] }));
  for (let round = 0; round < Number(rounds); round += 1)
    for (const row of figures) for (const name of ['robonet', 'temporal'] as const) row[name].push(await rate(systems[name], row.runs, row.steps));
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  temporal.stop();
  await mesh.stop();
  rmSync(folder, { recursive: true, force: true });
}
