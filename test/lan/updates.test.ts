import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { REPOSITORY } from './stage/sample-package.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NODES = ['a', 'b', 'c'];
// Each image migrates the data to its own number, and refuses newer data. The private value needs approval.
const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    ports: ['8081:8080']
    environment: {TOKEN: '\${TOKEN}'}
    command: [sh, -ec, 'v=$$(cat /www/index.html); [ 0$$(cat /data/v) -le $$v ]; echo $$v >/data/v; [ $$v != 9 ]; exec httpd -f -p 8080 -h /data']
    volumes: [data:/data]
volumes: {data: {}}
`;
// A local repository with version 2 of an installed package. Installing it runs /root/hook.

const sh = async (script, host = 'a', stdin?) =>
  (
    await lan
      .host(host)
      .check(['bash', '-eo', 'pipefail', '-c', `exec 2>&1; mkdir -p /root/notes; cd /root/notes; ${script}`], {
        timeoutMs: 400_000,
        stdin,
      })
  ).trim();
const eventually = (script) =>
  waitFor(
    script,
    { withinMs: 120_000, everyMs: 1_000, evidence: lan.evidence },
    async () => (await sh(script)) || true,
  ).then(({ value }) => value);
const push = async (text) => sh('robonet image push -', 'a', await tinyImage({ name: 'localhost/tiny:1', text }));
const read = (file) => sh(`curl -sS -m 30 -H 'Host: notes.local' http://127.0.0.1/${file}`);

const lan = useLan(
  () => NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh(`robonet node verify ${node}; robonet voters add ${node}`);
    await eventually('robonet voters | grep "^3 voters"');
    await push('1');
    await sh('cat >compose.yaml; echo TOKEN=hunter1 >.env; robonet app up --yes', 'a', COMPOSE);
  },
);

test('an app with a secret follows its tag unattended, and a failed image is not tried again', async () => {
  await push('2');
  expect(await sh('robonet auto-update app notes --min-age 3d --now --yes')).toContain('too young');
  await sh('robonet auto-update app notes --min-age 0s --cron "* * * * *" --yes');
  await eventually('robonet auto-update list | grep "notes was updated"');
  await sh('robonet auto-update app notes --cron "0 4 1 1 *" --yes');
  expect(await sh('robonet timeline')).toContain('a asked to confirm the new images of notes');
  await push('9');
  expect(await sh('! robonet auto-update app notes --now --yes')).toMatch(/was undone: .*exited with code 1/);
  expect(await read('v')).toBe('2');
  expect(await sh('robonet auto-update app notes --now --yes')).toContain('stays as it is');
  await sh('robonet auto-update app notes --off');
}, 600_000);

test('a rollback keeps the data unless it is asked, and can be undone', async () => {
  await sh('robonet app exec notes web -- sh -c "echo later >/data/note"');
  expect(await sh('robonet app history')).toMatch(/replaced +\d+-\d+-\d+[^]*current[^]*failed/);
  // The first one only ends the warning about the undone update.
  await sh('robonet app rollback --yes');
  expect(await sh('! robonet app rollback --yes')).toMatch(/The data stays[^]*was undone/);
  const said = await sh('robonet app rollback --with-data --yes');
  expect([await read('v'), await read('note')]).toEqual(['1', expect.stringContaining('404')]);
  await sh(`${/set aside.*run `(.*)`/.exec(said)[1]} --yes`);
  expect([await read('v'), await read('note')]).toEqual(['2', 'later']);
}, 600_000);

test('a renamed volume and another folder need confirmation', async () => {
  const said = await sh(
    `mkdir -p ../other; cp -a . ../other/notes; cd ../other/notes; sed -i -E 's/([[{])data:/\\1store:/' compose.yaml; ! robonet app up </dev/null`,
  );
  for (const text of ['store starts empty', 'data is no longer used', 'replaces the app deployed from /root/notes'])
    expect(said).toContain(text);
  const plan = await sh(
    `cd ../other/notes; echo '${/`(x-robonet.*)`/.exec(said)[1]}' >>compose.yaml; robonet app up --dry-run`,
  );
  expect(plan).not.toMatch(/starts empty|no longer used/);
}, 200_000);

