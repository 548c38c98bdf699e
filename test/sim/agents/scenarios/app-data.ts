/** What an app keeps besides its named volumes. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { imageWithoutPrograms } from '#test/lan/stage/container-image.ts';
import { IMAGE } from '../app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

/** Writes a project with one container `web`, and returns its folder. */
function project(name: string, web = {}, files = {}, more = {}): string {
  const compose = { services: { web: { image: IMAGE, restart: 'always', ...web } }, ...more };
  for (const [path, text] of Object.entries({ 'compose.yaml': JSON.stringify(compose), ...files })) {
    mkdirSync(dirname(`${SHARED_FOLDER}/${name}/${path}`), { recursive: true });
    writeFileSync(`${SHARED_FOLDER}/${name}/${path}`, text);
  }
  return `${SHARED_FOLDER}/${name}`;
}

const nodeOf = (world: World, app: string) =>
  world.members.find((machine) => machine.programs(app).some((program) => program.isHealthy()));

/** Returns the volume that the running container of an app has at a path. */
const volumeAt = (world: World, app: string, target: string) =>
  nodeOf(world, app)
    .programs(app)
    .find((program) => program.isHealthy())
    .context.volumes.get(target);

async function pushWithVolumes(world: World, name: string, ...folders: string[]): Promise<void> {
  const config = { Volumes: Object.fromEntries(folders.map((folder) => [folder, {}])) };
  writeFileSync(
    `${SHARED_FOLDER}/image.tar`,
    await imageWithoutPrograms({ name, text: name, config, architecture: 'arm64' }),
  );
  await world.must(`image push ${SHARED_FOLDER}/image.tar`);
}

async function refusalOf(world: World, line: string): Promise<string> {
  const { code, out, err } = await world.robonet(line);
  assert.notEqual(code, 0, out);
  return (out + err).replace(/\s+/g, ' ');
}

