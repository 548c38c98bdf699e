/** What follows from a node's class, and from a node on which an app cannot run. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inject } from '../faults.ts';
import { solve } from '../first-remedy.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const status = async (world: World): Promise<string> => (await world.robonet('status', world.machines[0])).out;

async function votersOf(world: World): Promise<string> {
  const { nodes } = await world.machines[0].api('status');
  return nodes.flatMap(({ voter, name }) => (voter ? [name] : [])).join('');
}

export const scenarios: Record<string, Scenario> = {
  async 'robots that are often off become edge nodes, and lose their votes and the apps of the house'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [a, b, c] = world.machines;
    const [app] = world.apps;
    for (let evening = 0; evening < 3; evening += 1) {
      assert.doesNotMatch(await status(world), /class edge/);
      await inject(world, 'power-cut', c, 50_000);
      await sleep(25_000);
    }
    assert.match((await world.robonet('status --verbose')).out, /c is a voter, but[^]*config set class edge --node c/);
    if (app.holder !== b) await world.must('volume move app1 --to b');

    await world.must('config set class edge --node b');
    await solve(world, 'VOTER_OFTEN_OFF');
    await sleep(60_000);
    assert.equal(await votersOf(world), 'a');
    assert.equal(app.holder, a);
    const second = world.addApp();
    assert(await owner.deploy(second));
    assert.deepEqual((await a.api('volumes.list', { volume: 'app2' }))[0].copies, []);
    assert.equal(second.starts.length, a.programs('app2').length);

    for (const robot of [b, c]) void inject(world, 'power-cut', robot, 60_000);
    await sleep(45_000);
    assert.doesNotMatch(await status(world), /[bc] is offline|is a voter, but/);
    await world.must('config set log_level notice', a);
  },

  async 'a voter on Wi-Fi leaves the lead to a wired one'(world) {
    await Owner.setUp(world, 3, 0);
    const wireless = world.machines[1];
    const interfaces = join(wireless.root, FACTS_FOLDER, 'sys/class/net');
    rmSync(interfaces, { recursive: true, force: true });
    mkdirSync(join(interfaces, 'wlan0/device'), { recursive: true });
    writeFileSync(join(interfaces, 'wlan0/type'), '1\n');
    await inject(world, 'agent-crash', wireless, 15_000);
    for (let election = 0; election < 6; election += 1) {
      await sleep(15_000);
      const { nodes } = await wireless.api('status');
      const leader = world.machines.find(({ name }) => name === nodes.find((node) => node.leader).name);
      assert.equal(await votersOf(world), 'abc');
      assert(leader !== wireless, 'the voter on Wi-Fi leads');
      await inject(world, 'agent-crash', leader, 15_000);
    }
  },

  async 'an app that crashes only where it failed over to moves on with every write'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const first = app.holder;
    void inject(world, 'power-cut', first, 200_000);
    assert(await world.until(() => app.holder !== first, 30_000));
    const unfit = app.holder;
    const lost = app.lost.length;
    const hasMovedOn = (): boolean => {
      for (const program of unfit.programs(app.name)) program.context.exit(1);
      return app.holder !== unfit;
    };
    assert(await world.until(hasMovedOn, 90_000));
    assert.equal(app.lost.length, lost);
  },

  async 'a plan warns of a reservation that exceeds the memory of the node'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const app = world.addApp();
    const compose = app.nextCompose('good').replace('    depends_on', '    mem_reservation: 16g\n$&');
    app.nextCompose = () => compose;
    assert(await owner.deploy(app));
    const { out, err } = await world.robonet(`app up ${SHARED_FOLDER}/app1 --dry-run`);
    assert.match(out + err, /app1 reserves 16\S* GiB of memory, but a has only/);
  },
};
