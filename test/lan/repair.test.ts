/** A lost quorum is repaired by the commands that `robonet status` names, with real processes and disks (C-53 to C-57). */
import { expect, test } from 'vitest';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { RepairPlan } from '#mesh/node/state/repair-views.ts';
import type { Host } from './lab/host/host.ts';
import { waitFor } from './lab/wait-for.ts';
import { robonetOk, robonetRefused, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

// Two machines have one voter for ever: no vote is given while the test runs.
const NAMES = ['one', 'two'] as const;

const lan = useLan(
  () => NAMES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    await found(lan.host('one'), { admission: 'token' });
    await adopt(lan.host('one'), [lan.host('two')]);
    for (const name of NAMES) await waitForMembers(lan.host(name), NAMES, lan.evidence);
  },
);

async function eventually<Value>(what: string, look: () => Promise<Value>): Promise<Value> {
  return (await waitFor(what, { withinMs: 60_000, evidence: lan.evidence }, look)).value;
}

async function advised(host: Host, command: string): Promise<void> {
  await eventually(`${host.name} names \`${command}\``, async () => {
    expect(JSON.stringify((await statusOf(host)).problems)).toContain(command);
    return true;
  });
}

test('the voter is lost: the other machine repairs the quorum, and the voter that is back follows on its owner’s word', async () => {
  const one = lan.host('one');
  const two = lan.host('two');
  const { id } = (await statusOf(two)).mesh!;
  expect((await robonetRefused(two, ['voters', 'repair'])).code).toBe('RN-MESH-053');

  await one.powerCut();
  await advised(two, 'robonet voters repair');
  const plan = await eventually('there is a plan', () => robonetOk(two, ['voters', 'repair', '--dry-run']));
  expect(plan).toMatchObject({ type: 'dry-run', would: ['make two the only voter'] });
  const { repair } = await robonetOk<RepairPlan>(two, ['voters', 'repair', '--reason', 'flood', '--confirm', plan.id]);
  await robonetOk(two, ['invite']);

  await one.powerOn();
  await one.check(['robonet', 'agent', 'start']);
  await advised(one, 'robonet voters follow two');
  expect((await statusOf(one)).mesh).toMatchObject({ leader: 'one' });
  // Both dial: the first link may give way to the second.
  await eventually('it follows', async () => {
    const follow = await robonetOk(one, ['voters', 'follow', 'two', '--dry-run']);
    return robonetOk(one, ['voters', 'follow', 'two', '--confirm', follow.id]);
  });

  for (const host of [one, two]) {
    expect((await statusOf(host)).mesh).toMatchObject({ id, leader: 'two', voters: 1 });
    const { commands } = await robonetOk<{ readonly commands: readonly CommandView[] }>(host, ['audit']);
    expect(commands.filter(({ operation }) => operation === 'quorum-repair')).toMatchObject([
      { id: repair, by: { name: 'two' }, reason: 'flood' },
    ]);
  }
});
