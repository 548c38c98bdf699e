import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readSeed, type Seed } from '#provisioner/seed/seed.ts';
import { IMAGER_CARD, STOCK_CARD, writeBootFolder } from '#test/kit/raspberry-pi-os.ts';
import { mountedPartition } from './boot-partition.ts';
import { personalise, planCard } from './personalise.ts';
import { BOOT_COMMAND } from './setup-script.ts';

const root = mkdtempSync(join(tmpdir(), 'bootfs-'));
afterAll(() => rmSync(root, { recursive: true }));

const card = (changes = {}) => writeBootFolder(mkdtempSync(join(root, 'card ')), { ...IMAGER_CARD, ...changes });
const contents = (folder: string) =>
  Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
const withWifi = (settings: string) => ({
  'network-config': `version: 2\nwifis:\n  renderer: NetworkManager\n  wlan0:\n    ${settings.replaceAll('\n', '\n    ')}\n`,
});
const withNetworks = (networks: string) => withWifi(`access-points:\n  ${networks.replaceAll('\n', '\n  ')}`);
const REPAIRED = { ...IMAGER_CARD, 'network-config': IMAGER_CARD['network-config'].replace('\\xe2\\x80\\x99', '’') };
const yaml = (text?: string) => parse(text!, { version: '1.1' });

async function prepare(folder: string, seed: Seed, agent = Readable.from(['agent'])) {
  const partition = await mountedPartition(folder);
  await personalise(partition, await planCard(partition, seed), async () => agent);
  return contents(folder);
}

it('the command needs no other program and keeps what Imager set', () => {
  const folder = card({ 'robonet.yaml': 'labels: {room: attic}\nsetup_code: plum-kettle-47\n' });
  const before = contents(folder);
  writeFileSync(join(root, 'robonet-linux-arm64.gz'), gzipSync('agent'));
  const words = [
    resolve(import.meta.dirname, '../../main.ts'),
    'image',
    '--personalise',
    folder,
    '--mesh',
    'home',
    '--agents',
    root,
  ];
  const run = (flag: string) =>
    spawnSync(process.execPath, [...words, flag], { env: { PATH: '', HOME: root }, encoding: 'utf8' });
  const dryRun = run('--dry-run');
  expect(dryRun.stdout).toContain(join(folder, 'user-data'));
  expect(dryRun.stderr).toContain("discards the card's earlier set-up code");
  expect(contents(folder)).toEqual(before);
  expect(JSON.parse(run('--json').stdout)).toMatchObject({ cards: [{ name: 'kitchen', place: folder, mesh: 'home' }] });
  const after = contents(folder);
  expect(yaml(after['user-data'])).toEqual({ ...yaml(before['user-data']), bootcmd: [BOOT_COMMAND] });
  expect(after).toMatchObject({
    'network-config': REPAIRED['network-config'],
    'meta-data': before['meta-data'],
    'cmdline.txt': `${before['cmdline.txt'].replace(';i=rpi-imager-1', '')} cgroup_enable=memory\n`,
  });
  expect(readSeed(after['robonet.yaml']!)).toMatchObject({ seed: { mesh: 'home', labels: { room: 'attic' } } });
}, 60_000);

it('options add to the settings, and a second run changes nothing', async () => {
  const folder = card();
  const seed = {
    name: 'no',
    ssh_key: ['ssh-ed25519 KEY'],
    wifi: { country: 'NO', network: 'on', password: '01234567' },
  };
  const after = await prepare(folder, seed);
  expect(yaml(after['user-data'])).toMatchObject({
    hostname: 'no',
    user: { name: 'owner', sudo: null, ssh_authorized_keys: seed.ssh_key },
  });
  const known = yaml(REPAIRED['network-config']).network.wifis.wlan0['access-points'];
  expect(yaml(after['network-config']).network.wifis.wlan0).toMatchObject({
    'regulatory-domain': 'NO',
    'access-points': { ...known, on: { password: '01234567' } },
  });
  expect(after['network-config']).not.toMatch(/[\x80-\x9f]/);
  expect(after['cmdline.txt']!.match(/regdom=\w+/g)).toEqual(['regdom=NO']);
  expect(await prepare(folder, seed)).toEqual(after);
  expect(await prepare(folder, { name: 'no' })).toEqual(after);
});