test("a client of a container in the host's network never reaches a version that fails", async () => {
  const deploy = (script, more = {}, node = 'a') => {
    const web = {
      image: 'localhost/tiny:1',
      network_mode: 'host',
      command: ['sh', '-c', `${script} exec httpd -f -p 8123 -h /data`],
      volumes: ['data:/data'],
      ...more,
    };
    const deadline = 'healthcheck' in more ? { start_period: '20s' } : {};
    const compose = JSON.stringify({ services: { web }, volumes: { data: {} }, 'x-robonet': deadline });
    return sh(
      `mkdir -p ../home; cd ../home; cat >compose.yaml; robonet app up --on ${node} --yes || true`,
      'a',
      compose,
    );
  };
  await deploy('');
  const update = deploy('echo spoilt >/data/seed;', { healthcheck: { test: 'false', interval: '2s', retries: 2 } });
  await eventually('curl -s -m 1 http://127.0.0.1:8123/seed | grep spoilt');
  expect(await sh(`! curl -sS -m 100 http://${lan.host('a').address}:8123/seed`, 'b')).not.toContain('spoilt');
  expect(await update).toContain('it was stopped, and its data was kept');
  await sh('robonet app rollback home --with-data --yes');
  expect(await sh('curl -sS -m 30 http://127.0.0.1:8123/seed')).toBe('from the image');
  expect(await deploy('exit 1;', {}, 'b')).toContain('was undone');
  expect(await sh('curl -sS -m 30 http://127.0.0.1:8123/seed')).toBe('from the image');
}, 600_000);

test('a failed version keeps what it has fetched, also on a new network, and a look-up does not count', async () => {
  const deploy = (script, isHealthy = false) => {
    const web = {
      image: 'localhost/tiny:1',
      command: ['sh', '-c', `${script}; exec sleep 1000`],
      healthcheck: { test: String(isHealthy), interval: '2s', retries: 4 },
      stop_grace_period: '1s',
      volumes: ['data:/data'],
    };
    const deadline = isHealthy ? {} : { start_period: '20s' };
    const compose = JSON.stringify({ services: { web }, volumes: { data: {} }, 'x-robonet': deadline });
    return sh('mkdir -p ../inbox; cd ../inbox; cat >compose.yaml; robonet app up --on a --yes || true', 'a', compose);
  };
  const files = () => sh('robonet app exec inbox -- sh -c "cat /data/*-mail 2>/dev/null; true"');
  const fetchFrom = (node) => `wget -qO /data/${node}-mail http://${lan.host(node).address}:8124/mail`;
  for (const node of ['a', 'b']) await sh(`echo from ${node} >mail; busybox httpd -p 8124 >/dev/null 2>&1`, node);
  await deploy('true', true);
  expect(await deploy('echo spoilt >/data/bad-mail; busybox nslookup web')).toContain('was undone');
  expect(await files()).toBe('');

  expect(await deploy(fetchFrom('b'))).toContain('it was stopped, and its data was kept');
  expect(await sh('robonet status || true')).toMatch(/inbox is stopped[^]*app rollback inbox --with-data/);
  await sh('robonet app rollback inbox --yes');
  expect(await files()).toBe('from b');

  await sh('robonet app stop inbox');
  expect(await deploy(fetchFrom('a'))).toContain('it was stopped, and its data was kept');
  await sh('robonet app rollback inbox --yes');
  expect(await files()).toBe('from a\nfrom b');
  expect(await sh('nft list tables')).not.toContain('traffic');
  await sh('robonet app down inbox');
}, 600_000);

test('an update is undone if it drops a secret, or follows `app down`', async () => {
  const before = await read('v');
  await push('9');
  expect(await sh('grep -v TOKEN compose.yaml >plain.yaml; ! robonet app up --file plain.yaml --yes')).toContain(
    'was undone',
  );
  expect(await read('v')).toBe(before);
  await sh('robonet auto-update app notes --yes');
  expect(await sh('robonet app down')).toContain('ends its unattended updates');
  await sh('robonet workflow run auto-update-app-notes');
  expect(JSON.parse(await sh('robonet workflow list --json')).workflows).toEqual([]);
  expect(await sh('! robonet app up --yes')).toMatch(/the removed version returns[^]*was undone/);
  expect(await read('v')).toBe(before);
  expect(await sh('robonet app history')).not.toContain('unproven');
}, 600_000);

test('the nodes update their packages one at a time, reboot if needed, and stop at a failure', async () => {
  await Promise.all(NODES.map((node) => sh(REPOSITORY, node)));
  // All three vote, so they go by name, and the leader goes last.
  const { nodes } = JSON.parse(await sh('robonet status --json || true'));
  const leader = nodes.find((node) => node.leader).name;
  const [first, second] = NODES.filter((name) => name !== leader);
  await sh('echo "touch /run/reboot-required" >/root/hook', first);
  await sh(`robonet volume move notes --to ${first}`);
  await sh('echo "exit 1" >/root/hook', second);
  await eventually('robonet app list --check');
  await sh('robonet auto-update nodes --yes');
  const [said] = await Promise.all([
    sh('! robonet workflow run auto-update-nodes', leader),
    lan.host(first).followDown(300_000),
  ]);
  expect(said).toMatch(new RegExp(`stopped at ${second}: apt exited.*${first}: 1 package updated.*rebooted`));
  expect(await sh('dpkg-query -W sample', leader)).toBe('sample\t1');
  expect(await eventually('robonet status >status || true; grep "unattended update" status')).toContain('apt exited');
  await eventually('robonet app list --check');
  await expectNobodyQuarantined(lan);
}, 900_000);
