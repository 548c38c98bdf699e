/** Changes of addresses and Wi-Fi networks, and their reverts. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { panels } from '#agent/features/maintenance/network/panels.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { press } from '../page.ts';
import { joinAsRemote } from '../remote-device.ts';
import type { Scenario } from '../world.ts';

const WRONG = 'node network address 10.9.9.9 --gateway 10.9.9.1 --yes --on';

async function setUp(world, nodes) {
  await Owner.setUp(world, nodes, 0);
  world.faults.begin(world.members);
  return world.machines;
}

function addWifi(words, password) {
  writeFileSync(`${SHARED_FOLDER}/password`, `${password}\n`);
  return `node network add-wifi ${words} --file ${SHARED_FOLDER}/password --yes`;
}

async function fails(world, line, cause, on = world.machines[0]) {
  const { code, err } = await world.robonet(line, on);
  assert.notEqual(code, 0);
  assert.match(err, cause);
}

async function restart(world, machine) {
  machine.powerCut();
  machine.powerOn();
  await world.until(() => machine.agent !== undefined);
}

export const scenarios: Record<string, Scenario> = {
  async 'a lone node reverts a wrong address, gateway or name server'(world) {
    const [a] = await setUp(world, 1);
    await fails(world, `${WRONG} a`, /the gateway 10.9.9.1 did not answer/);
    await fails(world, 'node network address current --name-server 10.77.0.9 --all --yes', /no name server/);
    await fails(world, 'node network remove-wifi Home --all --yes', /no gateway answered/);
    assert(a.network.isConnected);
    a.network.isRouterOn = false;
    await fails(world, `${WRONG} a`, /could not tell/);
    assert.equal(a.network.settings.fixed, null);
  },

  async 'a dry run refuses an address that is in use, and a refused change claims no earlier steps'(world) {
    const [, b] = await setUp(world, 2);
    await fails(world, 'node network address 10.77.0.11 --on b --dry-run', /10.77.0.11 is in use/);
    // Another machine takes the address between the plan and the node's own check.
    let checks = 0;
    b.callFaults.add((name) => (name === 'network.isTaken' ? Promise.resolve(++checks > 1) : undefined));
    const { err } = await world.robonet('node network address 10.77.0.50 --on b --yes', world.machines[0]);
    assert.match(err, /10.77.0.50 is in use/);
    assert.doesNotMatch(err, /earlier steps/);
  },

  async 'a wrong password stops at the first node, and the next password can be stored ahead'(world) {
    const [a, b] = await setUp(world, 2);
    await fails(world, 'node network address 10.77.0.11 --on b --yes', /is in use/);
    await fails(world, 'node network address 10.77.0.50 --all --yes', /cannot share/);
    await fails(world, addWifi('Home --all', 'second password'), /the password may be wrong/);
    assert.equal([a, b].filter(({ network }) => network.trial === null).length, 1);
    assert.match((await world.robonet('status')).out, /the password may be wrong/);
    await sleep(30_000);
    const button = async (api) => (await panels[0].load({ api })).at(-1).actions[1];
    const values = { name: 'Home', password: 'second password', use: 'fallback', country: '', security: 'auto' };
    assert.match((await press(world, button, values)).message, /b: stored "Home" as a fallback/);
    for (const { network } of [a, b]) network.accessPoints.set('Home', 'second password');
    assert(a.network.isConnected && b.network.isConnected);
    assert.doesNotMatch((await world.robonet('status')).out, /password/);
    assert.match(await world.must(addWifi('Cabin --on b', 'third password')), /not in range/);
  },

  async 'a second power cut during the test stops the change, and it can be resumed'(world) {
    const [a, b] = await setUp(world, 2);
    const change = { kind: 'address', address: 'current' };
    const { operation } = await a.apiWithoutKey('network.change', { nodes: ['b'], change });
    for (let cuts = 0; cuts < 2; cuts++) {
      assert(await world.until(() => b.network.trial?.state === 'open', 60_000, 100));
      await restart(world, b);
    }
    await fails(world, `operations follow ${operation}`, /it restarted during the test/);
    assert.equal(b.network.settings.fixed, null);
    await world.must(`operations resume ${operation}`);
    assert(await world.until(() => b.network.trial.state === 'kept'));
  },

  ...onEachSize(
    'network.change',
    async (world, nodes) => {
      const { name, network } = (await setUp(world, nodes)).at(-1);
      network.accessPoints.set('Garden', 'garden password');
      const { operation } = await interrupted(world, addWifi(`Garden --on ${name}`, 'garden password'));
      assert.deepEqual(operation.result, [{ node: name, text: 'connected to "Garden"' }]);
    },
    { quick: 3 },
  ),

  async 'a remote device takes a network by name, reverts a wrong password, and follows the time (long)'(world) {
    await setUp(world, 1);
    const b = await joinAsRemote(world, await world.addMachine());
    world.faults.begin([b], 'clock-jump');
    b.network.accessPoints.set('Cabin', 'cabin password');
    assert.match(await world.must(addWifi('Cabin --on b', 'cabin password')), /connected to "Cabin"/);
    await world.must('node network remove-wifi Home --on b --yes');
    await world.robonet(addWifi('Cabin --on b', 'wrong password'));
    assert(await world.until(async () => /may be wrong/.test((await world.robonet('status')).out), 300_000, 10_000));
    b.time.hasServer = false;
    b.wallOffsetMs = -86_400_000;
    await restart(world, b);
    assert(await world.until(() => b.wallOffsetMs > -15_000));
  },

  async 'a fixed address outlasts a router that is off, but not another network'(world) {
    const [a] = await setUp(world, 1);
    await world.must('node network address 10.77.0.50 --on a --yes');
    const startsTrial = async () => {
      await restart(world, a);
      await sleep(5_000);
      await world.skip(600_000);
      assert(await world.until(() => a.network.trial.state === 'open'));
    };
    a.network.isRouterOn = false;
    await startsTrial();
    a.network.isRouterOn = true;
    assert(await world.until(() => a.network.trial.state === 'reverted'));
    a.network.router = '192.168.0.1';
    await startsTrial();
    await sleep(20_000);
    assert.match((await world.robonet('status', a)).out, /wlan0 has 192.168.0.11\/24 \(DHCP\)/);
  },
};
