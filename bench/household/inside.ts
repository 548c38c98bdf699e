/** `inside.ts SETTINGS`, in the lab: one system, with the shipped settings. */
import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { laptopPrograms } from '#test/lan/stage/programs.ts';
import { appImage } from './apps.ts';
import { addDisks, DATA_DISK } from './counters.ts';
import type { Settings } from './figures.ts';
import { figures, Household, sh } from './household.ts';

const SETTLE_MS = 20 * SECOND;
/**
 * The wait after the disks are declared SD cards. In this time a busy app uses up the extra copies that a card allows
 * after a quiet minute.
 */
const BURST_MS = 7 * MINUTE;
const REJOIN_MS = 30 * SECOND;

const { measure, system, dist, parts, apps, seconds, barrier } = JSON.parse(process.argv[2] ?? '') as Settings;
const image = await appImage();

async function startDocker(lab: Lab): Promise<Household> {
  const host = await lab.addHost({ name: 'docker', kind: 'full', base: await dockerTree(), alterations: [addDisks] });
  // Docker would otherwise forward unknown names to public servers.
  await sh(host, `echo nameserver ${host.address} >/etc/resolv.conf; systemctl start docker; docker load`, image);
  return new Household('Docker', [host], host);
}

async function foundMesh(lab: Lab): Promise<Household> {
  const names = system === 'one node' ? ['a'] : ['a', 'b', 'c'];
  const other = (name: string): string => `${dist}/${name}-linux-${process.arch}`;
  const programs = dist === undefined ? laptopPrograms() : { robonet: other('robonet'), provision: other('provision') };
  const laptop = await lab.addHost({ name: 'laptop', maker: 'dell', ownsKey: true, programs });
  const hosts = await lab.addHosts(names.map((name) => ({ name, kind: 'full', alterations: [addDisks] })));
  await sh(
    laptop,
    `provision --found home ${hosts.map(({ address }) => `admin@${address}`).join(' ')} --accept-new --yes`,
  );
  for (const host of hosts) await sh(host, `robonet store disk ${DATA_DISK}`);
  await sh(laptop, 'robonet image push -', image);
  return new Household(system, hosts, laptop, dist !== undefined);
}

async function measureTimes(home: Household): Promise<void> {
  await home.time('deploying all', () => home.applyUpTo(apps));
  await home.time('deploying one more', () => home.deployUpTo(apps + 1));
  await sleep(SETTLE_MS);
  const victim = home.hosts[1];
  if (victim !== undefined) {
    await victim.powerCut();
    await home.time("all answer after one node's power cut", () => home.untilAllAnswer());
    await victim.powerOn();
    await sleep(REJOIN_MS);
  }
  await home.blackout();
}

async function longestWindowSeconds(home: Household): Promise<number> {
  const listed = await sh(home.client, 'robonet volume list --json');
  const { volumes } = JSON.parse(listed) as { readonly volumes: readonly { readonly windowMs?: number }[] };
  const longest = Math.max(...volumes.map(({ windowMs = SECOND }) => windowMs)) / SECOND;
  home.report('longest window of a volume, s', longest);
  return longest;
}

async function reportUsage(home: Household, prefix = ''): Promise<void> {
  // Volumes on cards are copied once in each window, so a part of one could miss all their writes.
  const windowSeconds = home.system === 'three cards' ? await longestWindowSeconds(home) : 1;
  const usage = await home.usage(Math.ceil(seconds / windowSeconds) * windowSeconds);
  home.report(`${prefix}CPU of all hosts, % of a core`, usage.cpuPercent);
  home.report(`${prefix}memory of a host, MiB`, usage.memoryMib);
  home.report(`${prefix}GB a day to a host's data disk`, usage.dataGbPerDay);
  home.report(`${prefix}GB a day with state and journal`, usage.allGbPerDay);
}

async function measureRunning(home: Household): Promise<void> {
  if (parts.includes('usage')) await reportUsage(home);
  if (home.system !== 'Docker') {
    const { stdout } = await home.client.run(['robonet', 'status']);
    home.report('lines of status', stdout.trimEnd().split('\n').length);
  }
  if (!parts.includes('sqlite')) return;
  await home.useSqlite(true);
  await reportUsage(home, 'SQLite: ');
  await home.useSqlite(false);
}

async function measureUsage(home: Household): Promise<void> {
  await home.applyUpTo(apps);
  mkdtempSync(join(barrier.folder, 'ready-'));
  const areAllReady = (): boolean => readdirSync(barrier.folder).length === barrier.count;
  await waitFor('the apps of the other systems run', { withinMs: 10 * MINUTE }, areAllReady);
  await sleep(SETTLE_MS);
  await measureRunning(home);
  if (system !== 'three nodes' || !parts.includes('cards')) return;
  await sh(home.client, 'robonet config set volumes.disk card --yes');
  home.system = 'three cards';
  await sleep(BURST_MS);
  await measureRunning(home);
}

async function measureScale(home: Household): Promise<void> {
  for (const count of [2, apps, 3 * apps]) {
    await home.applyUpTo(count);
    await home.untilAllAnswer();
    await sleep(SETTLE_MS);
    const usage = await home.usage(seconds);
    home.report(`each of ${count} apps: % of a core`, usage.cpuPercent / count);
    home.report(`each of ${count} apps: MiB`, usage.memoryMib / count);
    home.report(`each of ${count} apps: GB a day`, usage.allGbPerDay / count);
  }
}

const MEASURES = { times: measureTimes, usage: measureUsage, scale: measureScale };
const lab = await Lab.up();
try {
  await runChecked(['ip', 'address', 'add', '10.77.0.2/24', 'dev', lab.bridge]);
  await MEASURES[measure](await (system === 'Docker' ? startDocker(lab) : foundMesh(lab)));
} catch (error) {
  console.error(error, await lab.evidence());
  process.exitCode = 1;
} finally {
  await lab.down();
}
process.stdout.write(`${JSON.stringify(figures)}\n`);
