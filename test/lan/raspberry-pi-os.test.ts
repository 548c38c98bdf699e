/** Personalised boot folders, booted by Debian's cloud-init and systemd. Only the NoCloud datasource is enabled. */
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { writePiOsZip } from '#scripts/release/pi-os-zip.ts';
import { IMAGER_CARD, STOCK_CARD, writeBootFolder } from '#test/kit/raspberry-pi-os.ts';
import { cloudInitTree } from './lab/base-tree.ts';
import { runChecked } from './lab/command.ts';
import type { Host } from './lab/host/host.ts';
import { waitFor } from './lab/wait-for.ts';
import { robonetOk, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { podmanPackages } from './stage/podman-packages.ts';
import { laptopPrograms, robonetProgram } from './stage/programs.ts';

const KEY = `ssh-ed25519 ${'A'.repeat(68)} me`;
const WIFI = ['--wifi', 'Flat #12', '--wifi-country', 'no', '--wifi-password-file', '/root/wifi'];
/** The lab owns the network and has no package mirror, so those parts of cloud-init are off. */
const CLOUD_CONFIG = `datasource_list: [NoCloud]
datasource: {NoCloud: {seedfrom: 'file:///boot/firmware/', fs_label: null}}
network: {config: disabled}
cloud_init_modules: [bootcmd, set_hostname, update_etc_hosts, users-groups]
cloud_config_modules: [timezone, runcmd]
cloud_final_modules: [scripts-user]
`;

const lan = useLan(
  () => [{ name: 'laptop', programs: laptopPrograms() }],
  async () => {
    const laptop = lan.host('laptop');
    await found(laptop);
    await laptop.writeFile('/root/key.pub', KEY);
    await laptop.writeFile('/root/wifi', '!Quince #2031\r\n');
    // Lab hosts have this machine's processor.
    await cp(`${robonetProgram()}.gz`, laptop.path('/root/robonet-linux-arm64.gz'));
  },
);

async function powerOn(
  name: string,
  card: Record<string, string>,
  options: string[],
  system: Record<string, string> = {},
): Promise<Host> {
  const laptop = lan.host('laptop');
  const folder = writeBootFolder(laptop.path(`/media/${name}`), card);
  await laptop.check(['provision', 'image', '--personalise', `/media/${name}`, '--agents', '/root', ...options]);
  return startFrom(name, folder, system);
}

async function startFrom(name: string, folder: string, system = {}): Promise<Host> {
  const insertCard = async (root: string) => {
    await cp(folder, join(root, 'boot/firmware'), { recursive: true });
    await runChecked(['chroot', root, '/usr/sbin/groupadd', '--system', 'tss']);
    for (const [path, text] of Object.entries({ 'etc/cloud/cloud.cfg.d/99_lab.cfg': CLOUD_CONFIG, ...system })) {
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
    }
  };
  return lan.lab.addHost({
    name: `${name}-board`,
    kind: 'booted',
    base: await cloudInitTree(),
    alterations: [insertCard, await podmanPackages()],
  });
}

async function boot(name, card, options, system?): Promise<Host> {
  const laptop = lan.host('laptop');
  const board = await powerOn(name, card, ['--unconfirmed', ...options], system);
  const evidence = () => board.check(['journalctl', '-u', 'robonet-setup', '-u', 'cloud-*', '-n', '50']);
  await waitFor(
    `${name} has joined`,
    { withinMs: 60_000, everyMs: 500, evidence },
    async () =>
      !board.has('/boot/firmware/robonet-setup.sh') &&
      (await statusOf(laptop)).nodes.some((node) => node.name === name),
  );
  expect(await board.readFile('/boot/firmware/robonet.yaml')).not.toContain('rnj1');
  return board;
}

/** The card's network-config, as cloud-init hands it to netplan and netplan to wpa_supplicant. */
async function wifiOf(board: Host): Promise<string> {
  await board.check(
    'cloud-init devel net-convert -p /boot/firmware/network-config -k yaml -D debian -O netplan -d /'.split(' '),
  );
  // cloud-init 25 writes to /etc/netplan, whatever the target folder is.
  await board.check(['sh', '-ec', 'mkdir -p /root/net/etc; cp -a /etc/netplan /root/net/etc']);
  await board.check(['netplan', 'generate', '--root-dir', '/root/net']);
  return board.readFile('/root/net/run/netplan/wpa-wlan0.conf');
}

test('personalising a card again revokes its earlier invitation, unless other cards may share it', async () => {
  const laptop = lan.host('laptop');
  writeBootFolder(laptop.path('/media/twice'), STOCK_CARD);
  const command = ['provision', 'image', '--personalise', '/media/twice', '--agents', '/root'];
  const personalise = async () => JSON.parse(await laptop.check([...command, '--json'])).cards[0].tokenId;
  const open = async () =>
    (await robonetOk(laptop, ['invite', 'list'])).invitations
      .filter(({ standing }) => standing === 'open')
      .map(({ tokenId }) => tokenId);
  const first = await personalise();
  expect(await laptop.check([...command, '--dry-run'])).toContain(`revoke the card's earlier invitation ${first}`);
  expect(await open()).toEqual([first]);
  const second = await personalise();
  expect(await open()).toEqual([second]);

  const shared = await robonetOk(laptop, ['invite', '--uses', '5']);
  await laptop.writeFile('/media/twice/robonet.yaml', `invitation: ${shared.token}\n`);
  await personalise();
  expect(await open()).toContain(shared.tokenId);
});

test('a card that Imager customised joins and keeps its settings', async () => {
  const board = await boot('kitchen', IMAGER_CARD, ['--ssh-key', '/root/key.pub', ...WIFI]);
  await waitFor("the owner's commands ran", { withinMs: 60_000, everyMs: 500 }, () =>
    board.has('/root/own-command-ran'),
  );
  expect(await board.readFile('/etc/shadow')).toContain('owner:$5$salt$hash:');
  expect(await board.check(['sh', '-c', 'cat ~owner/.ssh/authorized_keys'])).toContain(KEY);
  expect(await board.check(['readlink', '/etc/localtime'])).toContain('Europe/London');
  const wifi = await wifiOf(board);
  for (const text of ['"Flat #12"', 'psk="!Quince #2031"', `psk=${'5e'.repeat(32)}`]) expect(wifi).toContain(text);
});

test('the agent has the TPM group, limits memory, and reports its sensors', async () => {
  const board = lan.host('kitchen-board');
  expect(await board.check(['sh', '-c', 'ps -o supgrp= -p $(systemctl show -P MainPID robonet)'])).toContain('tss');
  const allocate = (size: string) => [
    'robonet',
    'run',
    '--on',
    'kitchen',
    '--memory',
    '32M',
    '--',
    'dd',
    'if=/dev/zero',
    'of=/dev/null',
    `bs=${size}`,
    'count=1',
  ];
  await board.check(allocate('1M'));
  expect((await board.run(allocate('150M'))).code).not.toBe(0);
  expect((await board.run(['robonet', 'doctor'])).stdout).toContain('temperature sensor is');
});

test('a schedule takes the zone set since the agent started, and keeps it', async () => {
  const board = lan.host('kitchen-board');
  await board.check(['ln', '-sf', '/usr/share/zoneinfo/Asia/Kolkata', '/etc/localtime']);
  const request = ['robonet', 'do', 'every day at 8:30 check the temperature'];
  const { id } = JSON.parse(await board.check([...request, '--plan', '--json']));
  await board.check([...request, '--confirm', id]);
  await board.check(['ln', '-sf', '/usr/share/zoneinfo/UTC', '/etc/localtime']);
  await board.check(['systemctl', 'restart', 'robonet']);
  const { schedules } = JSON.parse(await board.check(['robonet', 'schedule', '--json']));
  expect(new Date(schedules[0].nextAt).toISOString()).toContain('T03:00:00');
});

test('a stock card joins while the first-user dialog waits, and after a failed attempt', async () => {
  const board = await boot('shed', STOCK_CARD, ['--name', 'shed', ...WIFI], {
    'etc/systemd/system/userconfig.service': '[Service]\nType=oneshot\nExecStart=/bin/sleep infinity\n',
    'etc/systemd/system/multi-user.target.d/dialog.conf':
      '[Unit]\nWants=userconfig.service\nAfter=userconfig.service\n',
    'usr/local/bin/gzip': '#!/bin/sh\nrm "$0"; exit 1\n',
    'usr/local/bin/raspi-config': '#!/bin/sh\necho "$@" >> /root/raspi-config\n',
  });
  expect((await board.run(['systemctl', 'is-active', 'multi-user.target'])).stdout).toBe('inactive\n');
  expect(await board.readFile('/root/raspi-config')).toBe('nonint do_wifi_country NO\n'.repeat(2));
  await board.check(['cloud-init', 'schema', '--config-file', '/boot/firmware/user-data']);
  expect(await wifiOf(board)).toContain('psk="!Quince #2031"');
});

test('a card with a set-up code starts a mesh, also after a reboot, and installs what apps need', async () => {
  const laptop = lan.host('laptop');
  const board = await powerOn('first', STOCK_CARD, ['--name', 'first', '--setup']);
  const [, code] = /^setup_code: (.+)/m.exec(await board.readFile('/boot/firmware/robonet.yaml'));
  const evidence = () => board.check(['journalctl', '-u', 'robonet*', '-n', '50']);
  const until = async (what, look) =>
    (await waitFor(what, { withinMs: 300_000, everyMs: 2_000, evidence }, look)).value;
  await until('the agent is installed', () => !board.has('/boot/firmware/robonet-setup.sh'));
  await board.reboot();
  const curl = async (...words) =>
    (
      await runChecked([
        'ip',
        'netns',
        'exec',
        laptop.description.namespace,
        'curl',
        '-sS',
        '--noproxy',
        '*',
        '--resolve',
        `first.local:80:${board.address}`,
        'http://first.local',
        ...words,
      ])
    ).stdout;
  const form = await until(
    'the page offers the mesh that it has found',
    async () => /Join the mesh.*/s.exec(await curl())?.[0],
  );
  const hidden = [...form.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)].flatMap(([, name, value]) => [
    '-d',
    `${name}=${value}`,
  ]);
  expect(await curl(...hidden, '-d', 'name=cabin&code=1111-2222-3333')).toContain('not the set-up code');
  expect(await curl(...hidden, '-d', `name=cabin&code=${code}`)).toContain('http://cabin.local/');
  await until('Podman is installed', async () =>
    (await statusOf(board)).self.capabilities.skills.includes(CONTAINERS_SKILL),
  );
  await until('the other programs are installed', () => board.check(['sh', '-ec', 'btrfs version; restic version']));
}, 900_000);

test("a release's ZIP makes a node of Imager's card, whose settings stay", async () => {
  const laptop = lan.host('laptop');
  const folder = writeBootFolder(laptop.path('/media/zip'), IMAGER_CARD);
  writePiOsZip(`${robonetProgram()}.gz`, laptop.path('/root/card.zip'));
  await runChecked(['busybox', 'unzip', '-n', laptop.path('/root/card.zip'), '-d', folder]);
  const board = await startFrom('zip', folder);
  const evidence = () => board.check(['journalctl', '-u', 'robonet*', '-u', 'cloud-*', '-n', '50']);
  await waitFor(
    'the agent is installed',
    { withinMs: 120_000, evidence },
    () => !board.has('/boot/firmware/robonet-setup.sh'),
  );
  const [, hostname] = /^hostname: (.+)/m.exec(IMAGER_CARD['user-data']);
  expect(await board.readFile('/run/robonet/issue')).toContain(`it waits to be set up at http://${hostname}.local`);
  expect(await board.readFile('/boot/firmware/cmdline.txt')).toContain('cgroup_enable=memory');
}, 300_000);
