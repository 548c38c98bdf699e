/** `inside.ts NODES UPDATES`, in the lab: that many bad updates of each app, while a client records its writes. */
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, query } from '#bench/volumes/database.ts';
import { say, Stage } from '#bench/volumes/stage.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { type App, APPS, badVersion, EXIT, type Failure, FAILURES, oldVersion, POWER_CUT } from './apps.ts';
import type { BadUpdate, MeshFigures } from './run.ts';

const nodes = Number(process.argv[2]);
const count = Number(process.argv[3]);
const WAIT_MS = 180_000;

interface Running extends App {
  readonly client: Client;
  readonly version: string | undefined;
}

function deploy(stage: Stage, name: string, compose: string, options = ''): Promise<string> {
  const script = `mkdir -p /root/${name}; cd /root/${name}; cat >compose.yaml; robonet app up --yes ${options}`;
  return stage.host('a').check(['sh', '-ec', script], { stdin: compose, timeoutMs: WAIT_MS });
}

async function start(stage: Stage, app: App): Promise<Running> {
  await deploy(stage, app.name, oldVersion(app));
  await stage.until('it has its standbys', async () => (await stage.viewOf(app.name)).copies.length === nodes - 1);
  await stage.replicated(app.name);
  const [view] = await stage.api.call('services.list', { name: app.name });
  return { ...app, client: new Client(app.engine, stage.lab.hosts), version: view?.version };
}

/** Deploys a bad version, and returns the time at which it migrated the database, in milliseconds since 1970. */
async function migrate(stage: Stage, app: Running, failure: Failure, round: number): Promise<number> {
  const marker = `migrated-${app.name}-${round}`;
  const holder = await stage.holderOf(app.name);
  await deploy(stage, app.name, badVersion(app, failure, marker), '--detach');
  const read = [
    'journalctl',
    '-q',
    '-o',
    'short-unix',
    `--unit=robonet-container-${app.name}.app`,
    `--grep=^${marker}$`,
  ];
  return 1_000 * Number.parseFloat(await stage.until(marker, () => holder.check(read), 1_000, WAIT_MS));
}

async function outcomeOf(stage: Stage, app: Running, failure: Failure, migratedAt: number): Promise<BadUpdate> {
  const servedAt = async (): Promise<number | undefined> => {
    const commit = app.client.commits.find(({ acknowledgedAt }) => acknowledgedAt > migratedAt);
    if (commit === undefined) return undefined;
    const [view] = await stage.api.call('services.list', { name: app.name });
    if (view?.state !== 'healthy' || view.version !== app.version) throw new Error(JSON.stringify(view?.replicas));
    await query(app.engine, await stage.holderOf(app.name), 'select count(note) from commits;');
    return commit.acknowledgedAt;
  };
  const at = await stage.until(`the old ${app.name} serves`, servedAt, 300, WAIT_MS).catch((error: unknown) => {
    say(String(error));
    return undefined;
  });
  say(
    `${app.name} on ${nodes}, ${failure.name}: ${at === undefined ? 'NOT UNDONE' : `undone in ${Math.round(at - migratedAt)} ms`}`,
  );
  const downMs = at !== undefined && failure.script === EXIT ? at - migratedAt : null;
  return { engine: app.engine.name, failure: failure.name, isUndone: at !== undefined, downMs };
}

async function badUpdates(stage: Stage, app: Running): Promise<BadUpdate[]> {
  const outcomes: BadUpdate[] = [];
  for (let round = 0; round < count - 1; round += 1) {
    const failure = FAILURES[round % FAILURES.length] as Failure;
    outcomes.push(await outcomeOf(stage, app, failure, await migrate(stage, app, failure, round)));
  }
  return outcomes;
}

/**
 * Interrupts an update of every app with one power cut. With three nodes, the holder stays off until the apps have
 * failed over.
 */