export const scenarios: Record<string, Scenario> = {
  async 'a stopped app keeps its containers on its node, until it is removed'(world) {
    await Owner.setUp(world, 2, 0);
    const keepers = (app) => world.members.filter(({ workloads }) => workloads.manager.kept.has(app));
    await world.must(`app up ${project('plain')}`);
    await world.must(`app up ${project('saving', { volumes: ['/data'] })}`);
    for (const app of ['plain', 'saving']) {
      const node = nodeOf(world, app);
      await world.must(`app stop ${app}`);
      // The node is now the busier one.
      await world.must(`service run beside-${app} --on ${node.name} -- serve`);
      await sleep(20_000);
      assert.deepEqual(keepers(app), [node]);
      await world.must(`app start ${app}`);
      assert.equal(nodeOf(world, app), node);
      await world.must(`app stop ${app}`);
      await world.must(`app down ${app}`);
      assert(await world.until(() => keepers(app).length === 0, 5_000));
    }
  },

  async "an image's volume moves with its app, unless the app runs on several nodes"(world) {
    await Owner.setUp(world, 2, 0);
    await pushWithVolumes(world, 'localhost/db:1', '/db');
    await world.must(`app up ${project('shop', { image: 'localhost/db:1' })}`);
    volumeAt(world, 'shop', '/db').write('orders', 'one');
    const other = world.members.find((machine) => machine !== nodeOf(world, 'shop'));
    await world.must(`volume move shop --to ${other.name}`);
    assert(await world.until(() => nodeOf(world, 'shop') === other));
    assert.equal(volumeAt(world, 'shop', '/db').read('orders'), 'one');

    await pushWithVolumes(world, 'localhost/db:1', '/db', '/log');
    await world.must('app update shop');
    assert.equal(volumeAt(world, 'shop', '/db').read('orders'), 'one');
    assert.match(await world.must('volume list'), /anon\._web\.log/);

    const twice = { 'x-robonet': { replicas: 2 } };
    await world.must(`app up ${project('cache', { image: 'localhost/db:1' }, {}, twice)}`);
    assert.doesNotMatch(await world.must('volume list'), /cache/);
  },

  async 'a failed update that gave an app its first volume is undone before the earlier version returns'(world) {
    await Owner.setUp(world, 1, 0);
    await world.must(`app up ${project('shop')}`);
    await sleep(20_000);
    // The leader then reverts the definition before the node's next step.
    nodeOf(world, 'shop').workloads.manager.inspectMs = 300;
    const bad = { volumes: ['db:/db'], environment: { BEHAVIOUR: 'exits' } };
    await refusalOf(world, `app up ${project('shop', bad, {}, { volumes: { db: {} } })} --yes`);
    assert(await world.until(() => nodeOf(world, 'shop') !== undefined));
    assert.doesNotMatch(await world.must('volume files shop/db'), /spoilt/);
  },

  async 'a failed update that gave an app its first volume and may have served waits for the owner'(world) {
    await Owner.setUp(world, 1, 0);
    await world.must(`app up ${project('shop', { network_mode: 'host' })} --yes`);
    await sleep(20_000);
    nodeOf(world, 'shop').workloads.manager.inspectMs = 300;
    const bad = { network_mode: 'host', volumes: ['db:/db'], environment: { BEHAVIOUR: 'exits' } };
    const refusal = await refusalOf(world, `app up ${project('shop', bad, {}, { volumes: { db: {} } })} --yes`);
    await sleep(20_000);
    assert.equal(nodeOf(world, 'shop'), undefined);
    await world.must(`${/robonet (app rollback shop[^`]*--with-data[^`]*)`/.exec(refusal)[1]} --yes`);
    assert(await world.until(() => nodeOf(world, 'shop') !== undefined));
    assert.doesNotMatch(await world.must('volume files shop/db'), /spoilt/);
  },

  async 'a missing external volume is refused'(world) {
    await Owner.setUp(world, 1, 0);
    const withVolume = (db) => project('shop', { volumes: ['db:/db'] }, {}, { volumes: { db } });
    assert.match(
      await refusalOf(world, `app up ${withVolume({ external: true })} --yes`),
      /external volume db does not/,
    );
    await world.must(`app up ${withVolume({})}`);
    await world.must('app down shop');
    await world.must(`app up ${withVolume({ external: true })}`);
  },

  async 'a renamed app stays on the network that another has joined'(world) {
    await Owner.setUp(world, 2, 0);
    const joining = { networks: { default: { name: 'db_default', external: true } } };
    await world.must(`app up ${project('db')} --yes`);
    await world.must(`app up ${project('blog', {}, {}, joining)} --yes`);
    await world.must('app rename db store');
    const planOfGuest = () => world.must(`app up ${project('guest', {}, {}, joining)} --dry-run --json`);
    assert.match(await planOfGuest(), /shares the network db_default with blog, store/);
    await world.must(`app up ${project('store', { environment: { RELEASE: '2' } })} --yes`);
    assert.match(await planOfGuest(), /shares the network db_default with blog, store/);
  },

  async "the first deployment with a route in Traefik's labels asks, and a later one does not"(world) {
    await Owner.setUp(world, 1, 0);
    const flows = (release) =>
      project('flows', { ports: ['8101:8080'], labels: ['traefik.enable=true'], environment: { RELEASE: release } });
    assert.match(await refusalOf(world, `app up ${flows('1')}`), /the route to web is lost/);
    await world.must(`app up ${flows('1')} --yes`);
    await world.must(`app up ${flows('2')}`);
  },

  async 'a renamed app keeps its data, private values, history, node and backups'(world) {
    await Owner.setUp(world, 3, 0);
    const notes = (release) =>
      project(
        'notes',
        { ports: ['8101:8080'], environment: { KEY: '$KEY', RELEASE: release }, volumes: ['db:/db'] },
        { '.env': 'KEY=hunter2\n' },
        { volumes: { db: {} } },
      );
    await world.must(`app up ${notes('1')} --yes`);
    await world.must(`app up ${notes('2')} --yes`);
    const node = nodeOf(world, 'notes');
    const page = () => volumeAt(world, 'wiki', '/db').read('page');
    const environment = () => nodeOf(world, 'wiki').programs('wiki').at(-1).context.environment;
    volumeAt(world, 'notes', '/db').write('page', 'backed up');
    await world.must(`backup run ${BACKUP} --system-disk`);
    volumeAt(world, 'notes', '/db').write('page', 'newest');

    assert.match(await world.must('app rename notes wiki --dry-run'), /notes\.local to wiki\.local/);
    await world.must('app rename notes wiki');
    assert.equal(nodeOf(world, 'wiki'), node);
    assert.deepEqual([page(), environment().KEY], ['newest', 'hunter2']);
    for (const list of ['app list', 'volume list', 'secret list']) assert.doesNotMatch(await world.must(list), /notes/);
    await world.must('app rollback wiki --yes');
    assert.equal(environment().RELEASE, '1');

    const other = world.members.find((machine) => machine !== node);
    await world.must(`volume move wiki --to ${other.name}`);
    assert(await world.until(() => nodeOf(world, 'wiki') === other));
    assert.equal(page(), 'newest');
    await world.must(`backup restore wiki --from ${BACKUP} --yes`);
    assert(await world.until(() => nodeOf(world, 'wiki') !== undefined && page() === 'backed up'));
    await world.must(`backup run ${BACKUP} --system-disk`);

    await world.must(`app up ${notes('3')} --yes --on ${node.name}`);
    assert.equal(volumeAt(world, 'notes', '/db').read('page'), undefined);
    assert.match(await refusalOf(world, 'app rename notes wiki'), /wiki exists already/);
  },
};
