import { expect, test } from 'vitest';
import { federationConsequences } from './consequences.ts';

const SITES = [
  { name: 'valley', doors: [] },
  { name: 'hill', doors: ['hill.example.net:7412'] },
];

test.each([
  ['has accepted a connection', true, true, ['valley']],
  ['has accepted none', true, false, []],
  ['is another node', false, true, []],
])('the meshes that depend on a node that %s', (_name, self, hasAccepted, names) => {
  const federation = { sites: () => SITES, hasAcceptedOutsider: () => hasAccepted };
  expect(federationConsequences(federation, { name: 'shed', self }, 'readdress').map(({ name }) => name)).toEqual(
    names,
  );
});
