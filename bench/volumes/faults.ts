/**
 * Inside the lab: `faults.ts FILE COUNT timed|mixed SERVICE…`, where a service is `pg` or `lite`. The databases run on one of three voters,
 * and the other two are their standbys. A node meets a fault and returns, until the file has that many outcomes.
 */
import { globSync } from 'node:fs';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { lossesOf } from '#agent/features/deploy/volumes/model/describe.ts';
import { VOLUME_LIMITS as LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { runCommand } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { Client, type Commit, type Engine, noteOf, POSTGRES, query, SQLITE } from './database.ts';
import { type Effect, type Fault, FAULT_KINDS, type Outcome } from './figures.ts';
import { addOutcome, readOutcomes } from './outcomes.ts';
import { say, Stage } from './stage.ts';
import { runsOf, violationsOf } from './verdict.ts';

const NODES = ['a', 'b', 'c'] as const;
const KEPT_WITHIN_MS = 30_000;

interface Database {
  readonly service: string;
  readonly engine: Engine;
  /**
   * The commits that the database held after the last fault. `reported` has the start times of the losses reported
   * until then.
   */
  held: readonly Commit[];
  reported: readonly number[];
  /** The volume's epoch before the current fault. */
  epoch: number;
}

const [file = '', count, mode, ...services] = process.argv.slice(2);

await Stage.run(NODES, mode === 'timed' ? 'machine' : 'memory', async (stage) => {
  const databases = services.map((service): Database => ({
    service,
    engine: service === 'pg' ? POSTGRES : SQLITE,
    held: [],
    reported: [],
    epoch: 0,
  }));
  for (const node of NODES.slice(1)) await stage.host('a').check(['robonet', 'voters', 'add', node]);
  if (services.includes('pg')) await stage.pushPostgres();
  await stage.until('all nodes vote', async () => (await stage.api.call('status', {})).mesh?.voters === NODES.length);
  // The clients commit too often for their syncs to be held, so by default the databases would wait for their node.
  await Promise.all(
    databases.map(({ service, engine }) => stage.startDatabase(service, engine, NODES, '--failover=always')),
  );
  const isOwn = ({ effects }: Outcome): boolean => effects[0]?.engine === databases[0]?.engine.name;
  let returnedAt = -Infinity;
  for (let index = readOutcomes(file).filter(isOwn).length; readOutcomes(file).length < Number(count); index += 1) {
    const fault = faultAt(index);
    try {
      const { holder, victim } = await gather(stage, databases, fault);
      if (!fault.isSoon) await sleep(Math.max(0, returnedAt + LIMITS.steadyMs - performance.now()));
      const effects = await suffer(stage, databases, holder, victim, fault);
      returnedAt = performance.now();
      addOutcome(file, { ...fault, load: loadavg()[0] ?? 0, effects });
      const what = `${fault.isBrief ? 'brief ' : ''}${fault.kind} of ${fault.target} ${victim.name}`;
      say(`${readOutcomes(file).length} of ${count}, ${what}: ${effects.map(describe).join('; ')}`);
      if (effects.some(({ violations }) => violations.length > 0)) say(await eventsOf(stage));
    } catch (error) {
      addOutcome(file, { ...fault, load: loadavg()[0] ?? 0, effects: [], failure: messageOf(error) });
      say(await eventsOf(stage));
      throw error;
    }
  }
  return null;
});

function faultAt(index: number): Fault {
  if (mode === 'timed')
    return {
      kind: 'power cut',
      isBrief: false,
      target: index % 3 === 0 ? 'leading holder' : 'holder',
      isSoon: index % 3 === 1,
    };
  const target = index % 5 > 0 ? 'holder' : index % 20 === 10 ? 'leading standby' : 'leading holder';
  return {
    kind: FAULT_KINDS[index % FAULT_KINDS.length] ?? 'power cut',
    isBrief: index % 4 === 3,
    target,
    isSoon: index % 7 > 2,
  };
}

function describe({ engine, downMs, pauseMs, lostMs, lostAfterMs, statedMs, violations }: Effect): string {
  const down = downMs === null ? `paused for ${pauseMs} ms` : `moved in ${downMs} ms`;
  return [
    `${engine} ${down}`,
    `lost ${lostMs} ms (${lostAfterMs} after the fault)`,
    `stated ${statedMs.toFixed(0)}`,
    ...violations,
  ].join(', ');
}

async function eventsOf({ lab }: Stage): Promise<string> {
  const on = async (host: Host): Promise<string> =>
    `${host.name}:\n${(await host.run(['robonet', 'events', '--limit', '40'], { timeoutMs: 20_000 })).stdout}`;
  return (await Promise.all(lab.hosts.filter(({ isOn }) => isOn).map(on))).join('');
}

/**
 * Moves all databases onto one node that fits the fault's target. Returns that holder, and the node that will get the
 * fault.
 */
async function gather(
  stage: Stage,
  databases: readonly Database[],
  { target }: Fault,
): Promise<Record<'holder' | 'victim', Host>> {
  const leader = stage.host(
    await stage.until('there is a leader', async () => (await stage.api.call('status', {})).mesh?.leader ?? undefined),
  );
  const fitting = [await stage.holderOf(services[0] ?? ''), ...stage.lab.hosts];
  const holder =
    fitting.find((host) => target === 'holder' || (host === leader) === (target === 'leading holder')) ?? leader;
  const bring = async ({ service, engine }: Database): Promise<void> => {
    if ((await stage.holderOf(service)) === holder) return;
    await stage.until(`${service} moves`, () => stage.move(service, holder.name));
    await stage.until(`${service} answers`, () => query(engine, holder, ''));
    await stage.replicated(service);
  };
  await Promise.all(databases.map(bring));
  return { holder, victim: target === 'holder' ? holder : leader };
}

/**
 * Injects a fault into `victim` while clients write, and returns its effect on each database. The clients can reach the
 * holder in a partition too, and keep trying it after its return.
 */
async function suffer(
  stage: Stage,
  databases: readonly Database[],
  holder: Host,
  victim: Host,
  { kind, isBrief, isSoon }: Fault,
): Promise<Effect[]> {
  const runs = databases.map((database) => ({ database, client: new Client(database.engine, stage.lab.hosts) }));
  const allCommit = (what: string, matches: (commit: Commit) => boolean): Promise<boolean> =>
    stage.until(what, () => runs.every(({ client }) => client.commits.some(matches)), 100);
  await allCommit('the databases answer', () => true);
  for (const database of databases) database.epoch = epochOn(holder, database.service);
  await sleep(LIMITS.roundMs * ((isSoon ? 0.5 : 1.5) + Math.random()));
  const startedAt = Date.now();
  const heal = await stage.inject(kind, victim);
  if (victim !== holder) await sleep(LIMITS.leaseMs + LIMITS.fenceMarginMs);
  else if (isBrief) await sleep(LIMITS.leaseMs * (0.3 + Math.random()));
  else await allCommit('the databases answer elsewhere', ({ host }) => host !== holder);
  await heal();
  const recover = async ({ database, client }: (typeof runs)[number]): Promise<Effect> => {
    await stage.replicated(database.service);
    const settledAt = Date.now();
    await stage.until(
      `${database.service} answers again`,
      () => client.commits.some(({ sentAt }) => sentAt > settledAt),
      100,
    );
    await client.stop();
    return judge(stage, database, client.commits, holder, startedAt);
  };
  return Promise.all(runs.map(recover));
}

async function judge(
  stage: Stage,
  database: Database,
  commits: readonly Commit[],
  holder: Host,
  startedAt: number,
): Promise<Effect> {
  const { service, engine, held: earlier, reported } = database;
  const ask = async (sql: string): Promise<string[]> => query(engine, await stage.holderOf(service), sql);
  const rows = new Set(
    (await stage.until(`${service} lists its rows`, () => ask('select id from commits;'))).map(Number),
  );
  const isIntact = (await stage.until(`${service} is checked`, () => ask(engine.check))).join() === 'ok';
  const allLosses = lossesOf(await stage.viewOf(service));
  const losses = allLosses.filter(({ since }) => !reported.includes(since));
  database.held = [...earlier, ...commits].filter(({ id }) => rows.has(id));
  database.reported = allLosses.map(({ since }) => since);
  const lossless = Math.max(0, epochOn(await stage.holderOf(service), service) - database.epoch - losses.length);
  const violations = violationsOf({ earlier, commits, rows, isIntact, losses, lossless });
  const lostRuns = runsOf(commits).map((run) => run.filter(({ id }) => !rows.has(id)));
  for (const last of lostRuns.flatMap((run) => run.slice(-1)))
    if (!(await isKept(service, last))) violations.push('loss not kept');
  if (violations.length > 0) {
    const keyOf = (commit: Commit | undefined): string =>
      commit === undefined ? '' : `${commit.host.name} ${rows.has(commit.id) ? 'kept' : 'lost'}`;
    const edges = commits.filter((commit, index) =>
      [index - 1, index + 1].some((other) => keyOf(commits[other]) !== keyOf(commit)),
    );
    say(
      `${service}: ${JSON.stringify({ startedAt, isIntact, losses, edges: edges.map((commit) => `${keyOf(commit)} ${commit.acknowledgedAt - startedAt}`) })}`,
    );
  }
  const elsewhere = commits.find(({ host }) => host !== holder);
  const lost = lostRuns[0] ?? [];
  const first = lost[0];
  const last = lost.at(-1);
  return {
    engine: engine.name,
    failovers: losses.length + lossless,
    downMs: elsewhere === undefined ? null : elsewhere.acknowledgedAt - startedAt,
    pauseMs: Math.max(
      ...commits.map((commit, index) => commit.acknowledgedAt - (commits[index - 1] ?? commit).acknowledgedAt),
    ),
    lostMs: (last?.acknowledgedAt ?? 0) - (first?.sentAt ?? 0),
    lostAfterMs: Math.max(0, (last?.acknowledgedAt ?? 0) - startedAt),
    statedMs: losses[0]?.maxMs ?? 0,
    violations,
  };
}

function epochOn(holder: Host, service: string): number {
  const lives = globSync(`${service}.*/live-*`, { cwd: holder.path(POOL) });
  return Math.max(...lives.map((path) => Number(path.split('-').at(-1))));
}

/** Whether a lost commit is still in a snapshot of unreplicated changes on the node that acknowledged it. */
function isKept(service: string, { id, host }: Commit): Promise<boolean> {
  const look = async (): Promise<boolean> => {
    const paths = globSync(`${service}.*/snapshots/*-unreplicated`, { cwd: host.path(POOL) }).sort((a, b) =>
      b.localeCompare(a, 'en', { numeric: true }),
    );
    return (
      paths.length > 0 &&
      (await runCommand(['grep', '-rqF', noteOf(id), ...paths.slice(0, 2).map((path) => host.path(`${POOL}/${path}`))]))
        .code === 0
    );
  };
  return waitFor('the changes are kept', { withinMs: KEPT_WITHIN_MS, everyMs: 2_000 }, look).then(
    () => true,
    () => false,
  );
}
