/** Inside the lab: `syncs.ts SETTINGS`. What held syncs cost and protect, with SQLite and PostgreSQL on three voters. */
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '#bench/statistics.ts';
import { VOLUME_LIMITS as LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import { Client, type Commit, type Engine, POSTGRES, query, SQLITE } from './database.ts';
import { FAULT_KINDS, type SyncFault, type SyncFigures, type SyncSettings, type SyncTimes } from './figures.ts';
import { say, Stage } from './stage.ts';

const NODES = ['a', 'b', 'c'] as const;
const DATABASES: Readonly<Record<string, Engine>> = { lite: SQLITE, pg: POSTGRES };
const SAVE_EVERY_MS = { ssd: 5 * SECOND, card: DAY / 500 };
const IMPORT_COMMITS = 10_000;
/** Above the ids of the clients' commits. */
const FIRST_IMPORTED_ID = 1_000_000;
/** An app that has not moved by then waits for its node. */
const FAILOVER_MS_MAX = 45 * SECOND;

const settings = JSON.parse(process.argv[2] ?? '') as SyncSettings;
const services = Object.keys(DATABASES);

await Stage.run(NODES, 'machine', async (stage): Promise<SyncFigures> => {
  for (const node of NODES.slice(1)) await stage.host('a').check(['robonet', 'voters', 'add', node]);
  await stage
    .host('a')
    .check(['robonet', 'config', 'set', 'volumes.disk', settings.disk === 'card' ? 'card' : 'other', '--yes']);
  await stage.pushPostgres();
  await stage.until('all nodes vote', async () => (await stage.api.call('status', {})).mesh?.voters === NODES.length);
  await Promise.all(Object.entries(DATABASES).map(([service, engine]) => stage.startDatabase(service, engine, NODES)));
  const faults = settings.faults > 0 ? await measureFaults(stage) : [];
  return { faults, times: settings.rounds > 0 ? await measureTimes(stage) : undefined };
});

function clientsOf(stage: Stage): ReadonlyMap<string, Client> {
  const everyMs = SAVE_EVERY_MS[settings.disk];
  return new Map(
    Object.entries(DATABASES).map(([service, engine]) => [service, new Client(engine, stage.lab.hosts, everyMs)]),
  );
}

/** Waits until both databases can fail over. It gives up in time, so that the failover rate counts an app that cannot. */
async function awaitFailover(stage: Stage): Promise<void> {
  const isReady = async (service: string): Promise<boolean> => {
    const { state, pinned } = await stage.viewOf(service);
    return state === 'ready' && pinned === null;
  };
  const areReady = async (): Promise<boolean> => (await Promise.all(services.map(isReady))).every(Boolean);
  await stage.until('they can fail over', areReady, SECOND, 2 * LIMITS.rejoinQuietMs).catch(() => say('one is pinned'));
}

async function measureFaults(stage: Stage): Promise<SyncFault[]> {
  const clients = clientsOf(stage);
  const faults: SyncFault[] = [];
  for (let index = 0; index < settings.faults; index += 1) {
    await awaitFailover(stage);
    await sleep(SAVE_EVERY_MS.ssd * (1 + 2 * Math.random()));
    const fault = await suffer(stage, clients, index);
    say(`fault ${index + 1} of ${settings.faults}: ${JSON.stringify(fault)}`);
    faults.push(fault);
  }
  await Promise.all(clients.values().map((client) => client.stop()));
  return faults;
}

/** Hits the holder of one database at once after a commit. The clients go on trying every node. */
async function suffer(stage: Stage, clients: ReadonlyMap<string, Client>, index: number): Promise<SyncFault> {
  const kind = FAULT_KINDS[index % FAULT_KINDS.length] ?? 'power cut';
  const holders = await Promise.all(services.map((service) => stage.holderOf(service)));
  const victim = holders[index % holders.length] ?? stage.host('a');
  const affected = [...clients.values()].filter((_client, at) => holders[at] === victim);
  const commitAll = async (): Promise<void> => {
    const since = Date.now();
    const hasCommitted = ({ commits }: Client): boolean => commits.some(({ sentAt }) => sentAt >= since);
    for (const client of clients.values()) client.commitNow();
    await stage.until('the databases commit', () => clients.values().every(hasCommitted), 5);
  };
  await commitAll();
  const startedAt = Date.now();
  const heal = await stage.inject(kind, victim);
  for (const client of affected) client.commitNow();
  const hasMoved = ({ commits }: Client): boolean =>
    commits.some(({ host, sentAt }) => host !== victim && sentAt > startedAt);
  while (!affected.every(hasMoved) && Date.now() - startedAt < FAILOVER_MS_MAX) await sleep(SECOND / 4);
  const failovers = affected.filter(hasMoved).length;
  await heal();
  await stage.until('all nodes are back', async () =>
    (await stage.api.call('status', {})).nodes.every(({ liveness }) => liveness === 'up'),
  );
  let confirmed = 0;
  let lost = 0;
  for (const [service, { commits }] of clients) {
    const checked = commits.splice(0);
    confirmed += checked.length;
    lost += (await missingOf(stage, service, checked)).length;
  }
  return { kind, databases: affected.length, failovers, confirmed, lost };
}

async function missingOf(stage: Stage, service: string, commits: readonly Commit[]): Promise<readonly Commit[]> {
  const rows = await stage.until(`${service} lists its rows`, async () =>
    query(DATABASES[service] as Engine, await stage.holderOf(service), 'select id from commits;'),
  );
  return commits.filter(({ id }) => !rows.includes(String(id)));
}

async function measureTimes(stage: Stage): Promise<SyncTimes> {
  await awaitFailover(stage);
  const commitMs: Record<string, number> = {};
  for (const [service, engine] of Object.entries(DATABASES)) commitMs[engine.name] = await timeCommits(stage, service);
  const importMs: Record<string, number> = {};
  for (const [service, engine] of Object.entries(DATABASES)) {
    const times: number[] = [];
    for (let round = 0; round < settings.rounds; round += 1) times.push(await timeImport(stage, service, round));
    importMs[engine.name] = median(times);
  }
  const pgbench = async (...words: readonly string[]): Promise<number> => {
    const command = ['podman', 'exec', '--user=postgres', 'robonet-pg.main', 'pgbench', ...words];
    return Number(/^tps = ([\d.]+)/m.exec(await (await stage.holderOf('pg')).check(command))?.[1]);
  };
  await pgbench('--initialize', '--scale=4');
  const rates: number[] = [];
  for (let round = 0; round < settings.rounds; round += 1) rates.push(await pgbench('--client=4', '--time=8'));
  return { commitMs, importMs, pgbench: median(rates) };
}

/** The median time of commits that are rare enough to be held. */
async function timeCommits(stage: Stage, service: string): Promise<number> {
  const count = 5 + 5 * settings.rounds;
  const client = new Client(DATABASES[service] as Engine, [await stage.holderOf(service)], 2 * SECOND);
  await stage.until(`${service} commits`, () => client.commits.length >= count);
  await client.stop();
  const { pinned } = await stage.viewOf(service);
  if (pinned !== null) throw new Error(`the commits of ${service} were not held: ${pinned}`);
  return median(client.commits.map(({ sentAt, acknowledgedAt }) => acknowledgedAt - sentAt));
}

/** It begins while the syncs are held, and so includes the time until they pass. */
async function timeImport(stage: Stage, service: string, round: number): Promise<number> {
  await awaitFailover(stage);
  const first = FIRST_IMPORTED_ID + round * IMPORT_COMMITS;
  const rows = Array.from({ length: IMPORT_COMMITS }, (_, at) => `insert into commits values (${first + at}, '');`);
  const holder = await stage.holderOf(service);
  const startedAt = performance.now();
  await query(DATABASES[service] as Engine, holder, rows.join('\n'));
  return performance.now() - startedAt;
}
