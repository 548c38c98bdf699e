import { afterEach, describe, expect, it } from 'vitest';
import type { Outcome } from '#agent/features/work/queries/public/outcome.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { commandOf } from '#test/kit/commands.ts';
import { type FakeAgent, type Printed, startFakeAgent } from '#test/kit/fake-agent.ts';
import type { ActAnswer, ActRequest } from './public/request.ts';

const NAMES = ['attic', 'cellar', 'shed'];
const HEAT = [45, 83.2, 71];
const targets = NAMES.map((name) => ({ aid: `rn1${name}`, name }));
const plan = (request: ActRequest): ActAnswer => ({
  action: request.action,
  what: 'reboot the machines',
  risk: 'service',
  targets: targets
    .filter(({ aid }) => request.on.length === 0 || request.on.includes(aid))
    .map((one) => ({ ...one, voter: one.name === 'attic', text: 'up for 3 d' })),
  left: request.needs === '' ? [] : [{ name: 'garage', why: 'offline' }],
  needed: 2,
  voters: 3,
  person: false,
  request: request.dryRun ? null : commandOf().id,
});
const done = commandOf({
  phase: 'done',
  outcomes: targets.map((one) => ({ ...one, result: 'done', why: 'rebooted' })),
});

let agent: FakeAgent;
afterEach(() => agent.stop());

/** What becomes of what is asked for. */
let outcome = done;
afterEach(() => {
  outcome = done;
});

async function robonet(...words: readonly string[]): Promise<Printed> {
  const nodes = targets.map((one) => ({
    ...one,
    self: one.name === 'attic',
    liveness: one.name === 'shed' ? 'up' : 'down',
    fingerprint: one.name,
    conditions: [],
    capabilities: { cpu: {}, storage: {}, skills: ['camera'] },
  }));
  agent = await startFakeAgent({
    status: () => ({ nodes, self: nodes[0] }) as unknown as StatusAnswer, // as much as is looked at
    act: plan,
    'status.difference': () => ({ consequences: [], dependants: [], adopted: [] }),
    request: () => outcome,
    ask: () =>
      targets.map((one, at): Outcome => ({ kind: 'answered', ...one, left: 0, rows: [{ temperature: HEAT[at]! }] })),
  });
  return agent.robonet(words);
}
const asked = (): readonly unknown[] =>
  agent.calls.flatMap(([method, request]) => (method === 'act' && !(request as ActRequest).dryRun ? [request] : []));

describe('a verb that changes machines', () => {
  it('wants to be told which, and shows what it would mean on each', async () => {
    expect(await robonet('reboot')).toMatchObject({
      code: 64,
      err: expect.stringContaining('--on NODE, --needs LIST or --all'),
    });
    const dry = await agent.robonet(['reboot', '--needs', 'camera', '--dry-run']);
    expect(dry.out).toBe(
      [
        'would reboot attic, cellar, shed',
        ...NAMES.map((name) => `would run on ${name}: up for 3 d`),
        'Skipped garage: offline.',
        'No further approval is needed.',
        '',
      ].join('\n'),
    );
    expect(asked()).toEqual([]);
  });

  it('asks the mesh for exactly what was shown, and tells what each machine said (Q-26)', async () => {
    const { code, out, err } = await robonet('reboot', '--all', '--reason', 'new kernel');
    expect([code, out]).toEqual([0, 'attic: rebooted\ncellar: rebooted\nshed: rebooted\n']);
    expect(err).toMatch(/run on attic: up for 3 d/);
    expect(asked()).toEqual([
      {
        action: 'reboot',
        words: [],
        needs: '',
        on: targets.map(({ aid }) => aid),
        reason: 'new kernel',
        dryRun: false,
      },
    ]);
  });

  it('exits with 1 if a node fails, and with 77 if the request is vetoed', async () => {
    const [attic, cellar] = targets;
    outcome = commandOf({
      phase: 'stopped',
      targets,
      outcomes: [
        { ...attic!, result: 'done', why: '' },
        { ...cellar!, result: 'failed', why: 'no space left' },
      ],
    });
    const { code, err } = await robonet('restart-service', 'nginx', '--all');
    expect([code, err]).toEqual([1, expect.stringContaining('cellar failed: no space left; done on attic')]);
    outcome = commandOf({ phase: 'vetoed' });
    expect((await agent.robonet(['restart-service', 'nginx', '--all'])).code).toBe(77);
  });

  it('names what has not come back', async () => {
    await robonet('reboot', '--all', '--dry-run');
    const { approved } = await import('#agent/features/cluster/approvals/public/approval.ts');
    const { createClient } = await import('#agent/api/client.ts');
    await agent.stop();
    agent = await startFakeAgent({
      request: () =>
        commandOf({ phase: 'certified', outcomes: [{ aid: 'rn1aaaa', name: 'attic', result: 'done', why: '' }] }),
    });
    const context = {
      output: { note: () => undefined },
      env: { HOME: agent.folder },
      signal: new AbortController().signal,
    } as never;
    await expect(
      approved(createClient(`${agent.folder}/agent.sock`), { request: 'x', value: null }, context, 300),
    ).rejects.toThrow(/^gave up after .* waiting for cellar to finish/);
  });
});

describe('a sentence that orders something', () => {
  it('chooses by what nodes answer, and does nothing before it is confirmed', async () => {
    const { code, out, err } = await robonet('do', 'reboot the 2 hottest nodes');
    expect([code, out, asked()]).toEqual([77, '', []]);
    expect(err).toMatch(/1 +cellar +up for 3 d\n2 +shed +up/);
    const [, id = ''] = /add --confirm ([0-9a-f]{16})/.exec(err) ?? [];
    expect((await agent.robonet(['do', 'reboot the 2 hottest nodes', '--confirm', '0'.repeat(16)])).code).toBe(77);
    expect(asked()).toEqual([]);
    expect((await agent.robonet(['do', 'reboot the 2 hottest nodes', '--confirm', id, '--json'])).code).toBe(0);
    expect(asked()).toMatchObject([
      { action: 'reboot', on: ['rn1cellar', 'rn1shed'], reason: 'reboot the 2 hottest nodes' },
    ]);
  });

  it('lists the target nodes with --dry-run, and asks for no confirmation', async () => {
    const { code, out } = await robonet('do', '--dry-run', 'reboot the 2 hottest nodes');
    expect([code, out, asked()]).toEqual([
      0,
      'Would reboot cellar, shed. No further approval is needed.\n  cellar: up for 3 d\n  shed: up for 3 d\n',
      [],
    ]);
  });

  it('does nothing where no node is as it says', async () => {
    expect(await robonet('do', 'reboot attic if it is hotter than 90 degrees')).toMatchObject({
      code: 0,
      out: expect.stringMatching(/above 90 °C.*, so nothing was done\.\n$/),
    });
    expect(agent.calls.map(([method]) => method)).toEqual(['status', 'ask']);
  });
});
