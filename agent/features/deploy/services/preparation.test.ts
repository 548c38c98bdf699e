import { expect, test, vi } from 'vitest';
import { Preparation } from './preparation.ts';

const shed = { aid: 'b', name: 'shed', capabilities: { skills: ['containers'] } };

function preparationOf(specs) {
  const platform = { features: [], members: { self: () => ({ aid: 'a' }), get: () => shed } };
  const records = {
    all: () => Object.entries(specs).map(([key, spec]) => ({ key, value: { spec: { containers: {}, ...spec } } })),
    placementOf: () => ({ versions: {} }),
  };
  return new Preparation({ platform, records, nodes: { isOnline: vi.fn() } }, { readers: () => ['a'], share: vi.fn() });
}

test('a new node gets unasked only the private values of the apps that may run there', () => {
  const preparation = preparationOf({
    wiki: { on: [], secrets: { OWN: 'app.wiki.1', CHOSEN: 'bank' } },
    vault: { on: ['a'], secrets: { OWN: 'app.vault.1' } },
  });
  expect(preparation.needsOf(shed, true).secrets.map(({ name }) => name)).toEqual(['app.wiki.1']);
});

test('secrets go to no other node than the one that the approval names', async () => {
  const request = { node: 'b', name: 'attic', secrets: ['bank'] };
  await expect(preparationOf({}).perform(request)).rejects.toThrow('is not the member attic');
});

test('a node that lacks only restic needs packages', () => {
  const needs = (skills) => preparationOf({}).needsOf({ ...shed, capabilities: { skills } }, false).packages;
  expect([needs(['btrfs']), needs(['btrfs', 'no-restic'])]).toEqual([false, true]);
});
