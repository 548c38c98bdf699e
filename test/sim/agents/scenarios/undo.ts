/** An undo never takes back real work by itself. The check `undo-keeps-work` runs throughout. */
import { versionsTable } from '#agent/features/interfaces/ui/apps/versions.ts';
import assert from 'node:assert/strict';
import { endUpdateAction } from '#agent/features/interfaces/ui/apps/changes.ts';
import { noticeOf } from '#agent/features/interfaces/ui/panels/problems.ts';
import { inject } from '../faults.ts';
import { IMAGE } from '../app.ts';
import { Inbox } from '../inbox.ts';
import { sleep } from '../os/time.ts';
import { press } from '../page.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const BOTH_CHOICES = /`robonet app rollback inbox`[^]*`robonet app rollback inbox --with-data`/;
const MONITORED = { deploy: { mode: 'global', update_config: { monitor: '60s' } } };

async function deployed(world: World, nodes: number, settings = {}): Promise<Inbox> {
  await Owner.setUp(world, nodes, 0);
  const inbox = new Inbox(world);
  assert.equal((await inbox.deploy('good', settings)).code, 0);
  await sleep(5_000);
  return inbox;
}

const status = async (world: World): Promise<string> => (await world.robonet('status')).out;

async function reaches(world: World, inbox: Inbox, state: string, withinMs = 60_000): Promise<void> {
  assert(await world.until(() => inbox.state === state, withinMs, 50), `${inbox.state}, and not ${state}`);
}

async function staysStopped(world: World, inbox: Inbox): Promise<void> {
  assert(!(await world.until(() => inbox.state !== 'stopped', 30_000)), inbox.state);
  assert.match(await status(world), /inbox is stopped: its new version/);
}

/** Lets the running release exit until another takes its place. */
async function crash(world: World, inbox: Inbox): Promise<void> {
  const release = String(inbox.release);
  for (let second = 0; second < 40; second += 1) {
    const { context } = inbox.program ?? {};
    if (context?.environment.RELEASE === release) context.exit(1);
    await sleep(1_000);
  }
}

