/** The first remedies of the problems of backups, volumes, stored files and apps. Each world has several in turn. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { IMAGE_KEYS } from '#agent/features/deploy/images/records.ts';
import { SCHEDULES } from '#agent/features/maintenance/backups/model/keys.ts';
import { DAY } from '#core/time/time.ts';
import { IMAGE } from '../app.ts';
import { deployApp } from '../dependent-mesh.ts';
import { largeFile } from '../fakes/file-sizes.ts';
import { inject } from '../faults.ts';
import { awaitProblem, solve, solveInTurn } from '../first-remedy.ts';
import { SPACE } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { inFeature } from '../remote-device.ts';
import { leaveFree, volumeOf } from '../runaway.ts';
import type { Scenario, World } from '../world.ts';

const SCHEDULED = 'backup run /srv/backup --on a';

function storeFile({ machines: [a] }: World, name: string, bytes: number): Promise<unknown> {
  return inFeature(a, 'objects', ({ api }) => api.call('objects.put', { name }, { body: [randomBytes(bytes)] }));
}

export const scenarios: Record<string, Scenario> = {
  async 'the first remedies work for the problems of backups'(world) {
    await Owner.setUp(world, 1, 1);
    const [a] = world.machines;
    const [app] = world.apps;
    app.intervalMs = 10_000;
    await solveInTurn(world, {
      async BACKUP_WITHOUT_RESTIC() {
        a.hasRestic = false;
        await world.robonet(`${SCHEDULED} --every 1d --system-disk`);
        return () => Object.assign(a, { hasRestic: true });
      },
      async BACKUP_DATA_LOST() {
        volumeOf(app).write('photos', 'p'.repeat(100_000));
        await world.must(SCHEDULED);
        volumeOf(app).remove('photos');
        await world.robonet(SCHEDULED);
      },
      async BACKUP_DISK_FILLING() {
        const { bavail } = SPACE;
        SPACE.bavail = SPACE.blocks / 20;
        await world.must(SCHEDULED).finally(() => Object.assign(SPACE, { bavail }));
      },
      async BACKUP_DRILL_FAILED() {
        a.callFaults.add((name) => (name === 'services.start' ? Promise.reject(new Error('crun failed')) : undefined));
        await world.robonet('backup drill /srv/backup');
        return () => a.callFaults.clear();
      },
      async BACKUP_SHORT_HISTORY() {
        await world.must(`${SCHEDULED} --every 1d --keep 30 --system-disk --yes`);
        await inFeature(a, 'backups', ({ store }) => {
          const [{ key, value }] = store.local.list(SCHEDULES).entries;
          const { keepRuns: _keepRuns, ...asInRelease04 } = value;
          return store.requestApproval({ writes: [{ kind: 'put', key, value: asInRelease04 }] }, 'an old schedule');
        });
      },
      async BACKUP_OVERDUE() {
        a.wallOffsetMs += 3 * DAY;
      },
      async BACKUP_UNFINISHED() {
        const interrupt = new AbortController();
        a.callFaults.add((name) => (name === 'restic.read' ? interrupt.abort() : undefined));
        await world.robonet(`backup run ${BACKUP} --system-disk`, a, interrupt.signal);
        a.callFaults.clear();
      },
    });
  },

  async 'the first remedies work for the problems of volumes'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [a] = world.machines;
    const [app] = world.apps;
    app.intervalMs = 10_000;
    await solveInTurn(world, {
      async VOLUME_NEAR_LIMIT() {
        await world.must('volume limit app1 700M');
        volumeOf(app).write('film', largeFile(680 * 2 ** 20));
        await world.must('volume list');
      },
      async VOLUME_DISK_LOW() {
        await world.must('volume limit app1 none');
        volumeOf(app).write('dump', largeFile(5e9));
        await a.api('volumes.checkpoint', { volume: app.name });
        volumeOf(app).remove('dump');
        await sleep(35_000);
        leaveFree(a, 2e9);
      },
      async VOLUME_POOL_OUTDATED() {
        world.faults.begin([a]);
        const { boots } = a.system;
        const connect = a.disk.connect.bind(a.disk);
        // The next boot converts the pool.
        a.disk.connect = () => ({ ...connect(), hasLargeSectors: () => a.system.boots === boots });
        await inject(world, 'agent-restart', a, 1_000);
      },
    });

    assert(await owner.changeDisk(a));
    await sleep(10_000);
    world.faults.hasDestroyed = true;
    a.powerCut();
    a.flashCard();
    delete a.drives.contents.get('/dev/sda').mountPoint;
    a.powerOn();
    await world.until(() => a.agent !== undefined);
    await world.must('init home --no-start');
    assert.match((await awaitProblem(world, 'DISK_UNUSED')).text, /may hold the volumes of an earlier installation/);
    await solve(world, 'DISK_UNUSED');
    await solve(world, 'VOLUME_FOUND');
    await owner.pushImage(IMAGE, 'tiny');
    assert(await owner.deploy(app));
    assert(await world.until(() => world.serves(app)));
    assert.notEqual(volumeOf(app).read('film'), undefined);
  },

  async 'the first remedies work for the problems of stored files'(world) {
    await Owner.setUp(world, 2, 0);
    const [, b] = world.machines;
    await solveInTurn(world, {
      async OBJECT_DAMAGED() {
        const chunks = () =>
          inFeature(b, 'objects', ({ directory }) => {
            const folder = join(directory, readdirSync(directory)[0], 'chunks');
            return readdirSync(folder).map((name) => join(b.root, folder, name));
          });
        const before = await chunks();
        await storeFile(world, 'letter', 100_000);
        await sleep(5_000);
        for (const path of await chunks()) if (!before.includes(path)) writeFileSync(path, 'damaged');
        await world.robonet('store scrub');
      },
      async OBJECT_DISK() {
        for (let version = 0; version < 4; version++) await storeFile(world, 'film', 1_000_000);
        await world.must('config set objects.capacity 5M --yes');
      },
      STORE_QUOTA_FULL: () =>
        inFeature(world.machines[0], 'images', async ({ store }) => {
          // Large records stand for the thousands of unused images that would fill the quota.
          const image = {
            name: '',
            tags: [],
            architectures: ['x'.repeat(60_000)],
            bytes: 0,
            isPushed: false,
            usedAt: 0,
          };
          await assert.rejects(async () => {
            for (;;) await store.put(`${IMAGE_KEYS}sha256:${randomBytes(32).toString('hex')}`, image);
          }, /quota|full|space/);
        }),
    });
  },

  async 'the first remedies work for the problems of apps'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [a] = world.machines;
    const [app] = world.apps;
    app.intervalMs = 10_000;
    await solveInTurn(world, {
      async SCHEDULED_COMMAND_MISSED() {
        const { manager } = a.workloads;
        manager.jobOutcome = { code: 0, output: '', durationMs: DAY };
        await deployApp(
          world,
          'shop',
          "schedules: {dump: {cron: '* * * * *', timezone: UTC, service: web, command: dump}}",
        );
        await sleep(240_000);
        manager.jobOutcome = { code: 0, output: '', durationMs: 1_000 };
      },
      async SERVICE_FAILING() {
        await world.must('app down shop --yes');
        await world.must('service run flaky --yes -- serve');
        for (let crashes = 0; crashes < 5; crashes++) {
          a.programs('flaky')[0].context.exit(1);
          await sleep(70_000);
        }
      },
      async VOLUME_UNPROTECTED() {
        const b = await world.addMachine();
        b.disk.missingSupport = 'btrfs-progs is not installed';
        await inject(world, 'agent-restart', b, 1_000);
        assert(await owner.join(b));
        b.callFaults.add((name) => {
          if (name === 'packages.install') b.disk.missingSupport = null;
        });
      },
      async NODE_UNPREPARED() {
        assert(await owner.join(await world.addMachine()));
        await world.must('node verify c');
      },
      async SERVICE_DATA_LEFT() {
        await world.must('voters add b');
        await world.must('voters add c');
        await world.must('service run notes --yes -- serve');
        const host = world.machines.find((machine) => machine.programs('notes').length > 0);
        host.workloads.manager.writeToHome('notes');
        await sleep(70_000);
        await inject(world, 'power-cut', host, 90_000);
      },
    });
  },
};
