/** Compose files as people run them at home, deployed from a laptop that is no host for containers. */
import { expect, test } from 'vitest';
import { baseTree } from './lab/base-tree.ts';
import { keys, Terminal } from './lab/terminal.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { podmanPackages } from './stage/podman-packages.ts';
import { robonetProgram } from './stage/programs.ts';
import { REGISTRY_CREDENTIALS, startRegistry } from './stage/registry.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const MEDIA = `services:
  player:
    image: localhost/tiny:1
    restart: unless-stopped
    user: '1234:1234'
    network_mode: host
    cap_add: [NET_ADMIN]
    devices: ['/dev/tuner:/dev/dvb']
    volumes:
      - /mnt/usb/films:/www:ro
      - ./config:/config
      - /etc/timezone:/etc/timezone:ro
      - /var/run/docker.sock:/var/run/docker.sock
`;
const DNS = `services:
  setup:
    image: localhost/tiny:1
    command: sh -c 'busybox chown $$PUID /config && cat /run/secrets/token /lists > /config/ready'
    environment: [PUID=1000]
    volumes: [config:/config]
    secrets: [token]
    configs: [lists]
  dns:
    image: localhost/tiny:1
    restart: unless-stopped
    command: sh -c 'httpd -p 80 -h /www; exec /usr/bin/perl /echo.pl'
    ports: ['80:80', '53:53/udp', '53:53/tcp']
    environment: {PASSWORD: '\${PASSWORD}'}
    volumes: [config:/config, ./echo.pl:/echo.pl:ro]
    depends_on: {setup: {condition: service_completed_successfully}}
volumes: {config: {}}
secrets: {token: {file: ./token}}
configs: {lists: {content: blocked}}
`;
const UDP_ECHO =
  'socket(S, 2, 2, 0); bind(S, pack("Snx12", 2, 53)); while ($from = recv(S, $text, 512, 0)) { send(S, $text, 0, $from) }';
const wiki = (image, port = '8082:8080') =>
  `services:\n  web:\n    image: ${image}\n    restart: always\n    ports: ['${port}']\nx-robonet: {on: a}\n`;
const RATE_LIMIT = `require('http').createServer((_, response) => response.writeHead(429, { 'retry-after': 60 }).end()).listen(5001)`;

const blank = await baseTree();
const packages = await podmanPackages();
const sh = async (script, host = 'laptop', stdin?) =>
  (
    await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', `cd /root; ${script}`], { timeoutMs: 400_000, stdin })
  ).trim();
const eventually = (script, host?) =>
  waitFor(
    script,
    { withinMs: 90_000, everyMs: 2_000, evidence: lan.evidence },
    async () => (await sh(script, host)) || true,
  ).then(({ value }) => value);
const write = (path, text) => lan.host('laptop').writeFile(`/root/${path}`, text);
const page = (host, port) => sh(`timeout 5 busybox wget -qO- http://${lan.host(host).address}:${port}/`);

const lan = useLan(
  () => [
    { name: 'laptop', programs: { robonet: robonetProgram(), busybox: '/bin/busybox' } },
    { name: 'a', kind: 'full', programs: { robonet: robonetProgram(), 'docker-registry': '/usr/bin/docker-registry' } },
    { name: 'b', kind: 'full', base: blank, alterations: [packages], programs: { robonet: robonetProgram() } },
  ],
  async () => {
    await sh('mount -t tmpfs -o size=2g,mode=700 card /var/lib/containers', 'a');
    await found(lan.host('laptop'));
    await adopt(lan.host('laptop'), ['a', 'b'].map(lan.host));
    await waitForMembers(lan.host('laptop'), ['a', 'b', 'laptop']);
    await sh('robonet node verify a; robonet node verify b');
    await sh(
      'robonet image push -',
      'laptop',
      await tinyImage({ name: 'localhost/tiny:1', text: 'tiny', programs: ['/usr/bin/perl'] }),
    );
  },
);

test('Podman and btrfs-progs are installed with apt', async () => {
  expect(await sh('robonet image setup --on b --yes 2>&1')).toContain('Podman is installed on b');
  await sh('btrfs --version; podman --version', 'b');
  expect(await eventually('robonet run --on b --image tiny:1 -- cat /www/index.html </dev/null')).toBe('tiny');
}, 500_000);

test('an app with grants goes to the node that has its disk, and does not start without it', async () => {
  await sh(
    `mkdir -p /mnt/usb /srv/usb/films; echo film > /srv/usb/films/index.html; mknod -m 666 /dev/tuner c 1 5; rm -f /etc/timezone`,
    'b',
  );
  await sh(`echo '/srv/usb /mnt/usb none bind,nofail' >> /etc/fstab; mount /mnt/usb`, 'b');
  await write('media/compose.yaml', MEDIA);
  expect(await sh('! robonet app up media </dev/null 2>&1')).toMatch(
    /NET_ADMIN.*device \/dev\/tuner.*host's network.*host path \/mnt\/usb\/films \(read-only\)/,
  );
  expect(await sh('robonet app up media --yes 2>&1')).toContain('healthy on b');
  expect(await page('b', 8080)).toBe('film');
  expect(
    await sh(`robonet app exec media -- sh -c 'touch /config/new && head -c 3 /dev/dvb | wc -c && cat /etc/timezone'`),
  ).toBe('3\nEtc/UTC');
  expect(await sh(`robonet app exec -u 0 media -- sh -c 'id -u; touch /www/x 2>&1 || true'`)).toMatch(
    /^0\n.*Read-only/,
  );
  await sh('test ! -e /etc/timezone; test ! -e /run/docker.sock', 'b');
  expect(await sh('robonet app up media')).toContain('up to date');

  const terminal = await Terminal.open(lan.host('laptop'), ['robonet', 'app', 'exec', '-it', 'media', '--', 'sh']);
  await terminal.sees(/\$ /);
  terminal.type(`busybox stty size; sleep 100${keys.enter}`);
  await terminal.sees(/50 140/);
  terminal.type(keys.interrupt);
  await terminal.sees(/\$ /);
  terminal.type(`exit 5${keys.enter}`);
  expect((await terminal.ended()).code).toBe(5);

  await sh('umount /mnt/usb; systemctl stop robonet-service-media', 'b');
  await eventually('{ robonet status || true; } | grep "the disk for /mnt/usb is not mounted"');
  await sh('test ! -e /mnt/usb/films; mount /mnt/usb', 'b');
  await eventually('robonet app list media --check');
  await sh('robonet app down media');
}, 500_000);

