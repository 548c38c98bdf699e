import { expect, test } from 'vitest';
import { StandbyChecks } from './standby-checks.ts';

test.each([
  ['a damaged holder asks its standby to read its copy', 'a', ['data'], ['b']],
  ['an undamaged holder asks no standby', 'a', [], []],
  ['a damaged standby asks no standby', 'c', ['data'], []],
])('%s', (_case, holder, damage, expected) => {
  const asked = [];
  const rpc = { call: async (node) => void asked.push(node) };
  const checks = new StandbyChecks({ platform: { rpc, members: { online: () => [{ aid: 'b' }] } } });
  const isRunning = checks.areRunning({ service: 'db', self: 'a', record: { holder, standbys: ['b'] }, damage });
  expect([asked, isRunning]).toEqual([expected, expected.length > 0]);
});
