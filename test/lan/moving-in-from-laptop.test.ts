/** The admin moves a project with PostgreSQL in from a node that has no key. Its folders then survive that node. */
import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { dockerTree } from './lab/base-tree.ts';
import { debianImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { eventually, provision, sh } from './stage/backup-site.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';
import { startRegistry } from './stage/registry.ts';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });
const COMPOSE = `services:
  web:
    image: localhost/papers:1
    restart: always
    volumes: [./consume:/consume, ./config:/config]
  db:
    image: localhost/postgres:17
    restart: always
    environment: {POSTGRES_PASSWORD: $PASSWORD}
    volumes: [database:/var/lib/postgresql/data]
volumes: {database: {}}
`;
const MOVE = 'robonet app up --from-docker a:/home/pi/papers';
const PSQL = 'psql -h 127.0.0.1 -U postgres -tAc';

const laptop = (script) => sh(lan.host('laptop'), script);
const project = (script, stdin?) => sh(lan.host('a'), `cd ~pi/papers; ${script}`, stdin);
const volume = async () => JSON.parse(await laptop('robonet volume show papers --json')).volumes[0];

const base = await dockerTree();
const images = await debianImages();
const lan = useLan(
  () => [
    { name: 'laptop', programs: laptopPrograms() },
    { name: 'a', kind: 'full', base },
    { name: 'b', kind: 'full' },
    { name: 'c', kind: 'full', programs: { 'docker-registry': '/usr/bin/docker-registry' } },
  ],
  async () => {
    const a = lan.host('a');
    await provision(lan.host('laptop'), 'home', ['a', 'b', 'c'].map(lan.host));
    // Docker would otherwise forward unknown names to public servers.
    await sh(a, `echo nameserver ${a.address} >/etc/resolv.conf; systemctl start docker; mkdir ~pi/papers`);
    await project('docker load', await tinyImage({ name: 'localhost/papers:1', text: 'running' }));
    await project('docker load', readFileSync(images.postgres));
    await project('cat >compose.yaml; echo PASSWORD=hunter11 >.env', COMPOSE);
    await project('mkdir consume config; echo name=old >config/settings; chown -R pi: .; docker compose up -d');
    await eventually(a, `docker exec papers-db-1 ${PSQL} 'create table letters as select 7 as id'`);
    await eventually(lan.host('laptop'), "robonet voters | grep '^3 voters'");
  },
);

test("a dry run shows the project's plan, and leaves it in Docker", async () => {
  expect(await laptop(`${MOVE} --dry-run`)).toContain('copy the volume at /var/lib/postgresql/data of db');
  expect(await project('docker ps -q | wc -l')).toBe('2');
});

test('a move that was killed after it had copied a volume is repeated from the laptop', async () => {
  // This tar never ends for the second volume.
  const tar = `#!/bin/sh\ncase "$*" in *config*) touch /root/reached; exec sleep 600;; esac; exec /usr/bin/tar "$@"`;
  await project('mkdir /opt/slow; cat >/opt/slow/tar; chmod +x /opt/slow/tar', tar);
  await project('systemd-run --unit=move -d -E PATH=/opt/slow:$PATH -E HOME robonet app up --from-docker --yes');
  const request = await eventually(lan.host('a'), "journalctl -u move | grep -Pom1 'robonet approve \\K\\w+'");
  await laptop(`robonet approve ${request} --yes`);
  await eventually(lan.host('a'), 'ls /root/reached');
  expect(await project('systemctl kill -s KILL move; podman images -q 2>/dev/null | wc -l')).toBe('2');
  await project('docker compose start');
  await eventually(lan.host('a'), `docker exec papers-db-1 ${PSQL} 'insert into letters values (8)'`);
  // The changed definition needs another approval, which the laptop gives.
  await project("sed -i 's/{POSTGRES/{TZ: UTC, POSTGRES/' compose.yaml");

  const printed = await laptop(`${MOVE} --yes`);
  expect(printed).toContain('consume now shows the files of papers');
  expect(await laptop(`robonet app exec papers db -- ${PSQL} 'select sum(id) from letters'`)).toBe('15');
});

test('an app that needed no approval is protected, and takes an edit and an update from its registry', async () => {
  const registry = await startRegistry(lan.host('c'));
  const name = `${registry.address}/site:latest`;
  const file = (hostname) => `services: {web: {image: '${name}', hostname: ${hostname}, volumes: [/data]}}`;
  const page = () => laptop('robonet app exec site -- cat /www/index.html');
  await registry.push(await tinyImage({ name, text: 'newer' }), 'site:latest');
  await project('docker load', await tinyImage({ name, text: 'older' }));
  await project('mkdir ../site; cd ../site; cat >compose.yaml; docker compose up -d', file('one'));
  await laptop(`robonet config set images.insecure ${registry.address} --yes`);
  await laptop('robonet app up --from-docker a:/home/pi/site --yes');
  expect(await sh(lan.host('b'), '! robonet volume export site site.tar --dry-run')).toContain('site is protected');

  await sh(lan.host('laptop'), 'mkdir site; cat >site/compose.yaml; robonet app up site --yes', file('two'));
  expect(await page()).toBe('older');
  await laptop('robonet app update site --yes');
  expect(await page()).toBe('newer');
});

test('a file that was fetched and edited on the laptop reaches its app, but not by a restart', async () => {
  const file = 'services: {web: {image: localhost/hub:1, volumes: [./config:/config]}}';
  const hub = (script, stdin?) => sh(lan.host('laptop'), `mkdir -p hub/config; cd hub; ${script}`, stdin);
  await hub('robonet image push -', await tinyImage({ name: 'localhost/hub:1', text: 'hub' }));
  await hub('cat >compose.yaml; echo owner >config/settings; robonet app up --yes', file);
  await hub("robonet app exec hub -- sh -c 'echo app >>/config/settings'");
  const restart = 'robonet app restart web';
  expect(await hub(`robonet app cp web:/config/settings config/; ${restart}`)).not.toContain('app up');
  expect(await hub(`echo edit >>config/settings; ${restart}`)).toContain('lacks your edits of ./config/settings');
  await hub('robonet app up --yes');
  expect(await hub('robonet app exec hub -- cat /config/settings')).toBe('owner\napp\nedit');
});

test('a dropped file and an edited configuration are on another node after a power cut', async () => {
  await project('runuser -u pi -- sh -c "sed -i s/old/new/ config/settings; echo letter >consume/scan.pdf"');
  const droppedAt = Date.now();
  expect(await laptop('robonet app exec papers web -- cat /consume/scan.pdf')).toBe('letter');
  // Writes from the host pass no gate, so they are safe only once a copy has them.
  await waitFor('a copy has the file', { withinMs: 60_000, everyMs: 2_000 }, async () => {
    const sinceMs = Date.now() - droppedAt;
    const { copies } = await volume();
    expect(
      copies.some(({ ageMs, isComplete }) => isComplete && (ageMs ?? Infinity) < sinceMs),
      JSON.stringify(copies),
    ).toBe(true);
    return true;
  });
  await lan.host('a').powerCut();
  const files = 'robonet app exec papers web -- cat /consume/scan.pdf /config/settings';
  expect(await eventually(lan.host('laptop'), files)).toContain('letter\nname=new');
  expect((await volume()).holder).not.toBe('a');
  const sum = `robonet app exec papers db -- ${PSQL} 'select sum(id) from letters'`;
  expect(await eventually(lan.host('laptop'), sum)).toBe('15');
});
