import { expect, test, vi } from 'vitest';
import { Preparation } from './preparation.ts';

const shed = { aid: 'b', name: 'shed', capabilities: { skills: ['containers'] } };

function preparationOf(specs) {
  const platform = { features: [], members: { self: () => ({ aid: 'a' }), get: () => shed } };
  const records = {
    all: () => Object.entries(specs).map(([key, spec]) => ({ key, value: { spec: { containers: {}, ...spec } } })),
    placementOf: () => ({ versions: {} }),
  };
  return new Preparation(
    { platform, records, nodes: { isOnline: vi.fn(), find: () => ({}) } },
    { readers: () => ['a'], share: vi.fn() },
  );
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

test.each([
  ['a verified node that matches', {}, 1],
  ['no unverified node', { admission: 'invited' }, 0],
  ['no node that does not match', { needs: 'room=attic' }, 0],
  ['no node without an approval', { refusal: 'not approved' }, 0],
  ["no node if they are another app's", { secret: 'app.vault.1' }, 0],
])('the private values of a global app go to %s', async (_whom, given, count) => {
  const { admission = 'verified', needs = '', refusal = null, secret = 'app.probe.1' } = given;
  const capabilities = { skills: ['containers'], cpu: {}, storage: {} };
  const member = (aid, how) => ({
    aid,
    capabilities,
    conditions: [],
    access: { admission: how, rights: { work: true } },
  });
  const spec = { mode: 'global', on: [], needs, secrets: { APP_VALUES: secret } };
  const parts = {
    platform: {
      members: { self: () => ({ aid: 'a' }), online: () => [member('a', 'verified'), member('b', admission)] },
    },
    records: { all: () => [{ key: 'probe', value: { spec } }], placementOf: () => ({ versions: {} }) },
    permissions: { refusal: () => refusal },
    nodes: { find: vi.fn() },
  };
  const share = vi.fn();
  await new Preparation(parts, { readers: () => ['a'], share }).shareWithMatching();
  expect(share).toHaveBeenCalledTimes(count);
});
