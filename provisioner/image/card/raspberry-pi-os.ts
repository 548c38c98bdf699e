/** The changes to a Raspberry Pi OS card. What Imager or the user configured stays, unless the seed sets the same thing. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { isMap, isSeq } from 'yaml';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { splitLines } from '#core/node/text-encoding.ts';
import type { Seed } from '#provisioner/seed/seed.ts';
import type { SeedWifi } from '#provisioner/seed/wifi.ts';
import type { BootPartition } from './boot-partition.ts';
import { CloudConfig, type ConfigPath } from './cloud-config.ts';
import { checkNetwork, networkRoot, repairNetwork } from './network-config.ts';
import { BOOT_COMMAND, ENABLE_SSH, SETUP_NAME, setupScript } from './setup-script.ts';

const HEADER = '#cloud-config';
const FIRST_RUN = 'firstrun.sh';
const IMAGER = 'Raspberry Pi Imager 2.0 or later';
const COUNTRY_PARAMETER = 'cfg80211.ieee80211_regdom=';
const GROUPS = 'users,adm,dialout,audio,netdev,video,plugdev,input,gpio,spi,i2c,render,sudo';

export interface SystemChanges {
  readonly files: ReadonlyMap<string, string>;
  readonly hostname: string | undefined;
  /** Warnings for the user about an SD card that may not work as expected. */
  readonly warnings: readonly string[];
}

export async function raspberryPiOsChanges(partition: BootPartition, seed: Seed): Promise<SystemChanges> {
  const warnings = [...(await checkImagerSettings(partition, seed)), ...(await checkCmdline(partition))];
  const userData = editUserData(await partition.read('user-data'), seed);
  const cmdline = editCmdline(await partition.read('cmdline.txt'), seed.wifi?.country);
  const wifiCountry = /ieee80211_regdom=([A-Z]{2})\b/.exec(cmdline)?.[1];
  const enableSsh = seed.ssh_key !== undefined || (await partition.read(SETUP_NAME)).includes(ENABLE_SSH);
  const files = new Map([[SETUP_NAME, setupScript({ wifiCountry, enableSsh })], ...(await repairedFiles(partition))]);
  if (partition.names.includes('cmdline.txt')) files.set('cmdline.txt', cmdline);
  const network = new CloudConfig('network-config', await partition.read('network-config'));
  warnings.push(...checkNetworkFileName(partition, network));
  repairNetwork(network);
  if (seed.wifi !== undefined) editNetwork(network, seed.wifi);
  warnings.push(...checkNetwork(network));
  if (network.isEdited) files.set('network-config', network.toString());
  const text = userData.toString();
  files.set('user-data', text.startsWith(HEADER) ? text : `${HEADER}\n${text}`);
  const hostname = userData.get(['hostname']);
  if (typeof hostname !== 'string') return { files, hostname: undefined, warnings };
  if (/^[\w.-]+$/.test(hostname)) return { files, hostname, warnings };
  const advice = 'the board may not get this host name; use only a to z, digits and hyphens, or add --name';
  return { files, hostname: undefined, warnings: [...warnings, userData.located(['hostname'], advice)] };
}

/** Warns if the Wi-Fi settings may be in a file to which an editor has added an extension. */
function checkNetworkFileName({ names }: BootPartition, network: CloudConfig): readonly string[] {
  if (network.get([...networkRoot(network), 'wifis']) !== undefined) return [];
  return names
    .filter((name) => /^network-config\.(txt|ya?ml|rtf)$/.test(name))
    .map((name) => `the board ignores ${name}. To use it, save it as plain text under the name network-config`);
}

