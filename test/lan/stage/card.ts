/**
 * Cards of ours, made by the product's own command as a person would, and a host that starts from one: the units and files of the image's recipe, and the seed, over
 * the lab's own Debian.
 */
import { existsSync } from 'node:fs';
import { mkdir, symlink, truncate, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import { join, resolve } from 'node:path';
import { stageBoard, stageFacts } from '#test/kit/stage-facts.ts';
import { filesOf } from '#provisioner/image/assemble.ts';
import { writeTree } from '#provisioner/image/base.ts';
import { layOutDisk } from '#provisioner/image/disk-layout.ts';
import { fatOf, partitionsOf } from '#provisioner/image/partitions.ts';
import { findRecipes } from '#provisioner/image/recipes.ts';
import { executablePath } from '#provisioner/target/paths.ts';
import { SEED_NAME } from '#provisioner/seed/seed.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { runChecked } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import type { Alteration } from '../lab/host/root.ts';
import type { HostOptions } from '../lab/lab.ts';
import { provisionProgram, robonetProgram } from './programs.ts';

/** Where the card's readable partition is mounted on a board. */
export const SEED_PATH = '/boot/firmware/robonet.yaml';

const FACTS = '/srv/facts';
/** What is the lab's own business: a namespace has its network and disks already. */
const NOT_HERE =
  /^etc\/(fstab|default)|^etc\/systemd\/(network|resolved)|systemd-networkd|robonet-grow|usr\/lib\/robonet\/grow/;

/** Put the image's files and a seed into a host before its first start. */
export function startingFromCard(seed: string): Alteration {
  return async (root) => {
    const recipe = findRecipes(resolve(import.meta.dirname, '../../../images')).find(({ id }) => id === 'raspberry-pi');
    if (recipe === undefined) throw new Error('there is no recipe for a Raspberry Pi');
    await writeTree(
      new Map(
        [...filesOf(recipe)]
          .map(([path, file]) => [path.slice(1), file] as const)
          .filter(([path]) => !NOT_HERE.test(path)),
      ),
      root,
    );
    await mkdir(join(root, 'boot/firmware'), { recursive: true });
    await writeFile(join(root, SEED_PATH), seed);
    // As a plug leaves it that was pulled while the first start made it.
    await truncate(join(root, 'etc/ssh/ssh_host_ed25519_key'), 0);
    // The agent finds a Raspberry Pi 4 in place of this machine.
    stageBoard(join(root, FACTS), 'raspberry-pi-4b');
    await mkdir(join(root, 'etc/systemd/system/robonet.service.d'));
    await writeFile(
      join(root, 'etc/systemd/system/robonet.service.d/facts.conf'),
      `[Service]\nExecStart=\nExecStart=${executablePath} agent --facts ${FACTS}\n`,
    );
  };
}

/** The lab waits for a host's sshd, which a key in the seed turns on. */
const UNUSED_SSH_KEY = `ssh-ed25519 ${'A'.repeat(68)}`;

/** A host with the image's packages that starts from this seed. Hosts with the same `board`, 10 to 99, have the same hardware. */
export function boardWithCard(name: string, board: number, seed = seedText({})): HostOptions {
  const identify: Alteration = async (root) =>
    stageFacts(join(root, FACTS), {
      '/proc/device-tree/serial-number': `10000000abcdef${board}\0`,
      '/sys/class/net/eth0/address': `dc:a6:32:00:00:${board}\n`,
      '/sys/class/net/wlan0/address': `dc:a6:32:00:01:${board}\n`,
      // Its containers run on this machine's processor.
      '/proc/sys/kernel/arch': `${machine()}\n`,
    });
  const card = startingFromCard(`${seed}\nssh_key: ${UNUSED_SSH_KEY}\n`);
  return { name, kind: 'full', alterations: [card, identify], programs: { robonet: robonetProgram() } };
}

/** An image without a system in it: `image.img` in this folder. */
export async function smallImage(folder: string): Promise<string> {
  const [disk, root, fat] = ['image.img', 'root', 'fat'].map((name) => join(folder, name)) as [string, string, string];
  for (const each of [root, fat]) await mkdir(each);
  await writeFile(join(fat, SEED_NAME), seedText({}));
  await layOutDisk({ disk, root, fat, date: '2026-12-01', fatMebibytes: 36, roomMebibytes: 8 });
  return disk;
}

/** An environment with this machine's tools and the laptop's agent: `robonet` is found on the path, and its socket through the laptop's root. */
export async function withAgentOf(laptop: Host, folder: string): Promise<Readonly<Record<string, string>>> {
  const program = join(folder, 'robonet');
  if (!existsSync(program)) await symlink(robonetProgram(), program);
  return {
    PATH: `${folder}:${process.env['PATH'] ?? ''}`,
    HOME: folder,
    ROBONET_SOCKET: laptop.path('/run/robonet/agent.sock'),
  };
}

/** Make cards with `provision image --personalise`, invited by the agent of `laptop`; gives back the disk files. */
export async function cardsFrom(
  laptop: Host,
  image: string,
  folder: string,
  options: readonly string[],
): Promise<readonly string[]> {
  const words = ['image', '--personalise', image, '--out', folder, '--json', ...options];
  const env = await withAgentOf(laptop, folder);
  const { stdout } = await runChecked([provisionProgram(), ...words], { env, timeoutMs: 600_000 });
  const { cards }: { readonly cards: readonly { readonly place: string }[] } = JSON.parse(stdout);
  return cards.map(({ place }) => place);
}

/** The seed that lies on a card. */
export async function seedOn(disk: string): Promise<string> {
  return (await runChecked(['mtype', '-i', fatOf(disk, (await partitionsOf(disk)).fatAt), `::/${SEED_NAME}`])).stdout;
}
