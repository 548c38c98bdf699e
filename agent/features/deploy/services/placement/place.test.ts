import { expect, test, vi } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { isUneven, shortfalls, spread } from './capacity.ts';
import { Layouts } from '../cluster/layouts.ts';
import { MemoryUse } from '../scheduling/memory-use.ts';
import { Nodes } from '../cluster/nodes.ts';
import { place } from './place.ts';
import { SERVICE_LIMITS } from '../public/limits.ts';
import { serviceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import { Preloader } from '../replicas/preloader.ts';
import { moveApp, spreadApps } from '../scheduling/spread.ts';

const ALL = 'abcd'.split('');
const hostsOf = (ids, more = {}) =>
  [...ids].map((id) => ({
    id,
    memoryBytes: 1_000,
    freeDiskBytes: 1e10,
    sleeps: false,
    canReplicate: true,
    ...more[id],
  }));
const plain = (name, node, memoryBytes = 100, more = {}) => ({
  name,
  memoryBytes,
  ports: [],
  runsOn: [...node],
  candidates: ALL,
  dataOn: [],
  wantsVolumes: false,
  ...more,
});
const stateful = (name, holder, volumes = {}, more = {}) =>
  plain(name, holder, 100, {
    wantsVolumes: true,
    volumes: {
      holder,
      standbys: 'abc'.split('').filter((node) => node !== holder),
      standbysWanted: 2,
      canMove: true,
      copies: {},
      unfitMs: {},
      allowed: ALL,
      receivers: ALL,
      ...volumes,
    },
    ...more,
  });
const SIX = '123456'.split('').map((name) => stateful(name, 'a'));
const standbysOf = (hosts, volumes, more) =>
  place({ hosts, apps: [stateful('db', 'a', volumes, more)] })
    .get('db')
    .volumes.standbys.join('');

test('a new app goes where most memory is free, not where the fewest apps are', () => {
  const apps = [plain('big', 'a', 600), plain('x', 'b'), plain('y', 'b'), plain('new', '')];
  expect(place({ hosts: hostsOf('ab'), apps }).get('new').replicas).toEqual(['b', 'a']);
});

test("a dead node's apps are divided among the survivors, and one takeover changes no other choice", () => {
  const firstOf = (apps) =>
    [...place({ hosts: hostsOf('bc'), apps }).values()].map(({ volumes }) => volumes.successors[0]);
  expect(firstOf(SIX).join('')).toBe('bcbcbc');
  const during = firstOf(SIX.with(4, stateful('5', 'b', { formerHolder: 'a' })));
  expect(during.toSpliced(4, 1).join('')).toBe('bcbcc');
});

test('a holder that may no longer run its app hands over to a standby with a recent copy, unless a volume is local', () => {
  const holderOf = (volumes) =>
    place({ hosts: hostsOf('abcd'), apps: [stateful('db', 'a', volumes, { candidates: 'bcd'.split('') })] }).get('db')
      .volumes.holder;
  expect(holderOf({ copies: { b: 'old', c: 'recent' } })).toBe('c');
  expect(holderOf({ canMove: false })).toBe('a');
});

test('an offline standby is replaced after ten minutes, and only if another node can take its place', () => {
  expect(standbysOf(hostsOf('abd'), { unfitMs: { c: 9 * MINUTE } })).toBe('bc');
  expect(standbysOf(hostsOf('abd'), { unfitMs: { c: 10 * MINUTE } })).toBe('bd');
  expect(standbysOf(hostsOf('ab'), { unfitMs: { c: HOUR } })).toBe('bc');
});

test('the only standby gets a second beside it while it is off, and stays until that has a copy', () => {
  const only = { standbys: ['b'], standbysWanted: 1, copies: { b: 'old' }, unfitMs: { b: 2 * MINUTE } };
  const hosts = hostsOf('ac');
  expect(standbysOf(hosts, { ...only, unfitMs: { b: MINUTE } })).toBe('b');
  expect(standbysOf(hosts, only)).toBe('bc');
  expect(standbysOf(hosts, only, { candidates: ['a'] })).toBe('bc');
  expect(standbysOf(hosts, { ...only, standbys: ['b', 'c'] })).toBe('bc');
  expect(standbysOf(hosts, { ...only, standbys: ['b', 'c'], copies: { b: 'old', c: 'recent' } })).toBe('c');
  expect(standbysOf(hosts, { ...only, receivers: ['a'] })).toBe('b');
});

test('a standby that is no longer allowed is dropped without a replacement', () => {
  expect(standbysOf(hostsOf('abc'), { allowed: ['a', 'b'], receivers: ['b'] })).toBe('b');
});

test('volumes without a service go only to verified nodes that the service allowed', () => {
  const capabilities = { memoryBytes: 1e9, storage: {}, skills: ['btrfs'] };
  const members = Object.entries({ a: 'verified', c: 'verified', d: 'invited', e: 'verified' }).map(
    ([aid, admission]) => ({ aid, name: aid, liveness: 'up', capabilities, access: { admission, rights: {} } }),
  );
  const platform = {
    members: { self: () => members[0], list: () => members, online: () => members },
    clock: { mono: () => 0 },
    node: { credentials: { commitIndex: () => 1 } },
  };
  const state = {
    holder: 'a',
    standbys: [],
    kinds: { data: 'replicated' },
    copies: {},
    policy: { on: 'acd'.split(''), copies: 3 },
  };
  const layouts = new Layouts(
    platform,
    { all: () => [], definitions: { local: new Map() }, deploymentsOf: () => ({}) },
    { find: () => members[0] },
    { states: () => new Map([['db', state]]) },
  );
  expect(layouts.current().plans.get('db')).toMatchObject({ use: 'removed', layout: { standbys: ['c'] } });
  expect(layouts.current()).toBe(layouts.current());
});

test('a board with 390 MiB can take over an app of 100 MB, or one that has not run yet', () => {
  const capabilities = { memoryBytes: 390 * 2 ** 20, storage: { freeBytes: 1e10 }, skills: [] };
  const members = ['a', 'b'].map((aid) => ({ aid, name: aid, liveness: 'up', capabilities }));
  const platform = {
    members: { self: () => members[0], list: () => members, online: () => members },
    clock: { mono: () => 0 },
    node: { credentials: { commitIndex: () => 1 } },
  };
  const { hosts } = new Layouts(platform, { all: () => [] }, {}, { states: () => new Map() }).current().cluster;
  const lacksOf = (bytes) => shortfalls({ hosts, apps: [plain('web', 'a', bytes)] }, () => false).get('web')?.lacks;
  expect([100e6, SERVICE_LIMITS.unmeasuredMemoryBytes, 200e6].map(lacksOf)).toEqual([undefined, undefined, 'memory']);
});

test('a replica follows a takeover without the scheduler, except during an update', () => {
  const spec = serviceSpec.parse({ command: ['db'] });
  const nodeOf = (version) => {
    const records = {
      placementOf: () => ({ replicas: [{ node: 'a', version }] }),
      definitions: { local: new Map([['db', { value: { spec } }]]) },
    };
    return new Nodes({ members: new Map() }, records, {}, { holderOf: () => ({ node: 'b' }) }).replicasOf('db')[0].node;
  };
  expect([nodeOf(versionOf(spec)), nodeOf('earlier')]).toEqual(['b', 'a']);
});

test('apps that each fit on the survivor do not survive if they do not fit together', () => {
  const lacksOf = (hosts, apps) =>
    [...shortfalls({ hosts, apps }, () => false)].map(([name, { lacks }]) => `${name} ${lacks}`);
  const apps = [plain('x', 'a', 400), plain('y', 'a', 400)];
  expect(lacksOf(hostsOf('ab'), apps)).toEqual([]);
  expect(lacksOf(hostsOf('ab', { b: { memoryBytes: 500 } }), apps)).toEqual(['x memory', 'y memory']);
  expect(lacksOf(hostsOf('abc', { b: { memoryBytes: 500 }, c: { memoryBytes: 500 } }), apps)).toEqual([]);
  expect(lacksOf(hostsOf('ab', { b: { freeDiskBytes: 1e8 } }), apps)).toEqual(['x disk', 'y disk']);
  expect(lacksOf(hostsOf('ad'), [stateful('db', 'a')])).toEqual(['db node']);
});

test('an app does not survive until every standby has its images', async () => {
  const preload = vi.fn().mockRejectedValueOnce(new Error('the disk is too full'));
  const spec = { replicas: 1, containers: { db: { pin: { digest: 'sha256:1' } } } };
  const preloader = new Preloader({
    platform: { members: { self: () => ({ capabilities: { skills: ['containers'] } }) }, use: () => ({ preload }) },
    records: { all: () => [{ key: 'db', value: { spec } }], storedBundlesOf: () => [] },
    nodes: { obstacles: () => [] },
  });
  const cluster = { hosts: hostsOf('abc'), apps: [stateful('db', 'a')] };
  const shortfall = () => shortfalls(cluster, (node, app) => node === 'c' && preloader.lacking.includes(app)).get('db');
  await expect(preloader.round()).rejects.toThrow('too full');
  expect(shortfall()).toEqual({ node: 'a', lacks: 'images' });
  await preloader.round();
  expect(shortfall()).toBeUndefined();
});

test('a spread fills empty nodes with the fewest moves, and leaves an even mesh or a single app alone', () => {
  const hosts = hostsOf('abc');
  expect(spread({ hosts, apps: SIX }).map(({ to }) => to.id)).toEqual('bcbc'.split(''));
  expect(isUneven({ hosts, apps: SIX })).toBe(true);
  expect(spread({ hosts, apps: 'aabbc'.split('').map((node, index) => plain(String(index), node)) })).toEqual([]);
  expect(isUneven({ hosts: hostsOf('ab', { b: { memoryBytes: 8_000 } }), apps: [plain('x', 'a')] })).toBe(false);
});

test('a spread leaves no data behind, and puts no two apps on one port', () => {
  const tied = [plain('x', 'a', 100, { dataOn: ['a'] }), stateful('y', 'a', { canMove: false })];
  expect(spread({ hosts: hostsOf('ab'), apps: tied })).toEqual([]);
  const apps = 'ab'
    .split('')
    .flatMap((node) => [
      plain(`web-${node}`, node, 100, { ports: ['80'], candidates: [node, 'c'] }),
      plain(`big-${node}`, node, 500, { candidates: [node] }),
    ]);
  expect(spread({ hosts: hostsOf('abc'), apps })).toHaveLength(1);
});

vi.mock('../status/views.ts', () => ({ listServices: () => [{ name: 'x', state: 'healthy', spec: {} }] }));

function spreadParts({ isProtected = false, folders = [] }) {
  const check = (_principal, touches) => {
    if (isProtected && touches.length > 0) throw new Error(`only an admin may ${touches[0]}`);
  };
  const transact = vi.fn();
  const use = vi.fn(() => ({ wait: vi.fn() }));
  const parts = {
    platform: { rpc: { call: () => folders }, policy: { check }, store: { transact }, use },
    volumes: { connect: vi.fn() },
    nodes: { nameOf: String, reports: () => () => ({ refusal: null }) },
    layouts: { cluster: () => ({ hosts: hostsOf('ab'), apps: [plain('x', 'a'), plain('y', 'a')] }) },
    permissions: { touchOf: (_name, action) => action },
    records: {
      find: () => ({ value: { spec: {} } }),
      keyOf: () => undefined,
      definitions: new Map(),
      placements: new Map([['x', { value: { replicas: [{ node: 'a' }] } }]]),
    },
  };
  return { parts, transact, use };
}

const MEMBER = { signal: new AbortController().signal, principal: { kind: 'node', name: 'b' } };

test('a spread that would move a protected service does not start', async () => {
  const { parts, use } = spreadParts({ isProtected: true });
  await expect(Array.fromAsync(spreadApps(parts, false, MEMBER))).rejects.toThrow('only an admin may move it');
  expect(use).not.toHaveBeenCalled();
});

test.each([
  ['has become protected', { isProtected: true }, 'only an admin may move it'],
  ['has just written to its home', { folders: [{ name: 'x' }] }, 'data outside a volume'],
])('a spread does not move a service that %s', async (_, state, refusal) => {
  const { parts, transact } = spreadParts(state);
  const move = { name: 'x', from: 'a', fromId: 'a', to: 'b', toId: 'b' };
  await expect(moveApp(parts, move, MEMBER)).rejects.toThrow(refusal);
  expect(transact).not.toHaveBeenCalled();
});

test('a higher memory use is recorded at once, and a lower one after an hour, with its peak', () => {
  const use = new MemoryUse();
  const at = (now, memoryBytes) => use.toRecord('db', 1e9, [{ state: 'healthy', memoryBytes }], now);
  expect([at(0, 2e9), at(0, 1.1e9), at(0, 5e8), at(HOUR, 1e8)]).toEqual([2e9, undefined, undefined, 5e8]);
});
