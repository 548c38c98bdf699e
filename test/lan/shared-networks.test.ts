/**
 * A reverse proxy and two backends without published ports, each its own Compose project on one external network. They
 * move in from Docker one at a time, spread over the nodes, and lose one.
 */
import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { engineTrees } from './lab/base-tree.ts';
import { debianImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { sh } from './stage/backup-site.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });
const NODES = ['a', 'b', 'c'];
const TINY = 'image: localhost/tiny:1, restart: always';
const FILES = {
  // nginx resolves these names once, when it starts.
  'proxy/site.conf': `server {
  listen 80;
  location /wiki/ { proxy_pass http://wiki:8080/; }
  location /shop/ { proxy_pass http://shop.lan:8080/; }
}`,
  'proxy/compose.yaml': `
services:
  nginx:
    image: localhost/nginx:1
    restart: always
    ports: ['8000:80']
    networks: [default, proxy]
    volumes: ['./site.conf:/etc/nginx/conf.d/default.conf:ro']
  helper: {${TINY}}
networks: {proxy: {external: true}}`,
  'wiki/compose.yaml': `
services:
  web:
    image: localhost/tiny:1
    restart: always
    container_name: wiki
    command: sh -c 'httpd -p 65535 -h /www; httpd -p 1 -h /www; exec httpd -f -p 8080 -h /www'
    networks: [proxy, back]
  db:
    image: localhost/postgres:17
    restart: always
    environment: {POSTGRES_PASSWORD: hunter22}
    volumes: ['db:/var/lib/postgresql/data']
    networks: [back]
  front: {${TINY}, networks: [proxy]}
  vault: {${TINY}, networks: [back]}
  sidecar: {${TINY}, network_mode: 'service:vault', command: sleep 9999}
networks: {proxy: {external: true}, back: {name: databases, internal: true}}
volumes: {db: {}}`,
  'shop/compose.yaml': `
services:
  web:
    image: localhost/tiny:1
    restart: always
    command: sh -c 'echo shop >/www/index.html; head -c 20000000 /dev/urandom >/www/big; exec httpd -f -p 8080 -h /www'
    networks: {proxy: {aliases: [shop.lan]}, default: {aliases: [private]}}
networks: {proxy: {external: true}}`,
  'report/compose.yaml': `
services:
  psql: {image: 'localhost/postgres:17', entrypoint: [sleep, '9999'], init: true, networks: [databases]}
networks: {databases: {external: true}}
x-robonet: {on: [b]}`,
};

const on = (node, script, stdin?) => sh(lan.host(node), script, stdin);
const a = (script, stdin?) => on('a', script, stdin);
const soon = (what, check) => waitFor(what, { withinMs: 180_000, everyMs: 1_000 }, check);
const throughProxy = () => on('c', `for app in wiki shop; do curl -fsS -m 5 http://${address('a')}:8000/$app/; done`);
const bothAnswer = () => soon('both backends answer', async () => (await throughProxy()) === 'tiny\nshop');
const address = (node) => lan.host(node).address;
const moveIn = (project) => a(`cd ${project}; robonet app up --from-docker --yes`);
const sql = (query) =>
  a(`robonet app exec report psql -- psql 'host=db user=postgres password=hunter22' -qAtc '${query}' </dev/null`);

/** Returns those of the targets from which a container gets a page. */
async function reached(container, targets, verb = 'exec') {
  const probe = 'for to; do { busybox timeout 8 wget -qO- http://$to/ >/dev/null 2>&1 && echo $to; } & done; wait';
  const printed = await a(`robonet app ${verb} ${container} -- sh -c '${probe}' sh ${targets.join(' ')} </dev/null`);
  return targets.filter((target) => printed.split('\n').includes(target));
}

const images = await debianImages();
const { docker, podman4, podman5 } = await engineTrees();
const bases = { a: docker, b: podman4, c: podman5 };
const lan = useLan(
  () =>
    NODES.map((name) => ({
      name,
      kind: 'full',
      programs: { robonet: robonetProgram() },
      base: bases[name],
    })),
  async () => {
    const [first, ...others] = NODES.map(lan.host);
    await found(first);
    await adopt(first, others);
    await waitForMembers(first, NODES);
    // Docker would otherwise forward unknown names to public servers.
    await a(`robonet node verify b; robonet node verify c; echo nameserver ${address('a')} >/etc/resolv.conf`);
    await a('systemctl start docker; docker load', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    for (const image of [images.nginx, images.postgres]) await a('docker load', readFileSync(image));
    for (const [path, text] of Object.entries(FILES)) await a(`mkdir -p $(dirname ${path}); cat >${path}`, text);
    await a('docker network create proxy; for each in wiki shop proxy; do (cd $each; docker compose up -d); done');
    await bothAnswer();
  },
);

test('the proxy moves in first, and reaches its backends in Docker and after each has followed', async () => {
  expect(await a('cd wiki; robonet app up --from-docker --dry-run')).toMatch(/proxy-nginx-1.*cannot reach wiki/s);
  await moveIn('proxy');
  await bothAnswer();
  expect(await moveIn('wiki')).toContain('wiki shares the network proxy with proxy');
  await bothAnswer();
  await moveIn('shop');
  await bothAnswer();
  expect(await a('docker ps -q')).toBe('');
});

async function expectIsolation() {
  const wiki = ['wiki:8080', 'wiki:1', 'wiki-web-1:65535', 'front:8080'];
  const others = ['shop.lan:8080', 'vault:8080', 'private:8080', 'wiki:9'];
  expect(await reached('proxy nginx', [...wiki, ...others])).toEqual([...wiki, 'shop.lan:8080']);
  expect(await reached('proxy helper', [...wiki, ...others, 'nginx/shop'])).toEqual(['nginx/shop']);
  const outside = [`${address('a')}:8000/shop`, 'proxy.local/shop', 'shop-web-1:8080'];
  const all = ['web:8080', 'vault:8080', 'front:8080', ...outside];
  expect(await reached('wiki web', all)).toEqual(all);
  expect(await reached('wiki front', all)).toEqual(all.filter((each) => each !== 'vault:8080'));
  for (const container of ['wiki vault', 'wiki sidecar'])
    expect(await reached(container, all), container).toEqual(['web:8080', 'vault:8080']);
  expect(await reached('wiki vault', all, 'run')).toEqual(['web:8080', 'vault:8080']);
}

test('on one node, a container reaches those on its networks, and an internal one nothing else', expectIsolation);

test('an app on another node reaches PostgreSQL, and is internal because the network is', async () => {
  await a('cd report; robonet app up --yes');
  await soon('the database answers', () => sql('create table notes as select 42 as answer').then(() => true));
  expect(await reached('report psql', ['vault:8080', 'front:8080', `${address('a')}:8000/shop`])).toEqual([
    'vault:8080',
  ]);
});

test('the same holds once the backends have moved to other nodes, and no port is open to the LAN', async () => {
  await a('cd shop; robonet app up --on b --yes; cd ../wiki; robonet app up --on b --on c --yes');
  await bothAnswer();
  await expectIsolation();
  const sum = await a('robonet app exec shop web -- busybox md5sum /www/big </dev/null');
  expect(await on('c', `curl -fsS http://${address('a')}:8000/shop/big | md5sum`)).toContain(sum.slice(0, 32));
  const relays = (
    await a("nft list ruleset 2>/dev/null | grep -o 'tcp dnat ip to 127.0.0.1:.*' | sed 's/.*://' | sort -u")
  ).split('\n');
  expect(relays[0]).toMatch(/^\d+$/);
  const closed = [...relays.map((port) => `${address('a')} ${port}`), `${address('b')} 8080`, `${address('b')} 5432`];
  for (const target of closed) await on('c', `! busybox nc -w 2 ${target} </dev/null`);
});

test('UDP and SERVICE.NETWORK work between nodes', async () => {
  const noPorts = "awk '/^Udp: [0-9]/ { print $3 }'";
  const received = async () =>
    Number(await a(`robonet app exec shop web -- cat /proc/net/snmp </dev/null | ${noPorts}`));
  const before = await received();
  await a('robonet app exec proxy nginx -- busybox timeout 3 nslookup example.org shop.lan </dev/null || true');
  expect(await received()).toBeGreaterThan(before);
  const names = ['wiki.proxy:8080', 'shop.lan.proxy:8080', 'helper.proxy_default:8080'];
  expect(await reached('proxy nginx', names)).toEqual(names);
});

test('connections work again after the agents restart, and after an update of a backend', async () => {
  await Promise.all(['a', 'b'].map((node) => on(node, 'systemctl restart robonet')));
  await bothAnswer();
  await a("cd wiki; sed -i 's/hunter22}/hunter22, TZ: UTC}/' compose.yaml; robonet app up --on b --on c --yes");
  await soon('the database answers', async () => (await sql('select * from notes')) === '42');
});

test('the backend fails over, and its clients follow it', async () => {
  const volume = async () => JSON.parse(await a('robonet volume show wiki --json')).volumes[0];
  if ((await volume()).holder !== 'c') await a('robonet volume move wiki --to c --yes');
  await soon('a standby is complete', async () => (await volume()).copies.some((copy) => copy.isComplete));
  await sql('insert into notes values (43)');
  await lan.host('c').powerCut();
  await soon('the database answers', async () => (await sql('select max(answer) from notes')) === '43');
  await soon('the proxy follows', async () => (await a('curl -fsS -m 5 http://127.0.0.1:8000/wiki/')) === 'tiny');
});
