/** A node with a USB disk and a pinned app loses its card twice, and returns by plug-in and from the laptop. */
import { appendFile, mkdir, rm } from 'node:fs/promises';
import { afterAll, expect, test, vi } from 'vitest';
import { labPasswords } from './lab/base-tree.ts';
import { runChecked } from './lab/command.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';
import { asAdmin } from './stage/provisioning.ts';
import { shellOn } from './stage/recorded-app.ts';
import { UsbDisk } from './stage/usb-disk.ts';

vi.setConfig({ testTimeout: 900_000, hookTimeout: 600_000 });
const COMPOSE = `services:
  web: {image: 'localhost/tiny:1', init: true, restart: always, ports: ['8081:8080'], volumes: ['data:/www']}
volumes: {data: {}}
`;
const INSTALLED = [
  '/var/lib/robonet',
  '/etc/robonet',
  '/usr/local/bin/robonet',
  '/etc/systemd/system/robonet.service',
  '/etc/systemd/system/robonet.service.d',
  '/etc/systemd/system/multi-user.target.wants/robonet.service',
  '/var/lib/containers',
];
const HOST_KEY = '/etc/ssh/ssh_host_ed25519_key';
let disk, publicKey;
afterAll(() => disk?.close());

const lan = useLan(
  () => [
    { name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() },
    { name: 'attic', kind: 'booted' },
    { name: 'shed', kind: 'full', maker: 'raspberry-pi-2026' },
  ],
  async () => {
    await sh(`provision --found home ${asAdmin(lan.host('attic'))} --accept-new --yes`);
  },
);
const sh = (script, stdin?) => shellOn(lan.host('laptop'), script, stdin);
const evidence = () => sh('robonet colonize; robonet status --verbose || true');
const until = async (script, host = 'laptop') => {
  const look = () => shellOn(lan.host(host), script).catch(() => undefined);
  return (await waitFor(script, { withinMs: 300_000, everyMs: 4_000, evidence }, look)).value;
};
const write = (text) => sh(`robonet app exec notes web -- sh -c 'echo ${text} >/www/record'`);
const record = () => until(`curl -fs -m 5 http://${lan.host('shed').address}:8081/record`, 'shed');

/** As Raspberry Pi Imager does it. `pi` needs a password for sudo. */
async function authorize(host) {
  await mkdir(host.path('/home/pi/.ssh'), { recursive: true });
  await appendFile(host.path('/home/pi/.ssh/authorized_keys'), `${publicKey}\n`);
  await runChecked(['chown', '-R', '1000:1000', host.path('/home/pi/.ssh')]);
}

async function reflash() {
  const shed = lan.host('shed');
  await shed.check(['sync', '-f', '/run/robonet-volumes/pool']);
  await shed.powerCut();
  for (const path of [...INSTALLED, HOST_KEY]) await rm(shed.path(path), { recursive: true, force: true });
  await runChecked(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', shed.path(HOST_KEY)]);
  await authorize(shed);
  await until('robonet node cellar --json | grep \'"liveness":"down"\'');
  await shed.powerOn();
}

test('a Pi whose sudo needs a password is plugged in', async () => {
  const shed = lan.host('shed');
  await shed.powerCut();
  const options = '--policy known-vendor --user pi --every 10s --ask-sudo-password';
  const printed = await sh(`robonet colonize on --on attic -- ${options}`, `${labPasswords.pi}\n`);
  expect(printed).toContain('The sudo password goes only to machines that have proved to be yours');
  publicKey = /^ssh-.*/m.exec(printed)[0];
  await authorize(shed);
  await shed.powerOn();
  await until('robonet colonize | grep "is a member"');
  const places = String.raw`cat /proc/[0-9]*/{cmdline,environ} $(find /var/lib/robonet /run/systemd/transient -type f); journalctl`;
  const count = `{ ${places}; } 2>/dev/null | grep -acP '[r]${labPasswords.pi.slice(1)}(?!-?pi)' || true`;
  expect(await shellOn(lan.host('attic'), count)).toBe('0');

  disk = await UsbDisk.make(shed, 'data', 2_000);
  await sh(`robonet node rename shed cellar; robonet store disk ${disk.device} --erase --on cellar --yes`);
  await sh('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  await sh('mkdir /root/notes; cd /root/notes; cat >compose.yaml; robonet app up --on cellar --yes', COMPOSE);
});

test('with a new card it joins again, and one confirmation returns the app from its disk', async () => {
  await write('first');
  await reflash();
  const command = await until('(robonet status --json || true) | grep -om1 "robonet node restore [a-z]*" | sort -u');
  expect(await sh(`${command} --yes`)).toContain('cellar has its place back');
  expect(await record()).toBe('first');
});

test('provision recognises the board under another host name', async () => {
  expect(await sh('robonet colonize off; robonet secret list')).not.toContain('colonize.sudo');
  await write('second');
  await reflash();
  const printed = await sh(`provision ${asAdmin(lan.host('shed'))} --accept-new --replace 2>&1`);
  expect(printed).toContain('cellar in home');
  expect(printed).not.toContain('Not restored');
  expect(await record()).toBe('second');
  expect(await sh('robonet status --json || true')).not.toMatch(/BOARD_REFLASHED|VOLUME_FOUND/);
});
