import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { StagingArea } from '#agent/features/work/files/staging-area.ts';
import { Transfers } from '#agent/features/work/files/transfers.ts';
import { powerThrough } from '#agent/platform/system/power.ts';
import { textOf } from '#core/bytes/bytes.ts';
import { writeWords } from '#mesh/approvals/word-args.ts';
import { OPERATIONS } from '#mesh/approvals/catalogue.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { NO_STREAMS } from '#test/kit/streams.ts';
import { Actions } from './actions.ts';
import type { Machine, ProcessResult } from './machine.ts';
import { quorumFault } from './power.ts';
import { packageRollout } from './public/rollouts.ts';
import { ACTIONS } from './public/registry.ts';

const folder = mkdtempSync(join(tmpdir(), 'actions-'));
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

const voter = (name: string, liveness = 'up', self = false) => ({ name, voter: true, liveness, self });
const statusOf = (...nodes: readonly object[]) =>
  ({
    mesh: { quorum: Math.floor(nodes.length / 2) + 1 },
    nodes,
    approvals: [],
    self: { aid: 'rn1a' },
  }) as unknown as StatusView;
const alone = statusOf(voter('attic', 'up', true));

/** A machine that answers by the program that is run. */
function machineOf(answers: (command: readonly string[]) => ProcessResult): {
  readonly actions: Actions;
  readonly ran: string[];
} {
  const ran: string[] = [];
  const machine: Machine = {
    hasSystemd: true,
    run: async (command) => (ran.push(command.join(' ')), answers(command)),
  };
  const run = (command) => machine.run(command).then(({ code, text }) => ({ code, stderr: text }));
  return {
    actions: new Actions({
      mesh: { status: () => alone, record: () => undefined },
      stateDirectory: folder,
      ports: { use: () => ({ ...powerThrough(run, true), bootId: () => 'boot-1' }) },
      staging: new StagingArea(folder),
      transfers: new Transfers(
        { status: () => alone, request: () => Promise.reject(new Error('nobody is there')) },
        NO_STREAMS,
        new StagingArea(folder),
      ),
      folders: {},
      machine,
    }),
    ran,
  };
}
const act = async (actions: Actions, operation: string, words: readonly string[] = [], isAfter = false) =>
  textOf(await actions.act(operation, writeWords(words), isAfter, 'rn1a'));

describe('the registry', () => {
  it('takes every class of risk from what the mesh approves', () => {
    // A copy replaces nothing, and goes only where the owner of the machine has said.
    for (const { operation } of ACTIONS)
      expect(OPERATIONS.find(({ name }) => name === operation)).toMatchObject({
        risk: operation === 'folder-copy' ? 'none' : 'service',
        runs: 'in-turn',
      });
  });

  it('lets a signed update of packages order nothing else', () => {
    const signed = { nodes: [{ aid: 'a' }], packages: ['curl'] };
    const permits = (change) =>
      packageRollout.permits(signed, {
        method: 'act',
        input: { action: 'update-packages', words: ['curl'], on: ['a'], ...change },
      });
    expect(permits({})).toBe(true);
    expect([{ action: 'restart-service' }, { words: [] }, { on: [] }, { on: ['a', 'b'] }].filter(permits)).toEqual([]);
  });

  it('lets no word be an option, a path or a shell', async () => {
    const { actions, ran } = machineOf(() => ({ code: 0, text: '' }));
    for (const word of ['--now', '/etc/x', 'a b', 'a;reboot', '$(id)', '', 'ä'])
      await expect(act(actions, 'service-restart', [word])).rejects.toThrow(/is not/);
    await expect(act(actions, 'service-restart')).rejects.toThrow('takes <service>');
    await expect(act(actions, 'service-restart', ['nginx', 'ssh'])).rejects.toThrow(
      'takes one <service>, not 2 arguments',
    );
    await expect(act(actions, 'reboot', ['now'])).rejects.toThrow('takes no arguments');
    await expect(act(actions, 'wipe')).rejects.toThrow('this agent does not support wipe');
    expect(ran).toEqual([]);
  });
});

