/** Several apps share one floating address, and the owner's own proxy has the ports 80 and 443. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from '../app.ts';
import { request, resolveName } from '../browser.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { now, sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const ADDRESS = '10.77.0.50';
const APPS = {
  mqtt: { ports: ['1883:1883'], volumes: ['data:/data'] },
  dns: { ports: ['53:53', '53:53/udp'], volumes: ['data:/data'] },
  proxy: { ports: ['80:8080', '443:8443', '127.0.0.1:8088:8088'] },
  wiki: { ports: ['8081:8080'] },
  rival: { ports: ['1883:1883'] },
};
const SHARERS = ['mqtt', 'dns', 'proxy'];
const SHARED = { address: ADDRESS, direct: true, http: false };

/** Returns all that the command printed, and throws unless it succeeded. */
async function said(world: World, line: string): Promise<string> {
  const { code, out, err } = await world.robonet(line);
  assert.equal(code, 0, out + err);
  return out + err;
}

function up(world: World, name: string, settings: object = { publish: SHARED }, flags = '--yes'): Promise<string> {
  const web = { image: IMAGE, restart: 'always', ...APPS[name] };
  const file = { services: { web }, ...(web.volumes && { volumes: { data: {} } }), 'x-robonet': settings };
  mkdirSync(`${SHARED_FOLDER}/${name}`, { recursive: true });
  writeFileSync(`${SHARED_FOLDER}/${name}/compose.yaml`, JSON.stringify(file));
  return said(world, `app up ${SHARED_FOLDER}/${name} ${flags}`);
}

const hostOf = (world: World, app: string) => world.members.find((machine) => machine.programs(app).length > 0);
const answers = async (app: string) =>
  (await request(ADDRESS, Number.parseInt(APPS[app].ports[0]), 'wiki.home.test')).endsWith(`\r\n\r\n${app}`);
const allAnswer = async (apps) => (await Promise.all(apps.map(answers))).every(Boolean);

/** Returns the machine on which all apps answer at the address. */
async function together(world: World, withinMs: number, apps = SHARERS) {
  const startedAt = now();
  const places = () => apps.map((app) => `${app} on ${hostOf(world, app)?.name}`).join(', ');
  assert(await world.until(() => allAnswer(apps), withinMs, 500), places());
  world.history.note(`after ${now() - startedAt} ms: ${places()}`);
  return hostOf(world, apps[0]);
}

async function expectNoMoves(world: World, forMs: number): Promise<void> {
  const programs = () => SHARERS.flatMap((app) => hostOf(world, app).programs(app));
  const before = programs();
  await sleep(forMs);
  assert(
    programs().every((each, index) => each === before[index]),
    'an app has restarted',
  );
  assert(await allAnswer(SHARERS));
}

async function setUp(world: World) {
  await Owner.setUp(world, 3, 0);
  for (const app of SHARERS) await up(world, app);
  const host = await together(world, 20_000);
  await sleep(10_000);
  return host;
}

const problemsOf = async (world: World) => (await world.terminal().api('status.checked')).problems;

