/** Inside the lab: `size.ts SMALL LARGE`, in MB. Moves an SQLite database of the first size, and replicates one change at both sizes. */
import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { POOL } from '#agent/features/volumes/pool.ts';
import { median } from '#bench/statistics.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Client, query, SQLITE } from './database.ts';
import type { SizeFigures } from './figures.ts';
import { Stage } from './stage.ts';

const [small = 1_000, large = 10_000] = process.argv.slice(2).map(Number);
const ROWS_PER_MB = 10;
const SAMPLES = 5;
const MOVES = 3;

await Stage.run(['a', 'b'], 'machine', async (stage): Promise<SizeFigures> => {
  await stage.startDatabase('db', SQLITE, ['a', 'b']);
  await query(await stage.holderOf('db'), 'create table rows (id integer primary key, changes integer, content blob);');
  await grow(stage, small);
  const pausesMs = await move(stage);
  const smallMs = await replicate(stage, small);
  process.stderr.write(`volumes: ${JSON.stringify({ pausesMs, smallMs })}\n`);
  await grow(stage, large - small);
  return { small, large, pausesMs, smallMs, largeMs: await replicate(stage, large) };
});

async function grow(stage: Stage, megabytes: number): Promise<void> {
  const insert = `insert into rows select null, 0, zeroblob(100000) from generate_series(1, ${megabytes * ROWS_PER_MB});`;
  // Without a journal, the data is written once.
  await query(await stage.holderOf('db'), `pragma journal_mode=off;\n${insert}\npragma journal_mode=wal;`);
  await stage.replicated('db');
  process.stderr.write(`volumes: ${megabytes} MB added and replicated\n`);
}

/** The time between the last commit on one node and the first on the other. */
async function move(stage: Stage): Promise<number[]> {
  const client = new Client([stage.host('a'), stage.host('b')]);
  const pausesMs: number[] = [];
  try {
    while (pausesMs.length < MOVES) {
      await stage.replicated('db');
      const [from, start] = [await stage.holderOf('db'), performance.now()];
      await stage.api.call('volumes.move', { volume: 'db', to: from.name === 'a' ? 'b' : 'a' }, { timeoutMs: 0 });
      const first = await stage.until('db answers', () => client.commits.find(({ host, acknowledgedAt }) => host !== from && acknowledgedAt > start));
      pausesMs.push(first.acknowledgedAt - (client.commits.findLast(({ host }) => host === from)?.acknowledgedAt ?? Number.NaN));
    }
  } finally {
    await client.stop();
  }
  const rows = new Set((await query(await stage.holderOf('db'), 'select id from commits;')).map(Number));
  if (client.commits.some(({ id }) => !rows.has(id))) throw new Error('a planned move has lost commits');
  return pausesMs;
}

/** The time to take a snapshot plus that from its creation until the standby has it. The wait for the next round does not count. */
async function replicate(stage: Stage, megabytes: number): Promise<number> {
  const holder = await stage.holderOf('db');
  const standby = stage.host(holder.name === 'a' ? 'b' : 'a');
  const change = (): Promise<unknown> => query(holder, `update rows set changes = changes + 1 where id % ${(megabytes * ROWS_PER_MB) / 10} = 0;`);
  const namesOn = (host: Host, folder: string): string[] => globSync(`db.*/${folder}/*`, { cwd: host.path(POOL) }).map((path) => basename(path));
  const [snapshotMs, transferMs]: [number[], number[]] = [[], []];
  while (transferMs.length < SAMPLES) {
    await change();
    const start = performance.now();
    await stage.api.call('volumes.checkpoint', { volume: 'db' });
    snapshotMs.push(performance.now() - start);
    await stage.replicated('db');

    const earlier = namesOn(holder, 'snapshots');
    await change();
    const id = await stage.until('a snapshot is taken', () => namesOn(holder, 'snapshots').find((name) => !earlier.includes(name)), 3);
    const takenAt = performance.now();
    await stage.until('the standby has it', () => (namesOn(standby, 'snapshots').includes(id) && !namesOn(standby, 'partial').includes(id)) || undefined, 3);
    transferMs.push(performance.now() - takenAt);
  }
  return median(snapshotMs) + median(transferMs);
}
