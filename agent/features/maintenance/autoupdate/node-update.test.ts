import { expect, test, vi } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { writeWords } from '#mesh/approvals/word-args.ts';
import { NodeUpdate } from './node-update.ts';
import { operations } from './operations.ts';
import { takeTurn } from './ordered-update.ts';
import { nodePolicyOf } from './records.ts';

const POLICY = { cron: '0 2 * * *', timezone: 'UTC', on: [], mayReboot: true, setAt: 0 };
const DUE = 10 * DAY + 2 * HOUR;
const nodes = ['a', 'b', 'c'].map((name) => ({ aid: name, name, self: name === 'a', voter: true, liveness: 'up' }));
const mesh = {
  api: { call: vi.fn(async () => undefined) },
  members: { self: () => nodes[0], list: () => nodes, get: vi.fn() },
  store: { raw: { local: new Map() } },
  node: { status: () => ({ closed: [] }) },
};

function request({ policy = POLICY, now = DUE, saved, other = null, offline, window = null, members = nodes }) {
  const platform = {
    ...mesh,
    members: { ...mesh.members, self: () => members[0], list: () => members },
    clock: { wall: () => now },
    rpc: { call: async (node) => (node === offline ? Promise.reject(new Error('unreachable')) : other) },
    api: { call: async (method) => (method === 'holds.list' ? [{ window }] : []) },
    state: {
      file: ({ name }) => ({
        readJson: () => ({ value: name === 'trial.json' ? undefined : saved }),
        writeJson: vi.fn(),
      }),
    },
    machine: { use: vi.fn() },
    authority: { ofAgent: vi.fn() },
    use: () => ({ start: vi.fn(), check: vi.fn() }),
  };
  const get = () => policy && { value: policy };
  const nodePolicy = { get, local: { get } };
  return new NodeUpdate(platform, { nodePolicy, unfinished: { local: new Map() } }).request('run');
}

test.each([
  {},
  { now: DUE - HOUR, policy: { ...POLICY, setAt: DUE - HOUR } },
  { now: DUE - HOUR, window: 'Wed 01:00-02:00' },
  { now: DUE - HOUR, members: [{ ...nodes[0], capabilities: { class: 'edge' } }] },
])('a node begins an approved update: %j', async (given) => {
  expect(await request(given)).toMatchObject({ phase: 'draining' });
});

test.each([
  ['without an approved schedule', { policy: null }, 'no approved schedule'],
  ['that covers only other nodes', { policy: { ...POLICY, on: ['b'] } }, 'no approved schedule'],
  ['at another time', { now: DUE - HOUR }, 'allows no update now'],
  ['with a clock that is behind', { now: DUE - HOUR, policy: { ...POLICY, setAt: DUE } }, 'its clock is behind'],
  ['twice for one scheduled time', { now: DUE + HOUR, saved: { phase: 'done', slot: DUE } }, 'allows no update now'],
  ['while a voter is offline', { policy: { ...POLICY, on: ['a'] }, offline: 'c' }, 'unreachable'],
  [
    'that the quorum would not survive',
    { members: [nodes[0], nodes[1], { ...nodes[2], liveness: 'down' }] },
    'the quorum needs it',
  ],
  [
    'twice, although it may be late',
    { now: DUE + HOUR, window: 'Wed 01:00-02:00', saved: { phase: 'done', slot: DUE } },
    'allows no update now',
  ],
  ['that has failed elsewhere', { other: { phase: 'failed', run: 'run' } }, 'it failed on b'],
  ["during another node's", { other: { phase: 'installing' } }, 'b is still being updated'],
])('a node refuses an update %s', async (_, given, message) => {
  await expect(request(given)).rejects.toThrow(message);
});

test.each([
  ['drains, updates and reboots', {}, ['drain', 'update-packages', 'reboot', 'done']],
  ['does not reboot unless it may', { mayReboot: false }, ['drain', 'update-packages', 'done']],
  ['moves no service away from its data', { folder: '/home' }, ['update-packages', 'reboot', 'done']],
  ['installs nothing if the drain breaks a service', { breaksAt: 'drain' }, ['drain', 'failed']],
  ['fails if a service does not return', { breaksAt: 'reboot' }, ['drain', 'update-packages', 'reboot', 'failed']],
])('a node %s', async (_, { mayReboot = true, folder, breaksAt }, expected) => {
  const steps = new Set();
  const saved = { at: 0, phase: 'draining', text: '', mayReboot, healthy: ['db'], hasUpdates: true, boot: 'false' };
  const sleep = vi.fn();
  const ports = {
    upgrade: async () => steps.add('update-packages'),
    needsReboot: () => true,
    protection: () => 'none',
    isUpgrading: () => false,
    bootId: () => String(steps.has('reboot')),
  };
  const update = new NodeUpdate({
    members: { self: () => nodes[0], online: () => nodes },
    clock: { mono: () => sleep.mock.calls.length * HOUR, sleep },
    api: { call: () => [{ name: 'db', state: steps.has(breaksAt) ? 'degraded' : 'healthy' }] },
    workloads: {
      track: (_identity, work) => work,
      holdings: () => [{ kind: 'service', name: 'db', folder, blocks: !steps.has('drain') }],
    },
    announce: ({ skills }) => skills.includes('in-maintenance') && steps.add('drain'),
    machine: { use: () => ports },
    use: () => ({ check: vi.fn(), reboot: async () => void steps.add('reboot') }),
    state: {
      file: ({ name }) => ({
        readJson: () => ({ value: name === 'trial.json' ? undefined : saved }),
        writeJson: vi.fn(),
      }),
    },
  });
  const [{ nextStep }] = operations;
  while (nextStep({}, update).kind === 'step') await update.advance(new AbortController().signal);
  expect([...steps, update.progress.phase]).toEqual(expected);
  expect(update.progress.text.includes('a reboot is required')).toBe(!mayReboot);
});

test.each(['openssh-server-', 'g++-', '--now', '/etc/x', 'a b', 'a;reboot', '$(id)', '', 'ä'])(
  'an approved update takes %j for no package',
  (word) => expect(takeTurn({}, {}, writeWords([word]))).rejects.toThrow(/is not/),
);

test("the replacement of a node takes its place in the nodes' schedule", () => {
  const node = { status: () => ({ closed: [{ aid: 'old', successor: { aid: 'new' } }] }) };
  const nodePolicy = { local: new Map([['nodes', { value: { on: ['old', 'other'] } }]]) };
  expect(nodePolicyOf({ node }, { nodePolicy }).on).toEqual(['new', 'other']);
});
