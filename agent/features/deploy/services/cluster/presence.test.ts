import { expect, test } from 'vitest';
import { confinementOf } from './presence.ts';

const onHost = { containers: { nav: { network: 'host' } } };

test.each([
  ['placed', {}, { staysOnNode: true }],
  ['absent', { ...onHost, mode: 'global' }, { refusesHostNetwork: true }],
  ['absent', onHost, {}],
  ['absent', { containers: { nav: {} }, mode: 'global' }, {}],
  [undefined, { ...onHost, mode: 'global' }, {}],
])('the clients of a service that is %s on a node with %j', (presence, other, expected) => {
  expect(confinementOf(presence, () => [other])).toEqual(expected);
});
