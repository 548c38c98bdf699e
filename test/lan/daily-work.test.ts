/** The recipes of docs/guides/app-upkeep.md with a real PostgreSQL, and the export under a real Docker. */
import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { dockerTree } from './lab/base-tree.ts';
import { debianImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { startRegistry } from './stage/registry.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 400_000 });
const guide = readFileSync('docs/guides/app-upkeep.md', 'utf8');
const blocksOf = (language) =>
  Array.from(guide.matchAll(new RegExp(`\`\`\`${language}\\n([^]*?)\`\`\``, 'g')), ([, text]) => text);
const [SCHEDULE] = blocksOf('yaml');
const [TRY_DUMP, BEFORE_UPGRADE, AFTER_UPGRADE, LOOK, EXPORT] = blocksOf('sh');
const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    restart: always
    user: '1000'
    ports: ['8080:8080']
    depends_on: {db: {condition: service_healthy}}
    volumes: [./files:/data, ./state:/state]
  db:
    image: \${REGISTRY}/library/postgres:17-alpine
    restart: always
    environment: {POSTGRES_USER: feeds, POSTGRES_PASSWORD: '\${DB_PASSWORD}'}
    volumes: ['database:/var/lib/postgresql/data']
    healthcheck: {test: pg_isready -h 127.0.0.1 -U feeds, interval: 2s, start_period: 60s}
  tools:
    image: localhost/tiny:1
    profiles: [tools]
    volumes: [./files:/data, './note:/note:ro', 'reports:/reports']
volumes:
  database:
  reports:
x-robonet:
  schedules:
    broken: {cron: '* * * * *', service: db, command: pg_dump -U feeds absent | gzip >/tmp/dump}
`;
const TITLES = `psql -U feeds -Atc 'select title from notes'`;

const base = await dockerTree();
const images = await debianImages();
const lan = useLan(
  () => [
    {
      name: 'a',
      kind: 'full',
      base,
      programs: { robonet: robonetProgram(), 'docker-registry': '/usr/bin/docker-registry' },
    },
  ],
  async () => {
    const host = lan.host('a');
    await found(host);
    const registry = await startRegistry(host);
    // The lab has one version of PostgreSQL. The second tag stands for the next.
    for (const tag of ['17-alpine', '18-alpine'])
      await registry.push(readFileSync(images.postgres), `library/postgres:${tag}`);
    // Docker would otherwise forward unknown names to public servers.
    await sh(`echo nameserver ${host.address} >/etc/resolv.conf
      mkdir -p /etc/docker; echo '{"insecure-registries": ["${registry.address}"]}' >/etc/docker/daemon.json
      robonet config set images.insecure ${registry.address} --yes
      printf '%s\\n' REGISTRY=${registry.address} DB_PASSWORD=hunter11 >.env; echo noted >note; echo first >state`);
    await sh('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'hello', applets: ['rm'] }));
    await sh('cat >compose.override.yaml', SCHEDULE);
    await sh('cat >compose.yaml; robonet app up --yes', COMPOSE);
    await sh(`robonet app exec db -- psql -U feeds -c "create table notes as select 'kept' as title"`);
  },
);

/** The guide's owner confirms each plan. */
async function sh(script, stdin = '') {
  const prelude = 'exec 2>&1; mkdir -p /srv/feeds; cd /srv/feeds';
  const confirmed = script.replace(/^robonet app up[^;\n]*$/gm, '$& --yes');
  const { code, stdout } = await lan
    .host('a')
    .run(['bash', '-ec', `${prelude}\n${confirmed}`], { stdin, timeoutMs: 250_000 });
  expect(code, `${script}\n${stdout}`).toBe(0);
  return stdout.trim();
}

test('ps, stats and logs show each container, also a stopped one, which keeps its own files', async () => {
  await sh(`robonet app exec web -- sh -c 'echo own >/tmp/file'; curl -s localhost:8080`);
  expect(await sh('robonet app stats db')).toMatch(/feeds +db +a +[\d.]+% +[\d.]+ MiB/);
  await sh('robonet app stop web');
  expect(await sh('robonet app ps')).toMatch(
    /web +a +stopped[^]*db +a +up .*\(healthy\)|db +a +up .*\(healthy\)[^]*web +a +stopped/,
  );
  expect(await sh('robonet app logs web --since 10m --tail 1 -q')).toMatch(/^\S+ \S+ web \| .*response:200$/);
  expect(await sh('robonet app logs db --until 1h -q')).toBe('');
  expect(await sh('robonet app start web >/dev/null 2>&1; robonet app exec web cat /tmp/file')).toBe('own');
});

test('the dump of the guide works, and a dump that fails in a pipeline is a problem with its error', async () => {
  await sh(TRY_DUMP);
  expect(await sh('zcat dumps/feeds-*.sql.gz')).toContain('kept');
  expect(await sh(LOOK)).toMatch(/feeds-\w+\.sql\.gz/);
  await sh('diff -r dumps all-dumps');
  await waitFor('the failed dump', { withinMs: 90_000, everyMs: 3_000 }, async () => {
    const status = (await sh('robonet status || true')).replace(/\s+/g, ' ');
    return /broken of feeds has failed .*database "absent" does not exist/.test(status);
  });
  expect(await sh('robonet app logs db')).toMatch(/\[broken\] exit code 1/);
});

test('a service of an inactive profile runs with its files and the names of the app', async () => {
  const command = `robonet app run --rm --yes tools sh -c 'cat /note >/data/1.log; echo report >/reports/today; wget -qO- web:8080' 2>errors || cat errors`;
  expect(await sh(command)).toBe('hello');
  expect(await sh('robonet app exec web cat /data/1.log')).toBe('noted');
  expect(await sh('robonet volume get feeds/reports today -')).toBe('report');
});

test('recordings are fetched by pattern, and deleted unless they are still being written', async () => {
  await sh(`robonet app exec web -- sh -c 'echo open >/data/2.log; sleep 600 >>/data/2.log 2>&1 &'`);
  const fetched = await sh(
    `robonet app cp 'web:/data/*.log' runs --all --remove-source-files || true; cat runs/a/*.log`,
  );
  expect(fetched).toMatch(/2.log: .*has it open[^]*noted\nopen$/);
  expect(await sh('robonet app exec web -- sh -c "ls /data/*.log"')).toBe('/data/2.log');
});

test('the upgrade of the guide moves the data to a new volume, while the web container stays stopped', async () => {
  await sh(BEFORE_UPGRADE);
  await sh(`sed -i 's/17-alpine/18-alpine/; s/database:/database-18:/' compose.yaml`);
  const [up, ...rest] = AFTER_UPGRADE.split('\n');
  await sh(up);
  expect(await sh('robonet app ps web')).toMatch(/web +a +stopped/);
  await sh(rest.join('\n'));
  expect(await sh(`robonet app exec db -- ${TITLES}; curl -s localhost:8080`)).toBe('kept\nhello');
});

test("a stopped app has its log and files, and its export starts under Docker with the data's owners", async () => {
  const owners = 'stat -c "%u %a" /data /data/2.log';
  const expected = await sh(
    `robonet app exec -u 0 web -- sh -c 'rm -f /data/seed /data/1.log; echo changed >/state'; robonet app exec web -- ${owners}`,
  );
  await sh('robonet app stop');
  expect(await sh('robonet app logs db --tail all')).toContain('database system is shut down');
  expect(await sh('robonet app cp web:/data/2.log copy >/dev/null; cat copy')).toBe('open');
  expect(await sh('robonet app run --no-deps web cat /data/2.log 2>errors || cat errors')).toBe('open');
  await sh(EXPORT);
  const docker = (script) => sh(`cd ../feeds-for-docker; ${script}`);
  await docker('systemctl restart docker; docker compose up --wait');
  expect(await docker(`docker compose exec -T db ${TITLES}`)).toBe('kept');
  expect(await docker('docker compose exec -T web sh -c "ls /data; cat /www/index.html /state"')).toBe(
    '2.log\nhello\nchanged',
  );
  expect(await docker(`docker compose exec -T web ${owners}`)).toBe(expected);
  expect(await docker('tar -xOf data/volume-reports.tar ./today')).toBe('report');
  expect(await docker('robonet app up --dry-run || true')).toContain('exported for Docker');
});
