import { globSync, readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { actionsFor } from './problem-actions.ts';

/** Each pattern matches the arguments of `remedy`. */
const EXCEPTIONS = {
  "it needs one node's own socket": /role: 'local'|store rebuild/,
  'it prints credentials': /store s3 --rotate/,
  '`store prune` frees stored data for good': /objects\/health.ts: 'discards', words, call/,
  'the request is answered on its own page': /\['(answer|workflows\.(approve|answer))'/,
  "the private key is made on the admin's computer": /https local --renew|name certificate|backup key/,
  "it installs the command's own release": /update --everywhere/,
  'the owner must tell the clones apart at the machines': /\['settle'/,
  'the page of the backups has its button, "Keep a year of backups"': /history-report.ts: 'repairs', words/,
  'the command reads or writes the backup itself': /^agent\/features\/maintenance\/backups\/.*, null\b/s,
};

function* changingRemedies() {
  for (const path of globSync('agent/**/*.ts').filter((each) => !each.endsWith('.test.ts'))) {
    for (const rest of readFileSync(path, 'utf8')
      .split(/\bremedy\((?!\s*'reads')/)
      .slice(1)) {
      let end = 0;
      for (let depth = 1; depth > 0 && end < rest.length; end += 1) depth += { '(': 1, ')': -1 }[rest[end]] ?? 0;
      yield `${path}: ${rest.slice(0, end)}`;
    }
  }
}

const buttonsOf = (method, input, api = {}) => actionsFor(api, { method, input, node: null });

test('every remedy that changes something has a button, or a reason for having none', () => {
  const inputs = {
    'update.start': { source: { url: 'http://nas.lan/' } },
    act: { action: 'reboot', on: ['a'] },
    'approvals.request': { name: 'services.prepare-node', input: { name: 'a' } },
  };
  const without = [...changingRemedies()].filter((call) => {
    const method = /\[\s*'([\w.-]+)',/.exec(call)?.[1];
    return buttonsOf(method, inputs[method] ?? {}).length === 0;
  });
  expect(without).not.toEqual([]);
  expect(without.filter((call) => !Object.values(EXCEPTIONS).some((pattern) => pattern.test(call)))).toEqual([]);
});

test.each([
  ['act', { action: 'shutdown', on: ['a'] }],
  ['act', { action: 'reboot', on: [] }],
  ['approvals.request', { name: 'plugins.install', input: { name: 'a' } }],
])('a member gets no button for %s with %j', (method, input) => {
  expect(buttonsOf(method, input)).toEqual([]);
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
          { aid: 'old', name: 'a', fingerprint: 'F' },
          { aid: 'new', name: 'a', fingerprint: 'G', liveness: 'up', access: { admission: 'verified' } },
        ].slice(0, nodes),
        requests: [],
      },
      'approvals.losses': { losses },
      'approvals.all-dependants': [],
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
    const context = { api: { call: async (name) => results[name] }, operate: vi.fn(), values: {} };
    const [{ preview, run }] = buttonsOf(method, input, context.api);
    const stale = await preview();
    losses.push({ id: 'volume:wiki@old', text: 'the volumes of wiki' });
    expect(await run({ ...context, plan: stale.id })).toMatchObject({ tone: 'warning' });
    const { id, warnings } = await preview();
    expect(warnings).toContainEqual(expect.stringContaining('the volumes of wiki'));
    await run({ ...context, plan: id });
    expect(context.operate.mock.calls).toMatchObject([[{ name: kind }, {}, { acceptLosses: ['volume:wiki@old'] }]]);
  },
);
