/** A mesh of release 0.6 skips 0.7. One node alone rolls back, and all nodes at once keep their data. */
import { copyFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { allowOlderDocuments, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { releasedProgram } from './stage/released.ts';

const NAMES = ['attic', 'shed', 'cabin'];
const LONG = { timeout: 400_000 };

const released = releasedProgram('robonet', '55b1502ae');
allowOlderDocuments();
const lan = useLan(
  () => NAMES.map((name) => ({ name, kind: 'booted', programs: { 'robonet-new': robonetProgram() } })),
  async () => {
    const [attic, ...others] = NAMES.map(lan.host);
    for (const host of [attic, ...others]) copyFileSync(released, host.path('/usr/local/bin/robonet'));
    await found(attic);
    await adopt(attic, others);
    await waitForMembers(attic, NAMES);
    await sh('attic', 'robonet kv put colour blue');
  },
);

const sh = async (name, script) => (await lan.host(name).check(['sh', '-ec', script], { timeoutMs: 300_000 })).trim();
const versionOf = async (name) => (await statusOf(lan.host(name))).agent.version;
const until = (what, check) => waitFor(what, { withinMs: 120_000, everyMs: 1_000 }, () => check().then(() => true));

test('the first node rolls back, and says what to do', LONG, async () => {
  expect(await sh('shed', '! robonet-new update --self 2>&1')).toContain('Update every node to release 0.7 first');
  expect(await versionOf('shed')).toBe('0.6.0');
  await until('the node reads the store', async () => expect(await sh('shed', 'robonet kv get colour')).toBe('blue'));
});

test('nodes whose agents are stopped are updated, and name one that returns with 0.6', LONG, async () => {
  for (const name of NAMES) await sh(name, 'robonet agent stop');
  await Promise.all(['attic', 'shed'].map((name) => sh(name, 'robonet-new update --self')));
  await sh('cabin', 'robonet agent start');
  await until('status names the node', async () =>
    expect(await sh('attic', 'robonet status || :')).toContain('cabin runs roboNet 0.6.0'),
  );
});

test('the node that has returned is updated directly', LONG, async () => {
  await until('it has links', () => waitForMembers(lan.host('cabin'), NAMES));
  await sh('cabin', 'robonet-new update --self');
  expect(await versionOf('cabin')).toBe(await versionOf('attic'));
  await until('the node reads the store', async () => expect(await sh('cabin', 'robonet kv get colour')).toBe('blue'));
});
