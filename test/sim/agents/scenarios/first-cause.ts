/**
 * Each fault on each class of node, and each ordinary action. On every healthy node, the first problem names the cause,
 * and no advice asks the owner to repair a healthy node.
 */
import assert from 'node:assert/strict';

import { entriesOf, linesOf } from '#agent/features/cluster/status/public/entries.ts';
import { mentions } from '#agent/platform/contract/answers.ts';
import { deployApp, statusOn } from '../dependent-mesh.ts';
import { inject } from '../faults.ts';
import { sleep, now } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';
import { inFeature } from '../remote-device.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import { restoreAppAction } from '#agent/features/maintenance/backups/public/panel-parts.ts';
import { press } from '../page.ts';

/** A mesh in which all is well has these too. */
const STANDING_CODES = ['ALERT_RECEIVER_MISSING', 'SERVICES_UNEVEN'];
const REPAIR = /\b(?:restart|reboot|switch (?:it|them|\w+) off|unplug|doctor|forget|check (?:its|their))\b/i;
const LOOKS_MS = [25_000, 100_000];

/** The servers a, b and c, and the edge node d. Each has an app, and c and d have a name. */
async function setUp(world) {
  const owner = await Owner.setUp(world, 4, 1);
  world.faults.begin(world.machines);
  await world.must('config set class edge --node d --yes');
  await deployApp(world, 'meter', '', "ports: ['8085:80']\n    deploy: {mode: global}");
  await deployApp(world, 'kiosk', 'on: [d]', "ports: ['8086:80']");
  for (const node of ['c', 'd']) await world.must(`name add printer-${node} --port 631 --on ${node} --yes`);
  await world.must(`backup run ${BACKUP} --system-disk --every 24h --on a`);
  await sleep(30_000);
  return owner;
}

const keyOf = ({ code, service, node }) => `${code} ${service} ${node}`;

async function newEntriesOn(machine, known) {
  const { problems } = await statusOn(machine);
  return entriesOf(problems).filter((entry) => !STANDING_CODES.includes(entry.code) && !known.has(keyOf(entry)));
}

async function knownOn(machine) {
  return new Set((await statusOn(machine)).problems.map(keyOf));
}

async function findingsOf(world, victim, known): Promise<string[]> {
  const healthy = world.members.filter((machine) => machine !== victim);
  const findings = [];
  for (const reader of healthy) {
    const entries = await newEntriesOn(reader, known);
    const [first] = entries;
    const namesCause = first === undefined || mentions(`${first.text} ${first.plain?.headline}`, victim.name);
    if (!namesCause) findings.push(`the first problem is ${first.code}: ${first.text}`);
    for (const { code, text, next, nodes, plain } of entries.flatMap(linesOf).filter((line) => line.next !== '')) {
      const repairs = `${next} ${plain?.step ?? ''}`.split(/(?<=\.) /).filter((sentence) => REPAIR.test(sentence));
      const isNamed = ({ name }) =>
        nodes.includes(name) || repairs.some((each) => new RegExp(`(?:on|node|forget) ${name}\\b`).test(each));
      if (repairs.length > 0 && healthy.some(isNamed)) findings.push(`${code} (${text}) advises: ${repairs.join(' ')}`);
    }
  }
  return findings;
}

function faultsOn(name: string, kinds: readonly string[], looksMs = LOOKS_MS): Scenario {
  return async (world) => {
    await setUp(world);
    const victim = world.machines.find((machine) => machine.name === name);
    const findings = new Set();
    for (const kind of kinds) {
      const known = await knownOn(world.machines[0]);
      const ended = inject(world, kind, victim, looksMs.at(-1) + 15_000);
      for (const [index, atMs] of looksMs.entries()) {
        await sleep(atMs - (looksMs[index - 1] ?? 0));
        for (const finding of await findingsOf(world, victim, known)) findings.add(`${kind} on ${name}: ${finding}`);
      }
      await ended;
      await sleep(45_000);
    }
    assert.deepEqual([...findings], []);
  };
}

const unsubscribes = [];

