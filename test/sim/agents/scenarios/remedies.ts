/** An owner takes the first remedy of each problem, by its button. The problem ends, and nothing unannounced is lost. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { panels as backupPanels } from '#agent/features/maintenance/backups/panels.ts';
import { controlsFor } from '#agent/features/interfaces/ui/panels/advice.ts';
import { inject } from '../faults.ts';
import { END_MS, followFirstRemedy, pressButton, problemsOf } from '../first-remedy.ts';
import { firstRemedyOf } from '../remedy-tests.ts';
import { Inbox } from '../inbox.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { TROUBLES } from '../trouble/troubles.ts';
import type { Scenario } from '../world.ts';

const WORDS_MAX = 150;

/** By trouble, the codes that it must produce. Every other problem that appears must end too. */
const EXPECTED = {
  'one of two nodes is dead': ['NODE_DOWN', 'VOLUME_WAITING'],
  'the spare node is dead': ['NODE_DOWN'],
  'one of three nodes is dead': ['NODE_DOWN', 'VOLUME_CHANGES_LOST'],
  'a disk is full': ['VOLUME_UNAVAILABLE'],
  'a backup fails': ['BACKUP_FAILED'],
  'a backup cannot read an app': ['BACKUP_FAILED'],
  'an update fails': ['SERVICE_STALLED', 'BACKUP_MISSING', 'ALERT_RECEIVER_MISSING'],
  'an update fails after it has fetched data': ['SERVICE_UPDATE_FAILED'],
  'an app keeps crashing': ['SERVICE_FAILING'],
  'a stick is unplugged': ['SERVICE_FAILING'],
  'a clock is wrong': ['CLOCK_WRONG'],
  'all nodes have lost power': ['MESH_BLACKOUT'],
  'a node is drained': ['DRAINED'],
  'a drain cannot finish': ['DRAIN_STUCK'],
  'new nodes have no apps': ['SERVICES_UNEVEN'],
  'a hold postpones an update': ['CHANGE_POSTPONED'],
  'a scheduled command fails': ['SCHEDULED_COMMAND_FAILED'],
  'power cuts stop a network change': ['OPERATION_STOPPED'],
  'two of three nodes are dead': ['QUORUM_UNREACHABLE'],
  'an app fills its disk': ['SERVICE_FILLS_DISK'],
  'the data disk is unplugged': ['DATA_DISK_MISSING'],
  'a member asks for an approval': ['APPROVAL_WANTED'],
  'a removed node has left a name and a workflow': ['NAME_UNSERVED', 'WORKFLOW_SUSPENDED'],
  'a node dies during a network change': ['OPERATION_STUCK'],
  'a state file is damaged': ['STATE_LOST'],
  'a restore has left something out': ['RESTORE_INCOMPLETE'],
};

function following(trouble: string): Scenario {
  return async (world) => {
    const removeCause = await TROUBLES[trouble](world);
    const codes = (await problemsOf(world)).map(({ code }) => code);
    for (const code of EXPECTED[trouble]) assert(codes.includes(code), `no ${code} among ${codes}`);
    await removeCause?.();
    if (removeCause !== undefined) await sleep(30_000);
    const remaining = async () => {
      const problems = await problemsOf(world);
      // No remedy removes an offline node that may have the only copy of a write.
      const awaitsNode = (each) => (problems[each.cause] ?? each).code === 'NODE_DOWN' && !firstRemedyOf(each);
      return problems.filter((each) => each.severity !== 'notice' && !awaitsNode(each));
    };
    const isSolved = async () => {
      const open = (await problemsOf(world)).filter(firstRemedyOf);
      // The advice removes a node only after its apps have been dealt with.
      const consequences = open.filter(({ cause }) => cause !== undefined);
      const problem = consequences.find(({ code }) => EXPECTED[trouble].includes(code)) ?? consequences[0] ?? open[0];
      if (problem !== undefined) await followFirstRemedy(world, problem);
      return problem === undefined && (await remaining()).length === 0;
    };
    assert(await world.until(isSolved, 3 * END_MS, 5_000), JSON.stringify(await problemsOf(world)));
    const services = await world.terminal().api('services.list');
    for (const app of world.apps.filter(({ name }) => services.some((each) => each.name === name)))
      assert(await world.until(() => world.serves(app)), `${app.name} does not serve`);
  };
}

