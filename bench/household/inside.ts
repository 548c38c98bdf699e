/** `inside.ts SETTINGS`, in the lab. One system runs at a time, with the shipped settings. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SECOND } from '#core/time/time.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { laptopPrograms } from '#test/lan/stage/programs.ts';
import { appImage } from './apps.ts';
import { addDisks, DATA_DISK } from './counters.ts';
import type { Settings, System } from './figures.ts';
import { figures, Household, sh } from './household.ts';

const SETTLE_MS = 20 * SECOND;
/** On a card, the first changes in a row are still copied at once. */
const BURST_MS = 40 * SECOND;
const REJOIN_MS = 30 * SECOND;

const { parts, apps, seconds } = JSON.parse(process.argv[2] ?? '') as Settings;
/** A volume without a standby gets a snapshot once a minute, and a shorter measurement could miss them all. */
const secondsOf = ({ system }: Household): number => (system === 'one node' ? Math.max(seconds, 120) : seconds);
const image = await appImage();

async function inLab(measure: (lab: Lab) => Promise<void>): Promise<void> {
  const lab = await Lab.up();
  try {
    await runChecked(['ip', 'address', 'add', '10.77.0.2/24', 'dev', lab.bridge]);
    await measure(lab);
  } catch (error) {
    // The other systems are still measured.
    console.error(error, await lab.evidence());
    process.exitCode = 1;
  } finally {
    await lab.down();
  }
}

async function foundMesh(lab: Lab, system: System, names: readonly string[]): Promise<Household> {
  const laptop = await lab.addHost({ name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() });
  const hosts = await lab.addHosts(names.map((name) => ({ name, kind: 'full', alterations: [addDisks] })));
  await sh(
    laptop,
    `provision --found home ${hosts.map(({ address }) => `admin@${address}`).join(' ')} --accept-new --yes`,
  );
  for (const host of hosts) await sh(host, `robonet store disk ${DATA_DISK}`);
  await sh(laptop, 'robonet image push -', image);
  return new Household(system, hosts, laptop);
}

async function timeDeployment(home: Household): Promise<void> {
  await home.time('deploying all, one after another', async () => {
    await home.deployUpTo(apps - 1);
    await home.time('deploying the last', () => home.deployUpTo(apps));
  });
  await sleep(SETTLE_MS);
}

async function longestWindowSeconds(home: Household): Promise<number> {
  const listed = await sh(home.client, 'robonet volume list --json');
  const { volumes } = JSON.parse(listed) as { readonly volumes: readonly { readonly windowMs?: number }[] };
  const longest = Math.max(...volumes.map(({ windowMs = SECOND }) => windowMs)) / SECOND;
  home.report('longest window of a volume, s', longest);
  return longest;
}

async function reportUsage(home: Household, prefix = ''): ReturnType<Household['usage']> {
  // Volumes on cards are copied once in each window, so a part of one could miss all their writes.
  const windowSeconds = home.system === 'three cards' ? await longestWindowSeconds(home) : 1;
  const usage = await home.usage(Math.ceil(secondsOf(home) / windowSeconds) * windowSeconds);
  home.report(`${prefix}CPU of all hosts, % of a core`, usage.cpuPercent);
  home.report(`${prefix}memory of a host, MiB`, usage.memoryMib);
  home.report(`${prefix}GB a day to a host's data disk`, usage.dataGbPerDay);
  home.report(`${prefix}GB a day with state and journal`, usage.allGbPerDay);
  return usage;
}

async function measureRunning(home: Household): ReturnType<Household['usage']> {
  const usage = await reportUsage(home);
  if (home.system !== 'Docker') {
    const { stdout } = await home.client.run(['robonet', 'status']);
    home.report('lines of status', stdout.trimEnd().split('\n').length);
  }
  if (parts.includes('sqlite')) {
    await home.useSqlite(true);
    await reportUsage(home, 'SQLite: ');
    await home.useSqlite(false);
  }
  return usage;
}

async function measureCards(home: Household): Promise<void> {
  await sh(home.client, 'robonet config set volumes.disk card --yes');
  home.system = 'three cards';
  await sleep(BURST_MS);
  await measureRunning(home);
  home.system = 'three nodes';
  await sh(home.client, 'robonet config unset volumes.disk --yes');
  await sleep(SETTLE_MS / 2);
}

async function docker(lab: Lab): Promise<void> {
  const host = await lab.addHost({ name: 'docker', kind: 'full', base: await dockerTree(), alterations: [addDisks] });
  // Docker would otherwise forward unknown names to public servers.
  await sh(host, `echo nameserver ${host.address} >/etc/resolv.conf; systemctl start docker; docker load`, image);
  const home = new Household('Docker', [host], host);
  await timeDeployment(home);
  await measureRunning(home);
  if (parts.includes('faults')) await home.blackout();
}

async function oneNode(lab: Lab): Promise<void> {
  const home = await foundMesh(lab, 'one node', ['a']);
  for (const count of parts.includes('scale') ? [2, apps, 3 * apps] : [apps]) {
    await home.deployUpTo(count, '--detach');
    await home.untilAllAnswer();
    await sleep(SETTLE_MS);
    const usage = await (count === apps ? measureRunning(home) : home.usage(secondsOf(home)));
    home.report(`each of ${count} apps: % of a core`, usage.cpuPercent / count);
    home.report(`each of ${count} apps: MiB`, usage.memoryMib / count);
    home.report(`each of ${count} apps: GB a day`, usage.allGbPerDay / count);
  }
}

async function threeNodes(lab: Lab): Promise<void> {
  const home = await foundMesh(lab, 'three nodes', ['a', 'b', 'c']);
  await timeDeployment(home);
  if (parts.includes('three-nodes')) await measureRunning(home);
  if (parts.includes('cards')) await measureCards(home);
  if (!parts.includes('faults')) return;
  const victim = home.hosts[1] as Host;
  await victim.powerCut();
  await home.time("all answer after one node's power cut", () => home.untilAllAnswer());
  await victim.powerOn();
  await sleep(REJOIN_MS);
  await home.blackout();
}

if (parts.includes('docker')) await inLab(docker);
if (parts.includes('three-nodes') || parts.includes('cards')) await inLab(threeNodes);
if (parts.includes('one-node') || parts.includes('scale')) await inLab(oneNode);
process.stdout.write(`${JSON.stringify(figures)}\n`);
