/**
 * What no node orders alone, with the built programs. TASK-08: approvers on several nodes see who asks for what on which
 * targets; with enough approvals it runs in rolling order; on a veto nothing runs anywhere. MESH-09: a quorum for a class of
 * commands, approved itself, visible everywhere, refused with its range and with what is missing. SECU-10, the quorum's part:
 * one node's accusation changes nothing; a rightful eviction binds who was off during the vote. SECU-12: the signed path of
 * every command, also after the node that asked is destroyed; a log that was edited at one node is pointed out by the others.
 */
import { describe, expect, test } from 'vitest';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import type { Host } from './lab/host/host.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import {
  type Answer,
  type ErrorDocument,
  eventsOf,
  nodesOf,
  robonet,
  robonetOk,
  robonetRefused,
  statusOf,
} from './stage/documents.ts';
import { recordsOf, writeRecords } from './stage/journals.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const VOTERS = ['one', 'two', 'three', 'four', 'five'] as const;
const NAMES = [...VOTERS, 'guest'] as const;
const LEDGER = '/var/lib/robonet/ledger.journal';

const lan = useLan(
  () => NAMES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    const [one, ...others] = NAMES.map((name) => lan.host(name));
    await found(one!, { admission: 'token' });
    await adopt(one!, others);
    await waitForMembers(one!, NAMES, lan.evidence);
    for (const name of VOTERS.slice(1)) await robonetOk(one!, ['voters', 'add', name]);
    await waitFor('everybody sees five voters', { withinMs: 70_000, evidence: lan.evidence }, async () => {
      const votes = await Promise.all(NAMES.map(async (name) => (await statusOf(lan.host(name))).mesh?.voters));
      if (votes.some((count) => count !== VOTERS.length)) throw new Error(votes.join(' '));
      return true;
    });
  },
);

/** Ask at one node without an operator key, and wait until another one sees it waiting. */
async function ask(
  at: Host,
  seenBy: Host,
  words: readonly string[],
): Promise<{ readonly command: CommandView; readonly ended: Promise<Answer<{ readonly error?: ErrorDocument }>> }> {
  const ended = robonet<{ readonly error?: ErrorDocument }>(at, words, {
    env: { ROBONET_OPERATOR_KEY: '/nonexistent' },
  });
  const { value: command } = await waitFor(
    `${seenBy.name} sees what is asked`,
    { withinMs: 10_000, evidence: lan.evidence },
    async () => {
      const { approvals } = await robonetOk<{ readonly approvals: readonly CommandView[] }>(seenBy, ['requests']);
      const found = approvals.find(({ phase, asksHere }) => phase === 'open' && asksHere !== null);
      if (found === undefined) throw new Error(JSON.stringify(approvals));
      return found;
    },
  );
  return { command, ended };
}

async function turnsOf(host: Host, { id }: CommandView): Promise<readonly number[]> {
  return (await eventsOf(host)).flatMap(({ code, at, data }) =>
    code === 'COMMAND_TURN' && data['request'] === id ? [at] : [],
  );
}

/** The first drill as a host's audit verifies it: who asked, who approved, what each target did. */
async function expectDrillOnRecord(host: Host): Promise<void> {
  await waitFor(
    `${host.name} verifies the record of the drill`,
    { withinMs: 20_000, evidence: lan.evidence },
    async () => {
      const { commands } = await robonetOk<{ readonly commands: readonly CommandView[] }>(host, ['audit']);
      const drill = commands.find(({ reason }) => reason === 'first try');
      expect(drill).toMatchObject({
        by: { name: 'one' },
        phase: 'done',
        outcomes: VOTERS.map((name) => ({ name, result: 'done' })),
      });
      expect(drill?.decisions.filter(({ approves }) => approves).length).toBeGreaterThanOrEqual(4);
      return true;
    },
  );
}

describe('a command that takes approval', () => {
  test('TASK-08 is seen by its approvers, and runs in rolling order once enough have approved', async () => {
    const one = lan.host('one');
    const two = lan.host('two');
    const { command, ended } = await ask(one, two, ['drill', ...VOTERS, '--reason', 'first try']);
    expect(command).toMatchObject({
      by: { name: 'one' },
      reason: 'first try',
      needed: 4,
      given: 1,
      voters: 5,
      members: 6,
    });
    expect(command.targets.map(({ name }) => name)).toEqual(VOTERS);
    for (const name of VOTERS) expect(await turnsOf(lan.host(name), command)).toEqual([]);
    const approvedAt = performance.now();
    await robonetOk(two, ['approve', command.id.slice(0, 8)]);
    const { result } = await ended;
    expect(result.code, result.stderr).toBe(0);
    record({
      useCase: 'TASK-08',
      what: 'from the approval to the end of five turns',
      measuredMs: Math.round(performance.now() - approvedAt),
      promisedMs: 10_000,
    });
    const turns = await Promise.all(VOTERS.map((name) => turnsOf(lan.host(name), command)));
    expect(turns.map((at) => at.length)).toEqual([1, 1, 1, 1, 1]);
    expect(turns.flat()).toEqual(turns.flat().toSorted((a, b) => a - b));
    expect(await turnsOf(lan.host('guest'), command)).toEqual([]);
    for (const name of NAMES) await expectDrillOnRecord(lan.host(name));
  });

  test('TASK-08 runs nowhere after one veto', async () => {
    const { command, ended } = await ask(lan.host('four'), lan.host('three'), ['drill']);
    await robonetOk(lan.host('three'), ['deny', command.id.slice(0, 8), '--reason', 'not now']);
    const { document, result } = await ended;
    expect([result.code, document.error?.code]).toEqual([77, 'RN-MESH-072']);
    expect(document.error?.message).toContain('denied by three (not now): nothing ran');
    for (const name of NAMES) expect(await turnsOf(lan.host(name), command)).toEqual([]);
    expect((await robonetRefused(lan.host('two'), ['approve', command.id.slice(0, 8)])).code).toBe('RN-MESH-074');
  });
});