export const scenarios: Record<string, Scenario> = {
  ...Object.fromEntries(Object.keys(EXPECTED).map((name) => [`the first remedies work when ${name}`, following(name)])),

  async 'a refusal carries the button or the link of its advice'(world) {
    await Owner.setUp(world, 3, 1);
    const [a, , c] = world.machines;
    const remediesOf = async (line: string) =>
      JSON.parse((await world.robonet(`${line} --json`, a)).out).error.remedies;
    const { link } = controlsFor({}, await remediesOf('volume restore app1 --snapshot 9-9-1700000000000 --dry-run'));
    assert.deepEqual([link.item, link.section], ['app1', 'data']);

    void inject(world, 'power-cut', c, 3_600_000);
    await sleep(60_000);
    const [removal] = await remediesOf('node drain c --yes');
    assert.equal(removal.command, 'robonet node forget c');
    await pressButton(world, removal);
    assert(await world.until(async () => (await a.api('status')).nodes.length === 2));
  },

  async 'the record of a failed deployment has the buttons of its choices'(world) {
    await Owner.setUp(world, 1, 0);
    const inbox = new Inbox(world);
    await inbox.deploy('good');
    await sleep(5_000);
    await inbox.deploy('hangs');
    const { error } = await world.terminal().api('services.deployment', { name: 'inbox' });
    assert.deepEqual(
      controlsFor({}, error.remedies).actions.map(({ label }) => label),
      ['Go back with the present data', 'Go back with the earlier data'],
    );
  },

  async 'status fits a screen while one of three nodes is dead under five apps'(world) {
    await TROUBLES['one of three nodes is dead under five apps'](world);
    const { out } = await world.robonet('status');
    world.history.note(`status:\n${out}`);
    const [summary] = out.split(/^NAME /m);
    assert(summary.trim().split(/\s+/).length <= WORDS_MAX, out);
    assert.equal(summary.match(/a is offline/g).length, 1, out);
    assert.match(summary, /camera is down[^]*moved to another node[^]*may be lost[^]*Check its power/);
    assert(summary.match(/^notice/gm).length <= 1, out);
    assert.match((await world.robonet('status --verbose')).out, /volume dismiss[^]*status accept BACKUP_MISSING/);
  },

  async 'status fits a screen while two apps wait for a dead node and three have moved'(world) {
    await Owner.setUp(world, 3, 5);
    const [a] = world.machines;
    for (const app of world.apps) if (app.holder !== a) await world.must(`volume move ${app.name} --to a`);
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    for (const { name } of world.apps.slice(0, 2)) a.workloads.gates.setGap(name, 'started-ungated');
    await sleep(30_000);
    void inject(world, 'power-cut', a, 3_600_000);
    for (const waitMs of [30_000, 70_000]) {
      await sleep(waitMs);
      const { out } = await world.robonet('status');
      world.history.note(`status:\n${out}`);
      const [summary] = out.split(/^NAME /m);
      assert.match(summary, /app1 and app2 are down, and app3, app4 and app5 moved[^]*robonet node take-over a/);
      assert(summary.trim().split(/\s+/).length <= WORDS_MAX, out);
      assert.match(summary, /backup on a is out of reach/);
    }
    assert.match((await world.robonet('backup run --yes')).err, /cannot run, because a is offline/);
  },

  async 'status reports a backup whose folder is empty after a power cut, until the backup is back'(world) {
    await Owner.setUp(world, 2, 1);
    const [a, b] = world.machines;
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    await sleep(20_000);
    const seenFromB = async () => {
      const [, targets] = await backupPanels[0].load({
        api: { call: (method, input) => b.api(method, input) },
        formatDate: String,
      });
      return `${(await world.robonet('status', b)).out}${targets.rows[0].cells[1].text}`;
    };
    await a.inAgent(() => renameSync('/srv/backup', '/srv/unmounted'));
    await inject(world, 'power-cut', a, 5_000);
    await sleep(90_000);
    assert.match(await seenFromB(), /^warning +the backup to \/srv\/backup on a .*missing or empty[^]*out of reach$/m);
    await a.inAgent(() => renameSync('/srv/unmounted', '/srv/backup'));
    await sleep(120_000);
    assert.doesNotMatch(await seenFromB(), /missing or empty|out of reach/);
  },

  async 'separate crashes after a restart of all agents are no blackout'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, , c] = world.machines;
    await Promise.all(world.machines.map((machine) => inject(world, 'agent-restart', machine, 8_000)));
    for (const machine of [a, c]) {
      await sleep(30_000);
      await inject(world, 'power-cut', machine, 1_000);
    }
    await sleep(90_000);
    assert(!(await problemsOf(world)).some(({ code }) => code === 'MESH_BLACKOUT'));
  },

  async 'the plans that remove a node name the host folders that stay on it'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const app = world.addApp();
    const compose =
      "services: {web: {image: 'localhost/tiny:1', volumes: ['/srv/photos:/photos']}}\nx-robonet: {on: [b]}";
    app.nextCompose = () => compose;
    world.machines[1].workloads.hostFolders.set('/srv/photos', new Uint8Array());
    await owner.deploy(app);
    for (const verb of ['retire', 'forget'])
      assert.match(await world.must(`node ${verb} b --dry-run`), /files of app1 in \/srv\/photos stay on b/);
  },
};