async function cutPower(stage: Stage, apps: readonly Running[]): Promise<BadUpdate[]> {
  const holder = stage.host(nodes === 1 ? 'a' : 'b');
  const times = await Promise.all(
    apps.map(async (app) => {
      await stage.move(app.name, holder.name);
      await stage.until('it serves there', () => app.client.commits.at(-1)?.host === holder);
      await stage.replicated(app.name);
      return migrate(stage, app, POWER_CUT, count);
    }),
  );
  await holder.powerCut();
  if (nodes === 1) await holder.powerOn();
  return Promise.all(apps.map((app, index) => outcomeOf(stage, app, POWER_CUT, times[index] ?? 0)));
}

async function lostWrites(stage: Stage, { name, engine, client }: Running): Promise<number> {
  await client.stop();
  const stored = new Set(await query(engine, await stage.holderOf(name), 'select id from commits;'));
  return client.commits.filter(({ id }) => !stored.has(String(id))).length;
}

/**
 * Updates a variable of the example app's web container, and counts the failures among ten GETs a second through the
 * proxy.
 */
async function updateExample(stage: Stage): Promise<MeshFigures['gets']> {
  const host = stage.host('a');
  const image = readFileSync((await debianImages()).miniflux);
  await host.check(['robonet', 'image', 'push', '-'], { stdin: image });
  const name = (await stage.api.call('images.list', {})).find((each) => each.name.includes('miniflux'))?.name;
  await host.check(['sh', '-c', 'mkdir /root/feeds; cat >/root/feeds/.env'], {
    stdin: 'DB_PASSWORD=hunter11\nADMIN_PASSWORD=hunter22\n',
  });
  const compose = readFileSync('docs/examples/feeds/compose.yaml', 'utf8')
    .replace(/image: .*miniflux.*/, `image: ${name}`)
    .replace(/image: .*postgres.*/, 'image: localhost/postgres:17');
  await deploy(stage, 'feeds', compose);
  const request = (): Promise<number | undefined> =>
    new Promise((resolve) => {
      const sentAt = performance.now();
      const options = {
        host: host.address,
        path: '/healthcheck',
        headers: { host: 'feeds.local' },
        agent: false,
        signal: AbortSignal.timeout(60_000),
      };
      get(options, (response) =>
        resolve(response.resume().statusCode === 200 ? performance.now() - sentAt : undefined),
      ).on('error', () => resolve(undefined));
    });
  await stage.until('the example answers', request);
  const requests: Promise<number | undefined>[] = [];
  const timer = setInterval(() => requests.push(request()), 100);
  await deploy(stage, 'feeds', compose.replace('RUN_MIGRATIONS: 1', '$&\n      POLLING_FREQUENCY: 30'))
    .then(() => sleep(1_000))
    .finally(() => clearInterval(timer));
  const times = (await Promise.all(requests)).filter((ms) => ms !== undefined);
  return { count: requests.length, failed: requests.length - times.length, slowestMs: Math.max(...times) };
}

await Stage.run(nodes === 1 ? ['a'] : ['a', 'b', 'c'], 'machine', async (stage): Promise<MeshFigures> => {
  await stage.pushPostgres();
  const stdin = await tinyImage({ name: 'localhost/sqlite:3', text: '', programs: ['/usr/bin/sqlite3'] });
  await stage.host('a').check(['robonet', 'image', 'push', '-'], { stdin });
  for (const { name } of stage.lab.hosts.slice(1)) await stage.host('a').check(['robonet', 'voters', 'add', name]);
  const apps = await Promise.all(APPS.map((app) => start(stage, app)));
  try {
    const updates = (await Promise.all(apps.map((app) => badUpdates(stage, app)))).flat();
    updates.push(...(await cutPower(stage, apps)));
    const lost = (await Promise.all(apps.map((app) => lostWrites(stage, app)))).reduce((sum, each) => sum + each);
    const acknowledged = apps.flatMap(({ client }) => client.commits).length;
    say(`${lost} of ${acknowledged} acknowledged writes were lost on ${nodes}`);
    return { nodes, updates, acknowledged, lost, gets: nodes === 1 ? await updateExample(stage) : null };
  } finally {
    await Promise.all(apps.map(({ client }) => client.stop()));
  }
});
