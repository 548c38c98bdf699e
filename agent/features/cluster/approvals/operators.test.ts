import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import * as z from 'zod';
import { highRiskOptions } from '#agent/cli/options.ts';
import { features } from '#agent/features.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { Fault } from '#core/errors/fault.ts';
import { encodeFeatureArgs } from '#mesh/approvals/feature-args.ts';
import { socketOption } from '#agent/cli/connection.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import {
  approveHighRiskCommand,
  planHighRiskCommand,
} from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { approved } from './public/approval.ts';

const opened = [];
const valves = {
  name: 'valves',
  requires: ['approvals'],
  contract: async () => ({
    contract: {
      highRiskCommands: {
        'valves.open': { summary: 'Open a valve.', risk: 'policy', input: z.object({ valve: z.int().max(9) }) },
      },
    },
  }),
  service: async () => ({
    start: ({ settings }) => ({
      highRiskCommands: {
        'valves.open': ({ valve }) => {
          if (valve === 0) throw new Fault('RN-ACT-003', 'valve 0 is stuck');
          opened.push(`${settings.name} ${valve}`);
          return 'open';
        },
      },
    }),
  }),
};

let mesh, laptop, a, b;
const as = (user, agent, words, signal?) =>
  runRobonet(agent.client.path, words, signal, { HOME: join(mesh.folder, user) });
const lastCommand = async () => JSON.parse((await a.robonet(['audit', '--json'])).out).commands.at(-1);

async function openValve(valve, ...flags) {
  let text = '';
  const sink = {
    write: (part) => {
      text += part;
    },
  };
  const needed = { name: 'valves.open', input: { valve }, nodes: ['b', 'a'], step: `open valve ${valve}` };
  const run = (invocation, context) =>
    runLocalChange(
      {
        plan: () => planHighRiskCommand(needed, invocation, context),
        run: () => approveHighRiskCommand(needed, invocation, context),
      },
      invocation,
      context,
    );
  const program = {
    name: 'valves',
    version: '0',
    summary: '',
    examples: [],
    options: [socketOption, ...highRiskOptions],
    run,
  };
  const env = { HOME: join(mesh.folder, 'home') };
  const code = await runProgram(program, {
    argv: ['--socket', laptop.client.path, ...flags],
    env,
    stdout: sink,
    stderr: sink,
    signal: new AbortController().signal,
  });
  return { code, text };
}

beforeAll(async () => {
  mesh = await startAgents(['laptop', 'a', 'b'], { features: [...features, valves] });
  [laptop, a, b] = mesh.agents;
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
}, 120_000);
afterAll(() => mesh.stop());

test('the user who ran init confirms a command for three voters from one terminal', async () => {
  expect(statSync(join(mesh.folder, 'home/.config/robonet/operator.key')).mode & 0o777).toBe(0o600);
  expect((await laptop.robonet(['operator', 'list'])).out).toMatch(/\(you\) +admin +rnop1\./);
  expect((await laptop.robonet(['drill', '--dry-run'])).out).toMatch(
    /^would run a drill on .*\nNo further approval is needed\.\n$/,
  );
  expect((await as('guest', a, ['drill', '--dry-run'])).out).toContain(
    'An admin, or a person on another voter, must approve it.',
  );
  expect(await laptop.robonet(['drill'])).toMatchObject({ code: 0 });
});

test('a command that waits again for its request, as after a lost connection, does not fail on its own signature', async () => {
  const { client } = laptop;
  const { request } = await client.call('approvals.request', {
    name: 'valves.open',
    input: { valve: 9 },
    nodes: ['a'],
  });
  const context = {
    env: { HOME: join(mesh.folder, 'home') },
    output: { note() {} },
    signal: new AbortController().signal,
  };
  for (const wait of ['first', 'second']) expect(await approved(client, { request, value: wait }, context)).toBe(wait);
  expect(opened.splice(0)).toEqual(['a 9']);
});

