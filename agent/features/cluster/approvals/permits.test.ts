import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import * as z from 'zod';
import { createClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { programWith } from '#agent/cli/program-spec.ts';
import { features } from '#agent/features.ts';
import { PERMIT_LIMITS } from '#agent/platform/permits/permit.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { askingForPermits } from '#agent/features/cluster/changes/public/asking.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

/** What the valves on a have done. */
const done = [];
const input = z.object({ valve: z.int(), dryRun: z.boolean().optional() });
const change = { summary: '', role: 'admin', risk: 'write', safeguard: 'transient', input, output: z.null() };
const touches = { admin: 'move valves' };
const contract = {
  api: {
    'valves.open': { ...change, touches, timeline: 'open the valve {valve}' },
    'valves.close': { ...change, touches, timeline: 'close the valve {valve}' },
    'valves.oil': { ...change, touches: 'unprotected', timeline: 'oil a valve' },
    'valves.weld': { ...change, touches: { admin: 'weld valves', excludesPermits: true }, timeline: 'weld a valve' },
  },
  rpc: {
    'valves.move': { summary: '', access: 'work', touches, input: z.string(), output: z.null() },
    'valves.cut': { summary: '', access: 'work', touches: { admin: 'cut valves' }, input, output: z.null() },
  },
};
function record(what) {
  done.push(what);
  return null;
}
function start({ as }) {
  const move =
    (verb) =>
    ({ valve, dryRun }, { principal }) =>
      dryRun ? null : as(principal).rpc.call('a', 'valves.move', `${verb} ${valve}`);
  return {
    api: { 'valves.open': move('open'), 'valves.close': move('close'), 'valves.oil': () => record('oil') },
    rpc: { 'valves.move': record, 'valves.cut': () => record('cut') },
  };
}
const valves = { name: 'valves', requires: [], contract: async () => ({ contract }), service: async () => ({ start }) };

let mesh, a, b, c;

beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'c'], { features: [...features, valves] });
  [a, b, c] = mesh.agents;
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
});
beforeEach(() => void done.splice(0));
afterEach(() => vi.restoreAllMocks());
afterAll(() => mesh.stop());

const openRequests = () => a.node.status().approvals.filter(({ phase }) => phase === 'open');
const nextRequest = () => eventually(() => openRequests()[0].id);
const holding = (agent, ticket) => createClient(agent.client.path, undefined, async () => `permit:${ticket}`);
const ticketOf = (call) => call.then(expect.unreachable, (error) => error.lacking?.ticket);

/** Runs a command on b, without a key, that makes these calls for the valve 1. */
async function runOnB(methods, ...flags) {
  const run = async (invocation) => {
    const input = { valve: 1, dryRun: invocation.flag('dryRun') };
    for (const method of methods) await clientFor(invocation).call(method, input);
  };
  const commands = [{ name: 'valve', summary: '', options: [dryRunOption], run }];
  const printed = [];
  const stderr = { write: (text) => printed.push(text) };
  const io = { argv: ['--socket', b.client.path, 'valve', ...flags], env: {}, stdout: stderr, stderr };
  const program = programWith(askingForPermits([{ topic: 'Members', commands }]));
  return { code: await runProgram(program, { ...io, signal: new AbortController().signal }), err: printed.join('') };
}

/** Returns the ticket of an approved permit with which b opens the valve 1. */
async function permitToOpen() {
  const ticket = await ticketOf(b.client.call('valves.open', { valve: 1, dryRun: true }));
  const { request } = await b.client.call('approvals.request-permit', { ticket });
  await nextRequest();
  await a.robonet(['approve', request, '--yes']);
  await eventually(() => expect(b.node.highRiskRequest(request).phase).toBe('done'));
  return ticket;
}

const newestPermit = () =>
  b
    .platform('approvals')
    .store.local.list('approved/permits/')
    .entries.toSorted((x, y) => y.revision - x.revision)[0];

test('a command without a key says what it asks for, waits, and runs once when that is approved', async () => {
  const running = runOnB(['valves.open']);
  const request = await nextRequest();
  const { out } = await a.robonet(['requests']);
  expect(out).toMatch(/b wants to move valves\.\n.*for one command on b, for at most 60 min\n.*"open the valve 1"/);
  expect(done).toEqual([]);
  await a.robonet(['approve', request, '--yes']);
  expect(await running).toMatchObject({ code: 0, err: expect.stringContaining('you need an approval to move valves') });
  expect(done).toEqual(['open 1']);
  await expect(b.client.call('valves.open', { valve: 1 })).rejects.toThrow('only an admin');
});

