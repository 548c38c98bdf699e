/** The mesh on which the guides run. It is provisioned once, and each guide gets a copy of its machines. */
import { cpSync, readFileSync } from 'node:fs';
import { runChecked } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { type HostOptions, Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from '../stage/container-image.ts';
import { statusOf } from '../stage/documents.ts';
import { laptopPrograms, provisionProgram } from '../stage/programs.ts';

export const NODES = ['attic', 'shed', 'kitchen'];
/** The node without a key. No guide names it, so it outlasts what the guides do to the other two. */
export const READERS_NODE = 'kitchen';
export const USER = 'admin';
export const HOME = `/home/${USER}`;
/** The mesh has this image. It serves `/www` on port 8080. */
export const IMAGE = 'localhost/tiny:1';

const WITHIN_MS = 600_000;
const PROGRAMS = { rclone: '/usr/bin/rclone', restic: '/usr/bin/restic' };
const LAPTOP: HostOptions = { name: 'laptop', kind: 'booted' };
const EMPTY_REPOSITORY = `mkdir -p srv/repo; touch srv/repo/Packages; rm -f etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/repo ./' >etc/apt/sources.list`;

const nodeOptions = (name: string): HostOptions => ({
  name,
  kind: 'full',
  smallDisks: name === 'attic' ? [{ path: '/mnt/usb', size: '2g' }] : [],
});

/** As Imager does, it lets the laptop's SSH key open `pi`. No package comes from outside the lab. */
export function blankMachine(laptop: Host, options: HostOptions): HostOptions {
  const key = readFileSync(laptop.path(`${HOME}/.ssh/id_ed25519.pub`), 'utf8');
  const authorize = `for user in pi ${USER}; do
    mkdir -p home/$user/.ssh; echo "$0" >home/$user/.ssh/authorized_keys; chown -R --reference home/$user home/$user/.ssh
  done`;
  const alter = async (root: string): Promise<void> => {
    await runChecked(['sh', '-ec', `${authorize}\n${EMPTY_REPOSITORY}`, key.trim()], { cwd: root });
  };
  return { ...options, alterations: [alter, ...(options.alterations ?? [])] };
}

/** A laptop, and three machines without roboNet. */
export async function addBlankMachines(lab: Lab, programs = {}): Promise<void> {
  const laptop = await lab.addHost({ ...LAPTOP, ownsKey: USER, programs });
  await lab.addHosts(NODES.map((name) => blankMachine(laptop, nodeOptions(name))));
}

export class DefaultMesh {
  #lab: Lab | undefined;
  #provisioned: Promise<readonly Host[]> | undefined;

  /** Boots the laptop and the nodes in an empty lab, and waits until the mesh has recovered from being off. */
  async copyInto(lab: Lab): Promise<void> {
    this.#provisioned ??= this.provision();
    const [laptop, ...nodes] = await this.#provisioned;
    const onReadersNode = { ...PROGRAMS, provision: provisionProgram() };
    await lab.addHosts([
      { ...LAPTOP, copyOf: laptop!, programs: { ...PROGRAMS, ...laptopPrograms() } },
      ...nodes.map((node) => ({
        ...nodeOptions(node.name),
        copyOf: node,
        programs: node.name === READERS_NODE ? onReadersNode : PROGRAMS,
      })),
    ]);
    await untilSettled(lab);
  }

  async remove(): Promise<void> {
    await this.#lab?.down();
  }

  /** Returns the laptop and the nodes, which are off. */
  async provision(): Promise<readonly Host[]> {
    const lab = await Lab.up();
    this.#lab = lab;
    await addBlankMachines(lab, laptopPrograms());
    // In the order of their addresses, which the copies must get again.
    const hosts = ['laptop', ...NODES].map((name) => lab.hosts.find((host) => host.name === name)!);
    const [laptop, ...nodes] = hosts as [Host, ...Host[]];
    const asUser = { user: USER, timeoutMs: WITHIN_MS };
    const logins = nodes.map(({ address }) => `${USER}@${address}`);
    await laptop.check(['provision', '--podman', '--found', 'home', ...logins, '--accept-new', '--yes'], asUser);
    await untilSettled(lab);
    const stdin = await tinyImage({ name: IMAGE, text: 'hello', applets: ['rm', 'tail'] });
    await laptop.check(['robonet', 'image', 'push', '-'], { ...asUser, stdin });

    // On the node, the reader has an SSH key too, but no operator's key.
    const readersNode = nodes.find(({ name }) => name === READERS_NODE)!;
    cpSync(laptop.path(`${HOME}/.ssh/id_ed25519`), readersNode.path(`${HOME}/.ssh/id_ed25519`));
    await readersNode.check(['chown', '-R', `${USER}:`, HOME]);
    await Promise.all(lab.hosts.map((host) => host.shutDown()));
    // An overlay's upper layer can be the lower layer of others only while it is not mounted.
    for (const host of lab.hosts) await runChecked(['umount', '-R', host.description.root.merged]);
    return hosts;
  }
}

async function untilSettled(lab: Lab): Promise<void> {
  for (const host of lab.hosts.filter(({ name }) => NODES.includes(name)))
    await waitFor(
      `${host.name} sees three voters`,
      { withinMs: WITHIN_MS, evidence: () => host.evidence() },
      async () => {
        const { nodes, mesh } = await statusOf(host);
        const ready = nodes.filter(
          ({ liveness, voter, capabilities }) => liveness === 'up' && voter && capabilities !== null,
        );
        return ready.length === NODES.length && mesh?.leader != null;
      },
    );
}
