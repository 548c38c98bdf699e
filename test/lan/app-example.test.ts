import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { debianImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { startRegistry } from './stage/registry.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const images = await debianImages();
const sh = async (script, stdin?) =>
  (
    await lan.host('a').check(['bash', '-eo', 'pipefail', '-c', `mkdir -p /root/feeds; cd /root/feeds; ${script}`], {
      timeoutMs: 400_000,
      stdin,
    })
  ).trim();
const eventually = (script) =>
  waitFor(script, { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence }, () => sh(script)).then(
    ({ value }) => value,
  );
const categories = (options = '') => `curl -fsS -m 5 -u admin:hunter22 ${options} http://feeds.local/v1/categories`;
let registry;

const lan = useLan(
  () => [
    { name: 'a', kind: 'full', programs: { robonet: robonetProgram() } },
    { name: 'b', kind: 'full', programs: { robonet: robonetProgram() } },
    { name: 'hub', kind: 'full', programs: { 'docker-registry': '/usr/bin/docker-registry' } },
  ],
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), [lan.host('b')]);
    await waitForMembers(lan.host('a'), ['a', 'b']);
    registry = await startRegistry(lan.host('hub'));
    await registry.push(readFileSync(images.nginx), 'library/nginx:1');
    await registry.push(readFileSync(images.postgres), 'library/postgres:17-alpine');
    await registry.push(readFileSync(images.miniflux), 'miniflux/miniflux:latest');
    await sh(`robonet node verify b; robonet config set images.insecure ${registry.address} --yes`);
  },
);

test('nginx runs from a registry', async () => {
  await sh(`robonet service run blog --on a --image ${registry.address}/library/nginx:1 --port 8090:80 --health /`);
  expect(await sh('curl -fsS http://a.local:8090/')).toBe('Welcome to nginx!');
  await eventually('robonet service logs blog | grep "GET / HTTP"');
  await sh('robonet service stop blog');
}, 300_000);

test('the example runs unedited, and moves with its database while the registry is off', async () => {
  await sh('cat > compose.yaml', readFileSync('docs/examples/feeds/compose.yaml'));
  await sh('cat > .env', `REGISTRY=${registry.address}\nDB_PASSWORD=hunter11\nADMIN_PASSWORD=hunter22\n`);
  expect(await sh('robonet app up --yes 2>&1')).toContain('http://feeds.local');
  await eventually(categories());
  await sh(categories(`--json '{"title": "Boards"}'`));
  expect(await sh('robonet app exec feeds db -- pg_dump -U feeds')).toContain('Boards');

  await lan.host('hub').powerCut();
  const { holder } = JSON.parse(await sh('robonet volume show feeds --json')).volumes[0];
  await sh(`robonet volume move feeds --to ${holder === 'a' ? 'b' : 'a'}`);
  expect(await eventually(categories())).toContain('Boards');
  await eventually('robonet app list --check');
  await expectNobodyQuarantined(lan);
}, 600_000);
