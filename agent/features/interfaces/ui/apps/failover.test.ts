import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { setsFailover, withFailover } from './failover.ts';

const SERVICES = 'services:\n    dns:   # the filter\n        image: pihole\n';

test.each([
  ['no section', SERVICES, {}],
  ['a document marker', `---\n${SERVICES}...\n`, {}],
  ['a block', `${SERVICES}x-robonet:\n    # where\n    on: [a, b]\n`, { on: ['a', 'b'] }],
  ['a flow map', `${SERVICES}x-robonet: {copies: 2}`, { copies: 2 }],
  ['an earlier value', `${SERVICES}x-robonet:\n  failover: "manual" # why\n  copies: 2\n`, { copies: 2 }],
  ['Windows line ends', `${SERVICES}x-robonet:\n  copies: 2\n`.replaceAll('\n', '\r\n'), { copies: 2 }],
])('with %s, only the key changes', (_, compose, others) => {
  const edited = withFailover(compose, 'always');
  expect(parse(edited)).toEqual({ ...parse(compose), 'x-robonet': { ...others, failover: 'always' } });
  expect(edited).toContain('    dns:   # the filter');
  expect(setsFailover(edited)).toBe(true);
});

test.each([
  ['an empty section', `${SERVICES}x-robonet:\n`, {}],
  ['an empty value', `${SERVICES}x-robonet:\n  failover:\n`, {}],
  ['an alias', `x-shared: &shared {copies: 2}\n${SERVICES}x-robonet: *shared\n`, { copies: 2 }],
])('with %s, the other settings stay', (_, compose, others) => {
  const expected = { ...parse(compose), 'x-robonet': { ...others, failover: 'always' } };
  expect(parse(withFailover(compose, 'always'))).toEqual(expected);
});