/** Sentinel raises a notice for a new kind of activity that no operator accounts for, but only in an older mesh. */
async function watchActivity(world, report) {
  for (const unsubscribe of unsubscribes.splice(0)) unsubscribe();
  for (const machine of world.machines) {
    const listener = (from, kind, { operator }) => {
      const isUnaccounted = operator === undefined && from !== machine.agent?.node.ownStatus().self.aid;
      if (isUnaccounted) report(`${machine.name} counts ${kind} as the doing of a node`);
    };
    unsubscribes.push(await inFeature(machine, 'sentinel', ({ activity }) => activity.subscribe(listener)));
  }
}

/** Cancels a restart of three nodes while the first is down. */
async function cancelRestart(world, commandOn) {
  const [a, ...others] = world.machines;
  const restarting = world.robonet('reboot --on b --on c --on d --yes', a);
  assert(await world.until(() => others.some(({ agent }) => agent === undefined), 30_000, 50));
  const untouched = others.filter(({ agent }) => agent !== undefined).map(({ agent }) => agent);
  await world.must(await commandOn(a), a);
  const { out, err } = await restarting;
  assert.match(err, /cancelled/);
  assert.doesNotMatch(out + err, /goes on|continue|resume/i);
  await sleep(60_000);
  assert(
    untouched.every((agent) => others.some((machine) => machine.agent === agent)),
    'the restart went on',
  );
}

const ACTIONS = {
  'an update': (world, owner) => owner.deploy(world.apps[0]),
  'a backup and its restore': async (world, owner) => {
    await owner.backUp();
    await owner.restoreBackup(world.apps[0]);
  },
  'a restore through another node': (world, owner) =>
    owner.rewind(world.apps[0], 'backup restore app1 --yes', undefined, world.machines[2]),
  'a restore on the page': async (world) => {
    const [app] = world.apps;
    if (app.holder.name !== 'b') await world.must('volume move app1 --to b');
    await world.must('backup run');
    const rewind = { askedAt: now(), notBefore: -Infinity, notAfter: now(), isConfirmed: false };
    app.rewinds.add(rewind);
    await press(world, (api) => restoreAppAction({ api, formatDate: String }, 'app1', false), {}, world.machines[2]);
    rewind.isConfirmed = true;
  },
  'a restore while a node is unplugged': async (world, owner) => {
    const d = world.machines[3];
    const ended = inject(world, 'unplug', d, 60_000);
    await sleep(20_000);
    await owner.rewind(world.apps[0], 'backup restore app1 --yes');
    await ended;
  },
  'a stop and a start': async (world, owner) => {
    await owner.stop(world.apps[0]);
    await owner.start(world.apps[0]);
  },
  'a drain that is undone': async (world) => {
    await world.must('node drain c --yes');
    await world.must('node drain c --undo');
  },
  'a restart whose request is cancelled': (world) =>
    cancelRestart(world, async (a) => `requests cancel ${(await a.api('status')).approvals[0].id}`),
  'a restart whose operation is cancelled': (world) =>
    cancelRestart(world, async (a) => `operations cancel ${(await a.api('operations.list')).find(isOpen).id}`),
  'a label': (world) => world.must('node label d room=shop --yes'),
};

export const scenarios: Record<string, Scenario> = {
  'the first problem names an edge node that is off': faultsOn('d', ['power-cut']),
  'the first problem names a server that is off (long)': faultsOn('c', ['power-cut']),
  'the first problem names an edge node that stays off (long)': faultsOn('d', ['power-cut'], [300_000, 700_000]),
  ...Object.fromEntries(
    ['a', 'c', 'd'].map((name) => [
      `the first problem names each fault of ${name} (long)`,
      faultsOn(name, [
        'reboot',
        'unplug',
        'agent-crash',
        'agent-restart',
        'sends-nothing',
        'disk-full',
        'disk-missing',
      ]),
    ]),
  ),

  async "the owner's ordinary actions leave no problem"(world) {
    const owner = await setUp(world);
    const known = await knownOn(world.machines[0]);
    const findings = new Set();
    for (const [action, perform] of Object.entries(ACTIONS)) {
      await watchActivity(world, (text) => findings.add(`${action}: ${text}`));
      await perform(world, owner).catch((error) => findings.add(`${action}: ${error.message.slice(0, 400)}`));
      await sleep(35_000);
      for (const entry of await newEntriesOn(world.machines[0], known)) {
        known.add(keyOf(entry));
        findings.add(`${action}: ${entry.code}: ${entry.text}`);
      }
    }
    assert.deepEqual([...findings], []);
  },
};
