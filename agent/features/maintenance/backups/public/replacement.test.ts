import { expect, test } from 'vitest';
import { adoptionDigest, digestOf, replacement } from './replacement.ts';

const spec = { on: ['new'] };
const name = { name: 'printer', port: 631, on: ['new'], allow: [] };
const schedule = { path: '/srv/backup', everyMs: 60_000, keep: 3 };
const SIGNED = {
  board: { aid: 'new', fingerprint: 'F', formerAid: 'old', name: 'attic', wasVoter: true, settings: { name: 'attic' } },
  apps: [{ name: 'wiki', digest: digestOf(spec) }],
  sets: [
    { name: 'meter@attic', hasSubstitute: true },
    { name: 'probe@attic', hasSubstitute: false },
  ],
  adoptions: [{ digest: adoptionDigest({ method: 'services.apply', input: { name: 'notes', spec } }) }],
  names: [name],
  schedules: [schedule],
  sources: ['/srv/backup'],
  restorable: ['meter@attic'],
  writes: [],
};
const restore = { from: '/srv/backup', on: 'new', volume: 'meter@attic' };
const disk = { name: 'disks.use', input: { disk: '/dev/sda', replace: false }, nodes: ['new'] };

test.each([
  ['services.confirm-node', { node: 'F' }, [{ node: 'G' }]],
  ['remove-voter', { node: 'old' }, [{ node: 'other' }]],
  ['close', { node: 'old', replacedBy: 'new' }, [{ node: 'other' }, { replacedBy: 'other' }]],
  ['add-voter', { node: 'new' }, [{ node: 'other' }]],
  ['config.change', { restore: 'new' }, [{ restore: 'other' }]],
  ['backups.schedule', { node: 'new' }, [{ node: 'other' }]],
  ['services.apply', { name: 'wiki', spec }, [{ name: 'vault' }, { spec: { on: ['other'] } }]],
  ['services.apply', { name: 'notes', spec, adopt: true }, [{ name: 'vault' }, { spec: { on: ['other'] } }]],
  ['volumes.move', { volume: 'wiki' }, [{ volume: 'vault' }]],
  ['volumes.hand-over', { service: 'wiki', to: 'new' }, [{ service: 'vault' }, { to: 'other' }]],
  ['volumes.take-over', { service: 'wiki' }, [{ service: 'vault' }, { isHolderOff: true }]],
  ['volumes.recover', { service: 'wiki', on: 'new' }, [{ service: 'vault' }, { on: 'other' }]],
  ['volumes.remove', { volume: 'meter@attic' }, [{ volume: 'wiki' }]],
  ['volumes.unpack-all', { service: 'meter@attic' }, [{ service: 'wiki' }]],
  ['ingress.add', name, [{ port: 22 }, { on: ['other'] }, { allow: ['0.0.0.0/0'] }]],
  [
    'approvals.request',
    disk,
    [{ nodes: ['other'] }, { input: { ...disk.input, erase: 'id' } }, { name: 'plugins.install' }],
  ],
  ['approvals.request', { name: 'services.prepare-node', input: { node: 'new' } }, [{ input: { node: 'other' } }]],
  [
    'backups.plan-here',
    { request: restore },
    [{ from: '/tmp/planted' }, { on: 'other' }, { volume: 'vault' }, { volume: undefined }, { generation: 1 }].map(
      (change) => ({ request: { ...restore, ...change } }),
    ),
  ],
])('the signature covers %s only as it was planned', (method, input, changes) => {
  const permits = (change) => replacement.permits(SIGNED, { method, input: { ...input, ...change } });
  expect(permits({})).toBe(true);
  expect(changes.filter(permits)).toEqual([]);
});

test.each(['forget', 'bar', 'services.exec', 'approvals.add-operator'])('it does not cover %s', (method) => {
  expect(replacement.permits(SIGNED, { method, input: { node: 'old', name: 'wiki' } })).toBe(false);
});

