/** What the ports that run apps, and their fakes, must both do. The cases share one app, and run in this order. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { HOST_PATHS } from '#agent/features/deploy/services/data/host-paths.ts';
import { VOLUME_EDITOR } from '#agent/features/deploy/services/data/volume-editor.ts';
import type { Machine } from '#agent/platform/machine/machine.ts';
import { MEMORY_WATCH } from '#agent/platform/workloads/memory-watch.ts';
import { OUTSIDE_TRAFFIC } from '#agent/platform/workloads/outside-traffic.ts';
import { PORT_HOLDS } from '#agent/platform/workloads/port-hold.ts';
import { SERVICE_MANAGER } from '#agent/platform/workloads/service-manager.ts';
import { PARTLY_STOPPED } from '#agent/platform/workloads/workloads.ts';
import { archiveOf, bytesOf, filesOf } from '#test/sim/agents/fakes/volume-archives.ts';

export interface Subject {
  /** Each call stands for a new agent on the same machine. */
  readonly startAgent: () => Machine;
  readonly sleep: (ms: number) => Promise<unknown>;
  /** Whether a client connects to the port at the machine's address. */
  readonly isReached: (port: number) => Promise<boolean>;
}

/** The machine has this image, and this empty volume. */
export const DIGEST = `sha256:${'a'.repeat(64)}`;
export const VOLUME = '/srv/live/data';
const PORT = 8_101;

/** Appends $WORD to the file `starts`, and then exits with $EXIT or serves. It is healthy unless `sick` exists. */
const PROGRAM = 'printf "$WORD " >>/data/starts; [ -z "$EXIT" ] || exit $EXIT; exec httpd -f -p 8080 -h /www';

/** Adds to `checks` how it is confined, for the test of the real port. */
const CHECK = `echo $WORD $PWD $(grep -E '^(Uid|Gid|Cap|Seccomp:|NoNew)' /proc/self/status; cat /proc/self/cgroup) >>/data/checks
  test ! -e /data/sick`;

function app(version, environment = {}, volume = VOLUME) {
  const container = (spec) => ({
    image: { digest: DIGEST, volumes: [] },
    spec: {
      image: 'tiny',
      user: '1000:1000',
      command: ['sh', '-c', PROGRAM],
      mounts: [{ type: 'volume', source: 'data', target: '/data' }],
      ...spec,
    },
  });
  const db = container({ environment: { WORD: { secret: 'NAME' } } });
  const web = container({
    environment: { WORD: `web${version}`, ...environment },
    dependsOn: { db: 'started' },
    ports: [{ host: PORT, container: 8_080 }],
    healthCheck: { command: ['sh', '-c', CHECK], intervalMs: 500, retries: 2 },
  });
  return {
    name: 'shop',
    version,
    command: [],
    environment: {},
    memoryBytes: null,
    stopTimeoutMs: 1_000,
    restartMs: 2_000,
    processesMax: 64,
    secrets: { NAME: 'db' },
    group: { containers: { db, web }, bundles: {} },
    fingerprints: new Map(Object.entries({ db: 'same', web: version })),
    volumes: { paths: { data: volume } },
  };
}

