/** The mesh of the mishap suite: three Pis with systemd and an ext4 card each, and the owner's laptop. `attic` keeps its store on a USB disk. */
import { mkdir, writeFile } from 'node:fs/promises';
import { type CommandResult, describeResult } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import type { HostOptions, Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/wait-for.ts';
import { followOwnClock } from '../stage/clocks.ts';
import { statusOf } from '../stage/documents.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';

export const PIS = ['attic', 'porch', 'shed'];
export const STATE = '/var/lib/robonet';
export const USB_DISK = '/mnt/usb';
const COMMAND_TIMEOUT_MS = 120_000;

export interface Mesh {
  readonly lab: Lab;
  readonly laptop: Host;
  readonly pis: readonly Host[];
}

export function mishapHosts(): readonly HostOptions[] {
  const programs = { robonet: robonetProgram(), busybox: '/bin/busybox' };
  const card = { path: STATE, bytes: 256 * 2 ** 20 };
  return [
    { name: 'laptop', programs },
    ...PIS.map((name): HostOptions => ({ name, kind: 'full', programs, ext4: card, alterations: [followOwnClock, usbDisk] })),
  ];
}

/** A full host's /var/lib/docker is another file system, which nothing here uses. */
async function usbDisk(root: string): Promise<void> {
  await mkdir(`${root}${USB_DISK}`);
  await writeFile(`${root}/etc/fstab`, `/var/lib/docker ${USB_DISK} none bind,nofail\n`);
}

export function attempt(host: Host, script: string, timeoutMs = COMMAND_TIMEOUT_MS): Promise<CommandResult> {
  return host.run(['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script], { timeoutMs });
}

export async function sh(host: Host, script: string, timeoutMs?: number): Promise<string> {
  const result = await attempt(host, script, timeoutMs);
  if (result.code !== 0) throw new Error(`on ${host.name}: ${describeResult(result)}`);
  return result.stdout.trim();
}

export async function formMesh(lab: Lab): Promise<Mesh> {
  const [laptop, ...pis] = ['laptop', ...PIS].map((name) => lab.hosts.find((host) => host.name === name)!) as [Host, ...Host[]];
  await found(laptop);
  await adopt(laptop, pis);
  await waitForMembers(laptop, ['laptop', ...PIS]);
  for (const name of PIS) await sh(laptop, `robonet node verify ${name}; robonet voters add ${name}`);
  await waitFor('the Pis vote', { withinMs: 120_000, everyMs: 1_000 }, async () =>
    (await statusOf(laptop)).nodes.every(({ name, voter }) => voter || name === 'laptop'),
  );
  await sh(laptop, 'robonet voters remove laptop');
  return { lab, laptop, pis };
}