const put = (key, value) => ({ kind: 'put', key, value });
const remove = (key) => ({ kind: 'delete', key });
const edit = { scope: 'node:new', key: 'name', value: 'attic' };
const restoring = (more) =>
  put('config/approved/changes/00000009', {
    version: 9,
    id: '',
    at: 0,
    by: '',
    reason: '',
    edits: [edit],
    restores: 'old',
    ...more,
  });
const scheduleOn = (host) => `backups/approved/schedules/${host}`;
const scheduling = (more) => put(scheduleOn('new'), { ...schedule, keep: 50, keepRuns: 3, host: 'new', ...more });
const removing = (set, id = 'a1') => [
  put(`volumes/approved/removed/${id}`, { service: set }),
  remove(`volumes/trusted/sets/${set}`),
];
const STORE = {
  [scheduleOn('old')]: { ...schedule, host: 'old' },
  [scheduleOn('other')]: { ...schedule, host: 'other' },
  'volumes/trusted/sets/meter@attic': { id: 'a1', holder: 'old' },
  'volumes/trusted/sets/probe@attic': { id: 'a1', holder: 'old' },
};
/** One for each part of a change, as `request-text.ts` gives them. */
const effectsOf = ([{ value }]) =>
  [...(value?.edits ?? []), ...[value?.cancels, value?.rollout].filter(Boolean)].map(() => ({}));
const approves = (writes, store = STORE) =>
  replacement.approves(SIGNED, { writes, effects: effectsOf(writes), stored: (key) => store[key] });

test.each([
  ['its settings', [restoring()]],
  ['its schedule', [scheduling(), remove(scheduleOn('old'))]],
  ['the removal of the former volumes', removing('meter@attic')],
])('a voter approves %s, and nothing beside that', (_, writes) => {
  expect(approves(writes)).toBe(true);
  expect(approves([...writes, put('secrets/approved/other', {})])).toBe(false);
  expect(approves([...writes, remove('secrets/approved/other')])).toBe(false);
});

test.each([
  ['another value', [restoring({ edits: [{ ...edit, value: 'other' }] })]],
  ['another setting', [restoring({ edits: [{ ...edit, key: 'tasks' }] })]],
  ["another node's setting", [restoring({ edits: [{ ...edit, scope: 'mesh' }] })]],
  ['a command in a rollout', [restoring({ rollout: { stages: [], soakMs: 0, check: 'reboot' } })]],
  ['the end of a rollout', [restoring({ cancels: 2 })]],
  ['another schedule', [scheduling({ keepRuns: 1 })]],
  ['a shorter history for older agents', [scheduling({ keep: 1 })]],
  ['a schedule of another node', [scheduling({ host: 'other' })]],
  ['a schedule in the place of another', [{ ...scheduling(), key: scheduleOn('other') }]],
  ['the end of another schedule', [scheduling(), remove(scheduleOn('other'))]],
  ['the end of the schedule alone', [remove(scheduleOn('old'))]],
  ['the removal of other data', removing('meter@attic', 'b2')],
  ['the removal of volumes that have no substitute', removing('probe@attic')],
])('a voter does not approve %s', (_, writes) => {
  expect(approves(writes)).toBe(false);
});

test('a voter does not approve the removal of volumes that the board holds by now', () => {
  expect(approves(removing('meter@attic'), { 'volumes/trusted/sets/meter@attic': { id: 'a1', holder: 'new' } })).toBe(
    false,
  );
});

test.each([
  ["the former node's approval", { node: 'old' }, {}, true],
  ["another node's", { node: 'other' }, {}, false],
  ["an operator's", { node: 'old', key: 'kim' }, {}, false],
  ['a changed one', { node: 'old' }, { grant: 'root' }, false],
  ['one without an operator', { node: 'old' }, { author: { node: 'new' } }, false],
])('whether it may take over %s', (_, author, change, expected) => {
  const value = { grant: 'port', author: { node: 'new', key: 'admin' }, ...change };
  const writes = [{ kind: 'put', key: 'services/approved/notes/1', value }];
  const request = { writes, stored: () => ({ grant: 'port', author }), revisionOf: () => 1 };
  expect(replacement.approves(SIGNED, request)).toBe(expected);
});