test("a DNS server takes ports 53 and 80 beside another app, under Docker's firewall policy", async () => {
  await sh('iptables -P FORWARD DROP', 'a');
  await write('wiki/compose.yaml', wiki('localhost/tiny:1'));
  await sh('robonet app up wiki 2>&1');
  expect(await page('a', 8082)).toBe('tiny');
  await write('dns/compose.yaml', DNS);
  await write('dns/echo.pl', UDP_ECHO);
  await sh(`cd dns; echo hunter2 > token; echo PASSWORD=hunter1 > .env; robonet app up --on a --yes 2>&1`);
  expect(await sh(`exec 3<>/dev/udp/${lan.host('a').address}/53; echo ping >&3; timeout 5 head -n 1 <&3`)).toBe('ping');
  expect(await page('a', 80)).toBe('tiny');
  expect(await sh('robonet app exec wiki -- busybox timeout 8 wget -qO- http://web:8080/')).toBe('tiny');
  expect(
    await sh(
      `robonet app exec dns dns -- sh -c 'busybox timeout 8 wget -qO- http://dns/; cat /config/ready; stat -c " %u" /config'`,
    ),
  ).toBe('tiny\nhunter2\nblocked 1000');
  expect(
    await sh(
      'robonet app list --json; robonet service history dns --json; grep -rl hunter1 /var/lib/robonet || true',
      'b',
    ),
  ).not.toMatch(/hunter|^\/var/m);
  await sh('! robonet app exec dns dns -- env', 'b');
  // Without a grant, it can neither mount, nor use a device of the node, nor change its settings.
  const attempts = [
    'busybox mount -t tmpfs x /tmp',
    'busybox mknod /tmp/kmsg c 1 11 && : >/tmp/kmsg',
    'test -e /run/robonet',
  ];
  for (const attempt of attempts)
    expect(await sh(`robonet app exec wiki -- sh -c '(${attempt}) 2>/dev/null || echo refused'`)).toBe('refused');
  expect(await sh('robonet app exec wiki -- cat /proc/mounts')).toMatch(/ \/proc\/sys proc ro,/);
  await sh('robonet app down dns');
}, 500_000);

test('each bad update gets its own error, and the running version stays up', async () => {
  const registry = await startRegistry(lan.host('a'), { isPrivate: true });
  const limited = `${lan.host('a').address}:5001`;
  const mock = lan.host('a').startOnNetwork([process.execPath, '-e', RATE_LIMIT], { timeoutMs: 500_000 });
  const push = async (tag, text, architecture?) =>
    registry.push(await tinyImage({ name: 'localhost/x:1', text, architecture }), `wiki:${tag}`);
  const refusal = async (...compose: [string, string?]) => {
    await write('wiki/compose.yaml', wiki(...compose));
    return sh('! robonet app up wiki 2>&1');
  };
  const image = `${registry.address}/wiki`;
  await push('1', 'one');
  await push('other', 'other', 's390x');
  await sh(`robonet config set images.insecure ${registry.address},${limited} --yes`);
  const secret = /robonet secret set ([\w.-]+)/.exec(await refusal(`${image}:1`))?.[1];
  await sh(`robonet secret set ${secret} --on laptop --yes`, 'laptop', REGISTRY_CREDENTIALS);
  await sh('robonet app up wiki 2>&1');
  const pid = 'systemctl show --value -p MainPID robonet-container-wiki.web.service';
  const before = await sh(pid, 'a');

  expect(await refusal(`${image}:9`)).toContain('wiki:9 does not exist');
  expect(await refusal(`${image}:other`)).toContain('architecture s390x');
  expect(await refusal(`${limited}/wiki:1`)).toContain('rate limit');
  mock.child.kill();
  expect(await refusal(`${image}:1`, '127.0.0.1:5000:8080')).toContain('another program listens on port 5000');
  expect(await sh('robonet app rollback wiki 2>&1')).toContain('http://wiki.local');
  await push('1', 'two');
  await sh('mount -o remount,size=50m /var/lib/containers', 'a');
  expect(await sh('! robonet app update wiki 2>&1')).toContain('the disk of a is too full');
  expect([await page('a', 8082), await sh(pid, 'a')]).toEqual(['one', before]);
  expect(await sh('robonet status || true')).toMatch(/update of wiki .* was undone: .*the disk of a is too full/);

  await sh('mount -o remount,size=2g /var/lib/containers; systemctl stop registry', 'a');
  await write('wiki/compose.yaml', wiki(`${image}:1`));
  await sh('robonet app up wiki 2>&1');
  await eventually(
    `robonet app list wiki --check && busybox wget -qO- http://${lan.host('a').address}:8082/ | grep two`,
  );
  await sh('robonet app rollback wiki 2>&1');
  expect(await page('a', 8082)).toBe('one');
  await expectNobodyQuarantined(lan);
}, 600_000);