export const scenarios: Record<string, Scenario> = {
  async 'a failed version that has fetched messages waits, also after a reboot, until the owner keeps them'(world) {
    const inbox = await deployed(world, 1);
    const { code, err } = await inbox.deploy('hangs');
    assert.equal(code, 1);
    assert.match(err, BOTH_CHOICES);
    await staysStopped(world, inbox);
    await inject(world, 'power-cut', world.machines[0], 1_000);
    await staysStopped(world, inbox);
    assert.match(await status(world), BOTH_CHOICES);
    assert.doesNotMatch(await status(world), /was undone/);
    await world.must('app rollback inbox');
    assert.equal(inbox.state, '1 spoilt');
    await sleep(10_000);
    assert.doesNotMatch(await status(world), /inbox is stopped|undone/);
  },

  async 'the owner chooses the data from before the update, also after a second failure and a move'(world) {
    const inbox = await deployed(world, 3);
    await inbox.deploy('hangs');
    inbox.isFetching = false;
    assert.match((await inbox.deploy('exits')).err, BOTH_CHOICES);
    const [{ copies }] = await world.machines[0].api('volumes.list');
    await world.must(`volume move inbox --to ${copies[0].node}`);
    await staysStopped(world, inbox);
    inbox.mayRewind = true;
    await world.must('app rollback inbox --with-data --yes');
    assert.equal(inbox.state, '1');
    await sleep(20_000);
    const [snapshot] = /\S+-unreplicated/.exec(await world.must('volume list'));
    for (const { disk } of world.machines) {
      const { volumes } = disk.stored('inbox').find(({ name }) => name === snapshot);
      assert.equal(volumes.get('data').get('messages'), String(inbox.confirmed));
    }
  },

  async 'a rollback after a failed update is previewed as a start, and asks for no choice once it runs'(world) {
    const inbox = await deployed(world, 3);
    await inbox.deploy('hangs');
    await sleep(5_000);
    const [{ version }] = await world.machines[0].api('services.list', { name: 'inbox' });
    for (const command of ['app rollback inbox', `app rollback inbox ${version}`, 'service update inbox --rollback']) {
      const { out, err } = await world.robonet(`${command} --dry-run`);
      assert.match(out + err, /start: on the data that the failed version left/);
      assert.doesNotMatch(out + err, /unchanged/);
    }
    const { out, err, code } = await world.robonet('app rollback inbox');
    assert.equal(code, 0, err);
    assert.doesNotMatch(out + err, /up to date|until you choose/);
    assert.equal(inbox.state, '1 spoilt');
    assert.match(await world.must(`app rollback inbox ${version} --dry-run`), /would leave inbox unchanged/);
  },

  async 'the data that a rollback has set aside returns without the version that failed'(world) {
    const inbox = await deployed(world, 1);
    await inbox.deploy('hangs');
    inbox.isFetching = false;
    inbox.mayRewind = true;
    const { out, err } = await world.robonet('app rollback inbox --with-data --yes');
    assert.doesNotMatch(out + err, /until you choose/);
    assert.equal(inbox.state, '1');
    const [, advised] = /To get it back, run `robonet ([^`]+)`/.exec(out + err);
    await sleep(5_000);
    const [snapshot] = /\S+-unreplicated/.exec(await world.must('volume list'));
    await world.must(`${advised} --snapshot ${snapshot} --yes`);
    await reaches(world, inbox, '1 spoilt');
    assert.equal(Number(inbox.program.context.volumes.get('/data').read('messages')), inbox.confirmed);
  },

  async 'the page ends a trial, and offers both choices'(world) {
    const inbox = await deployed(world, 1);
    const slow = inbox.deploy('hangs', { healthcheck: { test: 'true', start_period: '1h' } });
    await sleep(20_000);
    await press(world, (api) => endUpdateAction(api, { name: 'inbox' }), {});
    await slow;
    assert.equal(inbox.state, '1 spoilt');
    for (const [index, label] of ['Go back with the present data', 'Go back with the earlier data'].entries()) {
      await inbox.deploy('hangs');
      await sleep(5_000);
      const { problems } = await world.machines[0].api('status.checked');
      const problem = problems.find(({ code }) => code === 'SERVICE_UPDATE_FAILED');
      const { confirmed } = inbox;
      inbox.isFetching = index === 0;
      inbox.mayRewind = index === 1;
      await press(world, (api) => noticeOf(api, problem).actions.find((action) => action.label === label), {});
      const stored = Number(inbox.program.context.volumes.get('/data').read('messages'));
      assert.equal(stored < confirmed, index === 1);
    }
  },

  async 'after a failed update, the list of versions returns to the version and the data from just before it'(world) {
    const inbox = await deployed(world, 1);
    await inbox.deploy('good');
    const { release } = inbox;
    await sleep(10_000);
    const before = inbox.confirmed;
    await inbox.deploy('hangs');
    await sleep(5_000);
    const { confirmed } = inbox;
    inbox.isFetching = false;
    inbox.mayRewind = true;
    const buttonOf = async (api) => {
      const [app] = await api.call('services.list', { name: 'inbox' });
      const { rows } = await versionsTable({ api, formatDate: String }, app);
      return rows.flatMap(({ actions }) => actions).find(({ label }) => label === 'Roll back with data');
    };
    await press(world, buttonOf, {});
    const { environment, volumes } = inbox.program.context;
    const stored = Number(volumes.get('/data').read('messages'));
    assert.equal(environment.RELEASE, String(release));
    assert(before <= stored && stored < confirmed, `${stored} is not from ${before} to ${confirmed}`);
  },

  async 'a start asks before it makes the choice, and a later rollback still sets the work aside'(world) {
    const inbox = await deployed(world, 1);
    await inbox.deploy('hangs');
    await world.must('app stop inbox');
    await assert.rejects(world.must('app start inbox'), /data that a failed version/);
    await world.must('app start inbox --yes');
    inbox.isFetching = false;
    inbox.mayRewind = true;
    await world.must('app rollback inbox --with-data --yes');
    await sleep(10_000);
    assert.equal(inbox.state, '1');
    assert.match(await world.must('volume list'), /unreplicated \([1-9]\d* B of changes/);
  },

  async 'a corrected version starts on the data of the failed one'(world) {
    const inbox = await deployed(world, 1);
    await inbox.deploy('hangs');
    const corrected = await inbox.deploy('good', { healthcheck: undefined });
    assert.equal(corrected.code, 0, corrected.err);
    assert.equal(inbox.state, '3 spoilt');
    await crash(world, inbox);
    assert.equal(inbox.state, '1 spoilt');
  },

  async 'a failed version that has exchanged nothing is undone with its data, despite the probes'(world) {
    const inbox = await deployed(world, 1);
    inbox.isFetching = false;
    assert.match((await inbox.deploy('hangs')).err, /was undone/);
    assert.equal(inbox.state, '1');
    inbox.isFetching = true;
    const { confirmed } = inbox;
    assert(await world.until(() => inbox.confirmed > confirmed, 1_000));
  },

  async 'the advised rollback ends the warning about the undone update of a protected app'(world) {
    const settings = { privileged: true };
    const inbox = await deployed(world, 3, settings);
    inbox.isFetching = false;
    assert.match((await inbox.deploy('good', { ...settings, environment: { BUSY: 'yes' } })).err, /was undone/);
    assert.match(await status(world), /was undone[^]*`robonet app rollback inbox/);
    await world.must('app rollback inbox --yes');
    await sleep(5_000);
    assert.doesNotMatch(await status(world), /was undone/);
    assert.equal(inbox.state, '1');
  },

  async 'an app whose traffic is not seen waits only if the failed version has changed its data'(world) {
    const settings = { privileged: true };
    const inbox = await deployed(world, 1, settings);
    inbox.isFetching = false;
    const idle = { ...settings, environment: { BUSY: 'yes' } };
    assert.match((await inbox.deploy('good', idle)).err, /was undone/);
    assert.equal(inbox.state, '1');
    assert.match((await inbox.deploy('exits', settings)).err, BOTH_CHOICES);
  },

  async 'an unattended update of an app whose traffic is not seen ends with the earlier version on its data'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const inbox = new Inbox(world);
    inbox.isFetching = false;
    await inbox.deploy('good', { privileged: true });
    const first = inbox.program;
    await owner.pushImage(IMAGE, 'broken');
    const update = world.robonet('auto-update app inbox --min-age 0 --now --yes');
    assert(await world.until(() => ![first, undefined].includes(inbox.program), 60_000, 50));
    inbox.program.context.volumes.get('/data').write('spoilt', 'a line of its log');
    inbox.program.context.exit(1);
    const { out, err } = await update;
    assert.match(out + err, /was undone[^]*set aside/);
    assert.equal(inbox.state, '1');
    await sleep(10_000);
    assert.match(await world.must('volume list'), /unreplicated \([1-9]\d* B of changes/);
  },

  async 'a command in a container keeps the data of a trial'(world) {
    const inbox = await deployed(world, 1);
    inbox.isFetching = false;
    const update = inbox.deploy('hangs');
    await reaches(world, inbox, '2 spoilt');
    await world.robonet('app exec inbox -- touch /data/note');
    assert.match((await update).err, BOTH_CHOICES);
  },

  async 'the owner ends a slow trial at once'(world) {
    const inbox = await deployed(world, 1);
    for (const isFetching of [false, true]) {
      inbox.isFetching = isFetching;
      const update = inbox.deploy('hangs', { healthcheck: { test: 'true', start_period: '1h' } });
      await sleep(20_000);
      const rollback = world.must('app rollback inbox');
      await reaches(world, inbox, isFetching ? '1 spoilt' : '1', 5_000);
      await rollback;
      assert.match((await update).err, /to end this update now, roll inbox back/);
    }
  },

  async 'a power cut at any moment of a trial takes back no message, and a good version continues'(world) {
    const inbox = await deployed(world, 1);
    for (const afterMs of [0, 150, 300, 450, 1_500]) {
      void inbox.deploy();
      await reaches(world, inbox, String(inbox.release));
      await sleep(afterMs);
      await inject(world, 'power-cut', world.machines[0], 1_000);
      await sleep(40_000);
      assert.notEqual(inbox.state, 'stopped');
    }
    assert.equal(inbox.state, String(inbox.release));
  },

  async 'a standby continues a trial with the messages that it has fetched'(world) {
    const inbox = await deployed(world, 3);
    inbox.intervalMs = 5_000;
    void inbox.deploy('hangs', { healthcheck: { test: 'true', start_period: '1h' } });
    await reaches(world, inbox, '2 spoilt');
    const hasCompleteStandby = async () => (await world.machines[0].api('volumes.list'))[0].pinned === null;
    await sleep(20_000);
    assert(await world.until(hasCompleteStandby, 300_000, 2_000));
    const holder = world.machines.find((machine) => machine.programs('inbox').length > 0);
    await inject(world, 'power-cut', holder, 45_000);
    assert.equal(inbox.state, '2 spoilt');
    assert.deepEqual(holder.programs('inbox'), []);
  },

  async 'a version that restarts its node three times waits for the owner (long)'(world) {
    const inbox = await deployed(world, 1);
    void inbox.deploy('hangs');
    for (let start = 0; start < 3; start += 1) {
      await reaches(world, inbox, '2 spoilt');
      await sleep(2_000);
      await inject(world, 'power-cut', world.machines[0], 1_000);
    }
    await sleep(20_000);
    await staysStopped(world, inbox);
  },

  async 'a global version that fails in its stage is undone with its data only if it has exchanged none'(world) {
    const inbox = await deployed(world, 1, MONITORED);
    for (const isFetching of [false, true]) {
      inbox.isFetching = false;
      const update = inbox.deploy('good', MONITORED);
      await reaches(world, inbox, String(inbox.release));
      await sleep(5_000);
      inbox.program.context.volumes.get('/data').write('spoilt', 'migrated');
      inbox.isFetching = isFetching;
      await sleep(1_000);
      await crash(world, inbox);
      await update;
      assert.equal(inbox.state, isFetching ? 'stopped' : '1');
    }
    const [, restore] = /`robonet (volume restore [^`]+)`/.exec(await status(world));
    inbox.mayRewind = true;
    await world.must(`${restore} --yes`);
    await reaches(world, inbox, '1');
  },

  async 'an undo that has waited for a hold keeps what the robot recorded meanwhile'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const inbox = new Inbox(world);
    inbox.isFetching = false;
    const settings = { deploy: { mode: 'global', update_config: { monitor: '60s', parallelism: 2 } } };
    await inbox.deploy('good', settings);
    const update = inbox.deploy('good', settings);
    const releaseOn = (machine) => machine.programs('inbox')[0]?.context.environment.RELEASE;
    assert(await world.until(() => releaseOn(a) === '2' && releaseOn(b) === '2'));
    await sleep(5_000);
    const [driving] = b.programs('inbox');
    const endHold = b.locks.take('inbox', 'container web', () => driving.ending === undefined);
    await crash(world, inbox);
    driving.context.volumes.get('/data').write('drive', 'recorded');
    endHold();
    assert(await world.until(() => releaseOn(b) === '1'));
    await update;
    assert.equal(b.programs('inbox')[0].context.volumes.get('/data').read('drive'), 'recorded');
  },
};