/** Throws if cmdline.txt has lost the root file system, and returns warnings about what else the board may miss. */
async function checkCmdline(partition: BootPartition): Promise<readonly string[]> {
  const mayUseOtherFile = /^\s*(cmdline|os_prefix)\s*=/m.test(await partition.read('config.txt'));
  if (!partition.names.includes('cmdline.txt') || mayUseOtherFile) return [];
  const [first = '', ...rest] = splitLines((await partition.read('cmdline.txt')).trim());
  const namesRoot = (line: string): boolean => /(^|\s)root=\S/.test(line);
  const ignored = rest.filter((line) => /^\s*[^\s#]/.test(line));
  if (first === '' || (!namesRoot(first) && ignored.some(namesRoot)))
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      'cmdline.txt:1: this line has no root=, so the board cannot start',
      {
        next: `Put all kernel parameters on the first line, or write the card again with ${IMAGER}.`,
      },
    );
  const warnings: string[] = [];
  if (!namesRoot(first))
    warnings.push(
      'cmdline.txt:1: this line has no root=, so the board may not start. Restore it, or write the card again',
    );
  if (ignored.length > 0)
    warnings.push('the board reads only the first line of cmdline.txt. Move the parameters of the other lines there');
  return warnings;
}

/**
 * Returns new text for the files that the board could not read as an editor saved them. Throws if a cloud-init file has
 * an error that only the user can correct. One unreadable file can make cloud-init ignore the others too.
 */
async function repairedFiles(partition: BootPartition): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  for (const name of ['config.txt', 'meta-data', 'network-config']) {
    const text = await partition.read(name);
    const readableText = name === 'config.txt' ? text : new CloudConfig(name, text).readableText;
    const isUtf16 = getBOMEncoding(await partition.readBytes(name))?.startsWith('utf-16') === true;
    if (isUtf16 || readableText !== text) files.set(name, readableText);
  }
  return files;
}

/**
 * Checks for an SD card written by Raspberry Pi Imager 1, which silently fails to customise this system. Throws if the
 * settings are only in firstrun.sh, and returns a warning if there are none at all, or if a file was emptied.
 */
async function checkImagerSettings(partition: BootPartition, seed: Seed): Promise<readonly string[]> {
  const hasSettings = async (name: string, key: string): Promise<boolean> =>
    new RegExp(`^[^#\\n]*\\b(?:${key})["']?\\s*:`, 'm').test(await partition.read(name));
  if (await hasSettings('user-data', 'hostname|users?')) {
    const isEmptied =
      partition.names.includes('network-config') && (await partition.read('network-config')).trim() === '';
    return isEmptied && seed.wifi === undefined
      ? ['network-config on the card is empty, so the board needs a network cable. For Wi-Fi, add --wifi']
      : [];
  }
  if (partition.names.includes(FIRST_RUN))
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      `the card has its settings in ${FIRST_RUN}, as Raspberry Pi Imager 1 writes them, and this system may ignore them`,
      {
        next: `Write the card again with ${IMAGER}. To keep ${FIRST_RUN}, set \`hostname:\` in the card's user-data.`,
      },
    );
  if (seed.wifi !== undefined || (await hasSettings('network-config', 'wifis'))) {
    const isEmptied = (await partition.read('user-data')).trim() === '';
    return isEmptied && seed.ssh_key === undefined
      ? ['user-data on the card is empty, so the board gets no user to log in as. For one, add --ssh-key']
      : [];
  }
  return [
    `the card has no settings from Imager, so the board needs a network cable. If you entered some, write the card again with ${IMAGER}`,
  ];
}

function editUserData(text: string, { name, time_zone: timeZone, ssh_key: keys = [] }: Seed): CloudConfig {
  if (text.trim() !== '' && !text.trimStart().startsWith(HEADER))
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      `user-data on the card does not begin with ${HEADER}, so it cannot be extended`,
      {
        next: 'Boot the board as it is, then run `provision HOST`.',
      },
    );
  const config = new CloudConfig('user-data', text);
  if (name !== undefined) {
    config.set(['hostname'], name);
    if (config.get(['manage_etc_hosts']) === undefined) config.set(['manage_etc_hosts'], true);
  }
  if (timeZone !== undefined) config.set(['timezone'], timeZone);
  for (const key of keys) config.add([...ensureLoginUser(config), 'ssh_authorized_keys'], key);
  config.add(['bootcmd'], BOOT_COMMAND);
  return config;
}

