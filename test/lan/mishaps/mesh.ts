/** The mesh of the mishap suite: three Pis with systemd and an ext4 card each, and the owner's laptop. `attic` keeps its store on a USB disk. */
import { mkdir, writeFile } from 'node:fs/promises';
import type { NodeView } from '#mesh/node/state/views.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { type CommandResult, describeResult } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import type { HostOptions, Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/wait-for.ts';
import { followOwnClock } from '../stage/clocks.ts';
import { adopt, found, waitForMembers } from '../stage/mesh.ts';
import { robonetProgram } from '../stage/programs.ts';

export const PIS = ['attic', 'porch', 'shed'];
export const STATE = '/var/lib/robonet';
export const USB_DISK = '/mnt/usb';
const COMMAND_TIMEOUT_MS = 120_000;
/** A command that hangs for this long counts as not working. */
const USE_TIMEOUT_MS = 25_000;

export interface Mesh {
  readonly lab: Lab;
  readonly laptop: Host;
  readonly pis: readonly Host[];
}

export interface FeatureUse {
  readonly name: string;
  /** Runs once. */
  readonly setUp?: (mesh: Mesh) => Promise<unknown>;
  /** Uses the feature from `host`. If it returns, the mesh has acknowledged the write of `tag`. */
  readonly use: (host: Host, tag: string) => Promise<unknown>;
  /** Throws unless the acknowledged `tags` can be read from `host`. */
  readonly read?: (host: Host, tags: readonly string[]) => Promise<unknown>;
}

export function mishapHosts(): readonly HostOptions[] {
  const programs = { robonet: robonetProgram(), busybox: '/bin/busybox' };
  const card = { path: STATE, bytes: 768 * 2 ** 20 };
  return [
    { name: 'laptop', programs },
    ...PIS.map((name): HostOptions => ({
      name,
      kind: 'full',
      programs,
      ext4: card,
      alterations: [followOwnClock, usbDisk],
    })),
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

/** Runs the command line in this process, against the host's agent. A seed runs about a hundred commands, and a process for each would triple its cost. */
export async function robonet(host: Host, command: string | readonly string[]): Promise<string> {
  const words = typeof command === 'string' ? command.split(' ') : command;
  const signal = AbortSignal.timeout(USE_TIMEOUT_MS);
  const { code, out, err } = await runRobonet(host.path('/run/robonet/agent.sock'), words, signal, {
    HOME: host.path('/root'),
    USER: 'root',
  });
  if (code !== 0 || signal.aborted)
    throw new Error(
      `on ${host.name}: robonet ${words.join(' ')}: ${signal.aborted ? 'timed out' : `exit ${code}`}\n${out}${err}`,
    );
  return out.trim();
}

export async function formMesh(lab: Lab): Promise<Mesh> {
  const [laptop, ...pis] = ['laptop', ...PIS].map((name) => lab.hosts.find((host) => host.name === name)!) as [
    Host,
    ...Host[],
  ];
  await found(laptop);
  await adopt(laptop, pis);
  await waitForMembers(laptop, ['laptop', ...PIS]);
  for (const name of PIS)
    for (const command of ['node verify', 'voters add']) await robonet(laptop, `${command} ${name}`);
  await waitFor('the Pis vote', { withinMs: 120_000, everyMs: 1_000 }, async () =>
    JSON.parse(await robonet(laptop, 'nodes --json')).nodes.every(
      ({ name, voter }: NodeView) => voter || name === 'laptop',
    ),
  );
  await sh(laptop, 'robonet voters remove laptop');
  return { lab, laptop, pis };
}
