import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import * as z from 'zod';
import { programWith } from '#agent/cli/program-spec.ts';
import { features } from '#agent/features.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { startAgents } from '#test/kit/agents.ts';
import { changeAction } from './public/action.ts';
import { applyChange } from './public/apply.ts';
import { changeCommand } from './public/command.ts';
import { unsignedRunner } from './unsigned-runner.ts';
import { idOf } from './public/plan-id.ts';

const { confirm } = vi.hoisted(() => ({ confirm: vi.fn() }));
vi.mock('#agent/features/cluster/approvals/public/prompt.ts', async (original) => {
  const prompt = await original();
  confirm.mockImplementation(prompt.confirm);
  return { ...prompt, confirm };
});

const plan = vi.fn();
const run = vi.fn();
const declared = { summary: '', method: 'drain', input: z.strictObject({}), plan, run };
const known = defineChange({ ...declared, name: 'kv.probe' });
const tooNew = defineChange({ ...declared, name: 'kv.of-a-later-release' });
const probes = [known];
const LOSS = { id: 'volume:notes', text: 'the volumes of notes' };
const BACKUP = { kind: 'backup', name: 'usb', impact: 'stops', text: 'the backup to usb ends' };

let mesh;
let agent;
beforeAll(async () => {
  const withProbe = features.map((each) =>
    each.name === 'kv' ? { ...each, changes: async () => ({ changes: probes }) } : each,
  );
  mesh = await startAgents(['a'], { features: withProbe });
  [agent] = mesh.agents;
});
afterAll(() => mesh.stop());
beforeEach(() => {
  plan.mockReset().mockReturnValue({ steps: ['open the valve'], resolved: 7 });
  run.mockReset().mockResolvedValue({ message: 'Opened.' });
});

async function command(words, { change = known, ...options } = {}) {
  const verb = {
    name: 'probe',
    summary: '',
    options: [dryRunOption],
    run: changeCommand(
      async () => change,
      () => ({}),
      options,
    ),
  };
  let text = '';
  const sink = {
    write: (part) => {
      text += part;
    },
  };
  const argv = ['probe', '--socket', agent.client.path, ...words];
  const io = { argv, env: {}, stdout: sink, stderr: sink, signal: new AbortController().signal };
  const code = await runProgram(programWith([{ topic: 'Members', commands: [verb] }]), io);
  return { code, text };
}

const button = () => changeAction(agent.client, known, {}, { label: 'Open' });
const click = (id) => button().run({ api: agent.client, values: {}, plan: id });
const apply = (id, api = agent.client) => api.call('changes.apply', { change: known.name, plan: id });

test('the terminal, the page and the API show the same plan, and none of them runs it', async () => {
  plan.mockReturnValue({ steps: ['open the valve'], consequences: [BACKUP], losses: [LOSS], resolved: 7 });
  const shown = [
    (await command(['--dry-run'])).text,
    (await command(['--dry-run', '--json'])).text,
    JSON.stringify(await button().preview({})),
    JSON.stringify(await agent.client.call('changes.plan', { change: known.name })),
  ];
  for (const text of shown) for (const part of ['open the valve', BACKUP.text, LOSS.text]) expect(text).toContain(part);
  expect(run).not.toHaveBeenCalled();
});

test('a plan cannot change anything', async () => {
  plan.mockImplementation((_, { api }) => api.call('kv.put', { key: 'k', value: 'v' }));
  expect((await command(['--dry-run'])).text).toContain('a dry run tried to call kv.put');
});

test("a role that may not call the change's method gets no plan", async () => {
  const viewer = agent.platform('changes').as({ kind: 'operator', name: 'lee', role: 'viewer' });
  await expect(viewer.api.call('changes.plan', { change: known.name })).rejects.toThrow(/needs the role admin/);
  await expect(apply((await button().preview({})).id, viewer.api)).rejects.toThrow(/needs the role admin/);
  expect(run).not.toHaveBeenCalled();
});

test('the client plans a change that the agent does not know', async () => {
  expect(await command(['--dry-run'], { change: tooNew })).toEqual({ code: 0, text: 'would open the valve\n' });
});

test('a script needs --yes for a loss, which accepts only the listed ones', async () => {
  plan.mockReturnValue({ steps: ['open the valve'], losses: [LOSS], resolved: 7 });
  expect(JSON.parse((await command(['--json'])).text).error.losses).toEqual([LOSS]);
  expect(run).not.toHaveBeenCalled();
  expect((await command(['--yes'])).code).toBe(0);
  expect(run).toHaveBeenCalledWith(7, expect.objectContaining({ acceptance: { acceptLosses: [LOSS.id] } }));
});

test('a script needs --yes only for a command that always asks', async () => {
  plan.mockReturnValue({ steps: ['open the valve'], consequences: [BACKUP], resolved: 7 });
  expect((await command([], { asks: 'always' })).code).toBe(64);
  expect(run).not.toHaveBeenCalled();
  expect(await command([], { asks: 'if-warned' })).toEqual({ code: 0, text: expect.stringContaining(BACKUP.text) });
});

