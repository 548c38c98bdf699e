/** A project's folders on a node show the app's volumes, through restores, updates, failures and the app's removal. */
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const NODES = ['a', 'b', 'c'];
const compose = (...volumes) =>
  JSON.stringify({ services: { web: { image: 'localhost/tiny:1', init: true, restart: 'always', volumes } } });
const sh = async (script, host = 'a', stdin?) =>
  (
    await lan
      .host(host)
      .check(['bash', '-eo', 'pipefail', '-c', `exec 2>&1; mkdir -p /srv/papers; cd /srv/papers; ${script}`], {
        timeoutMs: 200_000,
        stdin,
      })
  ).trim();
const eventually = (script, host = 'a', withinMs = 30_000) =>
  waitFor(script, { withinMs, everyMs: 1_000, evidence: lan.evidence }, async () => (await sh(script, host)) || true);
const inApp = (script, app = 'papers') => `robonet app exec ${app} web -- sh -c '${script}'`;

const lan = useLan(
  () => NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh(`robonet node verify ${node}; robonet voters add ${node}`);
    await sh('robonet image push -', 'a', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    await eventually('robonet status | grep "3 voters"', 'a', 120_000);
  },
);

test('files pass both ways, and the original stays beside the folder', async () => {
  const project = compose('./consume:/consume', './backups:/backups', './new:/new');
  await sh('mkdir consume backups; chown 1000 consume; echo monday >backups/latest; cat >compose.yaml', 'a', project);
  expect(await sh('robonet app up --yes')).toContain('/srv/papers/consume now shows the files of papers');
  expect(await sh(`echo invoice >consume/scan; ${inApp('cat /consume/scan; echo tuesday >/backups/latest')}`)).toBe(
    'invoice',
  );
  expect(await sh('cat backups/latest backups.before-robonet/latest; stat -c %u consume')).toBe(
    'tuesday\nmonday\n1000',
  );
  expect(await sh('robonet app up')).toContain('up to date');
}, 200_000);

test('the folder shows a restored snapshot, and a restore waits for a program that writes there', async () => {
  await sh('sleep 4');
  const { snapshots } = JSON.parse(await sh('robonet volume snapshots papers --json 2>/dev/null'));
  const { id: snapshot } = snapshots.toSorted((a, b) => a.at - b.at).at(-1);
  const restore = `robonet volume restore papers --snapshot ${snapshot} --yes`;
  expect(await sh(`exec 5>consume/upload; ! ${restore}`)).toContain('open for writing');
  await eventually('echo wednesday >backups/latest');
  await sh(restore);
  await eventually('grep tuesday backups/latest; echo restored >consume/restored');
  await eventually(inApp('cat /consume/restored'));
}, 200_000);

test('a failed update is undone, unless a file was dropped during its trial', async () => {
  const bad = "services: {web: {restart: 'no', command: [sh, -c, 'echo spoilt >/backups/latest; sleep 3; exit 1']}}";
  const update = '! robonet app up --yes --file compose.yaml --file bad.yaml';
  await sh('cat >bad.yaml', 'a', bad);
  await sh(update);
  await eventually('grep tuesday backups/latest');
  await eventually(inApp('true'));
  const updating = sh(update);
  await sh('timeout 60 sh -c "until grep -qs spoilt backups/latest; do sleep 0.2; done"; echo letter >consume/letter');
  await updating;
  await eventually('grep letter consume/letter');
  await sh('echo tuesday >backups/latest; robonet app up --yes');
  expect(await sh(inApp('cat /consume/letter'))).toBe('letter');
}, 300_000);

test('a dropped file survives its node, whose folder cannot be opened until the app has returned', async () => {
  await eventually(`robonet volume show papers --json | grep '"isComplete": *true'`, 'a', 60_000);
  await sh('echo bill >consume/bill; sleep 6');
  await lan.host('a').powerCut();
  // The survivors have no admin's key.
  const away = "podman exec robonet-papers.web sh -c 'cat /consume/bill && echo away >/backups/latest'";
  const patience = { withinMs: 90_000, everyMs: 2_000, evidence: lan.evidence };
  await waitFor('the file on another node', patience, () => Promise.any(['b', 'c'].map((host) => sh(away, host))));
  await lan.host('a').powerOn();
  expect(await sh('ls consume && exit 1; ! touch consume/lost')).toContain('cannot open directory');
  await eventually('grep away backups/latest', 'a', 180_000);
}, 300_000);

test("the app waits through a reboot, with its folder and its container's own files", async () => {
  await eventually(inApp('echo plugin >/installed'));
  await lan.host('a').reboot();
  await eventually('grep away backups/latest; echo rebooted >consume/rebooted', 'a', 120_000);
  await eventually(inApp('cat /consume/rebooted /installed'));
}, 300_000);

test('app down leaves plain and current files, from which the next deployment starts', async () => {
  await sh(`echo bill >consume/bill; ${inApp('echo last >/backups/latest')}; robonet app down papers --yes`);
  expect(await sh('mountpoint -q backups && exit 1; cat backups/latest consume/bill')).toBe('last\nbill');
  await sh('echo edited >backups/latest; rm consume/bill; robonet app up --yes');
  expect(await sh(`mountpoint -q backups; ${inApp('cat /backups/latest; test ! -e /consume/bill')}`)).toBe('edited');
}, 200_000);

test('an app that had a copy of its folder gets the folder, with the files of both sides', async () => {
  await sh('mkdir -p ../old/data; cd ../old; echo first >data/both; cat >compose.yaml', 'a', compose('./data:/d'));
  // Without this node's socket, the command copies the folder, as on another computer.
  await sh('cd ../old; ROBONET_SOCKET=/none robonet --socket /run/robonet/agent.sock app up --yes');
  await sh(`cd ../old; ${inApp('echo app >/d/both; echo app >/d/own', 'old')}; head -c 2M /dev/zero >data/scan`);
  await sh('cd ../old; robonet app up --yes');
  expect(await sh('cd ../old; cat data/both data/own data.before-robonet/both; wc -c <data/scan')).toBe(
    'app\napp\nfirst\n2097152',
  );
}, 300_000);

test('two projects share a folder outside them', async () => {
  for (const [app, mount] of Object.entries({ saver: '../media:/media', player: '../media:/media:ro' }))
    await sh(`mkdir -p ../media ../${app}; cd ../${app}; cat >compose.yaml; robonet app up --yes`, 'a', compose(mount));
  expect(await sh(`${inApp('echo film >/media/one', 'saver')}; ${inApp('cat /media/one', 'player')}`)).toBe('film');
}, 200_000);

test('uninstalling the agent gives the files back', async () => {
  await sh(`${inApp('echo final >/backups/latest')}; robonet agent uninstall`);
  expect(await sh('mountpoint -q backups && exit 1; cat backups/latest')).toBe('final');
}, 200_000);