/**
 * Returns the path of the login user in user-data, and adds the user `pi` if there is none. Imager writes `user:`, and
 * its earlier versions `users:`. The empty path stands for the system's default user.
 */
function ensureLoginUser(config: CloudConfig): ConfigPath {
  const user = config.get(['user']);
  const users = config.get(['users']);
  if (isMap(user)) return ['user'];
  if (user === undefined && users === undefined) {
    config.set(
      ['users'],
      [{ name: 'pi', groups: GROUPS, shell: '/bin/bash', lock_passwd: true, sudo: 'ALL=(ALL) NOPASSWD:ALL' }],
    );
    return ['users', 0];
  }
  return isSeq(users) && isMap(users.items[0]) ? ['users', 0] : [];
}

function editNetwork(config: CloudConfig, wifi: SeedWifi): void {
  const root = networkRoot(config);
  if (config.get([...root, 'version']) === '1')
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      'network-config on the card has version 1, which cannot describe Wi-Fi',
      {
        next: 'Set the Wi-Fi in Raspberry Pi Imager, and leave out --wifi.',
      },
    );
  const useDhcp = (device: ConfigPath): void => {
    for (const key of ['dhcp4', 'optional']) config.set([...device, key], true);
  };
  const wlan = [...root, 'wifis', 'wlan0'];
  if (config.get(root) === undefined) useDhcp([...root, 'ethernets', 'eth0']);
  if (config.get(wlan) === undefined) useDhcp(wlan);
  config.set([...root, 'version'], 2);
  config.set([...wlan, 'regulatory-domain'], wifi.country);
  editAccessPoint(config, [...wlan, 'access-points', wifi.network], wifi);
}

/** Sets a network's credentials, and keeps the other settings that the card has for it. */
function editAccessPoint(config: CloudConfig, path: ConfigPath, { password, security }: SeedWifi): void {
  // `hidden` probes for the name, which finds hidden and visible networks alike.
  if (config.get([...path, 'hidden']) === undefined) config.set([...path, 'hidden'], true);
  const wasWpa3 = config.get([...path, 'auth', 'key-management']) === 'sae';
  const isWpa3 = security === undefined ? wasWpa3 : security === 'wpa3';
  config.remove([...path, 'auth']);
  config.remove([...path, 'password']);
  if (password === undefined) config.set([...path, 'auth'], { 'key-management': 'none' });
  else if (isWpa3) config.set([...path, 'auth'], { 'key-management': 'sae', password });
  else config.set([...path, 'password'], password);
}

/**
 * Adds the memory controller and the Wi-Fi country to the first line of cmdline.txt, the only line that the firmware
 * reads. Without the memory controller, limits apply per process instead of per task.
 */
function editCmdline(text: string, country: string | undefined): string {
  const [first = '', ...rest] = splitLines(text.trim());
  const words = first
    .split(' ')
    .filter((word) => country === undefined || !word.startsWith(COUNTRY_PARAMETER))
    .map(withoutInstanceId);
  if (!words.some((word) => /^cgroup_(en|dis)able=.*memory/.test(word))) words.push('cgroup_enable=memory');
  if (country !== undefined) words.push(COUNTRY_PARAMETER + country);
  return [words.join(' '), ...rest, ''].join('\n');
}

/**
 * Removes Imager's instance ID from a kernel parameter. With that ID, an SD card that has booted uses cloud-init's
 * cache and ignores a changed user-data. meta-data holds the same ID, so the first boot's work is still not repeated.
 */
function withoutInstanceId(word: string): string {
  return /^ds=nocloud;i=rpi-imager-\d+$/.test(word) ? 'ds=nocloud' : word;
}
