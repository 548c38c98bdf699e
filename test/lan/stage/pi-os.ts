/** An imitation of Raspberry Pi OS from Debian's packages. */
import { pbkdf2Sync } from 'node:crypto';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { IMAGER_CARD, writeBootFolder } from '#test/kit/raspberry-pi-os.ts';
import { runChecked } from '../lab/command.ts';
import type { Alteration } from '../lab/host/root.ts';
import { waitFor } from '../lab/wait-for.ts';
import { podmanPackages } from './podman-packages.ts';

export const HOME_WIFI = { network: 'Home', password: 'right password' };
export const OWNER = { password: 'raspberry', hash: '$5$salt$Z87E1rcXmonT8WAVPavPa.z9faaLT0wLxOmpROqKQy1' };

/** All of cloud-init's stages stay on. Its only data source is the card. */
const SYSTEM = {
  'etc/rpi-issue': 'Raspberry Pi reference\n',
  'etc/cloud/cloud.cfg.d/99_raspberry-pi.cfg': `datasource_list: [NoCloud]
datasource: {NoCloud: {seedfrom: 'file:///boot/firmware/', fs_label: null}}
growpart: {mode: 'off'}
resize_rootfs: false
ssh_genkeytypes: [ed25519]
system_info: {network: {renderers: [netplan], activators: [netplan]}}
`,
  'usr/lib/netplan/00-network-manager-all.yaml': 'network: {version: 2, renderer: NetworkManager}\n',
};

/** The lab's cards are veths with an address. Like a radio, this one gets no profile by default. */
export const LAB_CARD = {
  'etc/NetworkManager/conf.d/lab.conf':
    '[main]\nno-auto-default=*\n[device]\nmatch-device=interface-name:eth0\nmanaged=1\nkeep-configuration=no\n',
};

/** A script for the board that leaves what a power cut can leave on Raspberry Pi OS. */
export const EMPTY_NETPLAN = 'truncate -s 0 /etc/netplan/*.yaml; sync';

export interface Board {
  readonly name: string;
  /** For one step. */
  readonly withinMs: number;
  /** Runs a script as root, also while the board has no network. */
  sh(script: string): Promise<string>;
}

/** Writes the boot partition as Imager does for a user with a password, an SSH key and Wi-Fi. */
export function writeImagerCard(folder: string, name: string, authorizedKey: string): string {
  const key = pbkdf2Sync(HOME_WIFI.password, HOME_WIFI.network, 4096, 32, 'sha1').toString('hex');
  const login = `passwd: "${OWNER.hash}"\n  ssh_authorized_keys:\n    - "${authorizedKey.trim()}"`;
  return writeBootFolder(folder, {
    ...IMAGER_CARD,
    'user-data': IMAGER_CARD['user-data'].replace('kitchen', name).replace(/passwd: ".*"/, () => login),
    'network-config': IMAGER_CARD['network-config']
      .replace(/"Owner.*"/, `"${HOME_WIFI.network}"`)
      .replace(/password: ".*"/, `password: "${key}"`),
  });
}

/** Turns `piOsTree` into the system of this card. `files` are further ones, by their path without the first slash. */
export function piOsSystem(card: string, files: Readonly<Record<string, string>> = {}): Alteration {
  return async (root) => {
    await cp(card, join(root, 'boot/firmware'), { recursive: true });
    for (const [path, text] of Object.entries({ ...SYSTEM, ...files })) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), text, { mode: path.endsWith('.yaml') ? 0o600 : 0o644 });
    }
    await runChecked(['rm', join(root, 'etc/sudoers.d/010-admin')]);
    const addPackages = await podmanPackages();
    await addPackages(root);
  };
}

/** Repeats `look` until it gives a value. */
export async function until<Value>(board: Board, what: string, look: () => Promise<Value>): Promise<Value> {
  const units = ['robonet*', 'cloud-*', 'NetworkManager'].map((unit) => `-u '${unit}'`).join(' ');
  const evidence = (): Promise<string> => board.sh(`journalctl ${units} -n 80; ip address`);
  return (await waitFor(what, { withinMs: board.withinMs, everyMs: 3_000, evidence }, look)).value;
}
