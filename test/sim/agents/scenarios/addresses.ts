/** A port is as open as its file says, and an app keeps its address and the settings that commands gave it. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from '../app.ts';
import { visit } from '../browser.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const composeOf = (web = {}, settings = {}) =>
  JSON.stringify({
    services: { web: { image: IMAGE, restart: 'always', ports: ['8081:8080'], ...web } },
    volumes: { data: {} },
    'x-robonet': settings,
  });

/** Returns all that the command printed, and throws unless it succeeded. */
async function said(world: World, line: string): Promise<string> {
  const { code, out, err } = await world.robonet(line);
  assert.equal(code, 0, out + err);
  return out + err;
}

function up(world: World, web = {}, settings = {}, flags = '--yes'): Promise<string> {
  mkdirSync(`${SHARED_FOLDER}/films`, { recursive: true });
  writeFileSync(`${SHARED_FOLDER}/films/compose.yaml`, composeOf(web, settings));
  return said(world, `app up ${SHARED_FOLDER}/films ${flags}`);
}

const viewOf = async (world: World, name = 'films') => (await world.terminal().api('services.list', { name }))[0];
const nodeOf = async (world: World) => (await viewOf(world)).replicas[0]?.node;
const CLOSES = /clients no longer reach films at port 8081 of .*app address films IP/;

