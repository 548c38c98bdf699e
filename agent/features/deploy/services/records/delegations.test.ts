import { expect, test, vi } from 'vitest';
import { serviceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import { confirmUpdate, witnessUpdate } from '../deployment/delegate-updates.ts';
import { Permissions } from '../cluster/permissions.ts';
import { removedVersion } from '../deployment/removed-version.ts';

vi.mock('../cluster/rank-nodes.ts', () => ({ rankNodes: () => ['a'] }));
vi.mock('../deployment/catalog-updates.ts', () => ({ catalogUpdateOf: () => ({ images: { web: 'web:2' } }) }));

const specOf = (digit, more = {}) =>
  serviceSpec.parse({
    containers: {
      web: {
        image: 'web:1',
        network: 'host',
        pin: { digest: `sha256:${digit.repeat(64)}`, architectures: ['x64'] },
        ...more,
      },
    },
  });

/** Version 1 is approved, and the node `a` may update it. */
function setUp(witnesses = [], followsCatalog = false) {
  const entries = new Map();
  let revision = 0;
  const write = (writes) => {
    revision += 1;
    for (const { kind, key, value } of writes) {
      if (kind === 'put') entries.set(key, { key, value, revision, created: entries.get(key)?.created ?? revision });
      else entries.delete(key);
    }
  };
  const at = (base) => ({
    at,
    cached: () => at(base),
    transact: ({ writes }) => write(writes),
    local: {
      get: (key) => entries.get(base + key),
      list: (prefix) => ({
        entries: [...entries.values()]
          .filter(({ key }) => key.startsWith(base + prefix))
          .map((entry) => ({ ...entry, key: entry.key.slice(base.length) })),
      }),
    },
  });
  const definition = { created: 1, value: { spec: specOf('1') } };
  const placement = { versions: {}, proven: [] };
  const platform = {
    store: at(''),
    authority: { rightsOf: () => ({ role: 'admin', ended: null }) },
    members: { self: () => ({ aid: witnesses[0] ?? 'a' }) },
  };
  const records = {
    definitions: { get: vi.fn(), local: new Map([['shop', definition]]) },
    find: () => definition,
    placementOf: () => placement,
  };
  const permissions = new Permissions(platform, records);
  write(permissions.approve('shop', [{ spec: specOf('1'), author: {} }]));
  write(permissions.delegations.assign('shop', { node: 'a', witnesses, pushed: [], followsCatalog, isActive: true }));
  const mayRun = (spec) => permissions.refusal('shop', spec, undefined, 1) === null;
  const claim = (node, spec) => write(permissions.delegations.record(node, 'shop', spec, specOf('1'), [specOf('2')]));
  const encryption = { require: vi.fn() };
  return { platform, records, encryption, placement, permissions, definition, write, mayRun, claim };
}

test('one approval covers a series of updates by the delegate', () => {
  const { permissions, definition, write, mayRun } = setUp();
  for (const spec of ['2', '3', '4'].map((digit) => specOf(digit))) {
    expect(mayRun(spec)).toBe(false);
    write([
      ...permissions.withdraw('shop', spec),
      ...permissions.delegatedUpdate('a', 'shop', definition.value.spec, spec),
    ]);
    definition.value.spec = spec;
    expect(mayRun(spec)).toBe(true);
  }
});

test('a delegation permits no update by another node, and no change besides the image digests', () => {
  const { permissions, mayRun, claim } = setUp();
  expect(permissions.delegatedUpdate('b', 'shop', specOf('1'), specOf('2'))).toBeUndefined();
  claim('b', specOf('2'));
  claim('a', specOf('2', { privileged: true }));
  expect([specOf('2'), specOf('2', { privileged: true })].map(mayRun)).toEqual([false, false]);
});

test.each([
  ['web:2', true, true],
  ['web:2', false, false],
  ['web:5000/other:1', true, false],
])('the image %s, with followsCatalog %s, is covered: %s', (image, followsCatalog, isCovered) => {
  const { permissions, mayRun, claim } = setUp([], followsCatalog);
  const spec = specOf('2', { image });
  expect(permissions.delegatedUpdate('a', 'shop', specOf('1'), spec) !== undefined).toBe(isCovered);
  claim('a', spec);
  expect(mayRun(spec)).toBe(isCovered);
});

test('a witness confirms only the tag that the catalogue names', async () => {
  const parts = setUp(['b'], true);
  const { pin } = specOf('2').containers.web;
  Object.assign(parts.platform, { use: () => ({ pusherOf: vi.fn() }), api: { call: () => pin } });
  await witnessUpdate(parts, 'a', 'shop', { web: pin }, true);
  for (const image of ['web:0', 'web:2']) {
    parts.claim('a', specOf('2', { image }));
    expect(parts.mayRun(specOf('2', { image }))).toBe(image === 'web:2');
  }
});

test('its end leaves the running version approved, and no later one', () => {
  const { permissions, write, mayRun, claim } = setUp();
  claim('a', specOf('2'));
  write(permissions.delegations.assign('shop', undefined));
  claim('a', specOf('3'));
  expect([specOf('2'), specOf('3')].map(mayRun)).toEqual([true, false]);
});

test('a later app of the same name does not inherit it', () => {
  const { permissions, definition } = setUp();
  definition.created = 9;
  expect(permissions.delegations.activeOf('shop')).toBeUndefined();
});

test('a witness must find the same digest in the registry', async () => {
  const parts = setUp(['b']);
  const pinOf = (digit) => specOf(digit).containers.web.pin;
  const pusherOf = vi.fn().mockReturnValueOnce('c');
  parts.platform.use = () => ({ pusherOf });
  parts.platform.api = { call: (_, { replace }) => pinOf(replace ? '2' : '3') };
  parts.claim('a', specOf('2'));
  expect(parts.mayRun(specOf('2'))).toBe(false);
  await expect(witnessUpdate(parts, 'a', 'shop', { web: pinOf('3') })).rejects.toThrow('another image');
  await expect(witnessUpdate(parts, 'c', 'shop', { web: pinOf('2') })).rejects.toThrow('no approval');
  await expect(witnessUpdate(parts, 'a', 'shop', { web: pinOf('2') })).rejects.toThrow("without an admin's key");
  await witnessUpdate(parts, 'a', 'shop', { web: pinOf('2') });
  expect(parts.mayRun(specOf('2'))).toBe(true);
});

test('the delegate asks each witness in turn, and stops if none confirms', async () => {
  const parts = { ...setUp(['b', 'c']), nodes: { nameOf: (node) => node } };
  const call = vi.fn().mockRejectedValue(new Error('offline'));
  parts.platform.rpc = { call };
  await expect(confirmUpdate(parts, 'shop', specOf('2'))).rejects.toThrow('b: offline; c: offline');
  call.mockRejectedValueOnce(new Error('offline')).mockResolvedValue(null);
  await expect(confirmUpdate(parts, 'shop', specOf('2'))).resolves.toBeUndefined();
});

test('a dropped grant stays approved for an undo until the probation ends', () => {
  const { permissions, definition, placement, write, mayRun } = setUp();
  const earlier = specOf('1');
  const next = specOf('2', { network: undefined });
  Object.assign(placement, { proven: [versionOf(earlier)], versions: { [versionOf(earlier)]: earlier } });
  write(permissions.withdraw('shop', next));
  definition.value.spec = next;
  expect([mayRun(earlier), permissions.needsApproval('shop', earlier)]).toEqual([true, true]);
  for (const isProvisional of [true, false]) {
    Object.assign(placement, { proven: [next, earlier].map(versionOf), isProvisional });
    write(permissions.withdrawFallback('shop', next));
    expect(mayRun(earlier)).toBe(isProvisional);
  }
});

test.each([
  ['returns', {}, true],
  ['that was never approved does not return', { spec: specOf('7') }, false],
  ['that was not healthy does not return', { proven: [] }, false],
  ['does not return on other volumes', { volumes: 'other' }, false],
  ['does not bring a dropped grant back', { next: specOf('2', { network: undefined }) }, false],
])('a removed version %s', (_, { spec = specOf('1'), next = specOf('2'), ...ended }, returns) => {
  const parts = { ...setUp(), volumes: { idOf: () => 'same' } };
  parts.records.definitions.local.clear();
  parts.records.historyOf = () => [{ spec }, { ended: { proven: [versionOf(spec)], volumes: 'same', ...ended } }];
  expect(removedVersion(parts, 'shop', { ...next, volumes: { data: {} } }) !== undefined).toBe(returns);
});
