/** Upgrades a mesh of release 0.2 node by node, while a client writes to the example app. */
import { readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { debianImages } from './lab/debian-images.ts';
import { waitFor } from './lab/wait-for.ts';
import { allowOlderDocuments } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, expectHealthy, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { startRegistry } from './stage/registry.ts';
import { releasedProgram } from './stage/released.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NAMES = ['desk', 'a', 'b'];
const LONG = { timeout: 600_000 };
const CATEGORIES = 'curl -fsS -m 10 -u admin:hunter22 http://feeds.local/v1/categories';
const CLIENT = `while sleep 1; do
  title=$(date +%s%3N)
  ${CATEGORIES} --json '{"title": "'$title'"}' && echo $title >>/root/feeds/acknowledged
done`;

const images = await debianImages();
const released = releasedProgram('robonet', 'eaa91080');

allowOlderDocuments();

// `desk` has the registry, the backup and the client.
const lan = useLan(() =>
  NAMES.map((name) => ({
    name,
    kind: 'full',
    programs: { 'robonet-new': robonetProgram(), 'docker-registry': '/usr/bin/docker-registry' },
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
let original;

/** Each value changes when its container restarts. */
async function instances() {
  const of = (name) => sh(`systemctl show --value -p InvocationID robonet-container-feeds.${name} | grep .`, holder);
  return { web: await of('web'), db: await of('db') };
}

async function expectStored(titles) {
  const stored = JSON.parse(await sh(CATEGORIES)).map(({ title }) => title);
  expect(stored).toEqual(expect.arrayContaining(titles));
}

async function expectNoLoss() {
  await nextWrite();
  await expectStored(await acknowledged());
}

/** Waits until the standby has everything that was written before the call. */
async function replicated() {
  const start = Date.now();
  await until('the copy has caught up', async () => {
    const waitedMs = Date.now() - start;
    return ((await volume()).copies[0]?.ageMs ?? Infinity) < waitedMs;
  });
}

async function expectUndisturbed() {
  await expectHealthy(NAMES.map(lan.host));
  await eventually('robonet app list --check');
  await expectNoLoss();
  await replicated();
  expect(await instances()).toEqual(original);
}

test('0.2 runs the example app with a backup', LONG, async () => {
  const [desk, ...others] = NAMES.map(lan.host);
  for (const host of [desk, ...others]) await copyFile(released, host.path('/usr/local/bin/robonet'));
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
  original = await instances();
  await sh('robonet store backup /srv/backup --system-disk --on desk --every 1d');
});

test('a new command tells how to upgrade a 0.2 agent', LONG, async () => {
  expect(await sh('! robonet-new app up --yes 2>&1')).toContain('update --self');
});

test('with the holder or the standby upgraded first, no container restarts and no write is lost', LONG, async () => {
  for (const [host, command] of [
    [holder, 'robonet-new update --self'],
    [holder, 'robonet update --rollback'],
    [standby, 'robonet-new update --self'],
    ['desk', 'robonet-new update --self'],
  ]) {
    await sh(command, host);
    await expectUndisturbed();
  }
  await sh(`echo 'services: { web: { tmpfs: /tmp } }' >later.yaml`);
  const refusal = await sh('! robonet app up -f compose.yaml -f later.yaml --on a --on b --yes 2>&1');
  await sh('robonet-new update --self', holder);
  await expectUndisturbed();
  expect(refusal).toContain(`the agent on ${holder} is too old`);
});

async function expectDatabaseClosedToTasks() {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  const address = await sh(`podman inspect robonet-feeds.db --format '${format}'`, holder);
  const connect = `bash -c ': </dev/tcp/${address}/5432'`;
  await sh(connect, holder);
  expect(await sh(`! robonet run --on ${holder} -- ${connect} 2>&1`)).toContain('Connection refused');
}

test('a task cannot reach an unpublished port of the app that 0.2 started', LONG, expectDatabaseClosedToTasks);

test('the history has the version of 0.2, and an unchanged file restarts nothing', LONG, async () => {
  const history = async () => JSON.parse(await sh('robonet app history feeds --json')).versions;
  const [{ version }] = JSON.parse(await sh('robonet app list --json')).apps;
  expect(await history()).toMatchObject([{ version }]);
  expect(await sh('robonet app up --on a --on b --yes')).toContain('feeds is up to date');
  expect(await history()).toMatchObject([{ version }]);
  await expectUndisturbed();
});

test('the scheduled backup continues in its folder', LONG, async () => {
  await sh('robonet store backup /srv/backup --on desk');
  expect(await sh('robonet store restore --from /srv/backup --volume feeds --generation 1 --dry-run')).toContain(
    'feeds',
  );
  expect(await sh('robonet store restore --from /srv/backup --volume feeds --generation 2 --dry-run')).toContain(
    'feeds',
  );
});

test('the first change restarts all containers, as its plan says', LONG, async () => {
  const override = 'services: { web: { environment: { BATCH_SIZE: 7 } } }\n';
  await lan.host('desk').writeFile('/root/feeds/compose.override.yaml', override);
  const output = await sh('robonet app up --on a --on b --yes 2>&1');
  await expectNoLoss();
  expect(await sh('robonet app exec feeds web -- miniflux -config-dump')).toContain('BATCH_SIZE=7');
  expect((await instances()).db).not.toBe(original.db);
  expect(output).toContain('All containers restart');
  await expectDatabaseClosedToTasks();
});

test('a rollback to the version of 0.2 restarts only the changed container', LONG, async () => {
  const { db } = await instances();
  expect(await sh('robonet app rollback feeds --yes 2>&1')).toContain('Container web restarts.');
  await expectNoLoss();
  expect(await sh('robonet app exec feeds web -- miniflux -config-dump')).not.toContain('BATCH_SIZE=7');
  expect((await instances()).db).toBe(db);
  await expectNobodyQuarantined(lan);
});

test('the app fails over with its name and its replicated writes', LONG, async () => {
  const titles = await acknowledged();
  await replicated();
  await lan.host(holder).powerCut();
  await nextWrite();
  await expectStored(titles);
  expect((await volume()).holder).toBe(standby);
});
