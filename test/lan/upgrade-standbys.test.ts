/** While a mesh runs two releases, no standby takes over from a copy that may lack synced writes. */
import { copyFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { allowOlderDocuments } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { RecordedApp, shellOn } from './stage/recorded-app.ts';
import { releasedProgram } from './stage/released.ts';

const NODES = ['a', 'b', 'c'];
const LONG = { timeout: 600_000 };
/** Over twice the time of a failover. */
const OFF_MS = 35_000;

const released = releasedProgram('robonet', '55b1502ae');
allowOlderDocuments();
const lan = useLan(() => [
  ...NODES.map((name) => ({ name, kind: 'full', programs: { 'robonet-new': robonetProgram() } })),
  { name: 'client', kind: 'full' },
]);
let app;

const sh = (script, host) => shellOn(lan.host(host), script);
const eventually = (script, host) =>
  waitFor(script, { withinMs: 120_000, everyMs: 2_000 }, () => sh(script, host).then(() => true));
const holderSeenBy = async (host) => JSON.parse(await sh('robonet volume show notes --json', host)).volumes[0].holder;

async function expectWaitFor(holder, witness) {
  await app.untilServing();
  await lan.host(holder).powerCut();
  await sleep(OFF_MS);
  expect(await holderSeenBy(witness)).toBe(holder);
  await lan.host(holder).powerOn();
  await waitForMembers(lan.host(holder), NODES);
  expect(await app.lost()).toEqual([]);
}

test('an updated holder keeps older standbys from taking over, and says why', LONG, async () => {
  const [first, ...others] = NODES.map(lan.host);
  for (const host of [first, ...others]) copyFileSync(released, host.path('/usr/local/bin/robonet'));
  await found(first);
  await adopt(first, others);
  await waitForMembers(first, NODES);
  for (const { name } of others) await sh(`robonet node verify ${name}; robonet voters add ${name}`, 'a');
  app = new RecordedApp(lan.host('client'), NODES.map(lan.host));
  await app.start(first);
  await eventually('robonet volume move notes --to a', 'a');

  await sh('robonet-new update --self', 'a');
  await eventually('robonet volume show notes | grep "robonet app restart notes"', 'a');
  await sh('robonet app restart notes', 'a');
  await eventually('robonet volume show notes | grep "is too old"', 'a');
  await expectWaitFor('a', 'b');
});

test('updated standbys do not take over from an older holder', LONG, async () => {
  await eventually('robonet volume move notes --to c', 'a');
  await sh('robonet-new update --self', 'b');
  await eventually('robonet volume show notes | grep -E "a \\([0-9] s old\\), b \\([0-9] s old\\)"', 'a');
  await expectWaitFor('c', 'a');
});
