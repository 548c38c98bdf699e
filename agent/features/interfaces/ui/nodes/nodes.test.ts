import { expect, test, vi } from 'vitest';
import { systemSkills } from '#agent/features/maintenance/autoupdate/public/system-state.ts';
import { Fault } from '#core/errors/fault.ts';
import { powerAction } from '../panels/power-actions.ts';
import { systemUpdateAction } from '../panels/system-update-action.ts';
import { classAction, labelAction } from './naming-actions.ts';
import { nodeList } from './node-list.ts';
import { rolloutBlocks } from './rollouts.ts';
import { systemScheduleAction } from './schedule-actions.ts';
import { describeCron } from '#core/terminal/cron.ts';

const node = (name, more = {}, system = {}) => ({
  name,
  aid: name,
  fingerprint: name,
  self: false,
  liveness: 'up',
  lastSeen: 5,
  conditions: [],
  capabilities: { agentVersion: '0.9.0', labels: {}, skills: systemSkills(system) },
  ...more,
});
const fleetOf = (nodes, more) => ({
  nodes,
  apps: [],
  status: { approvals: [], problems: [] },
  absences: new Map(),
  ...more,
});
const textsOf = (fleet) => nodeList({}, fleet).rows.map(({ cells }) => cells.map((cell) => cell?.text ?? cell));
const DOWN = { liveness: 'down' };
const OLD = { version: 'old', images: { web: 'nas:5000/meter:1.9' } };
const meter = (replicas) => ({
  name: 'meter',
  version: 'new',
  spec: { containers: { db: { image: 'postgres:17' }, web: { image: 'nas:5000/meter:2.0', ports: [{}] } } },
  replicas: Object.entries(replicas).map(([aid, more]) => ({
    aid,
    node: aid,
    version: 'new',
    state: 'healthy',
    ...more,
  })),
});

function apiOf(nodes, more) {
  const results = {
    status: () => ({ nodes, self: nodes[0], mesh: { quorum: 2 } }),
    act: ({ on }) => ({ request: 'r', targets: on.map((name) => ({ name, text: '' })) }),
    'services.list': () => [meter({ b: {} })],
    'changes.plan': ({ input: { action, on } }) => {
      const targets = on.map((aid) => ({ aid, name: aid, text: 'ready; it waits for the hold of survey' }));
      return { steps: [`${action} ${on.join()}`], resolved: { action, targets } };
    },
    request: () => ({ targets: [], outcomes: [] }),
    policy: () => ({}),
    ...more,
  };
  return { call: vi.fn(async (method, input) => results[method](input)) };
}
const voters = (third) => [
  node('a', { voter: true, self: true }),
  node('b', { voter: true }),
  node('c', { voter: true, ...third }),
];

test("the list has each node's state, last contact, versions and pending updates, with trouble first", () => {
  const fleet = fleetOf([node('a', {}, { needsReboot: true }), node('b'), node('c', DOWN)], {
    apps: [meter({ a: {}, b: { ...OLD, isPinned: true }, c: { ...OLD, state: 'unreachable' } })],
    releases: { check: { version: '0.10.0' }, nodes: [{ name: 'a', state: 'current', version: '0.9.0' }] },
  });
  expect(textsOf(fleet)).toEqual([
    ['c', 'offline', { value: 5, unit: 'time' }, '0.9.0', 'meter 1.9', 'update of meter'],
    ['a', 'online', 'now', '0.9.0', 'meter 2.0', 'roboNet 0.10.0, restart needed'],
    ['b', 'online', 'now', '0.9.0', 'meter 1.9 (pinned)', null],
  ]);
});

test('a node that is installing a release shows what delays it', () => {
  const nodes = [{ name: 'a', state: 'updating', detail: 'its disk is full' }];
  const [cells] = textsOf(fleetOf([node('a')], { releases: { rollout: { version: '1.0.0' }, nodes } }));
  expect(cells).toContain('installing roboNet 1.0.0: its disk is full');
});

test('a node is away only until it raises an alert, and unknown apps are not shown as none', () => {
  const absences = new Map([
    ['b', 1],
    ['c', 1],
  ]);
  const more = { absences, alerts: [{ nodes: ['a', 'b'] }], apps: undefined };
  const rows = textsOf(fleetOf([node('a'), node('b', DOWN), node('c', DOWN)], more));
  expect(rows.map(([, state]) => state)).toEqual(['online, 1 alert', 'offline', 'away']);
  expect(rows[0][4]).toBe('not known yet');
});

test('a rollout counts neither an earlier update nor a version that is still being watched', () => {
  const updated = (name, state, startedAt) => node(name, {}, { update: { state, startedAt } });
  const fleet = fleetOf([updated('a', 'done', 9_500), updated('b', 'running', 20_000), updated('c', 'done', 1_000)], {
    schedule: { runningSince: 9_400, nodes: ['a', 'b', 'c'] },
    apps: [meter({ a: {}, b: OLD, c: { isMonitored: true } })],
  });
  expect(rolloutBlocks(fleet).map(({ title, entries }) => [title, entries[0][1].text])).toEqual([
    ['Updating the system', '1 of 3 nodes done, now b'],
    ['Updating meter', '1 of 3 nodes done, now c'],
  ]);
});

