import { expect, test } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { Steadiness } from '../scheduling/steadiness.ts';
import { absenceOf, needsHome, nextHome, waitsForReboot } from './home.ts';

const app = (more = {}, port = {}) => ({
  replicas: 1,
  containers: { web: { ports: [{ host: 1883, container: 1883, ...port }] } },
  ...more,
});
const FLOATING = { publish: { address: '10.0.0.9' } };

test.each([
  ['a published port', app(), undefined, true],
  ['a port on 127.0.0.1', app({}, { address: '127.0.0.1' }), undefined, true],
  ['live folders', app({ containers: {} }), 'a', true],
  ['no port', app({ containers: {} }), undefined, false],
  ['a floating address', app(FLOATING), undefined, false],
  ['a floating address and live folders', app(FLOATING), 'a', true],
  ['two replicas', app({ replicas: 2 }), undefined, false],
  ['a replica on each node', app({ mode: 'global' }), undefined, false],
])('an app with %s needs a home: %j', (_, spec, folderNode, expected) => {
  expect(needsHome(spec, folderNode)).toBe(expected);
});

test('an app waits for the reboot of its home only, and not with a floating address or `failover: always`', () => {
  const specs = [app(), app(FLOATING), app({ failover: 'always' })];
  expect(specs.map((spec) => waitsForReboot(spec, { node: 'a' }, 'a'))).toEqual([true, false, false]);
  expect(waitsForReboot(app(), { node: 'a' }, 'b')).toBe(false);
});

test.each([
  ['is where the app first works', undefined, {}, { node: 'b' }],
  ['is not where a first version is only tried', undefined, { isEstablished: false }, undefined],
  ['outlasts a failover', { node: 'a' }, {}, { node: 'a' }],
  ["follows the owner's move", { node: 'a' }, { isChosen: true }, { node: 'b' }],
  ['leaves a node for which the app is no longer meant', { node: 'a' }, { suits: (id) => id !== 'a' }, { node: 'b' }],
  ['follows new live folders', { node: 'a' }, { folderNode: 'c' }, { node: 'c', folderNode: 'c' }],
  [
    'stays away from folders that the owner has left',
    { node: 'a', folderNode: 'c' },
    { folderNode: 'c' },
    { node: 'a', folderNode: 'c' },
  ],
  ['records a crash', { node: 'a' }, { crashedOn: ['a'] }, { node: 'a', crashedVersion: '1' }],
  ['keeps a crash', { node: 'a', crashedVersion: '1' }, {}, { node: 'a', crashedVersion: '1' }],
  ['forgets the crash of an earlier version', { node: 'a', crashedVersion: '0' }, {}, { node: 'a' }],
])('the home %s', (_, before, facts, expected) => {
  const usual = { node: 'b', version: '1', isEstablished: true, crashedOn: [], suits: () => true };
  expect(nextHome(before, { ...usual, ...facts })).toEqual(expected);
});

test.each([
  [{}, 'ready'],
  [{ state: 'unsteady' }, 'unsteady'],
  [{ canRunApp: false }, 'unfit'],
  [{ hasCrashed: true }, 'crashed'],
  [{ hasDiskFailed: true }, 'disk-failed'],
  [{ leavesData: true }, 'has-data'],
])('the return of an app with %j is %s', (facts, expected) => {
  expect(absenceOf({ state: 'steady', canRunApp: true, ...facts })).toBe(expected);
});

test('a node must work for longer after each failure within a day, but not after a reboot', () => {
  const steadiness = new Steadiness();
  const minutesAfter = (outage, at) => {
    for (const observation of [outage, 'paused', outage, 'working']) steadiness.observe('a', observation, at);
    return [0, 1, 4, 16].find((minutes) => steadiness.of('a', at + minutes * MINUTE) === 'steady');
  };
  const outages = ['paused', 'failed', 'paused', 'failed', 'failed'];
  expect(outages.map((outage, hour) => minutesAfter(outage, hour * HOUR))).toEqual([1, 1, 1, 4, 16]);
  expect(minutesAfter('failed', 30 * HOUR)).toBe(1);
});

test('an outage counts once, even if the node seems to be online for a moment', () => {
  const steadiness = new Steadiness();
  const observations = { 0: 'working', 600: 'failed', 602: 'working', 605: 'failed', 630: 'working' };
  for (const [seconds, observation] of Object.entries(observations))
    steadiness.observe('a', observation, seconds * 1_000);
  expect(steadiness.of('a', 630_000 + MINUTE)).toBe('steady');
});
