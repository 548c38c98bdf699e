/**
 * Inside the lab: `faults.ts FILE COUNT timed|mixed OFFSET`. SQLite and PostgreSQL run on one of three voters, and the other two are their
 * standbys. A node meets a fault and returns, until the file has that many outcomes.
 */
import { globSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { VolumeView } from '#agent/features/volumes/contract.ts';
import { VOLUME_LIMITS as LIMITS } from '#agent/features/volumes/limits.ts';
import { POOL } from '#agent/features/volumes/pool.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { runCommand } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { Client, type Commit, type Engine, noteOf, POSTGRES, query, SQLITE } from './database.ts';
import { type Effect, type Fault, VIOLATIONS } from './figures.ts';
import { addOutcome, readOutcomes } from './outcomes.ts';
import { say, Stage } from './stage.ts';

const NODES = ['a', 'b', 'c'] as const;
const KINDS = ['power cut', 'partition', 'frozen agent'] as const;
const KEPT_WITHIN_MS = 30_000;

interface Database {
  readonly service: string;
  readonly engine: Engine;
  /** What it held after the last fault. */
  rows: ReadonlySet<number>;
}

const [file = '', count, mode, offset] = process.argv.slice(2);

await Stage.run(NODES, mode === 'timed' ? 'machine' : 'memory', async (stage) => {
  const databases = Object.entries({ pg: POSTGRES, lite: SQLITE }).map(([service, engine]): Database => ({ service, engine, rows: new Set([0]) }));
  for (const node of NODES.slice(1)) await stage.host('a').check(['robonet', 'voters', 'add', node]);
  await stage.pushPostgres();
  await stage.until('all nodes vote', async () => (await stage.api.call('status', {})).mesh?.voters === NODES.length);
  await Promise.all(databases.map(({ service, engine }) => stage.startDatabase(service, engine, NODES)));
  let returnedAt = -Infinity;
  for (let index = readOutcomes(file).length + Number(offset); readOutcomes(file).length < Number(count); index += 1) {
    const fault = faultAt(index);
    try {
      const { holder, victim } = await gather(stage, databases, fault);
      if (!fault.isSoon) await sleep(Math.max(0, returnedAt + LIMITS.steadyMs - performance.now()));
      const effects = await suffer(stage, databases, holder, victim, fault);
      returnedAt = performance.now();
      addOutcome(file, { ...fault, effects });
      say(`${fault.isBrief ? 'brief ' : ''}${fault.kind} of ${fault.target} ${victim.name}: ${effects.map(describe).join('; ')}`);
      if (effects.some(({ violations }) => violations.length > 0)) say(await eventsOf(stage));
    } catch (error) {
      addOutcome(file, { ...fault, effects: [], failure: messageOf(error) });
      say(await eventsOf(stage));
      throw error;
    }
  }
  return null;
});

function faultAt(index: number): Fault {
  if (mode === 'timed') return { kind: 'power cut', isBrief: false, target: index % 3 === 0 ? 'leading holder' : 'holder', isSoon: index % 3 === 1 };
  const target = index % 5 > 0 ? 'holder' : index % 20 === 10 ? 'leading standby' : 'leading holder';
  return { kind: KINDS[index % KINDS.length] ?? 'power cut', isBrief: index % 4 === 3, target, isSoon: index % 7 > 2 };
}

function describe({ engine, downMs, pauseMs, lostMs, lostAfterMs, statedMs, violations }: Effect): string {
  const down = downMs === null ? `paused for ${pauseMs} ms` : `moved in ${downMs} ms`;
  return [`${engine} ${down}`, `lost ${lostMs} ms (${lostAfterMs} after the fault)`, `stated ${statedMs.toFixed(0)}`, ...violations].join(', ');
}

async function eventsOf({ lab }: Stage): Promise<string> {
  const on = async (host: Host): Promise<string> => `${host.name}:\n${(await host.run(['robonet', 'events', '--limit', '40'], { timeoutMs: 20_000 })).stdout}`;
  return (await Promise.all(lab.hosts.filter(({ isOn }) => isOn).map(on))).join('');
}

/** Brings the databases onto one node. */
async function gather(stage: Stage, databases: readonly Database[], { target }: Fault): Promise<Record<'holder' | 'victim', Host>> {
  const leader = stage.host(await stage.until('there is a leader', async () => (await stage.api.call('status', {})).mesh?.leader ?? undefined));
  const fitting = [await stage.holderOf('pg'), ...stage.lab.hosts];
  const holder = fitting.find((host) => target === 'holder' || (host === leader) === (target === 'leading holder')) ?? leader;
  const bring = async ({ service, engine }: Database): Promise<void> => {
    if ((await stage.holderOf(service)) === holder) return;
    await stage.until(`${service} moves`, () => stage.api.call('volumes.move', { volume: service, to: holder.name }, { timeoutMs: 0 }));
    await stage.until(`${service} answers`, () => query(engine, holder, ''));
    await stage.replicated(service);
  };
  await Promise.all(databases.map(bring));
  return { holder, victim: target === 'holder' ? holder : leader };
}

/** Returns what ends the fault. */
async function inject({ lab }: Stage, kind: Fault['kind'], host: Host): Promise<() => Promise<unknown>> {
  if (kind === 'power cut') return host.powerCut().then(() => () => host.powerOn());
  if (kind === 'partition') {
    const others = lab.hosts.filter((other) => other !== host);
    const fault = await lab.split([host], others);
    return () => fault.heal();
  }
  await host.check(['systemctl', 'kill', '--signal=STOP', 'robonet']);
  return () => host.run(['systemctl', 'kill', '--signal=CONT', 'robonet']);
}

/** The clients can reach the holder in a partition too, and keep trying it after its return. */
async function suffer(stage: Stage, databases: readonly Database[], holder: Host, victim: Host, { kind, isBrief, isSoon }: Fault): Promise<Effect[]> {
  const runs = databases.map((database) => ({ database, client: new Client(database.engine, stage.lab.hosts) }));
  const allCommit = (what: string, matches: (commit: Commit) => boolean): Promise<boolean> =>
    stage.until(what, () => runs.every(({ client }) => client.commits.some(matches)), 100);
  await allCommit('the databases answer', () => true);
  await sleep(LIMITS.roundMs * ((isSoon ? 0.5 : 1.5) + Math.random()));
  const startedAt = Date.now();
  const heal = await inject(stage, kind, victim);
  if (victim !== holder) await sleep(LIMITS.leaseMs + LIMITS.fenceMarginMs);
  else if (isBrief) await sleep(LIMITS.leaseMs * (0.3 + Math.random()));
  else await allCommit('the databases answer elsewhere', ({ host }) => host !== holder);
  await heal();
  const recover = async ({ database, client }: (typeof runs)[number]): Promise<Effect> => {
    await stage.replicated(database.service);
    const settledAt = Date.now();
    await stage.until(`${database.service} answers again`, () => client.commits.some(({ sentAt }) => sentAt > settledAt), 100);
    await client.stop();
    return judge(database, client.commits, holder, startedAt, await stage.viewOf(database.service));
  };
  return Promise.all(runs.map(recover));
}

async function judge(database: Database, commits: readonly Commit[], holder: Host, startedAt: number, { loss }: VolumeView): Promise<Effect> {
  const { service, engine, rows: earlier } = database;
  const current = commits.at(-1)?.host ?? holder;
  const rows = (database.rows = new Set((await query(engine, current, 'select id from commits;')).map(Number)));
  const isIntact = (await query(engine, current, engine.check).catch(() => [])).join() === 'ok';
  const [own, lost] = [commits.filter(({ host }) => host === holder), commits.filter(({ id }) => !rows.has(id))];
  const [elsewhere, first, last] = [commits.find(({ host }) => host !== holder), lost[0], lost.at(-1)];
  const stated = elsewhere === undefined ? null : loss;
  const isStated = ({ sentAt, acknowledgedAt }: Commit): boolean => stated !== null && acknowledgedAt >= stated.since && sentAt <= stated.since + stated.maxMs;
  const found = {
    // Only the former holder's last commits may be missing.
    corrupt: !isIntact || ![...earlier].every((id) => rows.has(id)) || lost.some((commit, index) => commit !== own.at(index - lost.length)),
    'two writers': commits.some((commit, index) => commit.host !== (commits[index - 1] ?? commit).host && commit !== elsewhere),
    'empty start': !rows.has(0),
    'loss understated': !lost.every(isStated),
    'loss not kept': last !== undefined && !(await isKept(service, last)),
  };
  const violations = VIOLATIONS.filter((name) => found[name]);
  if (violations.length > 0) {
    const keyOf = (commit: Commit | undefined): string => (commit === undefined ? '' : `${commit.host.name} ${rows.has(commit.id) ? 'kept' : 'lost'}`);
    const edges = commits.filter((commit, index) => [index - 1, index + 1].some((other) => keyOf(commits[other]) !== keyOf(commit)));
    say(`${service}: ${JSON.stringify({ startedAt, isIntact, loss, edges: edges.map((commit) => `${keyOf(commit)} ${commit.acknowledgedAt - startedAt}`) })}`);
  }
  return {
    engine: engine.name,
    downMs: elsewhere === undefined ? null : elsewhere.acknowledgedAt - startedAt,
    pauseMs: Math.max(...commits.map((commit, index) => commit.acknowledgedAt - (commits[index - 1] ?? commit).acknowledgedAt)),
    lostMs: (last?.acknowledgedAt ?? 0) - (first?.sentAt ?? 0),
    lostAfterMs: Math.max(0, (last?.acknowledgedAt ?? 0) - startedAt),
    statedMs: stated?.maxMs ?? 0,
    violations,
  };
}

/** Whether a snapshot of unreplicated changes on its node has that commit. */
function isKept(service: string, { id, host }: Commit): Promise<boolean> {
  const look = async (): Promise<boolean> => {
    const newest = globSync(`${service}.*/snapshots/*-unreplicated`, { cwd: host.path(POOL) }).sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0];
    return newest !== undefined && (await runCommand(['grep', '-rqF', noteOf(id), host.path(`${POOL}/${newest}`)])).code === 0;
  };
  return waitFor('the changes are kept', { withinMs: KEPT_WITHIN_MS, everyMs: 2_000 }, look).then(
    () => true,
    () => false,
  );
}