test.each([
  ['reboot', 'b', voters(DOWN), 'Bring c back first'],
  ['reboot', 'c', voters(DOWN), 'Offline, and left out: c'],
  ['shutdown', 'b,c', voters(), 'Select fewer nodes'],
  ['reboot', Array(49).fill('b').join(), voters(), 'at most 48'],
])('a %s that could not finish has no plan (%#)', async (action, selected, nodes, warning) => {
  expect(await powerAction(apiOf(nodes), action, 'selected').preview({ selected })).toEqual({
    steps: [],
    warnings: [expect.stringContaining(warning)],
  });
});

test('the plan of a shutdown names the apps, and the visit to a remote device', async () => {
  const plan = ({ input }) => ({
    steps: [],
    consequences: [{ impact: 'stops', text: 'meter runs only on d' }],
    resolved: { targets: input.on.map((name) => ({ name })) },
  });
  const api = apiOf([...voters(), node('d', { access: { remote: true } })], { 'changes.plan': plan });
  const { steps, warnings } = await powerAction(api, 'shutdown', 'selected').preview({ selected: 'b,d' });
  expect(steps).toEqual(['Shut down b and d, one at a time.']);
  expect(warnings).toContain('Stops: meter runs only on d.');
  expect(warnings).toContain('For d, that takes a visit to another site.');
});

test.each([
  ['selected', undefined],
  [['b'], 'c'],
])('a shutdown of %s without a matching plan orders nothing, instead of every node', async (chosen, plan) => {
  const api = apiOf(voters(), { request: () => ({ phase: 'done', targets: [] }) });
  const context = { api, values: {}, plan };
  expect((await powerAction(api, 'shutdown', chosen).run(context)).message).toContain('Nothing was done');
  expect(api.call.mock.calls.map(([method]) => method)).not.toContain('act');
});

test('a system update leaves out the nodes that cannot take it', async () => {
  const act = ({ on }) => (on[0] === 'd' ? Promise.reject(new Fault('RN-ACT-001', 'd: no apt')) : { targets: [] });
  const api = apiOf([...voters(DOWN), node('d')], { act });
  const { preview, run } = systemUpdateAction(api, ['a', 'b', 'c', 'd']);
  const { id, warnings } = await preview({});
  expect(warnings).toEqual(['Left out: d: no apt.', 'Offline, and left out: c.']);
  const operate = vi.fn(async () => ['r']);
  await run({ api, values: {}, plan: id, operate, signer: async () => ({}) });
  expect(operate.mock.calls[0][1].nodes).toMatchObject([{ aid: 'a' }, { aid: 'b' }]);
});

test.each([
  [{ key: 'room = attic', text: '' }, { text: 'attic' }],
  [{ key: 'room ', text: '' }, { value: null }],
])('the label %j is understood', async (values, edit) => {
  const api = apiOf(voters(), { 'changes.plan': () => ({ steps: [] }) });
  await labelAction(api, ['b']).preview(values);
  const input = { edits: [{ node: 'b', key: 'labels.room', ...edit }] };
  expect(api.call.mock.calls[0].slice(0, 2)).toEqual(['changes.plan', { change: 'config.change', input }]);
});

test("the class button shows the agent's plan and what follows, and saves the class of each chosen node", async () => {
  const api = apiOf(voters(DOWN), { 'changes.plan': () => ({ steps: ['apply the class'] }) });
  const { preview, run } = classAction(api, 'selected');
  const values = { class: 'edge', selected: 'b,c' };
  const edits = ['b', 'c'].map((aid) => ({ node: aid, key: 'class', text: 'edge' }));
  const { id, steps, warnings } = await preview(values);
  expect(steps).toEqual(['This will apply the class.']);
  expect(warnings).toEqual([
    expect.stringContaining('only the apps that are meant for it'),
    'Offline, and changed only once back: c.',
  ]);
  api.call.mockImplementation(async (method) =>
    method === 'changes.plan' ? { steps: ['apply the class'] } : { change: null },
  );
  expect(await run({ api, values, plan: id })).toMatchObject({ message: 'Nothing to change.' });
  expect(api.call.mock.lastCall.slice(0, 2)).toEqual(['config.change', { edits }]);
});

test("an admin's restart of one node with a hold is a rollout, which can wait for it", async () => {
  const api = apiOf(voters());
  const operate = vi.fn(async () => ['r']);
  const { preview, run } = powerAction(api, 'reboot', ['b']);
  await run({ api, values: {}, plan: (await preview({})).id, operate, signer: async () => ({}) });
  expect(operate.mock.calls[0][1].nodes).toEqual([{ aid: 'b', name: 'b' }]);
});

test('a schedule from a terminal is saved again as it is', async () => {
  const present = { cron: '30 3 * * 6', timezone: 'Asia/Tokyo', mayReboot: false };
  const api = { call: vi.fn(async () => ({ steps: ['update'], nextAt: null })) };
  const { fields, preview, run } = systemScheduleAction({ api, timeZone: 'UTC' }, present);
  const values = Object.fromEntries(fields.map(({ name, value }) => [name, value]));
  await run({ api, values, plan: (await preview(values)).id });
  expect(api.call.mock.lastCall.slice(0, 2)).toEqual(['autoupdate.schedule-nodes', { ...present, isOff: false }]);
  expect([present.cron, '0 2 1 * *'].map(describeCron)).toEqual([
    'every Saturday at 03:30',
    'on the schedule "0 2 1 * *"',
  ]);
});