it('edited user-data keeps its values and comments', async () => {
  const text = '#cloud-config\r\n# mine\r\nssh_pwauth: no\r\npackages:\r\nmode: 0644\r\nbootcmd:\r\n- echo one\r\n';
  const { 'user-data': after } = await prepare(card({ 'user-data': `\ufeff${text}` }), {});
  expect(after).toMatch(/^#cloud-config\n# mine\n/);
  expect(yaml(after)).toEqual({ ...yaml(text), bootcmd: ['echo one', BOOT_COMMAND] });
});

it.each([
  ['#!/bin/sh\necho hi\n', 'cannot be extended'],
  ['#cloud-config\nuser:\n\tname: a\n', 'user-data:3:1'],
  ['#cloud-config\nbootcmd: echo\n', 'must be a list'],
])('refuses %j', async (text, message) => {
  await expect(prepare(card({ 'user-data': text }), {})).rejects.toThrow(message);
});

it.each(['network-config', 'meta-data', 'config.txt'])('%s is converted from UTF-16', async (name) => {
  const folder = card({ [name]: Buffer.from(`\ufeff${IMAGER_CARD[name]}`, 'utf16le') });
  expect((await prepare(folder, {}))[name]).toBe(REPAIRED[name]);
});

it.each([
  ['network-config', 'network:\n\tversion: 2\n', 'network-config:2:1'],
  ['network-config', Buffer.from('network:\n  Café: 1\n', 'latin1'), 'network-config:2: the text is not in a Unicode'],
  ['meta-data', 'instance-id\n', 'meta-data does not consist of'],
])('an unreadable %s is refused without --wifi too', async (name, content, message) => {
  await expect(prepare(card({ [name]: content }), {})).rejects.toThrow(message);
});

it.each(['network-config', 'user-data'])('no-break spaces that indent %s become spaces', async (name) => {
  const pasted = IMAGER_CARD[name].replaceAll(/^ +/gm, (indent) => '\u00a0'.repeat(indent.length));
  expect(yaml((await prepare(card({ [name]: pasted }), {}))[name])).toMatchObject(yaml(REPAIRED[name]));
});

it('a block of text in user-data keeps its no-break spaces and code fences', async () => {
  const text = '#cloud-config\nfinal_message: |\n  ```\n  \u00a0done\n';
  expect(yaml((await prepare(card({ 'user-data': text }), {}))['user-data'])).toMatchObject(yaml(text));
});

it('an emptied network-config gets a warning', async () => {
  const partition = await mountedPartition(card({ 'network-config': '' }));
  expect((await planCard(partition, {})).warnings).toEqual([
    expect.stringContaining('network-config on the card is empty'),
  ]);
  expect((await planCard(partition, { wifi: { country: 'NO', network: 'Home' } })).warnings).toEqual([]);
});

const open = { auth: { 'key-management': 'none' } };
it.each([
  ['"Kim\\xe2\\x80\\x99s Caf\\xc3\\xa9": {hidden: true}', { 'Kim’s Café': { hidden: true } }],
  ['"Home":\n  password: ""', { Home: open }],
  ['Home:\n  password:', { Home: open }],
  ['007:\n  password: 01234567', { '007': { password: '01234567' } }],
  ['off: {auth: {password: 1234_5678}}', { off: { auth: { password: '1234_5678' } } }],
])('the network %j is repaired', async (networks, expected) => {
  const folder = card(withNetworks(networks));
  const after = await prepare(folder, {});
  expect(yaml(after['network-config']).wifis.wlan0['access-points']).toEqual(expected);
  expect(await prepare(folder, {})).toEqual(after);
});

it.each(['version: "2"\n  ', ''])(
  'the version %j and a country that YAML reads as false are repaired',
  async (line) => {
    const text = REPAIRED['network-config'].replace('version: 2\n  ', line).replace('"GB"', 'NO');
    const { network } = yaml((await prepare(card({ 'network-config': text }), {}))['network-config']);
    expect(network).toMatchObject({ version: 2, wifis: { wlan0: { 'regulatory-domain': 'NO' } } });
  },
);

it('--wifi changes the network whose name Imager escaped', async () => {
  const after = await prepare(card(), { wifi: { country: 'GB', network: 'Owner’s' } });
  expect(yaml(after['network-config']).network.wifis.wlan0['access-points']).toEqual({
    'Owner’s': { hidden: true, ...open },
  });
});

it.each([
  withNetworks('"Caf\\xe9":   {}'),
  withNetworks('"CafÃ©": {}\n\'a\\xc3\\xa9\': {}\n"“Home”": {}'),
  withNetworks('"Caf\\xc3\\xa9": {}\nCafé: {}'),
  withNetworks('Home: &same {password: secret123}\nShed: *same\nAttic: {<<: *same}'),
  { ...REPAIRED, 'network-config.txt': '' },
  { ...REPAIRED, 'cmdline.txt': '\nroot=/dev/sda2\n# root=/dev/sda3\n' },
  { ...REPAIRED, 'cmdline.txt': '', 'config.txt': 'cmdline=other.txt\n' },
])('card %# may work, so it gets no warning and keeps its network-config', async (files) => {
  const plan = await planCard(await mountedPartition(card(files)), {});
  expect(plan.warnings).toEqual([]);
  expect(plan.files.has('network-config')).toBe(false);
});

it.each([
  ['network-config:6: indent', withNetworks('Home:\npassword: secret123')],
  ['network-config:7: indent', withNetworks('Home: {}\npassword: secret123')],
  ['network-config:5: indent', withNetworks('- Home')],
  ['network-config:5: indent', withWifi('access-points:\nHome: {}')],
  ['network-config:6: indent', withWifi('access-points: {Home: {}}\npassword: secret123')],
  ['cmdline.txt:1: this line has no root=', { 'cmdline.txt': '' }],
  ['cmdline.txt:1: this line has no root=', { 'cmdline.txt': 'quiet\nroot=/dev/sda2' }],
])('card %# cannot work and is refused with %j', async (message, files) => {
  await expect(prepare(card(files), {})).rejects.toThrow(message);
});

it.each([
  ['network-config:6: curly quotes', withNetworks('“Home Net”: {}')],
  ['network-config:7: curly quotes', withNetworks('Home:\n  password: “secret123”')],
  ['network-config:6: check this password', withNetworks('Home: {password: short}')],
  ['network-config:6: netplan may not know', withNetworks('Home: {passwd: secret123}')],
  ['network-config:4: this Wi-Fi device names no network', withWifi('dhcp4: true')],
  ['network-config:5: Wi-Fi may stay off', withWifi('regulatory-domain: GB.\naccess-points: {Home: {}}')],
  ['network-config:2: the board may ignore', { 'network-config': 'network: {version: 2}\nwifis: {}\n' }],
  ['ignores network-config.txt', { 'network-config': '# Only comments.\n', 'network-config.txt': '' }],
  ['the board may not start', { 'cmdline.txt': 'quiet' }],
  ['only the first line', { 'cmdline.txt': 'root=/dev/sda2\nip=dhcp\n' }],
  ['user-data:2: the board may not get this host name', { 'user-data': '#cloud-config\nhostname: Küche Pi\n' }],
  ['user-data on the card is empty', { 'user-data': '' }],
])('a doubtful card gets the warning %j', async (message, files) => {
  const { warnings } = await planCard(await mountedPartition(card(files)), {});
  expect(warnings).toEqual([expect.stringContaining(message)]);
});

const password = 'new password';
const sae = { 'key-management': 'sae', password };
it.each([
  ['{hidden: true, band: 5GHz, password: old}', { password }, { hidden: true, band: '5GHz', password }],
  ['{hidden: false, password: old}', {}, { hidden: false, auth: { 'key-management': 'none' } }],
  ['{auth: {key-management: sae, password: old}}', { password }, { hidden: true, auth: sae }],
  ['{auth: {key-management: sae, password: old}}', { password, security: 'auto' }, { hidden: true, password }],
  ['{password: old}', { password, security: 'wpa3' }, { hidden: true, auth: sae }],
  ['', { password }, { hidden: true, password }],
])('the known network %j with the credentials %j keeps its other settings', async (known, credentials, expected) => {
  const text = `version: 2\nwifis:\n  wlan0:\n    access-points:\n      "Home": ${known}\n`;
  const wifi = { country: 'NO', network: 'Home', ...credentials };
  const after = await prepare(card({ 'network-config': text }), { wifi });
  expect(yaml(after['network-config']).wifis.wlan0['access-points']).toEqual({ Home: expected });
});

it('a card from Imager 1 is refused, or gets a warning if Imager left no trace', async () => {
  const planOf = async (files, seed = {}) => planCard(await mountedPartition(card(files)), seed);
  await expect(planOf({ ...STOCK_CARD, 'firstrun.sh': '#!/bin/bash\n' })).rejects.toMatchObject({
    next: expect.stringContaining('Imager 2.0 or later'),
  });
  expect((await planOf(STOCK_CARD)).warnings).toEqual([expect.stringContaining('needs a network cable')]);
  expect((await planOf(STOCK_CARD, { wifi: { country: 'NO', network: 'Home' } })).warnings).toEqual([]);
  expect((await planOf({ 'firstrun.sh': '#!/bin/bash\n' })).warnings).toEqual([]);
});

it('a failed write leaves the card as it was', async () => {
  const folder = card();
  const failing: Readable = new Readable({ read: () => failing.destroy(new Error('no space left')) });
  await expect(prepare(folder, {}, failing)).rejects.toThrow('no space left');
  expect(contents(folder)).toEqual(IMAGER_CARD);
});
