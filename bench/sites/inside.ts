/** `inside.ts SETTINGS`, in the lab. Each part has its own remote device and link, and the parts run at once. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { appImage } from '#bench/household/apps.ts';
import { Household, sh } from '#bench/household/household.ts';
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { type Device, type Home, pushVersion, setUpHome, TRANSFER_MS_MAX } from './device.ts';
import type { Figures, Settings } from './figures.ts';

/** The wait before idle traffic is measured. New replicas are recorded as stable after their first minute. */
const SETTLE_MS = 75 * SECOND;
const UP_MS = 20 * SECOND;
const DOWN_MS = 10 * SECOND;
const COMMAND_EVERY_MS = 20 * SECOND;
const SSH_PORT = 22;

const { parts, apps, idleSeconds, layerBytes } = JSON.parse(process.argv[2] ?? '') as Settings;
const layer = randomBytes(layerBytes);
const figures: Figures = {};
const lab = await Lab.up();

function report(what: string, value: number): void {
  figures[what] = value;
  process.stderr.write(`after ${(performance.now() / SECOND).toFixed(0)} s: ${what}: ${value.toFixed(3)}\n`);
}

async function secondsOf(work: Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work;
  return (performance.now() - startedAt) / SECOND;
}

/** Runs `step` after each pause, until `work` has ended. */
async function during(work: Promise<unknown>, pauseMs: number, step: () => Promise<unknown>): Promise<void> {
  const ended = work.then(() => true);
  while (!(await Promise.race([ended, sleep(pauseMs, false)]))) await step();
}

async function measureIdle({ laptop, members }: Home, device: Device): Promise<void> {
  const household = new Household('three nodes', members, laptop);
  await runChecked(['ip', 'address', 'add', '10.77.0.2/24', 'dev', lab.bridge]);
  await sh(laptop, 'robonet image push -', await appImage());
  await household.applyUpTo(apps);
  await household.untilAllAnswer();
  await sleep(SETTLE_MS);
  const linkBefore = await device.site.bytes();
  const interfaceBefore = await device.interfaceBytes();
  await during(sleep(idleSeconds * SECOND), MINUTE, async () => {
    process.stderr.write(`idle: ${(await device.site.bytes()) - linkBefore} bytes on the link so far\n`);
  });
  const perDay = (bytes: number): number => (bytes / 1e6) * (DAY / (idleSeconds * SECOND));
  report(`idle beside ${apps} apps, MB a day on the link`, perDay((await device.site.bytes()) - linkBefore));
  report("the same at the device's interface", perDay((await device.interfaceBytes()) - interfaceBefore));
  // Check that the remote device is still reachable, because a disconnected node would cause little traffic too.
  await device.runCommand();
}

async function timeScp({ laptop }: Home): Promise<number> {
  const sites = await lab.sites();
  const client = await lab.addHost({ name: 'scp', ownsKey: true });
  const site = await sites.add([client]);
  await sites.forward(laptop, SSH_PORT, SSH_PORT);
  await laptop.writeFile('/srv/layer', layer);
  const scp = ['scp', '-o', 'StrictHostKeyChecking=accept-new', `admin@${sites.homeAddress}:/srv/layer`, '/tmp'];
  const seconds = await secondsOf(client.check(scp, { timeoutMs: TRANSFER_MS_MAX }));
  report('scp, s', seconds);
  report('scp, bytes ÷ size', (await site.bytes()) / layerBytes);
  return seconds;
}

async function measureLayer(home: Home, device: Device): Promise<void> {
  const commandSeconds = [0];
  const served = secondsOf(device.untilServes('2'));
  const [seconds, scpSeconds] = await Promise.all([
    served,
    timeScp(home),
    device.deploy('2'),
    during(served, COMMAND_EVERY_MS, async () => commandSeconds.push(await secondsOf(device.runCommand()))),
  ]);
  report(`from \`app up\` until a new layer of ${layerBytes / 1e6} MB serves, s`, seconds);
  report('time ÷ scp', seconds / scpSeconds);
  report('slowest `run` during the transfer, s', Math.max(...commandSeconds));
}

async function measureOutages(device: Device): Promise<void> {
  const { site } = device;
  const before = await site.bytes();
  const deployed = Promise.all([secondsOf(device.untilServes('2')), device.deploy('2')]);
  await during(deployed, UP_MS, async () => {
    await site.setUp(false);
    await sleep(DOWN_MS);
    await site.setUp(true);
  });
  report('down 10 s in every 30, s', (await deployed)[0]);
  report('down 10 s in every 30, bytes ÷ layer', ((await site.bytes()) - before) / layerBytes);
}

function measure(home: Home, device: Device): Promise<void> {
  if (device.host.name === 'idle') return measureIdle(home, device);
  return device.host.name === 'layer' ? measureLayer(home, device) : measureOutages(device);
}

try {
  const isIdle = parts.includes('idle');
  const home = await setUpHome(lab, isIdle ? 'full' : 'light', parts);
  if (!isIdle) await pushVersion(home.laptop, '2', layer);
  const measurements = home.devices.map((device) => measure(home, device));
  // If one part fails, the other still prints its figures.
  await Promise.all(measurements.map((each) => each.catch(console.error)));
  await Promise.all(measurements);
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} catch (error) {
  console.error(error, await lab.evidence());
  process.exitCode = 1;
}
await lab.down();
// A failed part would go on waiting for its device.
process.exit();
