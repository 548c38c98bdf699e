/** Inside the lab: `size.ts SMALL LARGE`, in MB. Moves an SQLite database of the first size, and replicates one change at both sizes. */
import { median } from '#bench/statistics.ts';
import { Client, query, SQLITE } from './database.ts';
import type { SizeFigures } from './figures.ts';
import { say, Stage } from './stage.ts';

const [small = 1_000, large = 10_000] = process.argv.slice(2).map(Number);
const ROWS_PER_MB = 10;
const ROW_BYTES = 1e6 / ROWS_PER_MB;
const SAMPLES = 9;
const POLL_MS = 10;
const MOVES = 5;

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
  say(`${megabytes} MB are added`);
  await stage.replicated('db');
  say('the standby has them');
}

/** The time between the last commit on one node and the first on the other. */
async function move(stage: Stage): Promise<number[]> {
  const client = new Client(SQLITE, [stage.host('a'), stage.host('b')]);
  const pausesMs: number[] = [];
  try {
    while (pausesMs.length < MOVES) {
      await stage.replicated('db');
      const [from, start] = [await stage.holderOf('db'), Date.now()];
      await stage.move('db', from.name === 'a' ? 'b' : 'a');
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

/** From the start of a snapshot until the standby has it, which is the copy's age at that moment. The wait for the next round does not count. */
async function replicate(stage: Stage, megabytes: number): Promise<number> {
  const holder = await stage.holderOf('db');
  const ids = Array.from({ length: ROWS_PER_MB }, (_, index) => (index + 1) * megabytes).join();
  const samples: number[] = [];
  while (samples.length <= SAMPLES) {
    await query(SQLITE, holder, `update rows set content = randomblob(${ROW_BYTES}) where id in (${ids});`);
    const changedAt = performance.now();
    const ageIfNewer = async (): Promise<number | false> => {
      const waitedMs = performance.now() - changedAt;
      const ageMs = (await stage.viewOf('db')).copies[0]?.ageMs ?? Infinity;
      return ageMs < waitedMs && ageMs;
    };
    samples.push(await stage.until('the standby has the change', ageIfNewer, POLL_MS));
  }
  say(`at ${megabytes} MB: ${samples.map(Math.round).join(', ')} ms`);
  // The first also deletes the snapshots that were taken while the database grew.
  return median(samples.slice(1));
}