test('the audit calls a permit that no command has used allowed, and not done', async () => {
  await permitToOpen();
  expect(done).toEqual([]);
  const { out } = await b.robonet(['audit']);
  expect(out.trimEnd().split('\n').at(-1)).toMatch(/run one command without an admin's key.* allowed$/);
});

test('a denial and its reason reach a built-in command, which changes nothing', async () => {
  const running = runRobonet(b.client.path, ['node', 'holds', 'override', 'c', '--yes']);
  const request = await nextRequest();
  expect((await a.robonet(['requests'])).out).toContain('b wants to override the holds of c.');
  await a.robonet(['deny', request, '--reason', 'it is driving', '--yes']);
  const { code, err } = await running;
  expect(code).not.toBe(0);
  expect(err).toMatch(/denied by \w+ \(it is driving\): nothing ran/);
});

test("the approver's first sentence names every action that a permit allows", async () => {
  const ticket = await ticketOf(b.client.call('valves.open', { valve: 1 }));
  const { request } = await b.client.call('approvals.request-permit', { ticket, further: [{ action: 'cut valves' }] });
  await nextRequest();
  expect((await a.robonet(['requests'])).out).toContain('b wants to move valves, and to cut valves.');
  await b.client.call('approvals.cancel', { request });
  await eventually(() => expect(openRequests()).toEqual([]));
});

test('a ticket gives nothing before its approval, and requests only one', async () => {
  const ticket = await ticketOf(b.client.call('valves.open', { valve: 1 }));
  const { request } = await b.client.call('approvals.request-permit', { ticket });
  await expect(holding(b, ticket).call('valves.open', { valve: 1 })).rejects.toThrow('only an admin');
  await expect(b.client.call('approvals.request-permit', { ticket })).rejects.toThrow('has been used');
  await nextRequest();
  await b.client.call('approvals.cancel', { request });
  await eventually(() => expect(openRequests()).toEqual([]));
});

test('a permit covers only its method and input, on its node, for the holder of its ticket', async () => {
  const ticket = await permitToOpen();
  const refused = [
    [holding(b, ticket), 'valves.open', 2],
    [holding(b, ticket), 'valves.close', 1],
    [holding(c, ticket), 'valves.open', 1],
    [holding(b, newestPermit().key.split('/').at(-1)), 'valves.open', 1],
  ];
  for (const [client, method, valve] of refused)
    await expect(client.call(method, { valve })).rejects.toThrow('only an admin');
  await holding(b, ticket).call('valves.open', { valve: 1 });
  expect(done).toEqual(['open 1']);
});

test('another node accepts a permit only from its node, and only for its rights', async () => {
  await permitToOpen();
  const permits = [newestPermit().key.split('/').at(-1)];
  const rpcOf = (agent) => {
    const { as, authority } = agent.platform('valves');
    return as({ ...authority.ofClient(), permits }).rpc;
  };
  await expect(rpcOf(c).call('a', 'valves.move', 'by c')).rejects.toThrow('only an admin');
  await expect(rpcOf(b).call('a', 'valves.cut', { valve: 1 })).rejects.toThrow('only an admin');
  await rpcOf(b).call('a', 'valves.move', 'by b');
  expect(done).toEqual(['by b']);
});

test('a permit expires, and one that would last longer is shown as unexplained', async () => {
  const { validityMs } = PERMIT_LIMITS;
  PERMIT_LIMITS.validityMs = 5_000;
  const ticket = await permitToOpen();
  PERMIT_LIMITS.validityMs = validityMs;
  await eventually(() => expect(holding(b, ticket).call('valves.open', { valve: 1 })).rejects.toThrow('only an admin'));

  const value = { node: b.node.status().self.aid, rights: [{ action: 'move valves' }], call: null };
  const writes = [{ kind: 'put', key: 'approved/permits/lasting', value }];
  const { request } = await b.platform('approvals').store.requestApproval({ writes }, '');
  await nextRequest();
  expect((await a.robonet(['requests'])).out).toContain('CANNOT EXPLAIN');
  await b.client.call('approvals.cancel', { request });
  await eventually(() => expect(openRequests()).toEqual([]));
});

test.each([
  ['has already changed something', ['valves.oil', 'valves.open'], []],
  ['is a dry run', ['valves.open'], ['--dry-run']],
  ['needs a key in any case', ['valves.weld'], []],
  ['has read from a pipe', ['valves.open'], [], { isTTY: false, readableDidRead: true }],
])('a command that %s is refused, and asks nobody', async (_, methods, flags, stdin = { readableDidRead: false }) => {
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin);
  const ended = await Promise.race([runOnB(methods, ...flags), sleep(10_000, 'it waits', { ref: false })]);
  expect(ended).toMatchObject({ code: 77 });
  expect(openRequests()).toEqual([]);
});
