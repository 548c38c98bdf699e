/** However an app saves, no fault of its node loses more than a power cut on ext4 could. All apps meet each fault together. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { composeFileOf, PERL_SAVER, SAVING_APPS } from './stage/saving-apps.ts';

const NODES = ['a', 'b', 'c'];
const SAVERS = SAVING_APPS.flatMap((app) =>
  app.savers.map((saver) => ({ ...saver, app, id: `${app.name}/${saver.name}` })),
);
const MOBILE = SAVING_APPS.filter(({ mayFailOver }) => mayFailOver).map(({ name }) => name);
/** Linux writes back what was not synced after this long. */
const WRITEBACK_MS = 30_000;

const sh = async (node, script, stdin?) =>
  (await lan.host(node).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 300_000, stdin })).trim();
const until = async (what, look, everyMs = 3_000) =>
  (await waitFor(what, { withinMs: 300_000, everyMs, evidence: lan.evidence }, look)).value;

async function volumesOn(node) {
  const { volumes } = JSON.parse(await sh(node, 'robonet volume list --json'));
  return new Map(volumes.map((volume) => [volume.service, volume]));
}

/** The client runs on the node itself, and so also reaches an app that is cut off. */
const pathOf = ({ app, name }) => `/proc/$(</run/robonet/containers/${app.name}/web.pid)/root/tmp/${name}`;
const send = (node, savers, requestOf) =>
  sh(
    node,
    savers.map((saver) => `test -p ${pathOf(saver)}.in; echo "${requestOf(saver)}" 1<>${pathOf(saver)}.in`).join('\n'),
  );

/** Returns the number that each program has last printed after this word. */
async function printed(node, savers, word) {
  const script = savers.map((saver) => `echo ${saver.id} $(<${pathOf(saver)}.out)`).join('\n');
  const lines = (await sh(node, script)).split('\n');
  const numberIn = (line) => Number(line.match(new RegExp(`(?<=${word} )\\d+`, 'g'))?.at(-1));
  return new Map(lines.map((line) => [line.split(' ')[0], numberIn(line)]));
}

let lastNumber = 0;

async function request() {
  lastNumber += 1;
  await send('a', SAVERS, (saver) => saver.save(lastNumber));
}

async function saveEverywhere() {
  await request();
  const confirmAll = async () =>
    expect(new Set((await printed('a', SAVERS, 'confirmed')).values())).toEqual(new Set([lastNumber]));
  await until('every program confirms', () => confirmAll().then(() => true), 100);
  return lastNumber;
}

/** Opens each program's data wherever its app now runs, and returns the newest number in it. */
function findAll() {
  return until('every program has opened its data', async () => {
    const volumes = await volumesOn('a');
    const numbers = new Map();
    for (const [node, savers] of Map.groupBy(SAVERS, ({ app }) => volumes.get(app.name).holder)) {
      await sh(node, savers.map((saver) => `: >${pathOf(saver)}.out`).join('\n'));
      await send(node, savers, (saver) => saver.find);
      await sleep(3_000);
      for (const [id, number] of await printed(node, savers, 'found')) numbers.set(id, number);
    }
    expect([...numbers].filter(([, number]) => Number.isNaN(number))).toEqual([]);
    return numbers;
  });
}

/** Brings all apps to `a`. After a fault, `a` learns of the failovers one by one, so each node is asked. */
async function gather() {
  await until('all apps are on a', async () => {
    const views = await Promise.all(NODES.map(volumesOn));
    const away = new Set(
      views.flatMap((view) => [...view].flatMap(([name, { holder }]) => (holder === 'a' ? [] : name))),
    );
    await Promise.allSettled([...away].map((name) => sh('a', `robonet volume move ${name} --to a`)));
    expect([...away]).toEqual([]);
    return true;
  });
  await findAll();
}

/** Saves one number that grows old, and one that is new. Returns the old one. */
async function prepare(ageMs = WRITEBACK_MS) {
  await gather();
  const old = await saveEverywhere();
  await sleep(ageMs);
  await until('the apps that may fail over have a complete standby', async () => {
    const volumes = await volumesOn('a');
    const waiting = MOBILE.map((name) => volumes.get(name)).filter(
      ({ copies }) => !copies.some(({ isComplete }) => isComplete),
    );
    expect(waiting, JSON.stringify(waiting)).toEqual([]);
    return true;
  });
  await saveEverywhere();
  return old;
}