export function workloadCases({ startAgent, sleep, isReached }: Subject): Record<string, () => Promise<void>> {
  let machine = startAgent();
  const manager = () => machine.use(SERVICE_MANAGER);
  const editor = () => machine.use(VOLUME_EDITOR);
  const starts = async () => (await editor().preview(VOLUME, 'starts')).trim().split(' ').sort().join(' ');
  const write = (path, text) => editor().write(VOLUME, [{ path, mode: 0o644, content: Buffer.from(text) }]);
  const probe = () =>
    manager().probe({ host: '127.0.0.1', port: PORT, http: { path: '/', host: 'a' }, timeoutMs: 20_000 });
  const until = async (holds, name = 'shop') => {
    for (let looks = 0; ; looks += 1) {
      const state = await manager().inspect(name);
      if (holds(state)) return state;
      assert.ok(looks < 500, JSON.stringify(state));
      await sleep(250);
    }
  };
  const ready = () => until(({ pid, unready }) => pid !== 0 && unready === undefined);

  return {
    async 'volume editor: writes, hashes and deletes files, apart from the manifest'() {
      assert.equal(await editor().readManifest(VOLUME), '');
      await editor().writeManifest(VOLUME, '{}');
      assert.equal(await editor().readManifest(VOLUME), '{}');
      await write('a b', 'one');
      assert.deepEqual(await editor().hashes(VOLUME, ['a b', 'c']), [hash('sha256', 'one'), 'missing']);
      assert.equal(await editor().isEmpty(VOLUME), false);
      await editor().delete(VOLUME, ['a b']);
      assert.equal(await editor().isEmpty(VOLUME), true);
    },

    async 'host paths: fills only an empty folder'() {
      const paths = machine.use(HOST_PATHS);
      const fill = async (text) =>
        paths.fill('/srv/media', Readable.from([await archiveOf(new Map([['film', text]]))]));
      assert.deepEqual([await fill('first'), await fill('second')], [true, false]);
      assert.deepEqual([...(await filesOf(await bytesOf(paths.pack('/srv/media'))))], [['film', 'first']]);
      assert.equal(await paths.kindOf('/srv/media'), 'folder');
      assert.deepEqual((await paths.changedAt(['/srv/absent', '/srv/media'])).map(Math.sign), [0, 1]);
      await paths.remove('/srv/media');
      assert.equal(await paths.kindOf('/srv/media'), 'missing');
      await assert.rejects(bytesOf(paths.pack('/srv/media')), /does not exist/);
    },

    async 'memory watch: starts twice, and has killed nothing'() {
      const watch = machine.use(MEMORY_WATCH);
      await watch.startGuard();
      await watch.startGuard();
      assert.deepEqual(watch.guardKills(), []);
      assert.ok((await watch.kernelKills()).every(({ service }) => service !== 'shop'));
    },

    async 'service manager: reports the end of a start, and publishes the port'() {
      const changed = [];
      manager().onChange((name) => changed.push(name));
      assert.equal(await manager().inspect('shop'), undefined);
      await manager().start(app('1'));
      for (let looks = 0; changed.length === 0 && looks < 500; looks += 1) await sleep(250);
      assert.equal(changed[0], 'shop');
      const { version, containers, usage } = await ready();
      assert.deepEqual([version, ...containers.map(({ state }) => state)], ['1', 'running', 'healthy']);
      assert.ok(usage.memoryBytes > 0);
      assert.equal(await starts(), 'db web1');
      assert.deepEqual(await probe(), { failure: null, status: 200 });
      assert.deepEqual(await manager().takenPorts('other', app('1').group), [`${PORT}/tcp`]);
      assert.deepEqual(await manager().takenPorts('shop', app('1').group), []);
    },

    async 'port hold: keeps out clients but not the probe, and outlives the agent'() {
      const hold = { connections: 'all', published: [{ port: PORT, protocol: 'tcp' }], probedPort: PORT };
      await machine.use(PORT_HOLDS).apply('shop', hold);
      machine = startAgent();
      assert.deepEqual([machine.use(PORT_HOLDS).isActive('shop'), await isReached(PORT)], [true, false]);
      assert.equal((await probe()).status, 200);
      await machine.use(PORT_HOLDS).release('shop');
      assert.deepEqual([machine.use(PORT_HOLDS).isActive('shop'), await isReached(PORT)], [false, true]);
    },

    async 'outside traffic: counts the requests of clients, not those of the agent, and outlives the agent'() {
      const traffic = () => machine.use(OUTSIDE_TRAFFIC);
      const observed = async () => [traffic().stateOf('shop'), await traffic().hasOccurred('shop')];
      for (let round = 0; round < 2; round += 1) {
        assert.deepEqual(await observed(), ['unwatched', true]);
        await traffic().pause('shop');
        machine = startAgent();
        const host = await manager().addressOf('shop', 'web');
        const { status } = await manager().probe({ host, port: 8080, http: { path: '/', host }, timeoutMs: 9_000 });
        assert.deepEqual([status, (await probe()).status, ...(await observed())], [200, 200, 'paused', false]);
        await traffic().resume('shop');
        assert.deepEqual(await observed(), ['counted', false]);
        assert(await isReached(PORT));
        assert.deepEqual(await observed(), ['counted', true]);
        await traffic().unwatch('shop');
      }
    },

    async 'service manager: a new agent adopts the app, and stops only its unhealthy container'() {
      assert.deepEqual(await manager().adopt(), ['shop']);
      await ready();
      await write('sick', '');
      await until(({ unready }) => unready === 'container web is unhealthy: its health check exited with code 1');
      await manager().stopFailing('shop');
      const { version, containers } = await manager().inspect('shop');
      assert.deepEqual([version, ...containers.map(({ state }) => state)], [PARTLY_STOPPED, 'running', 'waiting']);
      await editor().delete(VOLUME, ['sick']);
    },

    async 'service manager: restarts a container that exits, and an update keeps the unchanged one'() {
      await manager().start(app('2', { EXIT: '3' }));
      const { exit } = await until(({ pid, restarts }) => pid === 0 && restarts > 0);
      assert.deepEqual(exit, { container: 'web', kind: 'exited', code: 3 });
      await manager().stopChanged(app('3'));
      await manager().start(app('3'));
      assert.equal((await ready()).restarts, 0);
      assert.match(await starts(), /^db web1 (web2 ){2,}web3$/);
    },

    async 'service manager: a stop closes the port'() {
      await manager().stop('shop');
      assert.deepEqual([await manager().inspect('shop'), await manager().adopt()], [undefined, []]);
      assert.notEqual((await probe()).failure, null);
    },

    async 'service manager: starts nothing without its fence, or without its volume'() {
      const fenced = { paths: { data: VOLUME }, fence: 'robonet-fence-shop.service' };
      await assert.rejects(manager().start({ ...app('4'), volumes: fenced }));
      await manager().stop('shop');
      await manager().start(app('4', {}, '/srv/absent/data'));
      await assert.rejects(ready(), /cannot start/);
      await manager().stop('shop');
      assert.doesNotMatch(await starts(), /web4/);
    },

    async 'service manager: reports the exit of a command, and removes an unused image'() {
      const plain = { name: 'job', command: ['sh', '-c', 'exit $EXIT'], environment: { EXIT: '4' } };
      await manager().start({ ...app('1'), ...plain, group: undefined, volumes: undefined });
      assert.equal((await until(({ pid }) => pid === 0, 'job')).exit.code, 4);
      await manager().stop('job');
      assert.deepEqual(await manager().images(), [DIGEST]);
      await manager().unload(DIGEST);
      assert.deepEqual(await manager().images(), []);
    },
  };
}
