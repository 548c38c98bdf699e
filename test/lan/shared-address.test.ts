/**
 * Mosquitto, dnsmasq and nginx share one floating address. Their clients reconnect each second through a reboot, a
 * system update, a power cut and the node's return. Prints the outages of each client.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test, vi } from 'vitest';
import { Capture } from './lab/capture.ts';
import { debianImages, networkImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { sh } from './stage/backup-site.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { ReconnectingClients } from './stage/reconnecting-clients.ts';
import { REPOSITORY } from './stage/sample-package.ts';

vi.setConfig({ testTimeout: 400_000, hookTimeout: 500_000 });
const { nginx } = await debianImages();
const { mosquitto, dnsmasq } = await networkImages();
const NODES = ['a', 'b', 'c'];
const SHARERS = ['mqtt', 'dns', 'proxy'];
const ADDRESS = '10.77.0.50';
/** Only apps exchange these words: the proxy with the wiki, the sensor with the broker, and the beacon with dnsmasq. */
const SECRETS = { http: 'token-between-apps', mqtt: 'reading-between-apps', udp: 'datagram-between-apps' };
const FOR_NO_APP = 'datagram-for-no-app';
const NETWORK = 'networks: {home: {name: home}}';

const FILES = {
  'mqtt/mosquitto.conf':
    'listener 1883\nallow_anonymous true\npersistence true\npersistence_location /mosquitto/data/\n',
  'mqtt/compose.yaml': `
services:
  broker:
    image: localhost/mosquitto:2
    restart: always
    ports: ['1883:1883']
    networks: [home]
    volumes: ['./mosquitto.conf:/mosquitto/config/mosquitto.conf:ro', 'data:/mosquitto/data']
volumes: {data: {}}
${NETWORK}
x-robonet: {publish: {address: ${ADDRESS}}}`,
  'dns/compose.yaml': `
services:
  server:
    image: localhost/dnsmasq:2
    restart: always
    command: --no-resolv --log-queries --address=/printer.test/10.77.0.91
    ports: ['53:53/udp', '53:53']
x-robonet: {publish: {address: ${ADDRESS}}}`,
  'proxy/site.conf': `server {
  listen 80;
  location = /client { return 200 $remote_addr; }
  location = /wiki { proxy_pass http://wiki:8080/?${SECRETS.http}; }
}`,
  'proxy/compose.yaml': `
services:
  nginx:
    image: localhost/nginx:1
    restart: always
    ports: ['80:80', '443:443']
    networks: [home]
    volumes: ['./site.conf:/etc/nginx/conf.d/default.conf:ro']
${NETWORK}
x-robonet: {publish: {address: ${ADDRESS}, direct: true}}`,
  // Sends to dnsmasq's port at each address, whether dnsmasq is there or not, and to a port that no app has.
  'wiki/beacon.pl': `socket($socket, 2, 2, 0);
while (sleep 1) {
  for $host (@ARGV) {
    send($socket, '${SECRETS.udp}', 0, pack('SnC4x8', 2, 53, split(/[.]/, $host)));
    send($socket, '${FOR_NO_APP}', 0, pack('SnC4x8', 2, 9, split(/[.]/, $host)));
  }
}`,
  'wiki/compose.yaml': `
services:
  wiki: {image: 'localhost/tiny:1', restart: always, init: true, networks: [home], ports: ['8112:8080']}
  beacon:
    image: localhost/tiny:1
    restart: always
    init: true
    command: /usr/bin/perl /beacon.pl ${ADDRESS} NODE_ADDRESSES
    volumes: ['./beacon.pl:/beacon.pl:ro']
  sensor:
    image: localhost/mosquitto:2
    restart: always
    init: true
    networks: [home]
    command: sh -c 'while sleep 1; do timeout 5 mosquitto_pub -h broker -t attic -m ${SECRETS.mqtt} -r; done'
${NETWORK}`,
};

const online = () => NODES.filter((name) => lan.host(name).isOn);
const on = (node, script, stdin?) => sh(lan.host(node), script, stdin);
const soon = (what, check) => waitFor(what, { withinMs: 120_000, everyMs: 1_000 }, check);
const nodeOf = async (app) =>
  JSON.parse(await on(online()[0], `robonet service list ${app} --json`)).services[0].replicas[0].node;

let clients: ReconnectingClients;
const report: string[] = [];

const lan = useLan(
  () => [
    ...NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
    { name: 'client', kind: 'full' },
  ],
  async () => {
    const [first, ...others] = NODES.map(lan.host);
    await found(first);
    await adopt(first, others);
    await waitForMembers(first, NODES);
    await on('a', 'robonet node verify b; robonet node verify c');
    for (const archive of [nginx, mosquitto, dnsmasq]) await on('a', 'robonet image push -', readFileSync(archive));
    await on(
      'a',
      'robonet image push -',
      await tinyImage({ name: 'localhost/tiny:1', text: 'wiki', programs: ['/usr/bin/perl'] }),
    );
    const addresses = NODES.map((name) => lan.host(name).address).join(' ');
    for (const [path, text] of Object.entries(FILES))
      await on('a', `install -D -m 644 /dev/null ${path}; cat >${path}`, text.replace('NODE_ADDRESSES', addresses));
    for (const app of ['wiki', ...SHARERS]) await on('a', `robonet app up ${app} --yes`);
    clients = new ReconnectingClients(lan.host('client'), ADDRESS);
  },
);