/** A busy machine can cost an app its complete standbys at any time. The app then waits, which loses nothing. */
async function awaitFailovers() {
  const moved = await until('each app has failed over, or waits', async () => {
    const volumes = [...(await volumesOn('b')).values()];
    const isDue = ({ holder, copies }) => holder === 'a' && copies.some(({ isComplete }) => isComplete);
    expect(volumes.filter(isDue).map(({ service }) => service)).toEqual([]);
    expect(volumes.filter(({ state }) => state === 'moving')).toEqual([]);
    return volumes.filter(({ holder }) => holder !== 'a').map(({ service }) => service);
  });
  console.log(`${moved.length} of the ${MOBILE.length} apps that may fail over did: ${moved.join(' ')}`);
  expect(moved).not.toEqual([]);
  expect(MOBILE).toEqual(expect.arrayContaining(moved));
}

async function expectSaved(leastOf) {
  const numbers = await findAll();
  const lost = SAVERS.filter((saver) => numbers.get(saver.id) < leastOf(saver));
  expect(lost.map((saver) => `${saver.id} has ${numbers.get(saver.id)}, not ${leastOf(saver)}`)).toEqual([]);
}

const afterPowerCut = (confirmed, old) => (saver) =>
  ({ nothing: confirmed.get(saver.id), last: confirmed.get(saver.id) - 1, recent: old, all: 0 })[saver.exposure];

const lan = useLan(
  () => NODES.map((name) => ({ name, kind: 'full', programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('a'));
    await adopt(lan.host('a'), ['b', 'c'].map(lan.host));
    await waitForMembers(lan.host('a'), NODES);
    for (const node of ['b', 'c']) await sh('a', `robonet node verify ${node}; robonet voters add ${node}`);
    const programs = ['/usr/bin/sqlite3', '/usr/bin/perl'];
    await sh('a', 'robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny', programs }));
    await until('all nodes vote', () => sh('a', 'robonet voters | grep "3 voters"'));
  },
);

test('all apps start', async () => {
  for (const app of SAVING_APPS) {
    await sh(
      'a',
      `mkdir /root/${app.name}; cd /root/${app.name}; touch saver.pl ${app.files.join(' ')}; cat >saver.pl`,
      PERL_SAVER,
    );
    await sh('a', `cd /root/${app.name}; cat >compose.yaml; robonet app up --yes --detach`, composeFileOf(app));
  }
  await until('all apps run', async () => {
    const list = await sh('a', 'robonet app list');
    expect(list.match(/^\S+ +healthy/gm), list).toHaveLength(SAVING_APPS.length);
    return true;
  });
}, 900_000);

describe.each(['other', 'card'])('with `volumes.disk` set to %s', (disk) => {
  beforeAll(async () => {
    for (const node of NODES) await sh('a', `robonet config set volumes.disk ${disk} --node ${node} --yes`);
  });

  test('a shutdown of all nodes loses nothing', async () => {
    await prepare(0);
    await Promise.all(NODES.map((node) => lan.host(node).shutDown()));
    await Promise.all(NODES.map((node) => lan.host(node).powerOn()));
    await expectSaved(() => lastNumber);
  }, 900_000);

  test('a power cut loses no more than on ext4', async () => {
    const old = await prepare();
    await lan.host('a').powerCut();
    await awaitFailovers().finally(() => lan.host('a').powerOn());
    await expectSaved(afterPowerCut(new Map(SAVERS.map(({ id }) => [id, lastNumber])), old));
  }, 900_000);

  test('a pulled cable loses no more than a power cut, although a local client goes on saving', async () => {
    const old = await prepare();
    await lan.host('a').unplug();
    for (let saves = 0; saves < 3; saves += 1) await request();
    await sleep(4_000);
    const confirmed = await printed('a', SAVERS, 'confirmed');
    const saysSo = () => sh('a', '{ robonet status || true; } | tr -s "\\n " " " | grep "are waiting"');
    await until('`status` says that saves are waiting', saysSo, 1_000)
      .then(awaitFailovers)
      .finally(() => lan.host('a').replug());
    await until('a knows of the failovers', async () =>
      [...(await volumesOn('a')).values()].some(({ holder }) => holder !== 'a'),
    );
    await expectSaved(afterPowerCut(confirmed, old));
  }, 900_000);
});
