/** Transfers to a node behind address translation, on a slow link that breaks. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { Site, SiteLink } from '#test/sim/sites.ts';
import { GlobalApp } from '../global-app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { addRelayedDevice, interruptRegularly, joinAsRemote } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';

const LAYER_BYTES = 4_000_000;
const FOLDER = `${SHARED_FOLDER}/meter`;
const COMPOSE = `services:
  meter:
    image: localhost/large:1
    restart: always
    environment: {BEHAVIOUR: good}
    volumes: ['data:/data']
    deploy: {mode: global}
volumes: {data: {}}
`;

/** Starts the deployment of a large image to a node that keeps no copy of the store. */
async function deploying(
  world: World,
  role: 'remote' | 'gateway',
  { isUpdate = false, ...link }: Partial<SiteLink> & { isUpdate?: boolean } = {},
) {
  const owner = await Owner.setUp(world, role === 'remote' ? 1 : 3, 0);
  const { sites } = world.network;
  const { host, port } = sites.forward(world.machines[0]!);
  await world.must(`config set public_addresses ${host}:${port} --yes`);
  for (const { name } of world.machines) await world.must(`node label ${name} objects=storage`);
  await world.must('config set objects.nodes 3 --yes');
  const device = await world.addMachine();
  await (role === 'remote' ? joinAsRemote(world, device) : owner.join(device));
  await sleep(10_000);
  const site = sites.add([device], link);
  device.powerCut();
  device.powerOn();
  await sleep(45_000);
  await owner.pushImage('localhost/large:1', 'large', randomBytes(LAYER_BYTES));
  mkdirSync(FOLDER);
  const line = `app up ${FOLDER} --on ${device.name} --yes`;
  writeFileSync(`${FOLDER}/compose.yaml`, COMPOSE.replace('large', 'tiny'));
  if (isUpdate) await world.must(line);
  writeFileSync(`${FOLDER}/compose.yaml`, COMPOSE);
  site.bytes = 0;
  world.patienceMs = 1_800_000;
  return { device, site, command: world.robonet(line) };
}

async function succeeds(command) {
  const { code, out, err } = await command;
  assert.equal(code, 0, out + err);
  return out + err;
}

function assertCarried(world: World, { bytes }: Site, factor: number): void {
  world.history.note(`the link has carried ${bytes} bytes`);
  assert(bytes > LAYER_BYTES && bytes < factor * LAYER_BYTES, `the link has carried ${bytes} bytes`);
}

export const scenarios: Record<string, Scenario> = {
  async 'an update crosses a link that is down 10 s in every 30'(world) {
    const { site, command } = await deploying(world, 'remote', { isUpdate: true });
    interruptRegularly(site);
    assert.match(await succeeds(command), /fetching localhost\/large:1, \d\.\d of 3\.8 MiB/);
    assertCarried(world, site, 1.2);
  },

  async 'a download resumes after a new address, a long outage and restarts of both ends'(world) {
    const { device, site } = await deploying(world, 'remote');
    const reaches = async (share: number) => assert(await world.until(() => site.bytes > share * LAYER_BYTES, 300_000));
    await reaches(0.2);
    site.changeAddress();
    await reaches(0.4);
    site.isUp = false;
    await sleep(200_000);
    site.isUp = true;
    await reaches(0.6);
    await world.machines[0]!.stopAgent();
    world.machines[0]!.startAgent();
    await reaches(0.8);
    await device.stopAgent();
    device.startAgent();
    assert(await world.until(() => device.programs('meter').length > 0));
    assertCarried(world, site, 1.35);
  },

  async 'a backup and its restore cross a relay and a link that is down 10 s in every 30 (long)'(world) {
    await Owner.setUp(world, 2, 0);
    const { device, site } = await addRelayedDevice(world);
    const app = Object.assign(new GlobalApp(world), { settings: 'on: [c]', writeMs: Infinity });
    await succeeds(app.deploy());
    const volume = () => device.programs('sensor')[0]?.context.volumes.get('/data');
    const readings = randomBytes(LAYER_BYTES / 2).toString('hex');
    volume().write('readings', readings);
    world.patienceMs = 1_800_000;
    site.bytes = 0;
    interruptRegularly(site);
    await sleep(21_000);
    assert.doesNotMatch(await succeeds(world.robonet(`backup run ${BACKUP} --system-disk`)), /offline/);
    assertCarried(world, site, 1.3);
    volume().write('readings', 'spoilt');
    await app.rewind('backup restore sensor --yes', [device]);
    assert(await world.until(() => volume()?.read('readings') === readings));
  },

  async 'a deployment waits for a download that takes longer than a start may (long)'(world) {
    const { command } = await deploying(world, 'remote', { kilobitsPerSecond: 64 });
    await succeeds(command);
  },

  async 'a gateway on a slow link does not ask every holder for each chunk (long)'(world) {
    const { site, command } = await deploying(world, 'gateway', { roundTripMs: 20 });
    await succeeds(command);
    assertCarried(world, site, 1.8);
  },

  async 'a gateway gets an image although its holders are down 10 s in every 30 (long)'(world) {
    const { device, site } = await deploying(world, 'gateway', { roundTripMs: 20 });
    interruptRegularly(site);
    assert(await world.until(() => device.programs('meter').length > 0, 600_000));
    assertCarried(world, site, 2.5);
  },
};