test('an added operator is named in the audit; a revoked one waits, and Ctrl-C cancels', async () => {
  const { key } = JSON.parse((await as('guest', a, ['operator', 'key', '--json'])).out);
  expect(await laptop.robonet(['operator', 'add', 'guest', key.slice(0, -1)])).toMatchObject({ code: 64 });
  expect(await a.robonet(['operator', 'add', 'guest', key, '--json'])).toMatchObject({ code: 0 });
  expect((await a.robonet(['operator', 'add', 'guest', key, '--dry-run'])).err).toContain(
    'already belongs to the operator guest',
  );
  expect(await as('guest', a, ['drill'])).toMatchObject({ code: 0 });
  expect((await a.robonet(['audit'])).out).toMatch(/guest \(a\) +run a drill/);
  expect(await a.robonet(['operator', 'revoke', 'guest', '--json'])).toMatchObject({ code: 0 });
  const interrupt = new AbortController();
  const waiting = as('guest', a, ['drill'], interrupt.signal);
  await eventually(async () =>
    expect((await a.robonet(['status'])).out).toContain('is waiting for approval (1 of 2 voters)'),
  );
  interrupt.abort('SIGINT');
  expect(await waiting).toMatchObject({ code: 130 });
  await eventually(async () =>
    expect(await lastCommand()).toMatchObject({ phase: 'vetoed', cancelledBy: 'a', operators: [] }),
  );
});

test.each([
  [['approve'], 0],
  [['requests', 'cancel'], 77],
])("an admin answers another person's request with %s", async (words, code) => {
  const waiting = as('guest', a, ['drill']);
  const id = await eventually(() => a.node.status().approvals[0].id.slice(0, 8));
  expect(await a.robonet([...words, id, '--json'])).toMatchObject({ code: 0 });
  expect(await waiting).toMatchObject({ code });
});

test('a damaged key file is reported and kept', async () => {
  const { path } = JSON.parse((await as('other', a, ['operator', 'key', '--json'])).out);
  writeFileSync(path, 'garbage');
  expect(await as('other', a, ['operator', 'key'])).toMatchObject({
    code: 65,
    err: expect.stringContaining('not an Ed25519 key'),
  });
  expect(readFileSync(path, 'utf8')).toBe('garbage');
});

test("Q-32: a feature's operation is previewed, confirmed, signed and run on each node in order", async () => {
  expect(await openValve(3, '--dry-run')).toEqual({
    code: 0,
    text: 'would open valve 3\nNo further approval is needed.\n',
  });
  expect((await openValve(12, '--dry-run')).text).toContain('invalid valve: expected at most 9');
  expect((await openValve(3)).text).toContain('Add --yes.');
  expect(await openValve(0, '--yes')).toMatchObject({ code: 1, text: expect.stringContaining('valve 0 is stuck') });
  expect(opened).toEqual([]);
  expect(await openValve(3, '--yes')).toMatchObject({ code: 0 });
  expect(opened).toEqual(['b 3', 'a 3']);
  expect(await lastCommand()).toMatchObject({
    what: 'run valves.open {"valve":3} on b, a, which this node CANNOT EXPLAIN',
    risk: 'policy',
    operators: [expect.any(String)],
  });
});

test('Q-32: an operation approved under a lower risk class does not run', async () => {
  const args = encodeFeatureArgs({ name: 'valves.open', input: '{"valve":7}' });
  const { request } = await a.node.approvals.request({
    kind: 'order',
    operation: 'feature-none',
    args,
    targets: ['b'],
    reason: '',
  });
  expect(await a.platform('valves').approvals.settled(request)).toMatchObject({
    phase: 'stopped',
    outcomes: [{ why: expect.stringContaining('approved as none') }],
  });
  expect(opened).not.toContain('b 7');
});

test('leave refuses to take the quorum with it, and otherwise hands over the vote, even the last', async () => {
  await b.stop();
  await eventually(async () =>
    expect((await laptop.robonet(['leave', '--dry-run'])).err).toContain('read-only without it (offline: b)'),
  );
  expect(await laptop.robonet(['leave'])).toMatchObject({ code: 77 });
  await b.start();
  await eventually(() =>
    expect(mesh.agents.flatMap(({ node }) => node.status().nodes.filter(({ liveness }) => liveness !== 'up'))).toEqual(
      [],
    ),
  );
  expect(await laptop.robonet(['leave'])).toMatchObject({ code: 0 });
  expect(await a.robonet(['voters', 'remove', 'b'])).toMatchObject({ code: 0 });
  await eventually(() => expect(a.node.status().mesh).toMatchObject({ voters: 1, leader: 'a' }));
  expect(await a.robonet(['leave'])).toMatchObject({
    code: 0,
    err: expect.stringContaining('Handing the only vote to b'),
  });
  await eventually(() => expect(b.node.status().nodes).toMatchObject([{ name: 'b', leader: true }]));
  expect(await b.robonet(['invite'])).toMatchObject({ code: 0 });
}, 120_000);
