import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { nodesOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { found, waitForMembers } from './stage/mesh.ts';
import { laptopPrograms } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const FILES = {
  'mesh.yaml': `nodes:
  attic: {labels: {room: attic}}
packages:
  - {install: greeter, needs: room=attic}
files:
  /etc/greeter/greeting: {source: greeting, mode: 640, owner: "pi:users", restart: greeter, on: attic}
services:
  web: {command: greeter >index.html; exec busybox httpd -f -p 8080, port: 8080, on: attic}
apps:
  notes: {file: compose.yaml}
workflows: [report.yaml]
`,
  greeting: 'hello\n',
  '.env': 'TOKEN=hunter2\n',
  'compose.yaml': `services:\n  web: {image: localhost/tiny:1, environment: {TOKEN: '\${TOKEN}'}}\nx-robonet: {on: [attic]}\n`,
  'report.yaml': 'name: report\nsteps:\n  where: {run: hostname, on: attic}\n',
};

/** An apt repository on the host's own disk, with one package that has a program and a unit. */
const REPOSITORY = `mkdir -p /srv/apt /root/p/DEBIAN /root/p/usr/bin /root/p/usr/lib/systemd/system; cd /root/p
printf 'Package: greeter\\nVersion: 1\\nArchitecture: all\\nMaintainer: nobody <nobody@localhost>\\nDescription: greets\\n' >DEBIAN/control
printf '#!/bin/sh\\necho greeter\\n' >usr/bin/greeter; chmod 755 usr/bin/greeter
printf '[Service]\\nType=oneshot\\nExecStart=cp /etc/greeter/greeting /run/greeted\\n' >usr/lib/systemd/system/greeter.service
dpkg-deb --build . /srv/apt/greeter.deb; cd /srv/apt
{ cat /root/p/DEBIAN/control; echo "Filename: ./greeter.deb"; echo "Size: $(stat -c %s greeter.deb)"; echo "SHA256: $(sha256sum <greeter.deb | cut -c1-64)"; } >Packages
rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/apt ./' >/etc/apt/sources.list`;

const sh = async (host, script, stdin?) =>
  (
    await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /root; ${script}`], { timeoutMs: 240_000, stdin })
  ).trim();
const apply = (options = '--yes') => sh('laptop', `robonet apply mesh.yaml ${options} 2>&1`);
const provision = async (host, options = '') => {
  await sh(host, `${REPOSITORY}; hostname attic`);
  return sh('laptop', `provision admin@${lan.host(host).address} --accept-new --yes ${options} 2>&1`);
};

async function expectEverythingOn(host) {
  expect(await sh(host, 'stat -c "%a %U:%G" /etc/greeter/greeting; cat /run/greeted; curl -fsS localhost:8080')).toBe(
    '640 pi:users\nhello\ngreeter',
  );
  expect(await sh('laptop', 'robonet app exec notes web -- env')).toContain('TOKEN=hunter2');
  await sh('laptop', 'robonet workflow run report');
  expect(await apply('')).toBe('The mesh matches the file.');
}

const lan = useLan(
  () => [
    { name: 'laptop', kind: 'booted', ownsKey: true, programs: laptopPrograms() },
    { name: 'old', kind: 'full' },
    { name: 'new', kind: 'full' },
  ],
  async () => {
    await found(lan.host('laptop'));
    await provision('old');
    await waitForMembers(lan.host('laptop'), ['laptop', 'attic']);
    for (const [name, text] of Object.entries(FILES)) await lan.host('laptop').writeFile(`/root/${name}`, text);
    await sh('laptop', 'robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  },
);

test('one file gives a node its packages, files, service, app and workflow', async () => {
  expect(await apply('--dry-run')).toMatch(
    /node attic: install greeter\n.*node attic: create \/etc\/greeter\/greeting\n.*node attic: restart greeter/,
  );
  expect(lan.host('old').has('/etc/greeter')).toBe(false);
  await apply();
  await expectEverythingOn('old');
}, 300_000);

test('a changed file is put back, and a package that does not exist fails', async () => {
  await sh('old', 'chmod 666 /etc/greeter/greeting');
  expect(await apply()).toContain('node attic: replace /etc/greeter/greeting');
  expect(await sh('old', 'stat -c %a /etc/greeter/greeting')).toBe('640');
  expect(
    await sh('laptop', `! echo 'packages: [{install: gree.er, on: attic}]' | robonet apply - --yes 2>&1`),
  ).toContain('Unable to locate package gree.er');
});

test('a replacement with the old name gets everything from the same file', async () => {
  await lan.host('old').powerCut();
  const isDown = async () => (await nodesOf(lan.host('laptop'))).some(({ liveness }) => liveness === 'down');
  await waitFor('the old node is down', { withinMs: 90_000, everyMs: 1_000 }, isDown);
  expect(await provision('new', '--replace --dry-run')).toContain('it would replace attic');
  await expect(provision('new', '--replace')).rejects.toThrow(
    /exit 1[^]*only partly restored[^]*Not restored: the passwords of notes/,
  );
  await waitForMembers(lan.host('laptop'), ['laptop', 'attic']);
  expect(await provision('new', '--replace')).toContain('nothing to do');
  await apply();
  await expectEverythingOn('new');
  await expectNobodyQuarantined(lan);
}, 400_000);