test.each([
  [{}, {}, 0, undefined],
  [{ skipped: ['Left out: b.'] }, {}, 2, 'warning'],
  [{}, { skipped: ['Left out: b.'] }, 2, 'warning'],
  [{}, { lost: ['A file is damaged.'] }, 2, 'warning'],
  [{}, { hasFailed: true }, 1, 'critical'],
])('the plan %j with the outcome %j exits with %d', async (planned, outcome, code, tone) => {
  plan.mockReturnValue({ steps: ['open the valve'], resolved: 7, ...planned });
  run.mockResolvedValue({ message: 'Opened.', ...outcome });
  expect((await command([])).code).toBe(code);
  expect((await click((await button().preview({})).id)).tone).toBe(tone);
  expect((await apply((await button().preview({})).id)).state).toBe(['done', 'failed', 'incomplete'][code]);
});

test("an operation's omission counts as skipped", async () => {
  run.mockImplementation(async (_, { operate }) => ({ message: await operate({}, {}) }));
  const operate = async (_kind, _input, { onOmission }) => onOmission('b was offline');
  const outcome = await applyChange(known, {}, { steps: [] }, () => ({ operate }));
  expect(outcome.skipped).toEqual(['Not done: b was offline.']);
});

test('neither the page nor the API runs a plan that has changed since it was shown', async () => {
  const { id } = await button().preview({});
  plan.mockReturnValue({ steps: ['open the valve'], losses: [LOSS], resolved: 7 });
  const { message, newPlan } = await click(id);
  expect([message, newPlan]).toEqual([expect.stringContaining(LOSS.text), await button().preview({})]);
  const refusal = { code: 'RN-ACT-005', changedNothing: true, message: expect.stringContaining(LOSS.text) };
  await expect(apply(id)).rejects.toMatchObject(refusal);
  expect(run).not.toHaveBeenCalled();
});

test.each([
  [{ losses: [LOSS] }, LOSS.text, 77],
  [{ consequences: [{ ...BACKUP, impact: 'loses' }] }, BACKUP.text, 77],
  [{ consequences: [BACKUP] }, BACKUP.text, 77],
  [{ steps: ['open the other valve'] }, 'would open the other valve', 77],
  [{ resolved: 8 }, 'Opened.', 0],
])('a plan that gains %j while the terminal waits for an answer prints "%s"', async (gained, printed, code) => {
  confirm.mockImplementationOnce(async () => {
    plan.mockReturnValue({ steps: ['open the valve'], resolved: 7, ...gained });
  });
  expect(await command([], { asks: 'always' })).toEqual({ code, text: expect.stringContaining(printed) });
  expect(run).toHaveBeenCalledTimes(code === 0 ? 1 : 0);
});

test.each([
  ['up for 3 min', 'up for 1 h 2 min', true],
  ['free 1.2 GiB (40%)', 'free 998 MiB (39 %)', true],
  ['copied 5 s ago', 'copied 12 seconds ago', true],
  ['the backup of 2027-01-04 07:14', 'the backup of 2027-01-05 07:14', false],
  ['move 2 apps', 'move 3 apps', false],
  ['on pi-3b', 'on pi-4b', false],
  ['on node2s', 'on node3s', false],
])('the plans "%s" and "%s" have the same lasting facts: %s', (before, after, isSame) => {
  expect(idOf({ steps: [before] }) === idOf({ steps: [after] })).toBe(isSame);
});

test("a change through the API has only its caller's rights", async () => {
  const reading = { ...known, name: 'kv.of-a-viewer', method: 'status' };
  run.mockImplementation((_, { api }) => api.call('kv.put', { key: 'k', value: 'v' }));
  probes.push(reading);
  const { api } = agent.platform('changes').as({ kind: 'operator', name: 'lee', role: 'viewer' });
  const { id } = await api.call('changes.plan', { change: reading.name });
  await expect(api.call('changes.apply', { change: reading.name, plan: id })).rejects.toThrow(/needs the role/);
  expect(run).toHaveBeenCalled();
});

test.each(['store prune --unreferenced', 'image prune', 'https off domain'])(
  'the empty dry run of %s lists no step',
  async (words) => {
    const { out } = await agent.robonet([...words.split(' '), '--dry-run', '--json']);
    expect(JSON.parse(out).would).toEqual([]);
  },
);

test('the API waits until a request has ended, and fails if it has expired', async () => {
  const phases = ['done', 'expired'];
  const settled = async () => ({ id: 'r', what: 'open the valve', phase: phases.shift(), outcomes: [], decisions: [] });
  const { approved } = unsignedRunner({}, { settled }, new AbortController().signal);
  await approved('r');
  await expect(approved('r')).rejects.toMatchObject({ code: 'RN-MESH-072' });
});
