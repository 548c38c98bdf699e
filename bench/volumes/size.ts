/** Inside the lab: `size.ts SMALL LARGE`, in MB. Moves the small SQLite database, and replicates one change in both, in turns. */
import { median } from '#bench/statistics.ts';
import { Client, type Engine, query, SQLITE, sqliteOn } from './database.ts';
import type { SizeFigures } from './figures.ts';
import { say, Stage } from './stage.ts';

const [small = 1_000, large = 10_000] = process.argv.slice(2).map(Number);
const ROWS_PER_MB = 10;
const ROW_BYTES = 1e6 / ROWS_PER_MB;
const SAMPLES = 9;
const POLL_MS = 10;
const FIRST_COPY_MS_MAX = 1_800_000;
const MOVES = 5;

interface Database {
  readonly service: string;
  readonly engine: Engine;
  readonly megabytes: number;
}

await Stage.run(['a', 'b'], 'machine', async (stage): Promise<SizeFigures> => {
  const smaller: Database = { service: 'db', engine: SQLITE, megabytes: small };
  const larger: Database = { service: 'large', engine: sqliteOn(7002), megabytes: large };
  await create(stage, smaller);
  const pausesMs = await move(stage);
  await create(stage, larger);
  // Both databases must have the same holder.
  await stage.move('db', (await stage.holderOf('large')).name);
  await stage.until('db answers', async () => query(SQLITE, await stage.holderOf('db'), ''));
  const samples: (readonly [number, number])[] = [];
  while (samples.length <= SAMPLES) {
    samples.push([await replicate(stage, smaller), await replicate(stage, larger)]);
    say(`replicated in ${samples.at(-1)?.map(Math.round).join(' and ')} ms`);
  }
  // Drop the first sample, which includes deleting the snapshots that were taken while the databases grew.
  samples.shift();
  return {
    small,
    large,
    pausesMs,
    smallMs: median(samples.map(([ms]) => ms)),
    largeMs: median(samples.map(([, ms]) => ms)),
  };
});

async function create(stage: Stage, { service, engine, megabytes }: Database): Promise<void> {
  await stage.startDatabase(service, engine, ['a', 'b']);
  const fill = `create table rows (id integer primary key, content blob);
    insert into rows select null, zeroblob(${ROW_BYTES}) from generate_series(1, ${megabytes * ROWS_PER_MB});`;
  // The write-ahead log would write the data twice.
  await query(engine, await stage.holderOf(service), `pragma journal_mode=memory;\n${fill}\npragma journal_mode=wal;`);
  say(`${megabytes} MB are written`);
  await stage.replicated(service, FIRST_COPY_MS_MAX);
  say('the standby has them');
}

/**
 * Moves the database between two nodes several times. Returns, for each move, the time from the last commit on the old
 * node to the first on the new.
 */
async function move(stage: Stage): Promise<number[]> {
  const client = new Client(SQLITE, [stage.host('a'), stage.host('b')]);
  const pausesMs: number[] = [];
  try {
    while (pausesMs.length < MOVES) {
      await stage.replicated('db');
      const from = await stage.holderOf('db');
      const start = Date.now();
      await stage.move('db', from.name === 'a' ? 'b' : 'a');
      const first = await stage.until('db answers', () =>
        client.commits.find(({ host, acknowledgedAt }) => host !== from && acknowledgedAt > start),
      );
      pausesMs.push(
        first.acknowledgedAt - (client.commits.findLast(({ host }) => host === from)?.acknowledgedAt ?? Number.NaN),
      );
      say(`db moved, with a pause of ${pausesMs.at(-1)} ms`);
    }
  } finally {
    await client.stop();
  }
  const rows = new Set((await query(SQLITE, await stage.holderOf('db'), 'select id from commits;')).map(Number));
  if (client.commits.some(({ id }) => !rows.has(id))) throw new Error('a planned move has lost commits');
  return pausesMs;
}

/**
 * Changes 1 MB of a database, and returns the time from the start of the snapshot until the standby has it. The wait
 * for the next snapshot does not count.
 */
async function replicate(stage: Stage, { service, engine, megabytes }: Database): Promise<number> {
  const ids = Array.from({ length: ROWS_PER_MB }, (_, index) => (index + 1) * megabytes).join();
  await query(
    engine,
    await stage.holderOf(service),
    `update rows set content = randomblob(${ROW_BYTES}) where id in (${ids});`,
  );
  const changedAt = performance.now();
  const ageIfNewer = async (): Promise<number | false> => {
    const waitedMs = performance.now() - changedAt;
    const ageMs = (await stage.viewOf(service)).copies[0]?.ageMs ?? Infinity;
    return ageMs < waitedMs && ageMs;
  };
  return stage.until('the standby has the change', ageIfNewer, POLL_MS);
}
