import { Fault } from '#core/errors/fault.ts';
import { expect, test, vi } from 'vitest';
import { actionsFor } from './problem-actions.ts';

const buttonsOf = (method, input, api = {}) => actionsFor(api, { method, input, node: null });

test.each([
  ['act', { action: 'shutdown', on: ['a'] }],
  ['act', { action: 'reboot', on: [] }],
  ['services.deploy', { name: 'a', target: { kind: 'edit', variables: { A: 'b' } } }],
  ['services.deploy', { name: 'a' }],
  ['services.exec', { name: 'shop', schedule: 'dump', command: ['rm', '-r', '/data'] }],
  ['settle', { node: 'a', copy: 'boot' }],
  ['approvals.request', { name: 'plugins.install', input: { name: 'a' } }],
])('a member gets no button for %s with %j', (method, input) => {
  expect(buttonsOf(method, input)).toEqual([]);
});

test.each([
  ['services.confirm-node', { node: 'F' }],
  ['onboarding.confirm', { hostKey: 'SHA256:A' }],
])('the question about a newcomer gets a Confirm button for %s', (method, input) => {
  expect(buttonsOf(method, input)).toMatchObject([{ label: 'Confirm', method, input }]);
});

test.each([
  ['forget', { node: 'a' }, 'members.remove', 1],
  ['config.change', { restore: 'new' }, 'backups.replace-node', 2],
])(
  '%s names the data that is lost, and refuses if the person has not read that',
  async (method, input, kind, nodes) => {
    const losses = [];
    const results = {
      status: {
        nodes: [
          { aid: 'old', name: 'a', fingerprint: 'F', voter: true },
          { aid: 'new', name: 'a', fingerprint: 'G', liveness: 'up', access: { admission: 'verified' } },
        ].slice(0, nodes),
        requests: [],
      },
      'approvals.losses': { losses },
      'approvals.all-dependants': [],
      'approvals.preview': {},
      'members.holdings': { holdings: [] },
      'status.consequences': [],
      'status.difference': { consequences: [], dependants: [], adopted: [] },
      'config.change': { change: null },
      'config.reflashed': [{ aid: 'new', formerAid: 'old', former: { name: 'a' } }],
      'backups.apps': [],
      'backups.dependants': [],
      'backups.list': [],
      'ingress.dependants': [],
      'ingress.list': [],
      'secrets.list': [],
      'volumes.list': [],
      'services.definitions': [],
      'volumes.inventory': { volumes: [] },
    };
    const call = async (name) => {
      if (name === 'changes.plan') throw new Fault('RN-AGENT-008', 'no method changes.plan');
      return results[name];
    };
    const context = { api: { call }, operate: vi.fn(), values: {} };
    const [{ preview, run }] = buttonsOf(method, input, context.api);
    const stale = await preview({});
    losses.push({ id: 'volume:wiki@old', text: 'the volumes of wiki' });
    expect(await run({ ...context, plan: stale.id })).toMatchObject({ tone: 'warning' });
    const { id, losses: shown } = await preview({});
    expect(shown).toContainEqual(expect.stringContaining('the volumes of wiki'));
    await run({ ...context, plan: id });
    expect(context.operate.mock.calls).toMatchObject([[{ name: kind }, {}, { acceptLosses: ['volume:wiki@old'] }]]);
  },
);
