import { expect, test } from 'vitest';
import { volumeConsequences } from './consequences.ts';

const node = (aid, liveness = 'up') => ({ aid, name: aid, liveness });

test.each([
  ['with an offline standby', ['off'], 'stop', 'stops', /only on a/],
  ['with an offline standby', ['off'], 'ban', 'loses', /its standbys are offline/],
  ['with an online standby', ['b'], 'remove', 'loses', /lacks their last changes/],
])('the holder of a volume %s (%j), after the change %s', (_name, standbys, change, impact, text) => {
  const members = [node('a'), node('b'), node('off', 'down')];
  const record = { holder: 'a', standbys, volumes: { data: 'replicated' } };
  const parts = {
    sets: { local: { list: () => ({ entries: [{ key: 'db', value: record }] }) } },
    plans: new Map(),
    platform: {
      members: {
        get: (id) => members.find(({ aid }) => aid === id),
        list: () => members,
        online: () => members.slice(0, 2),
      },
    },
  };
  expect(volumeConsequences(parts, members[0], change)).toMatchObject([
    { kind: 'volume', impact, text: expect.stringMatching(text) },
  ]);
});