afterAll(async () => {
  process.stdout.write(`\nOutages:\n${report.join('\n')}\n`);
  await clients?.stop();
});

/** Waits until the apps would survive the loss of their node, and returns that node. */
async function settledNode() {
  await soon('every client is served', () => clients.areServed());
  await soon('the apps can fail over', async () => {
    const status = await on(online()[0], 'robonet status --verbose || true');
    return SHARERS.every((app) => new RegExp(`${app}.*survives the failure of any one node`).test(status));
  });
  return sharedNode();
}

async function sharedNode() {
  const nodes = new Set(await Promise.all(SHARERS.map(nodeOf)));
  expect([...nodes]).toHaveLength(1);
  return [...nodes][0];
}

/** Records the outages during an event. Fails if a client hangs, or is not served afterwards. */
async function through(title, event) {
  const since = Date.now();
  await event();
  await sleep(3_000);
  await soon('every client is served', () => clients.areServed());
  const { outages, hung } = await clients.since(since);
  report.push(`${title}: ${outages}`);
  await sharedNode();
  expect.soft(hung).toEqual([]);
}

/** Fails if the cable of the shared address or of the wiki shows what their apps exchange. */
async function expectSecrecy() {
  const node = await sharedNode();
  const other = online().find((each) => each !== node);
  if ((await nodeOf('wiki')) === node) await on('a', `robonet app move wiki ${other} --yes`);
  const watched = [node, await nodeOf('wiki')];
  const captures = await Promise.all(watched.map((each) => Capture.start(lan.host(each), 'ip or ip6')));
  await soon(
    'the proxy reaches the wiki',
    async () => (await on('client', `curl -fsS -m 5 http://${ADDRESS}/wiki`)) === 'wiki',
  );
  // The sensor's next message, and not the retained one.
  const subscribe = 'timeout 60 robonet app exec mqtt -- mosquitto_sub -t attic -R -C 1 -W 20 </dev/null';
  await soon('the sensor reaches the broker', async () => (await on('a', subscribe)) === SECRETS.mqtt);
  await sleep(2_000);
  const frames = await Promise.all(captures.map((capture) => capture.stop()));
  const isSeen = (words) => frames.some((each) => each.includes(words));
  expect.soft(isSeen(FOR_NO_APP), "the capture has the beacon's other datagrams").toBe(true);
  expect(isSeen('GET /wiki'), "the capture has a client's request").toBe(true);
  expect.soft(Object.values(SECRETS).filter(isSeen)).toEqual([]);
}

test("the apps run on one node, see their clients' addresses, and raise no warning about ports", async () => {
  await settledNode();
  const client = lan.host('client').address;
  expect(await on('client', `curl -fsS -m 5 http://${ADDRESS}/client`)).toBe(client);
  for (const app of ['mqtt', 'dns']) expect(await on('a', `robonet app logs ${app}`)).toContain(`from ${client}`);
  expect(await on('a', 'robonet status --verbose || true')).not.toMatch(/uses port|ingress\.proxy/);
});

test('the LAN shows nothing that two apps exchange', expectSecrecy);

test('clients keep their address through a restart of the agent', async () => {
  const node = await settledNode();
  await through(`restart of the agent on ${node}`, async () => {
    const watch = `for _ in $(seq 100); do ip address | grep -q ${ADDRESS}/32 || echo gone; sleep 0.2; done`;
    expect(await on(node, `systemctl restart --no-block robonet; ${watch}`)).toBe('');
  });
});

test('clients keep their address through a reboot', async () => {
  const node = await settledNode();
  await through(`reboot of ${node}`, () => lan.host(node).reboot());
});

test('clients keep their address through a system update', async () => {
  const node = await settledNode();
  await on(node, `${REPOSITORY}\necho 'touch /run/reboot-required' >/root/hook`);
  await through(`system update of ${node}, with a reboot`, async () => {
    const update = on('a', `robonet auto-update nodes --on ${node} --now --yes`);
    // The command ends early if its own node reboots.
    await Promise.all([node === 'a' ? update.catch(() => undefined) : update, lan.host(node).followDown(200_000)]);
    await soon('the drain has ended', async () => !/drain/.test(await on('a', 'robonet nodes')));
  });
  expect(await on(node, 'dpkg-query -W sample')).toBe('sample\t2');
});

test("clients keep their address through a power cut and the node's return", async () => {
  const node = await settledNode();
  await through(`power cut of ${node}`, () => lan.host(node).powerCut());
  await through(`return of ${node}`, async () => {
    await lan.host(node).powerOn();
    await settledNode();
  });
});

test('the LAN still shows nothing that two apps exchange', expectSecrecy);
