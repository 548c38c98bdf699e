/** Where apps, replicas and standbys go. */
import assert from 'node:assert/strict';
import { services } from '#agent/features/deploy/services/feature.ts';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const appsPerNode = (world: World): number[] =>
  world.members.map((machine) => world.apps.filter((app) => world.serves(app) && app.holder === machine).length);

const serving = (world: World, service: string) =>
  world.members.filter((machine) => machine.programs(service).some((program) => program.isHealthy()));

export const scenarios: Record<string, Scenario> = {
  async "a dead node's apps go to both survivors, and return by themselves (long)"(world) {
    await Owner.setUp(world, 3, 6);
    assert.deepEqual(appsPerNode(world), [2, 2, 2]);
    const outage = inject(world, 'power-cut', world.machines[0], 25_000);
    assert(await world.until(() => appsPerNode(world).join() === '0,3,3', 25_000), appsPerNode(world).join());
    await outage;
    await sleep(15_000);
    assert.deepEqual(appsPerNode(world), [0, 3, 3]);
    assert.doesNotMatch((await world.robonet('status --verbose')).out, /robonet app spread/);
    assert(await world.until(() => appsPerNode(world).join() === '2,2,2', 90_000), appsPerNode(world).join());
    await sleep(10_000);
    assert.match(await world.must('app spread'), /No move/);
  },

  async 'status offers no spread while a node is offline'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    for (const name of ['one', 'two']) await world.must(`service run ${name} -- serve`);
    assert((await owner.addNode()) && (await owner.addNode()));
    const offersSpread = async () => (await world.robonet('status --verbose')).out.includes('app spread');
    assert(await world.until(offersSpread, 20_000, 2_000));
    void inject(world, 'power-cut', world.machines[2], 600_000);
    await sleep(20_000);
    assert(!(await offersSpread()));
  },

  async 'another node gets a copy while the only standby is switched off'(world) {
    await Owner.setUp(world, 3, 0);
    await world.must('service run db --volume data,copies=2 -- serve');
    const copies = async () => (await world.terminal().api('volumes.list'))[0].copies;
    const [only, ...others] = await copies();
    assert.deepEqual(others, []);
    void inject(
      world,
      'power-cut',
      world.machines.find(({ name }) => name === only.node),
      600_000,
    );
    const hasOtherCopy = async () => (await copies()).some(({ node, ageMs }) => node !== only.node && ageMs !== null);
    assert(await world.until(hasOtherCopy, 160_000, 5_000));
  },

  async 'one of two replicas serves through a bad update, a drain and a dead node'(world) {
    await Owner.setUp(world, 3, 0);
    await world.must('service run web --replicas 2 --port 8000 --env PORT=8000 --health / -- serve');
    let fewest = 2;
    setInterval(() => {
      fewest = Math.min(fewest, serving(world, 'web').length);
    }, 100);
    const isWholeWithout = (machine) => () => serving(world, 'web').filter((each) => each !== machine).length === 2;

    assert.notEqual((await world.robonet('service update web --env BEHAVIOUR=exits')).code, 0);
    assert(await world.until(isWholeWithout(undefined)));
    assert.match(await world.must('service list web'), /kept failing/);

    // The definition still asks for the bad version, which a failover must not spread.
    const [dead] = serving(world, 'web');
    const outage = inject(world, 'power-cut', dead, 20_000);
    assert(await world.until(isWholeWithout(dead), 20_000));
    await outage;
    await sleep(10_000);

    await world.must('service update web --env BEHAVIOUR=good');
    const [drained] = serving(world, 'web');
    await world.must(`node drain ${drained.name}`);
    assert(isWholeWithout(drained)());
    assert.deepEqual(drained.programs('web'), []);
    assert.equal(fewest, 1);
  },

  async 'services without volumes spread to a new node, also after the client has left'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    for (const name of ['one', 'two', 'three', 'four']) await world.must(`service run ${name} -- serve`);
    assert(await owner.addNode());
    await sleep(5_000);
    // This client leaves as the first move begins.
    await world.terminal().inAgent(async ({ host }) => {
      const leaving = new AbortController();
      const moves = host.platformFor(services).api.stream('services.spread', {}, { signal: leaving.signal });
      const reader = moves[Symbol.asyncIterator]();
      await reader.next();
      leaving.abort();
      await reader.return();
    });
    const isSpread = ({ kind, state }) => kind === 'services.spread' && state === 'done';
    assert(await world.until(async () => (await world.terminal().api('operations.list')).some(isSpread)));
    assert.match(await world.must('app spread'), /No move/);
    assert.deepEqual(
      world.members.map((machine) => machine.programs().length),
      [2, 2],
    );
  },
};
