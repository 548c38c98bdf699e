/**
 * nginx, Miniflux, PostgreSQL, Mosquitto and dnsmasq, through a deployment, an edit and an update, and the last two
 * through a move and a failover. postgres-failover.test.ts fails PostgreSQL over.
 */
import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { debianImages, networkImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

vi.setConfig({ testTimeout: 400_000, hookTimeout: 400_000 });
const images = { ...(await debianImages()), ...(await networkImages()) };
const DNS_ADDRESS = '10.77.0.53';

const FILES = {
  'feeds/.env': 'DB_PASSWORD=hunter11\nWORKERS=2\n',
  'feeds/site.conf': 'server { listen 80; add_header X-Site one; location / { proxy_pass http://web:8080; } }',
  'feeds/compose.yaml': `
services:
  front:
    image: localhost/nginx:1
    restart: always
    ports: ['8090:80']
    volumes: ['./site.conf:/etc/nginx/conf.d/default.conf:ro']
    depends_on: [web]
  web:
    image: localhost/miniflux:2
    restart: always
    depends_on: {db: {condition: service_healthy}}
    environment:
      DATABASE_URL: postgres://postgres:\${DB_PASSWORD}@feeds-db-1/postgres?sslmode=disable
      WORKER_POOL_SIZE: \${WORKERS}
      RUN_MIGRATIONS: 1
      CREATE_ADMIN: 1
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: hunter22
  db:
    image: localhost/postgres:17
    restart: always
    environment: {POSTGRES_PASSWORD: '\${DB_PASSWORD}'}
    volumes: ['database:/var/lib/postgresql/data']
    healthcheck: {test: pg_isready -h 127.0.0.1}
volumes: {database: {}}
x-robonet: {on: [b]}`,
  'mqtt/mosquitto.conf':
    'listener 1883\nallow_anonymous true\npersistence true\npersistence_location /mosquitto/data/\n',
  'mqtt/compose.yaml': `
services:
  broker:
    image: localhost/mosquitto:2
    restart: always
    ports: ['11883:1883']
    networks: [home]
    volumes: ['./mosquitto.conf:/mosquitto/config/mosquitto.conf:ro', 'data:/mosquitto/data']
networks: {home: {name: home}}
volumes: {data: {}}
x-robonet: {on: [b, c], copies: 2}`,
  'sensor/compose.yaml': `
services:
  client: {image: 'localhost/mosquitto:2', command: sleep 9999, init: true, networks: [home]}
networks: {home: {external: true}}
x-robonet: {on: [b]}`,
  'dns/compose.yaml': `
services:
  server:
    image: localhost/dnsmasq:2
    restart: always
    command: --no-resolv --log-queries --address=/printer.test/10.77.0.91
    ports: ['53:53/udp', '53:53']
x-robonet: {on: [c], publish: {address: ${DNS_ADDRESS}, http: false}}`,
};

const sh = async (script, stdin?) =>
  (await lan.host('a').check(['bash', '-ec', `cd /srv; ${script}`], { timeoutMs: 300_000, stdin })).trim();
const eventually = async (script) =>
  (await waitFor(script, { withinMs: 150_000, everyMs: 2_000, evidence: lan.evidence }, () => sh(`${script}; echo .`)))
    .value;
const categories = 'curl -ifsS -m 9 -u admin:hunter22 http://feeds.local/v1/categories';
const printer = `busybox nslookup -type=a printer.test ${DNS_ADDRESS}`;
const client = 'robonet app exec sensor --';
const moveTo = async (app, node) => {
  const { holder } = JSON.parse(await sh(`robonet volume show ${app} --json`)).volumes[0];
  if (holder !== node) await sh(`robonet volume move ${app} --to ${node}`);
};

async function expectAllToWork() {
  expect(await eventually(categories)).toContain('Boards');
  for (const broker of ['-h broker', '-h mqtt.local -p 11883'])
    expect(await eventually(`${client} timeout 9 mosquitto_sub ${broker} -t attic -C 1`)).toContain('21.5');
  expect(await eventually(printer)).toContain('10.77.0.92');
}

const lan = useLan(
  () => ['a', 'b', 'c'].map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b'), lan.host('c')]);
    await waitForMembers(lan.host('a'), ['a', 'b', 'c']);
    await sh('robonet node verify b; robonet node verify c');
    for (const archive of Object.values(images)) await sh('robonet image push -', readFileSync(archive));
    for (const [path, text] of Object.entries(FILES))
      await sh(`install -D -m 644 /dev/null ${path}; cat >${path}`, text);
  },
);

test('they deploy, and a client finds a broker that was published after its own start', async () => {
  for (const app of ['sensor', 'mqtt', 'dns', 'feeds']) await sh(`robonet app up ${app} --yes`);
  await eventually(`${client} mosquitto_pub -h broker -t attic -m 21.5 -r`);
  await eventually(`${categories} --json '{"title": "Boards"}'`);
  expect(await eventually(printer)).toContain('10.77.0.91');
  expect(await eventually('robonet app logs dns | grep query')).toContain(`from ${lan.host('a').address}`);
});

test('a PostgreSQL connection stays open through an update of the web container, and nginx still reaches it', async () => {
  const nginxHost = 'robonet app exec feeds front -- hostname';
  const before = await sh(nginxHost);
  const session = await sh(`set -o pipefail; {
    echo 'select pg_backend_pid();'
    timeout 90 sh -c 'until [ -s session ]; do sleep 1; done'
    sed -i s/WORKERS=2/WORKERS=3/ feeds/.env; robonet app up feeds --yes >plan 2>&1
    echo 'select pg_backend_pid();'
  } | robonet app run -i feeds db -- sh -c 'PGPASSWORD=$POSTGRES_PASSWORD psql -At -h db -U postgres' | tee session`);
  expect(session).toMatch(/^(\d+)\n\1$/);
  expect(await sh('cat plan')).toContain('Container web restarts');
  expect(await sh('robonet app exec feeds web -- env')).toContain('WORKER_POOL_SIZE=3');
  expect(await eventually(categories)).toContain('Boards');
  expect(await sh(nginxHost)).toBe(before);
});

test('edits arrive', async () => {
  await sh("sed -i 's/0.91/0.92/; s/on: .c./on: [b, c]/' dns/compose.yaml; sed -i s/one/two/ feeds/site.conf");
  await sh('echo log_type all >>mqtt/mosquitto.conf');
  for (const app of ['mqtt', 'dns', 'feeds']) await sh(`robonet app up ${app} --yes`);
  await expectAllToWork();
  expect(await sh(categories)).toMatch(/X-Site: two/i);
  await eventually('robonet app logs mqtt | grep SUBSCRIBE');
});

test('they work after a move, and the broker keeps its address in the client', async () => {
  await moveTo('mqtt', 'b');
  await expectAllToWork();
  const address = await sh(`${client} nslookup -type=a broker.`);
  await moveTo('mqtt', 'c');
  await expectAllToWork();
  expect(await sh(`${client} nslookup -type=a broker.`)).toBe(address);
});

test('they work after a failover', async () => {
  await eventually('robonet app list --check');
  await eventually(`robonet volume show mqtt --json | grep '"isComplete": *true'`);
  await lan.host('c').powerCut();
  await expectAllToWork();
});
