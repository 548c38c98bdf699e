/** Changes that a failover has set aside are copied, backed up and named, and stay until the owner deletes them. */
import assert from 'node:assert/strict';
import { type App, HEAD_FILE, writesMissingFrom } from '../app.ts';
import { largeFile } from '../fakes/file-sizes.ts';
import { inject } from '../faults.ts';
import type { SimMachine } from '../machine.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const SET_ASIDE = /\d+-\d+-\d+-unreplicated/g;

const setAsideOn = (machine: SimMachine, app: App) =>
  machine.disk.stored(app.name).filter(({ name }) => name.endsWith('-unreplicated'));

/** Deploys an app that prefers uptime, and lets its node lose its cable `times` times. Returns that node. */
async function loseWrites(world: World, times: number): Promise<{ owner: Owner; app: App; former: SimMachine }> {
  const owner = await Owner.setUp(world, 3, 0);
  const app = world.addApp();
  app.extras = 'x-robonet: {failover: always}\n';
  assert(await owner.deploy(app));
  await sleep(10_000);
  const former = app.holder;
  for (let time = 0; time < times; time += 1) {
    await world.must(`volume move ${app.name} --to ${former.name}`);
    await sleep(15_000);
    const outage = inject(world, 'unplug', former, 40_000);
    await sleep(1_000);
    former
      .programs(app.name)[0]
      .context.volumes.get('/data')
      .write(`upload-${time}`, largeFile(3 * 1_024 ** 2));
    await outage;
    await sleep(40_000);
  }
  return { owner, app, former };
}

export const scenarios: Record<string, Scenario> = {
  async 'status names each loss with a snapshot, and those have every lost write, also without their node'(world) {
    const { owner, app, former } = await loseWrites(world, 2);
    const { out } = await world.robonet('status');
    const lines = out.split('\n').filter((line) => line.includes('failed over'));
    assert.equal(lines.length, 2, out);
    for (const line of lines) assert.match(line, /after \d{4}-.* snapshot \S+-unreplicated \(3(\.0)? MiB of changes\)/);
    assert.match(await world.must('volume snapshots app1'), /-unreplicated .* 3(\.0)? MiB +a, b, c +unrepl/);

    assert(await owner.retire(former));
    const named = new Set(out.match(SET_ASIDE));
    for (const machine of world.members) {
      const heads = setAsideOn(machine, app)
        .filter(({ name }) => named.has(name))
        .map(({ volumes }) => app.writes[Number(volumes.get('files').get(HEAD_FILE))]);
      const kept = new Set(heads.flatMap((head) => writesMissingFrom(head, undefined)));
      assert(app.lost.length > 0 && app.lost.every((write) => kept.has(write)), machine.name);
    }
  },

  async 'a backup has the changes that were set aside, until the owner deletes them'(world) {
    const { owner, app } = await loseWrites(world, 1);
    const [snapshot] = (await world.must('volume list')).match(SET_ASIDE);
    const head = setAsideOn(app.holder, app)[0].volumes.get('files').get(HEAD_FILE);
    await world.must('volume dismiss app1');
    app.lost.length = 0;
    assert(await owner.backUp());
    const path = `_set-aside/app1/${snapshot}/files`;
    assert.equal(await world.must(`backup get ${path}/${HEAD_FILE} - --from ${BACKUP}`), head);
    assert(await owner.restoreBackup(app));
    await sleep(10_000);
    assert.match(await world.must('volume list'), /app1 has unreplicated changes in/);

    await world.must(`volume remove app1 --snapshot ${snapshot} --yes`);
    await sleep(20_000);
    assert.deepEqual(
      world.members.flatMap((machine) => setAsideOn(machine, app)),
      [],
    );
    assert.doesNotMatch(await world.must('volume list'), SET_ASIDE);
    assert(await owner.backUp());
    const { volumeGenerations } = JSON.parse(await world.must(`backup list ${BACKUP} --json`));
    assert.deepEqual(volumeGenerations.at(-1).volumes.sort(), ['app1/database', 'app1/files']);
  },

  async 'the data that a restore has replaced outlasts its node'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const app = world.addApp();
    assert(await owner.deploy(app));
    await sleep(10_000);
    const { snapshots } = JSON.parse(await world.must('volume snapshots app1 --json'));
    const snapshot = snapshots.find(({ label }) => label === null).id;
    const former = app.holder;
    former.programs(app.name)[0].context.volumes.get('/data').write('upload', 'saved before the restore');
    await sleep(5_000);
    assert(await owner.rewind(app, `volume restore app1 --snapshot ${snapshot}`));
    const [undo] = (await world.must('volume snapshots app1')).match(SET_ASIDE) ?? [];
    const early = await world.robonet(
      `node retire ${former.name} --yes`,
      world.members.find((each) => each !== former),
    );
    assert.equal(early.code, 77, 'only that node has the snapshot yet');
    await sleep(10_000);
    assert(await owner.retire(former));
    for (const machine of world.members) {
      const kept = setAsideOn(machine, app).find(({ name }) => name === undo);
      const uploads = [...(kept?.volumes.values() ?? [])].flatMap((files) => files.get('upload') ?? []);
      assert.deepEqual(uploads, ['saved before the restore'], `${machine.name} has ${kept?.name}`);
    }
  },

  async 'twelve failovers lose no report and no snapshot (long)'(world) {
    const { app } = await loseWrites(world, 12);
    assert.equal(new Set((await world.robonet('status')).out.match(SET_ASIDE)).size, 12);
    for (const machine of world.members) assert.equal(setAsideOn(machine, app).length, 12);
  },
};