export const scenarios: Record<string, Scenario> = {
  async 'a port on 127.0.0.1 gets a name only if its file asks for one'(world) {
    await Owner.setUp(world, 1, 0);
    const web = { ports: ['127.0.0.1:8081:8080'], environment: { DOMAIN: 'x', DATABASE_URL: 'y' } };
    assert.match(await up(world, web), /gets no link/);
    assert.equal((await viewOf(world)).spec.publish, undefined);
    assert.doesNotMatch(await up(world, web), /127\.0\.0\.1/);
    await assert.rejects(world.must('app address films --name cinema'), /no port that other machines may reach/);

    assert.match(await up(world, web, { publish: true }), /everybody on the LAN/);
    await sleep(3_000);
    assert.equal(await visit('films'), null);
    const { err } = await world.robonet('https local --dry-run');
    assert.match(err, /films: DOMAIN may have to name https:..films.local[^]*use http:..films.local are redirected/);
    assert.match(await up(world, web), /no longer reach films at films.local/);

    await world.must('app down films');
    await up(world, { ports: [...web.ports, '1883:1883'] }, { publish: { redirect: false } });
    assert.deepEqual((await viewOf(world)).spec.publish, { redirect: false });
  },

  async 'deployments from a file keep the settings that commands made'(world) {
    await Owner.setUp(world, 2, 0);
    await up(world, {}, {}, '--yes --on b');
    await world.must('app address films --name cinema --domain films.example.org');
    await world.must('service update films --failover always --memory 256M --volume extra:/extra');
    const { spec } = await viewOf(world);
    assert.match(await up(world), /up to date[^]*keeps these settings/);
    await world.must('app down films');
    await up(world);
    assert.deepEqual((await viewOf(world)).spec, spec);

    await world.must('service update films --unset domain --unset on');
    await up(world, {}, { failover: 'manual' });
    const { publish, failover, on } = (await viewOf(world)).spec;
    assert.deepEqual([publish, failover, on], [{ name: 'cinema' }, 'manual', []]);
    assert.match(await up(world, {}, { publish: false }), /no longer reach films at cinema.local/);

    const apply = (fields: string) => {
      writeFileSync(`${SHARED_FOLDER}/mesh.yaml`, `services: {web: {command: [serve], port: 8000, ${fields}}}`);
      return world.must(`apply ${SHARED_FOLDER}/mesh.yaml --yes`);
    };
    await apply('env: {PORT: "8000", OLD: x}');
    await world.must('service update web --name shop --env TZ=UTC');
    await apply('env: {PORT: "8000"}');
    const applied = (await viewOf(world, 'web')).spec;
    assert.deepEqual([applied.publish, applied.env], [{ name: 'shop' }, { PORT: '8000', TZ: 'UTC' }]);
  },

  async 'an app returns to its node, and each plan that moves it names the address that closes'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world);
    assert.equal(await nodeOf(world), 'a');
    assert.match(await said(world, 'app move films c'), CLOSES);
    assert.equal(await nodeOf(world), 'c');
    assert.match(await world.must('app address films'), /port 8081 of 10.77.0.13/);
    await world.must('app stop films');
    await world.must('app start films');
    assert.equal(await nodeOf(world), 'c');
    await world.must('app down films');
    await up(world);
    assert.equal(await nodeOf(world), 'c');

    assert.match(await up(world, {}, { on: 'b' }, '--dry-run'), CLOSES);
    assert.match(await up(world, { ports: ['8082:8080'] }, {}, '--dry-run'), /no longer reach films at port 8081/);
    assert.match(await said(world, 'node drain c --dry-run'), CLOSES);
    await up(world, { volumes: ['data:/data'] });
    assert.match(await said(world, 'volume move films b --dry-run'), CLOSES);
    await world.must('app move films b');
    assert.deepEqual([await nodeOf(world), (await viewOf(world)).state], ['b', 'healthy']);
    await up(world, { volumes: ['data:/data'] }, {}, '--yes --on b');
    await assert.rejects(world.must('app move films a'), /films is tied to b/);
  },

  async 'the plan says who reaches port 80, and an app keeps the port that it has'(world) {
    await Owner.setUp(world, 1, 0);
    const web = { ports: ['80:8080'] };
    assert.match(await up(world, web), /Only clients on local networks reach it.*direct: true/);
    assert.match(await up(world, web, { publish: { direct: true } }), /also from the internet.*direct: false/);
    assert.match(await up(world, web), /up to date/);
    assert.match(await up(world, web, { publish: { direct: false } }), /outside local networks no longer reach/);
    await world.must('app rollback films');
    assert.deepEqual((await viewOf(world)).spec.publish, { http: false });
  },

  async 'a port on one address gets no link, and ties its app to the node with that address'(world) {
    await Owner.setUp(world, 2, 0);
    const web = { ports: ['10.77.0.12:8081:8080'] };
    assert.match(await up(world, web), /films stays on b/);
    const { publish, on } = (await viewOf(world)).spec;
    assert.deepEqual([publish, on], [{ http: false }, ['b']]);
    assert.match(await up(world, web), /up to date/);
  },

  async "a name and the page's choice of failover outlast edits, and a failed update"(world) {
    await Owner.setUp(world, 1, 0);
    const edit = async (web: object, settings: object) => {
      const target = { kind: 'edit', files: { 'compose.yaml': composeOf(web, settings) } };
      await world.terminal().api('services.deploy', { name: 'films', target });
      await sleep(20_000);
    };
    await up(world);
    await edit({}, { failover: 'always' });
    assert.match(await up(world), /up to date/);
    await edit({ environment: { A: 'b' } }, {});
    assert.match(await up(world), /have been edited in the mesh/);
    assert.equal((await viewOf(world)).spec.failover, 'always');

    const failing = assert.rejects(up(world, { environment: { BEHAVIOUR: 'exits' } }));
    assert(await world.until(async () => (await viewOf(world)).spec.containers.web.environment, 20_000, 100));
    await world.robonet('app address films --name cinema');
    await failing;
    const { containers, publish } = (await viewOf(world)).spec;
    assert.deepEqual([containers.web.environment?.BEHAVIOUR, publish], [undefined, { name: 'cinema' }]);
  },

  async 'an app from Docker stays on the edge node that ran it'(world) {
    await Owner.setUp(world, 2, 0);
    await world.must('config set class edge --node b --yes');
    await sleep(5_000);
    const { aid: node } = (await world.machines[1].api('status')).self;
    for (const isPreparation of [true, false]) {
      const source = { files: { 'compose.yaml': composeOf() } };
      const target = { kind: 'compose', source, moveIn: { node, isPreparation } };
      await world.terminal().api('services.deploy', { name: 'films', target });
      await sleep(10_000);
    }
    assert.equal(await nodeOf(world), 'b');
    assert.match(await up(world), /up to date/);
  },

  async 'an app from Docker is approved while stopped, and only its mover may then fill and start it'(world) {
    await Owner.setUp(world, 3, 0);
    const [, other, docker] = world.machines;
    const { aid: node } = (await docker.api('status')).self;
    const request = (isPreparation: boolean, PASSWORD = 'k3Jd81xQp0') => {
      const compose = composeOf({ ports: ['80:8080'], environment: { PASSWORD } });
      const target = {
        kind: 'compose',
        source: { files: { 'compose.yaml': compose } },
        moveIn: { node, isPreparation },
      };
      return { name: 'films', target };
    };
    const stateOf = ({ id }) => docker.api('services.deployment', { name: 'films', id });
    await assert.rejects(docker.apiWithoutKey('services.deploy', request(false)), /since its move was prepared/);
    const prepared = await docker.apiWithoutKey('services.deploy', request(true));
    assert(await world.until(async () => (await stateOf(prepared)).request !== null));
    await world.must(`approve ${(await stateOf(prepared)).request} --yes`);
    assert(await world.until(async () => (await stateOf(prepared)).phase === 'done'));
    await sleep(3_000);
    assert.deepEqual((await viewOf(world)).replicas, []);
    await assert.rejects(world.must('app start films --yes'), /has not finished moving in/);
    assert.match((await world.robonet('status')).out, /films has not finished moving in/);

    const fill = { volume: 'films/data', dryRun: true };
    await docker.apiWithoutKey('volumes.import', fill);
    await assert.rejects(other.apiWithoutKey('volumes.import', fill), /admin/);
    assert((await other.apiWithoutKey('services.plan', request(false))).needsApproval);
    await assert.rejects(docker.apiWithoutKey('services.deploy', request(false, 'another-one')), /have changed/);
    const started = await docker.apiWithoutKey('services.deploy', request(false));
    assert(await world.until(async () => (await stateOf(started)).phase === 'done'));
    const { replicas, spec } = await viewOf(world);
    assert.deepEqual([replicas[0].node, spec.containers.web.ports], ['c', [{ host: 80, container: 8080 }]]);
    await assert.rejects(docker.apiWithoutKey('volumes.import', fill), /admin/);
    await assert.rejects(docker.apiWithoutKey('services.deploy', request(true)), /in the mesh already/);
  },
};
