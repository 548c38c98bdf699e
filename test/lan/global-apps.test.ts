/** The sensor logger of the guide on every node, through a new node, a bad and a good version, and outages. */
import { cp, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const LONG = { timeout: 600_000 };
const APP = 'sensor-logger';
const READINGS = `/run/robonet-volumes/pool/${APP}@*/live-*/data/readings.csv`;

const sh = async (script, host = 'a') =>
  (await lan.host(host).check(['bash', '-ec', `cd /root; ${script}`], { timeoutMs: 400_000 })).trim();
const eventually = (script, host = 'a') =>
  waitFor(script, { withinMs: 180_000, everyMs: 3_000, evidence: lan.evidence }, () =>
    sh(script, host).then(() => true),
  );
const isHealthyOn = (count) => eventually(`robonet service list --check >list; grep ' ${count}/${count} ' list`);
const instanceOn = (host) =>
  sh(`systemctl show --value -p InvocationID robonet-container-${APP}.logger | grep .`, host);

const lan = useLan(
  () => ['a', 'b', 'c', 'd'].map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    const [a, ...others] = ['a', 'b', 'c'].map(lan.host);
    await found(a);
    await adopt(a, others);
    await waitForMembers(a, ['a', 'b', 'c']);
    await writeFile(a.path('/root/base.tar'), await tinyImage({ name: 'localhost/tiny:1', text: '' }));
    await cp(`docs/examples/${APP}`, a.path(`/root/${APP}`), { recursive: true });
    await sh(`sed -i 's|^FROM .*|FROM localhost/tiny:1|' ${APP}/Dockerfile; cp ${APP}/logger.sh original.sh`);
    await sh(
      'robonet node verify b; robonet node verify c; robonet node label b room=cellar; robonet image push base.tar',
    );
  },
);

test('it runs on three nodes with their own data and variables, and on a fourth that joins', LONG, async () => {
  expect(await sh(`robonet app up ${APP} --yes`)).toContain('3 of 3 replicas healthy');
  expect(await sh(`robonet app exec ${APP} --on b -- sh -c 'echo $INTERVAL; cat /data/readings.csv'`)).toMatch(
    /^10(\n\S+,b,cellar,\d*)+$/,
  );
  await adopt(lan.host('a'), [lan.host('d')]);
  await sh('robonet node verify d');
  await isHealthyOn(4);
  expect(await sh(`robonet app logs ${APP}`)).toMatch(/d logger \| \S+,d,,/);
});

test('while a node is off, a bad version reaches only the canary, and a good one all others', LONG, async () => {
  await sh('sync', 'd');
  await lan.host('d').powerCut();
  const untouched = await Promise.all(['a', 'c'].map(instanceOn));
  const readings = await sh(`cat ${READINGS}`, 'b');
  await sh(`echo 'echo spoilt >/data/readings.csv; exit 1' >${APP}/logger.sh`);
  expect(await sh(`! robonet app up ${APP} --canary b --yes 2>&1`)).toMatch(/failed: on b[^]*The update was undone/);
  expect(await sh(`cat ${READINGS}`, 'b')).toContain(readings);
  expect(await Promise.all(['a', 'c'].map(instanceOn))).toEqual(untouched);

  await sh(`sed 's/,$value/&,second/' original.sh >${APP}/logger.sh`);
  expect(await sh(`robonet app up ${APP} --canary b --yes`)).toContain('d is unreachable, and catches up');
  expect((await sh('robonet app list')).match(/^.*\(old\)$/gm)).toEqual([expect.stringContaining(' d ')]);
  await lan.host('d').powerOn();
  await isHealthyOn(4);
  expect(await sh(`cat ${READINGS}`, 'd')).toMatch(/^\S+,d,,\d*\n[^]*,second$/);
});

test('it starts after a power cut with no other node in reach', LONG, async () => {
  const d = lan.host('d');
  const lines = await sh(`sync; cat ${READINGS} | wc -l`, 'd');
  const cuts = await Array.fromAsync(['a', 'b', 'c'], (other) => lan.lab.cut(d, lan.host(other)));
  await d.powerCut();
  await d.powerOn();
  await eventually(
    `systemctl is-active robonet-container-${APP}.logger; test $(cat ${READINGS} | wc -l) -gt ${lines}`,
    'd',
  );
  expect(await sh('robonet app list')).toMatch(/ d .*unreachable/);
  for (const cut of cuts) await cut.heal();
  await isHealthyOn(4);
});

test("one node's data returns from a backup", LONG, async () => {
  const untouched = await instanceOn('a');
  await sh('robonet backup run /srv/backup --system-disk');
  await sh(`robonet app exec ${APP} --on c -- sh -c 'echo spoilt >/data/readings.csv'`);
  await sh(`robonet backup restore ${APP}@c --yes`);
  await eventually(`grep ,c, ${READINGS}; ! grep spoilt ${READINGS}`, 'c');
  expect(await instanceOn('a')).toBe(untouched);
});

test('its volumes are deleted on every node', LONG, async () => {
  await sh(`robonet app down ${APP}; robonet volume remove ${APP} --yes`);
  for (const host of ['a', 'b', 'c', 'd']) await eventually(`! ls ${READINGS}`, host);
});
