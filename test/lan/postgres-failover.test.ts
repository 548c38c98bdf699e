/** The example app, with a real PostgreSQL, fails over while a client writes to it. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { debianImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { startRegistry } from './stage/registry.ts';

const NAMES = ['desk', 'a', 'b'];
const LONG = { timeout: 600_000 };
const CATEGORIES = 'curl -fsS -m 10 -u admin:hunter22 http://feeds.local/v1/categories';
const CLIENT = `while sleep 5; do
  title=$(date +%s%3N)
  ${CATEGORIES} --json '{"title": "'$title'"}' && echo $title >>/root/feeds/acknowledged
done`;

const images = await debianImages();

// `desk` has the registry and the client.
const lan = useLan(() =>
  NAMES.map((name) => ({
    name,
    kind: 'full',
    programs: { robonet: robonetProgram(), 'docker-registry': '/usr/bin/docker-registry' },
  })),
);

async function sh(script, host = 'desk') {
  const command = ['bash', '-eo', 'pipefail', '-c', `mkdir -p /root/feeds; cd /root/feeds; ${script}`];
  return (await lan.host(host).check(command, { timeoutMs: 400_000 })).trim();
}

const until = (what, check) => waitFor(what, { withinMs: 120_000, everyMs: 1_000 }, check);
const eventually = (script) => until(script, () => sh(script).then(() => true));
const volume = async () => JSON.parse(await sh('robonet volume show feeds --json')).volumes[0];
const acknowledged = async () => (await sh('cat acknowledged')).split('\n');
const nextWrite = () => eventually(`test "$(tail -1 acknowledged)" -gt ${Date.now()}`);

let holder;
let standby;

async function expectStored(titles) {
  const stored = JSON.parse(await sh(CATEGORIES)).map(({ title }) => title);
  expect(stored).toEqual(expect.arrayContaining(titles));
}

async function expectNoLoss() {
  await nextWrite();
  await expectStored(await acknowledged());
}

test('the example app runs with a standby', LONG, async () => {
  const [desk, ...others] = NAMES.map(lan.host);
  await found(desk);
  await adopt(desk, others);
  await waitForMembers(desk, NAMES);
  const registry = await startRegistry(desk);
  await registry.push(readFileSync(images.postgres), 'library/postgres:17-alpine');
  await registry.push(readFileSync(images.miniflux), 'miniflux/miniflux:latest');
  await sh(`robonet config set images.insecure ${registry.address} --yes`);
  await sh('robonet node verify a; robonet node verify b');
  await sh(`printf '%s\\n' REGISTRY=${registry.address} DB_PASSWORD=hunter11 ADMIN_PASSWORD=hunter22 >.env`);
  await desk.writeFile('/root/feeds/compose.yaml', readFileSync('docs/examples/feeds/compose.yaml', 'utf8'));
  await desk.writeFile('/root/client.sh', CLIENT);
  await sh('robonet app up --on a --on b --yes; systemd-run bash /root/client.sh');
  await expectNoLoss();
  ({ holder } = await volume());
  standby = holder === 'a' ? 'b' : 'a';
});

test('the app fails over with its name and every acknowledged write', LONG, async () => {
  await until('the standby is complete', async () => (await volume()).copies[0]?.isComplete);
  await nextWrite();
  await lan.host(holder).powerCut();
  await expectNoLoss();
  expect((await volume()).holder).toBe(standby);
});