describe('the quorum of a class', () => {
  test('MESH-09 is set with approval, seen on every node, and refused outside its range', async () => {
    for (const count of ['2', '6']) {
      const error = await robonetRefused(lan.host('two'), ['policy', 'quorum', 'membership', count]);
      expect(error.message).toContain(`a quorum of ${count} is out of range: with 5 voters it can be 3 to 5`);
    }
    await robonetOk(lan.host('one'), ['policy', 'quorum', 'membership', '4']);
    for (const name of NAMES)
      await waitFor(`${name} knows`, { withinMs: 5_000, evidence: lan.evidence }, async () => {
        const { commands } = await robonetOk<PolicyView>(lan.host(name), ['policy']);
        const remove = commands.find((one) => one.name === 'member-remove');
        if (remove?.set !== true || remove.needed !== 4) throw new Error(JSON.stringify(remove));
        return true;
      });
    // As many have approved the change as it asks of others.
    const { commands } = await robonetOk<{ readonly commands: readonly CommandView[] }>(lan.host('guest'), ['audit']);
    const change = commands.findLast(({ what }) => what.startsWith('change how many approvals'));
    expect(
      new Set(change?.decisions.flatMap(({ approves, name }) => (approves ? [name] : []))).size,
      change?.what,
    ).toBeGreaterThanOrEqual(4);
  });
});

describe('evictions', () => {
  let barred: CommandView;

  test('SECU-10 one node cannot evict another, and an eviction binds a node that was off; MESH-09 a missing quorum is named', async () => {
    const [one, two, five] = ['one', 'two', 'five'].map((name) => lan.host(name));
    const slander = await ask(five!, one!, ['node', 'bar', 'guest', '--reason', 'slander']);
    expect(slander.command).toMatchObject({ phase: 'open', needed: 4 });
    await robonetOk(one!, ['deny', slander.command.id.slice(0, 8)]);
    expect((await slander.ended).document.error?.code).toBe('RN-MESH-072');
    for (const name of NAMES) expect((await nodesOf(lan.host(name))).map((node) => node.name)).toContain('guest');
    await five!.check(['robonet', 'agent', 'stop']);
    const { command, ended } = await ask(one!, two!, ['node', 'bar', 'guest', '--reason', 'stolen']);
    await robonetOk(two!, ['approve', command.id.slice(0, 8)]);
    expect((await ended).result.code).toBe(0);
    barred = command;
    // Two of five are off: what takes four is refused at once, and says what is missing.
    await lan.host('four').check(['robonet', 'agent', 'stop']);
    const refused = await waitFor('it is refused', { withinMs: 20_000, evidence: lan.evidence }, () =>
      robonetRefused(one!, ['node', 'unbar', 'guest']),
    );
    expect(refused.value).toMatchObject({ code: 'RN-MESH-071', exit: 75 });
    expect(refused.value.message).toContain('this command needs 4 of 5 voters; 3 can be reached now');
  });

  test('SECU-12 an edited log and a deleted one are pointed out by the others, and the record outlives the node that acted', async () => {
    const [one, two, four, five] = ['one', 'two', 'four', 'five'].map((name) => lan.host(name));
    const records = await recordsOf(four!, LEDGER);
    // A signed entry, not one of the short records of term and vote.
    const at = records.findIndex((bytes, index) => index >= records.length / 2 && bytes.length > 150);
    await writeRecords(four!, LEDGER, records.with(at, records[at]!.with(40, records[at]![40]! ^ 1)));
    await five!.check(['rm', LEDGER]);
    await Promise.all([four!, five!].map((host) => host.check(['robonet', 'agent', 'start'])));
    await waitFor(
      'the others say that four and five lost a part of their logs',
      { withinMs: 30_000, evidence: lan.evidence },
      async () => {
        const told = (await Promise.all([one!, two!].map((host) => eventsOf(host))))
          .flat()
          .filter(({ code }) => code === 'LEDGER_CUT');
        if (!['four ', 'five '].every((name) => told.some(({ text }) => text.startsWith(name))))
          throw new Error(JSON.stringify(told));
        return true;
      },
    );
    const recorded = async (): Promise<CommandView> => {
      const { commands } = await robonetOk<{ readonly commands: readonly CommandView[] }>(five!, [
        'audit',
        '--export',
        '/tmp/log.json',
      ]);
      const found = commands.find(({ id }) => id === barred.id);
      if (found?.phase !== 'done') throw new Error(JSON.stringify(commands.map(({ what, phase }) => [what, phase])));
      return found;
    };
    await waitFor(
      'five has the record of what was decided without it',
      { withinMs: 30_000, evidence: lan.evidence },
      recorded,
    );
    await one!.powerCut();
    const audit = await recorded();
    await expectDrillOnRecord(five!);
    // Off during the vote, and bound by it (SECU-10).
    expect((await nodesOf(five!)).map(({ name }) => name)).not.toContain('guest');
    expect(audit).toMatchObject({ by: { name: 'one' }, what: 'ban members permanently: guest (stolen)' });
    expect(audit.decisions.filter(({ approves }) => approves).map(({ name }) => name)).toEqual(
      expect.arrayContaining(['one', 'two']),
    );
    // The same without any agent.
    await five!.check(['robonet', 'agent', 'stop']);
    const offline = await robonetOk<{ readonly commands: readonly CommandView[] }>(five!, [
      'audit',
      barred.id.slice(0, 8),
      '--verify',
      '/tmp/log.json',
    ]);
    expect(offline.commands).toEqual([audit]);
  });
});
