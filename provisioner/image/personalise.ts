/**
 * Makes a copy of an image the one for one board: its seed goes onto the partition that every computer can read. An image of ours
 * reads the seed itself; Raspberry Pi OS is told by cloud-init's files to fetch the agent from there, too.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { Fault } from '#core/errors/fault.ts';
import type { CardMachine } from '#provisioner/seed/silent-cards.ts';
import type { Seed } from '#provisioner/seed/seed.ts';
import { SEED_NAME } from '#provisioner/seed/seed.ts';
import { fatOf, partitionsOf } from './partitions.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { CHECK_NAME } from './start-check.ts';
import { useTool } from './tools.ts';

/** Whose image it is, as far as the way of telling it something goes. */
export type ImageKind = 'robonet' | 'cloud-init';

/** Name of the packed agent on the start partition of somebody else's system. */
const AGENT_NAME = 'robonet.gz';

/** Look at the start partition of a disk. */
export async function imageKindOf(disk: string): Promise<ImageKind> {
  const names = await namesOn(disk);
  if (names.includes(`::/${SEED_NAME}`)) return 'robonet';
  // Only the 32-bit Raspberry Pi OS brings these kernels; it has the 64-bit one as well.
  if (names.some((name) => /^::\/kernel(7l?)?\.img$/.test(name)))
    throw new Fault('RN-PROV-073', 'the image is a 32-bit system, on which the agent does not run', {
      next: 'Take the 64-bit Raspberry Pi OS, or `provision image raspberry-pi`; either needs a Pi 3, a Zero 2 W or newer.',
    });
  if (names.includes('::/user-data') && names.includes('::/meta-data')) return 'cloud-init';
  throw new Fault('RN-PROV-073', 'the image can be told nothing: it is neither one of ours nor one with cloud-init', {
    next: 'Use an image of `provision image`, or Raspberry Pi OS from November 2025 on; others join by `provision HOST` once they run.',
  });
}

/** What starts from a disk, in the words of a person. */
export async function machineOf(disk: string): Promise<CardMachine> {
  const names = await namesOn(disk);
  // The card of a PC starts a Raspberry Pi, too, but only to say that it is the wrong one.
  return names.includes('::/config.txt') && !names.includes(`::/${CHECK_NAME}`) ? 'Raspberry Pi' : 'PC';
}

async function namesOn(disk: string): Promise<readonly string[]> {
  return (await useTool(['mdir', '-b', '-i', fatOf(disk, (await partitionsOf(disk)).fatAt), '::/'])).toLowerCase().split('\n');
}

/** Put the seed onto a disk. `agent` is asked for only where the system has none. */
export async function personalise(disk: string, seed: Seed, agent: (path: string) => Promise<void>): Promise<void> {
  const partition = fatOf(disk, (await partitionsOf(disk)).fatAt);
  const files = new Map<string, string>();
  const work = await mkdtemp(join(tmpdir(), 'robonet-card-'));
  try {
    if ((await imageKindOf(disk)) === 'cloud-init') {
      const { invitation, mesh, name, labels, peers } = seed;
      files.set(SEED_NAME, seedText({ invitation, mesh, name, labels, peers }));
      files.set('user-data', userData(seed));
      if (seed.wifi !== undefined) files.set('network-config', networkConfig(seed.wifi));
      await agent(join(work, AGENT_NAME));
      await useTool(['mcopy', '-o', '-i', partition, join(work, AGENT_NAME), '::/']);
    } else files.set(SEED_NAME, seedText(seed));
    for (const [name, text] of files) {
      await writeFile(join(work, name), text, { mode: 0o600 });
      await useTool(['mcopy', '-o', '-i', partition, join(work, name), '::/']);
    }
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/** cloud-init's orders for Raspberry Pi OS, by its own conventions. */
export function userData({ name, time_zone: timeZone, ssh_key: keys }: Seed): string {
  const groups = 'users,adm,dialout,audio,netdev,video,plugdev,input,gpio,spi,i2c,render,sudo';
  const user = { name: 'pi', groups, shell: '/bin/bash', lock_passwd: true, ssh_authorized_keys: keys, sudo: 'ALL=(ALL) NOPASSWD:ALL' };
  const fetchAgent = `set -e; cd /boot/firmware; gzip -dc ${AGENT_NAME} > /usr/local/bin/robonet; chmod 755 /usr/local/bin/robonet; rm ${AGENT_NAME}`;
  const orders = {
    ...(name === undefined ? {} : { hostname: name, manage_etc_hosts: true }),
    ...(timeZone === undefined ? {} : { timezone: timeZone }),
    ...(keys === undefined ? {} : { enable_ssh: true, users: [user] }),
    runcmd: [
      ['sh', '-c', fetchAgent],
      ['/usr/local/bin/robonet', 'seed', 'apply', '--only-mesh'],
      ['/usr/local/bin/robonet', 'agent', 'install'],
    ],
  };
  return `#cloud-config\n${stringify(orders, { lineWidth: 0 })}`;
}

function networkConfig({ country, network, password }: NonNullable<Seed['wifi']>): string {
  const point = password === undefined ? {} : { password };
  const wireless = { dhcp4: true, optional: true, 'regulatory-domain': country, 'access-points': { [network]: point } };
  return stringify({ network: { version: 2, ethernets: { eth0: { dhcp4: true, optional: true } }, wifis: { wlan0: wireless } } }, { lineWidth: 0 });
}