export const scenarios: Record<string, Scenario> = {
  async 'apps with one address run on one node, and fail over together'(world) {
    const first = await setUp(world);
    const outage = inject(world, 'power-cut', first, 25_000);
    await sleep(1_000);
    const second = await together(world, 25_000);
    await outage;
    await expectNoMoves(world, 20_000);
    assert(!(await problemsOf(world)).some(({ code }) => code === 'SERVICE_ADDRESS_CHANGED'));
    void inject(world, 'reboot', second, 60_000);
    await sleep(3_000);
    assert.notEqual(await together(world, 20_000), second);
  },

  async 'a move of any app with a shared address, and a drain, take all of them'(world) {
    await setUp(world);
    for (const app of SHARERS) {
      const index = world.members.indexOf(hostOf(world, app));
      const to = world.members[(index + 1) % 3];
      const plan = await said(world, `app move ${app} ${to.name} --dry-run`);
      for (const each of SHARERS) assert(plan.includes(each), plan);
      await world.must(`app move ${app} ${to.name} --yes`);
      assert.equal(await together(world, 15_000), to);
    }
    assert.match(await world.must('app spread'), /No move/);
    const drained = hostOf(world, 'dns');
    await world.must(`node drain ${drained.name} --yes`);
    assert.notEqual(await together(world, 15_000), drained);
    await world.must(`node drain ${drained.name} --undo`);
    await expectNoMoves(world, 10_000);
  },

  async 'an address leaves a node that shuts down only once it has expired there, and is tried again soon'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world, 'mqtt');
    const first = await together(world, 20_000, ['mqtt']);
    await sleep(10_000);
    await first.shutDown(() => sleep(8_000));
    const second = await together(world, 15_000, ['mqtt']);
    assert.equal(world.network.addressConflicts, 0);

    first.powerOn();
    await sleep(15_000);
    const to = world.members.find((each) => each !== first && each !== second);
    world.network.leases.add({ address: ADDRESS, host: world.main.host, until: now() + 8_000 });
    await world.must(`app move mqtt ${to.name} --yes`);
    assert.equal(await together(world, 15_000, ['mqtt']), to);
    assert(world.network.addressConflicts > 0);
  },

  async 'an address stays through a restart of the agent, and can move right afterwards'(world) {
    for (const size of [1, 3]) {
      if (size === 1) {
        await Owner.setUp(world, 1, 0);
        await up(world, 'dns');
      }
      while (world.members.length < size) assert(await new Owner(world).addNode());
      await sleep(size * 10_000);
      const holder = await together(world, 20_000, ['dns']);
      await assert.rejects(world.must(`app address dns ${world.members.at(-1).address}`), /is taken by the node/);
      const isInterrupted = world.until(async () => !(await answers('dns')), 30_000, 250);
      await holder.restartAgent(10_000);
      assert(!(await isInterrupted));
    }
    const to = world.members.find((each) => each !== hostOf(world, 'dns'));
    await world.must(`app move dns ${to.name} --yes`);
    assert.equal(await together(world, 10_000, ['dns']), to);
    assert.equal(world.network.addressConflicts, 0);
  },

  async 'an address stays with its containers while the agent is stopped, and follows their failover'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world, 'wiki');
    const holder = await together(world, 20_000, ['wiki']);
    await sleep(10_000);
    const end = world.faults.begin([holder], 'agent-restart');
    await holder.stopAgent();
    assert(!(await world.until(async () => !(await answers('wiki')), 50_000, 500)), 'the address has left');
    const hasMoved = async () => !world.network.holdersOf(ADDRESS).includes(holder) && (await answers('wiki'));
    assert(await world.until(hasMoved, 30_000, 500));
    assert.equal(world.network.addressConflicts, 0);
    holder.startAgent();
    end();
  },

  async 'a kept address has one holder while the voters restart, and moves if its agent stays away'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world, 'dns');
    const holder = await together(world, 20_000, ['dns']);
    await sleep(10_000);
    const others = world.members.filter((each) => each !== holder);
    const end = world.faults.begin(world.members, 'agent-restart');
    const restart = holder.restartAgent(110_000);
    await sleep(3_000);
    for (const other of others) await inject(world, 'agent-restart', other, 0);
    const holders = () => world.network.holdersOf(ADDRESS);
    assert(await world.until(() => holders().some((each) => each !== holder), 100_000, 250));
    assert.equal(holders().length, 1);
    assert.equal(world.network.addressConflicts, 0);
    await restart;
    end();
  },

  async 'running apps join an address, unless they can never run on one node'(world) {
    await Owner.setUp(world, 2, 0);
    await up(world, 'mqtt');
    await up(world, 'dns', {});
    assert.notEqual(hostOf(world, 'mqtt'), hostOf(world, 'dns'));
    assert.match(await said(world, `app address dns ${ADDRESS}`), /dns shares 10.77.0.50 with mqtt[^]*dns moves from/);
    const host = await together(world, 20_000, ['mqtt', 'dns']);
    const other = world.members.find((each) => each !== host);
    await assert.rejects(up(world, 'rival'), /both use port 1883/);
    const replicated = `service run web --replicas 2 --port 8000 --address ${ADDRESS} -- serve`;
    await assert.rejects(world.must(replicated), /web runs on several nodes/);
    await up(world, 'proxy', { publish: SHARED, on: host.name });
    await assert.rejects(up(world, 'wiki', { publish: SHARED, on: other.name }), /tied to different nodes/);
    await assert.rejects(world.must(`app move dns ${other.name}`), /not all of them can move/);
  },

  async 'the plan names an app that would wait for its node, and the others return to it'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world, 'dns');
    await up(world, 'proxy');
    const [, , tied] = world.machines;
    const plan = await up(world, 'mqtt', { publish: SHARED, on: 'c' });
    assert.match(plan, /dns moves from . to c[^]*mqtt waits for it, because it is tied to c/);
    assert.equal(await together(world, 30_000), tied);
    await sleep(10_000);
    const outage = inject(world, 'power-cut', tied, 30_000);
    await sleep(1_000);
    await together(world, 25_000, ['dns', 'proxy']);
    await outage;
    assert.equal(await together(world, 45_000), tied);
  },

  async 'status warns while an app cannot run where its address is'(world) {
    await Owner.setUp(world, 2, 0);
    await up(world, 'rival', { on: 'a' });
    await up(world, 'proxy', { publish: SHARED, on: 'a' });
    assert.match(await up(world, 'mqtt'), /cannot run on the node of the other apps/);
    const warns = async () => (await problemsOf(world)).some(({ text }) => /do not reach \w+ at 10.77.0.50/.test(text));
    assert(await world.until(warns, 20_000, 2_000));
    await world.must('app down rival');
    await together(world, 45_000, ['mqtt', 'proxy']);
    assert(await world.until(async () => !(await warns()), 20_000, 2_000));
  },

  async 'a member cannot move a protected app by way of an app with the same address'(world) {
    await Owner.setUp(world, 3, 0);
    const member = world.machines[1];
    const spec = { command: ['serve'], port: 8000, env: { PORT: '8000' }, volumes: { data: {} } };
    const shared = { ...spec, publish: { address: ADDRESS } };
    await member.apiWithoutKey('services.apply', { name: 'open', spec: shared });
    await sleep(5_000);
    await up(world, 'mqtt');
    await sleep(5_000);
    const to = world.members.find((each) => each !== hostOf(world, 'mqtt')).name;
    const move = member.apiWithoutKey('volumes.move', { volume: 'open', to, dryRun: true });
    await assert.rejects(move, /mqtt is protected/);
    const tie = member.apiWithoutKey('services.apply', { name: 'open', spec: { ...shared, on: [to] } });
    await assert.rejects(tie, /mqtt is protected/);
  },

  async "the owner's proxy raises no warning, and keeps its address on a node that is no proxy"(world) {
    await Owner.setUp(world, 1, 0);
    await world.must('https local');
    await up(world, 'wiki', {});
    await up(world, 'proxy', { publish: { direct: true } });
    const warnings = async () =>
      (await problemsOf(world)).filter(({ code, severity }) => /^(?:PROXY|NAME)_/.test(code) && severity !== 'notice');
    await sleep(10_000);
    assert.deepEqual(await warnings(), []);
    assert.equal(await resolveName('wiki.local'), world.machines[0].address);

    const owner = new Owner(world);
    assert(await owner.addNode());
    await sleep(10_000);
    assert.doesNotMatch((await world.robonet('status --verbose')).out, /uses port|ingress.proxy/);
    await world.must('config set ingress.proxy false --node a --yes');
    await world.must(`app address proxy ${ADDRESS}`);
    assert.equal(await together(world, 20_000, ['proxy']), world.machines[0]);
    assert.deepEqual(await warnings(), []);
  },
};
