import { expect, test } from 'vitest';
import { digestOf } from '#agent/features/cluster/config/public/signed-change.ts';
import { application } from './kind.ts';

const change = {
  version: 3,
  id: 'x',
  at: 1,
  by: 'kim',
  reason: '',
  edits: [{ scope: 'mesh', key: 'log_level', value: 'debug' }],
};
const machine = { node: 'A', what: 'install nut', manifest: 'aa' };
const signed = { settings: digestOf(change), machines: [machine], names: ['wiki'], changes: [] };
const put = (value, key = 'config/approved/changes/00000003') => ({ kind: 'put', key, value });
const one = [{ danger: 'change' }];

test.each([
  ['the signed change, made at another time', [put({ ...change, at: 2, id: 'y' })], one, true],
  ['another value', [put({ ...change, edits: [{ ...change.edits[0], value: 'error' }] })], one, false],
  ['another scope', [put({ ...change, edits: [{ ...change.edits[0], scope: 'node:A' }] })], one, false],
  [
    'a check that runs on each node',
    [put({ ...change, rollout: { stages: [], soakMs: 0, check: 'rm' } })],
    [...one, ...one],
    false,
  ],
  ['a second change', [put(change), put(change, 'config/approved/changes/00000004')], one, false],
  [
    'a further effect',
    [put(change), { kind: 'delete', key: 'config/approved/changes/00000001' }],
    [...one, ...one],
    false,
  ],
  ['an unexplained write', [put(change)], [{ danger: 'unexplained' }], false],
  ["another feature's key", [put(change), put(true, 'services/approved/wiki/v9')], one, false],
])('voters approve %s: $3', (_, writes, effects, isApproved) => {
  expect(application.approves(signed, { writes, effects })).toBe(isApproved);
});

const provide = { name: 'apply.provide', input: { what: 'install nut', manifest: 'aa' }, nodes: ['A'] };

test.each([
  ['approvals.request', provide, true],
  ['approvals.request', { ...provide, nodes: ['B'] }, false],
  ['approvals.request', { ...provide, input: { ...provide.input, manifest: 'bb' } }, false],
  ['approvals.request', { ...provide, name: 'disks.format' }, false],
  ['services.compare-files', { name: 'wiki' }, true],
  ['services.compare-files', { name: 'notes' }, false],
  ['services.logs', { name: 'notes' }, false],
])('its signature permits %s with %j: %s', (method, input, isPermitted) => {
  expect(application.permits(signed, { method, input })).toBe(isPermitted);
});
