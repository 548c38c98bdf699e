/**
 * MESH-08: of a mesh of two one dies: the survivor says why nothing can be decided, keeps its tasks, still reads, and refuses what takes approval;
 * with a laptop as witness the same costs nothing. Where the other one is only cut off, two never lead.
 */
import { expect, test } from 'vitest';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { nodesOf, robonetOk, robonetRefused, statusOf } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { apiOf, expectOneLeaderDuring } from '#test/lan/stage/leaders.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const lan = useLan(
  () => ['one', 'two', 'laptop'].map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    const one = lan.host('one');
    const two = lan.host('two');
    await found(one, { admission: 'token' });
    await adopt(one, [two]);
    await waitForMembers(one, ['one', 'two'], lan.evidence);
    await robonetOk(one, ['voters', 'add', 'two']);
    await votersAre(2);
  },
);

async function votersAre(count: number): Promise<void> {
  await waitFor(`${String(count)} voters`, { withinMs: 70_000, evidence: lan.evidence }, async () => {
    const views = await Promise.all(['one', 'two'].map(async (name) => (await statusOf(lan.host(name))).mesh));
    if (views.some((mesh) => mesh?.voters !== count || mesh.leader === null)) throw new Error(JSON.stringify(views));
    return true;
  });
}

test('MESH-08 of two voters the survivor says what is missing, reads on, and refuses', async () => {
  const one = lan.host('one');
  const two = lan.host('two');
  const here = ['robonet', 'run', '--on', 'one'];
  const task = (await one.check([...here, '--detach', '--', 'sleep', '240'])).trim();
  await waitFor(
    'it says what it can lose, and what would help',
    { withinMs: 20_000, evidence: lan.evidence },
    async () => {
      const { stdout, stderr } = await one.run(['robonet', 'voters']);
      expect(stdout + stderr).toMatch(/2 voters, and one more failure stops all changes.*even a laptop/s);
      expect((await one.run(['robonet', 'status'])).stdout).toContain(
        '2 voters, and one more failure stops all changes',
      );
      return true;
    },
  );
  await two.powerCut();
  await waitFor('it says why', { withinMs: 30_000, evidence: lan.evidence }, async () => {
    const { problems } = await statusOf(one);
    const found = problems.find(({ code }) => code === 'QUORUM_UNREACHABLE');
    if (found === undefined) throw new Error(JSON.stringify(problems));
    expect(found.text).toContain('1 of 2 voters can be reached, and a change needs 2');
    return true;
  });
  expect((await nodesOf(one)).map(({ name }) => name).toSorted()).toEqual(['one', 'two']);
  expect((await robonetRefused(one, ['invite'])).message).toContain('read-only: 1 of 2, need 2');
  expect((await robonetRefused(one, ['drill'])).message).toBe('this command needs 2 of 2 voters; 1 can be reached now');
  expect((await apiOf(one).call('task-read', { task, offset: 0, waitMs: 0 })).task).toMatchObject({
    state: 'running',
    attempt: 1,
  });
  expect(await one.check([...here, '--', 'sh', '-c', 'echo $((6 * 7))'])).toContain('42');
  await two.powerOn();
  await two.check(['robonet', 'agent', 'start']);
  await votersAre(2);
});

test('MESH-08 of two voters that lose each other neither leads', async () => {
  const pair = [lan.host('one'), lan.host('two')] as const;
  const part = async (): Promise<void> => {
    const cut = await lan.lab.cut(...pair);
    for (const host of pair)
      await waitFor(
        `${host.name} knows no leader`,
        { withinMs: 20_000, evidence: lan.evidence },
        async () => (await statusOf(host)).mesh?.leader === null,
      );
    for (const host of pair) expect((await robonetRefused(host, ['invite'])).code).toBe('RN-MESH-019');
    await cut.heal();
    await waitFor('they decide again', { withinMs: 40_000, evidence: lan.evidence }, async () =>
      robonetOk(pair[0], ['invite']),
    );
  };
  expect(await expectOneLeaderDuring(pair, part())).not.toEqual([]);
});

test('MESH-08 with a laptop as witness either may be lost, and the witness does not lead', async () => {
  const one = lan.host('one');
  const two = lan.host('two');
  const laptop = lan.host('laptop');
  await adopt(one, [laptop]);
  await waitForMembers(one, ['one', 'two', 'laptop'], lan.evidence);
  await robonetOk(one, ['voters', 'add', 'laptop', '--witness']);
  await votersAre(3);
  const { leader } = (await statusOf(two)).mesh!;
  const [dies, stays] = leader === 'one' ? [one, two] : [two, one];
  const decides = async (): Promise<unknown> =>
    waitFor('the other one decides', { withinMs: 20_000, evidence: lan.evidence }, async () =>
      robonetOk(stays, ['invite']),
    );
  // Its cable goes first: only one that lives can believe that it still leads.
  await expectOneLeaderDuring([one, two, laptop], dies.unplug().then(decides));
  await dies.powerCut();
  await decides();
  expect((await statusOf(laptop)).mesh).toMatchObject({ leader: stays.name, voters: 3 });
});
