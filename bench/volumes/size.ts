/** Inside the lab: `size.ts SMALL LARGE`, in MB. Moves an SQLite database of the first size, and replicates one change at both sizes. */
import { globSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { POOL } from '#agent/features/volumes/pool.ts';
import { median } from '#bench/statistics.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Client, query, SQLITE } from './database.ts';
import type { SizeFigures } from './figures.ts';
import { say, Stage } from './stage.ts';

const [small = 1_000, large = 10_000] = process.argv.slice(2).map(Number);
const ROWS_PER_MB = 10;
const ROW_BYTES = 1e6 / ROWS_PER_MB;
const SAMPLES = 7;
const MOVES = 3;

await Stage.run(['a', 'b'], 'machine', async (stage): Promise<SizeFigures> => {
  await stage.startDatabase('db', SQLITE, ['a', 'b']);
  await query(SQLITE, await stage.holderOf('db'), 'create table rows (id integer primary key, content blob);');
  await grow(stage, small);
  const pausesMs = await move(stage);
  const smallMs = await replicate(stage, small);
  say(`pauses: ${pausesMs.join(', ')} ms`);
  await grow(stage, large - small);
  return { small, large, pausesMs, smallMs, largeMs: await replicate(stage, large) };
});

async function grow(stage: Stage, megabytes: number): Promise<void> {
  const insert = `insert into rows select null, zeroblob(${ROW_BYTES}) from generate_series(1, ${megabytes * ROWS_PER_MB});`;
  // Without a journal, the data is written once.
  await query(SQLITE, await stage.holderOf('db'), `pragma journal_mode=off;\n${insert}\npragma journal_mode=wal;`);
  await stage.replicated('db');
  say(`${megabytes} MB added and replicated`);
}

/** The time between the last commit on one node and the first on the other. */
async function move(stage: Stage): Promise<number[]> {
  const client = new Client(SQLITE, [stage.host('a'), stage.host('b')]);
  const pausesMs: number[] = [];
  try {
    while (pausesMs.length < MOVES) {
      await stage.replicated('db');
      const [from, start] = [await stage.holderOf('db'), Date.now()];
      await stage.api.call('volumes.move', { volume: 'db', to: from.name === 'a' ? 'b' : 'a' }, { timeoutMs: 0 });
      const first = await stage.until('db answers', () => client.commits.find(({ host, acknowledgedAt }) => host !== from && acknowledgedAt > start));
      pausesMs.push(first.acknowledgedAt - (client.commits.findLast(({ host }) => host === from)?.acknowledgedAt ?? Number.NaN));
    }
  } finally {
    await client.stop();
  }
  const rows = new Set((await query(SQLITE, await stage.holderOf('db'), 'select id from commits;')).map(Number));
  if (client.commits.some(({ id }) => !rows.has(id))) throw new Error('a planned move has lost commits');
  return pausesMs;
}

/** The time to take a snapshot plus that from its creation until the standby has it. The wait for the next round does not count. */
async function replicate(stage: Stage, megabytes: number): Promise<number> {
  const holder = await stage.holderOf('db');
  const standby = stage.host(holder.name === 'a' ? 'b' : 'a');
  const [copy = ''] = globSync('db.*', { cwd: holder.path(POOL) });
  const namesOn = (host: Host, folder: string): string[] => readdirSync(host.path(join(POOL, copy, folder)));
  const ids = Array.from({ length: ROWS_PER_MB }, (_, index) => (index + 1) * megabytes).join();
  const change = (): Promise<unknown> => query(SQLITE, holder, `update rows set content = randomblob(${ROW_BYTES}) where id in (${ids});`);
  const replicateChange = async (): Promise<number> => {
    const [earlier, known] = [namesOn(holder, 'snapshots'), namesOn(standby, 'snapshots')];
    await change();
    await stage.until('a snapshot is taken', () => namesOn(holder, 'snapshots').some((name) => !earlier.includes(name)), 3);
    const takenAt = performance.now();
    const isComplete = (name: string): boolean => !earlier.includes(name) && !namesOn(standby, 'partial').includes(name);
    await stage.until('the standby has it', () => namesOn(standby, 'snapshots').some((name) => !known.includes(name) && isComplete(name)), 3);
    return performance.now() - takenAt;
  };
  const samples: number[] = [];
  await replicateChange();
  while (samples.length < SAMPLES) {
    await change();
    const start = performance.now();
    await stage.api.call('volumes.checkpoint', { volume: 'db' });
    samples.push(performance.now() - start + (await replicateChange()));
  }
  say(`at ${megabytes} MB: ${samples.map(Math.round).join(', ')} ms`);
  return median(samples);
}
