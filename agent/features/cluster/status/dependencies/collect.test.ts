import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { differenceOf } from './collect.ts';

const SHED = { aid: 'shed', name: 'shed', self: false, liveness: 'up' };
const ENDPOINT = { kind: 'endpoint', name: 's3', impact: 'stops', text: 'its clients cannot reach it' };

function differenceFor(change, call, { node = SHED, self = {}, items = [], adopts = false } = {}) {
  const platform = { members: { find: () => node, self: () => self }, inventory: async () => items, rpc: { call } };
  return differenceOf(platform, [{ node: 'shed', change }], adopts, new AbortController().signal);
}

const collect = async (...all) => (await differenceFor(...all)).consequences;

test('an online node adds its own answers, unless it is to be banned', async () => {
  expect(await collect('stop', async () => [ENDPOINT])).toEqual([ENDPOINT]);
  expect(await collect('ban', async () => [ENDPOINT])).toEqual([]);
});

test('a node that does not respond gives an unknown answer', async () => {
  const answers = await collect('remove', () => Promise.reject(new Fault('RN-MESH-021', 'shed did not answer')));
  expect(answers).toMatchObject([{ impact: 'unknown', text: expect.stringMatching(/did not answer/) }]);
});

test('a remote device says that it does not know', async () => {
  const answers = await collect('stop', async () => [], { self: { access: { remote: true } } });
  expect(answers).toMatchObject([{ impact: 'unknown' }]);
});

test("an offline node's only copy has the id of its loss", async () => {
  const holding = { kind: 'service', name: 'db', text: 'db has data there', blocks: false, folder: '/srv/db' };
  const items = [{ kind: 'folder', name: 'db', holding }];
  const answers = await collect('remove', undefined, { node: { ...SHED, liveness: 'down' }, items });
  expect(answers).toMatchObject([{ kind: 'folder', name: 'db', impact: 'loses', loss: 'service:db@shed' }]);
});

test.each([
  ['loses', true, 'consequences'],
  ['stops', true, 'consequences'],
  ['stops', false, 'consequences'],
  ['moves', false, 'dependants'],
  ['moves', true, 'consequences adopted'],
  [undefined, true, 'adopted'],
])(
  'a thing that ends with the rights of a removed node, and %s (adopts: %s), is among: %s',
  async (impact, adopts, lists) => {
    const thing = { kind: 'backup', name: '/usb' };
    const items = [
      { ...thing, impact, text: 'its fate' },
      { ...thing, dependant: { what: 'the backup', ends: true, adoption: {} } },
    ];
    const difference = await differenceFor('remove', async () => [], { items, adopts });
    expect(Object.keys(difference).filter((list) => difference[list].length > 0)).toEqual(lists.split(' '));
  },
);
