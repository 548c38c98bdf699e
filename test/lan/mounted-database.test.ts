/** A database that is mounted as a single file has its WAL in a backup, an export, a takeover and a move from Docker. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { dockerTree } from './lab/base-tree.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const NODES = ['a', 'b', 'c'];
const SQLITE = '/usr/bin/sqlite3';

/** One program keeps quiet.db open, so that its WAL stays. The others write and checkpoint without a break. */
const SCRIPT = `
busy() { { echo "pragma journal_mode=$$1; pragma wal_autocheckpoint=20; create table if not exists t (id);"
  while sleep 0.03; do echo 'insert into t values (randomblob(3000));'; done; } | ${SQLITE} /app/$$1.db; }
busy wal & busy delete &
{ echo 'pragma journal_mode=wal; create table if not exists t (id);'; sleep 100000; } | ${SQLITE} /app/quiet.db`;
const FILES = ['quiet.db', 'wal.db', 'delete.db'];
const web = {
  image: 'localhost/tiny:1',
  network_mode: 'none',
  stop_signal: 'SIGKILL',
  command: ['sh', '-c', SCRIPT],
  volumes: FILES.map((file) => `./${file}:/app/${file}`),
};

const sh = async (node, script, stdin?) =>
  (await lan.host(node).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 200_000, stdin })).trim();
const until = async (what, look) =>
  (await waitFor(what, { withinMs: 120_000, everyMs: 2_000, evidence: lan.evidence }, look)).value;

const image = () => tinyImage({ name: 'localhost/tiny:1', text: 'tiny', programs: [SQLITE] });
const IN_MESH = 'robonet app exec notes --';
const query = (exec, file, sql) => sh('a', `${exec} ${SQLITE} -cmd '.timeout 20000' /app/${file} '${sql}' </dev/null`);
const save = (id) => query(IN_MESH, 'quiet.db', `insert into t values (${id})`);

async function expectSaved(exec, ids) {
  expect(await until('the app runs', () => query(exec, 'quiet.db', 'select group_concat(id) from t'))).toBe(ids.join());
  for (const file of FILES) expect(await query(exec, file, 'pragma integrity_check')).toBe('ok');
}

const base = await dockerTree();
const lan = useLan(
  () =>
    NODES.map((name) => ({
      name,
      kind: 'full',
      ...(name === 'a' && { base }),
      programs: { robonet: robonetProgram() },
    })),
  async () => {
    // Docker would otherwise forward unknown names to public servers.
    await sh('a', `echo nameserver ${lan.host('a').address} >/etc/resolv.conf; systemctl start docker`);
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh('a', `robonet node verify ${node}; robonet voters add ${node}`);
    await sh('a', 'robonet image push -', await image());
    await until('all nodes vote', () => sh('a', 'robonet voters | grep "3 voters"'));
    const up = `mkdir /root/notes; cd /root/notes; touch ${FILES.join(' ')}; cat >compose.yaml; robonet app up --yes`;
    await sh('a', up, JSON.stringify({ services: { web } }));
    await sh('a', 'robonet volume list --json | grep -q \'"holder": *"b"\' || robonet volume move notes --to b');
    await until('the app has saved', () => save(1).then(() => true));
    await save(2);
  },
);

test('a backup of the running app restores its commits', async () => {
  await sh('a', 'mkdir /mnt/backup; robonet backup run /mnt/backup --on a --every 1d --system-disk');
  await save(99);
  await sh('a', 'robonet backup restore notes --yes');
  await expectSaved(IN_MESH, [1, 2]);
}, 400_000);

test.each([
  ['running', ':', ':'],
  ['stopped', 'robonet app stop notes', 'robonet app start notes'],
])(
  'Docker has the commits of an export of the %s app',
  async (state, before, after) => {
    const compose = `docker compose -f /root/${state}/compose.yaml`;
    await sh('a', `${before}; robonet app export notes /root/${state} --with-data; ${after}; ${compose} up -d`);
    await expectSaved(`${compose} exec -T web`, [1, 2]).finally(() => sh('a', `${compose} down`));
  },
  400_000,
);

test('a takeover has the commits from before the last seconds', async () => {
  await expectSaved(IN_MESH, [1, 2]);
  await save(3);
  await sleep(15_000);
  const [{ holder }] = JSON.parse(await sh('a', 'robonet volume list --json')).volumes;
  expect(holder).toBe('b');
  await lan.host('b').powerCut();
  await until('the takeover is accepted', () => sh('a', 'robonet node take-over b --yes | grep notes'));
  await expectSaved(IN_MESH, [1, 2, 3]);
}, 400_000);

test('an app that moves in from Docker brings its commits', async () => {
  const service = { ...web, volumes: ['./quiet.db:/app/quiet.db'] };
  await sh('a', 'docker load', await image());
  await sh(
    'a',
    'mkdir /root/diary; cd /root/diary; touch quiet.db; cat >compose.yaml; docker compose up -d',
    JSON.stringify({ services: { web: service } }),
  );
  const inDocker = 'docker compose -f /root/diary/compose.yaml exec -T web';
  await until('the app has saved', () => query(inDocker, 'quiet.db', 'insert into t values (7)').then(() => true));
  await sh('a', 'cd /root/diary; robonet app up --from-docker --yes');
  await sh('a', 'cd /root/diary; robonet app up --yes');
  expect(await query('robonet app exec diary --', 'quiet.db', 'select id from t')).toBe('7');

  await query('robonet app exec diary --', 'quiet.db', 'insert into t values (8)');
  await sh('a', 'cd /root/diary; robonet app down diary --yes');
  await sh('a', 'cd /root/diary; docker compose start');
  expect(await until('Docker runs it', () => query(inDocker, 'quiet.db', 'select group_concat(id) from t'))).toBe(
    '7,8',
  );
}, 400_000);