describe('Q-25: a voter goes only while enough others are there', () => {
  it.each([
    [[voter('a', 'up', true), voter('b'), voter('c')], undefined],
    [
      [voter('a', 'up', true), voter('b'), voter('c', 'down')],
      'without this node only 1 of 3 voters would be online, and quorum needs 2',
    ],
    [[voter('a', 'up', true), voter('b', 'stopped'), voter('c'), voter('d'), voter('e')], undefined],
    [[voter('a', 'up', true), voter('b', 'down')], undefined],
    [[{ ...voter('a', 'up', true), voter: false }, voter('b'), voter('c', 'down'), voter('d', 'down')], undefined],
  ])('%#', (nodes, why) => {
    expect(quorumFault(statusOf(...nodes))).toBe(why);
  });
});

describe('Q-24: a reboot', () => {
  it('is done when the machine is back with a new boot, and not when only the agent is', async () => {
    writeFileSync(join(folder, 'reboot'), 'boot-0');
    expect(await act(machineOf(() => ({ code: 0, text: '' })).actions, 'reboot', [], true)).toBe('rebooted');
    writeFileSync(join(folder, 'reboot'), 'boot-1');
    await expect(act(machineOf(() => ({ code: 0, text: '' })).actions, 'reboot', [], true)).rejects.toThrow(
      'the machine did not',
    );
    await expect(act(machineOf(() => ({ code: 0, text: '' })).actions, 'reboot', [], true)).rejects.toThrow(
      'before it could request the reboot',
    );
  });

  it('that the machine refuses has failed, with its words', async () => {
    const { actions, ran } = machineOf(() => ({ code: 1, text: 'Failed to reboot:\nAccess denied' }));
    await expect(act(actions, 'reboot')).rejects.toThrow('Access denied');
    expect(ran).toEqual(['systemctl reboot', expect.stringMatching(/ reboot.target$/)]);
    expect(existsSync(join(folder, 'reboot'))).toBe(false);
  });
});

it.each(['reboot', 'poweroff'] as const)('a %s that logind refuses for an inhibitor goes ahead', async (action) => {
  const ran: string[] = [];
  const run = async (command) => {
    ran.push(command.at(-1));
    return command.includes('start') ? { code: 0, stderr: '' } : { code: 1, stderr: 'Access denied' };
  };
  await powerThrough(run, true).request(action);
  expect(ran).toEqual([action, `${action}.target`]);
});

it('Q-24: a reboot that ends the command which ordered it has not failed', async () => {
  const { actions } = machineOf(() => ({ code: null, text: 'Command failed: systemctl reboot' }));
  const ended = act(actions, 'reboot').then(
    () => 'done',
    () => 'failed',
  );
  expect(
    await Promise.race([ended, new Promise((resolve) => setTimeout(() => resolve('the machine goes down'), 100))]),
  ).toBe('the machine goes down');
  expect(existsSync(join(folder, 'reboot'))).toBe(true);
});

describe('Q-24: restarting a service', () => {
  const state = (load: string, active: string, result = 'success', restarts = 0): ProcessResult => ({
    code: 0,
    text: `LoadState=${load}\nActiveState=${active}\nSubState=running\nResult=${result}\nNRestarts=${String(restarts)}`,
  });

  it('is for what runs: others are not started by it, and the agent not at all', async () => {
    const { actions, ran } = machineOf(([, , , , unit]) =>
      unit === 'nginx.service'
        ? state('loaded', 'active')
        : unit === 'none.service'
          ? state('not-found', 'inactive')
          : state('loaded', 'inactive'),
    );
    expect(await actions.look('restart-service', ['nginx'])).toEqual({
      can: true,
      text: 'nginx.service is active (running)',
    });
    expect(await actions.look('restart-service', ['none'])).toEqual({
      can: false,
      text: 'none.service is not installed',
    });
    expect(await actions.look('restart-service', ['systemd-poweroff'])).toMatchObject({ can: false });
    expect(await actions.look('restart-service', ['robonet.service'])).toMatchObject({ can: false });
    await expect(act(actions, 'service-restart', ['systemd-poweroff'])).rejects.toThrow('is not running');
    expect(ran.filter((words) => words.startsWith('systemctl restart'))).toEqual([]);
  });

  it('is not done where it begins and ends again', async () => {
    let looks = 0;
    const { actions } = machineOf(([, verb]) => {
      if (verb === 'restart') return { code: 0, text: '' };
      looks += 1;
      return state('loaded', looks > 2 ? 'activating' : 'active', 'exit-code');
    });
    await expect(act(actions, 'service-restart', ['nginx'])).rejects.toThrow(
      'nginx.service started and then stopped: running, exit-code',
    );
  });
});
