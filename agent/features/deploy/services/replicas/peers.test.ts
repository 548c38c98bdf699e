import { describe, expect, test } from 'vitest';
import { peerFiles, routesOf } from '#agent/platform/workloads/container-peers.ts';
import { addsOnlyPublishedNames, peersOf } from './peers.ts';

const ports = [{ host: 15_432, container: 5_432 }];
const app = (name, containers) => ({ name, address: '192.0.2.1', spec: { env: {}, secrets: {}, containers } });
const own = app('wiki', { web: { networks: ['home', 'my_db_default'] } });
const namesFrom = (...others) => peersOf(own, [], [own, ...others]).flatMap(({ names }) => names);

test("a container on another project's default network is a peer, also under SERVICE.NETWORK", () => {
  const [{ names }] = peersOf(own, [], [app('my-db', { db: { ports } })]);
  expect(names).toEqual(expect.arrayContaining(['db', 'my-db-db-1', 'db.my_db_default', 'my-db-db-1.my_db_default']));
});

test("SERVICE.NETWORK means another app's container if the app's own container of that name is not on the network", () => {
  const client = app('wiki', { web: { networks: ['home', 'wiki_default'] }, db: {} });
  const [{ names }] = peersOf(client, [], [app('other', { db: { networks: ['home', 'office'] } })]);
  expect(names).toEqual(['other-db-1', 'db.home', 'other-db-1.home']);
});

test.each([
  ['another node', { node: 'b' }],
  ['this node, while its name still leads to another', { node: undefined }],
])("no rule sends a peer's published port over the LAN when it runs on %s", (_case, location) => {
  const peers = peersOf(own, [], [{ ...app('other', { db: { networks: ['home'], ports } }), ...location }]);
  const files = peerFiles(routesOf(peers), [{ name: 'web', hostNumber: 2 }]);
  expect(atob(files.find(({ path }) => path === 'peers.nft').content)).not.toMatch(/dport.*192\.0\.2\.1/);
});

test.each([{ ports }, { networks: ['office'] }, { network: 'host' }])('the container %j is no peer', (db) =>
  expect(namesFrom(app('other', { db }))).toEqual([]),
);

test('a container without published ports is reached at its own address on this node, and else through the relay', () => {
  const client = app('wiki', { web: { networks: ['home'] }, cache: {} });
  const other = app('other', { db: { networks: ['home'], ports: [{ ...ports[0], address: '127.0.0.1' }] } });
  const peerAt = (location) => peersOf(client, [], [{ ...other, ...location }]);
  expect(peerAt({ addresses: { db: '10.89.1.2' } })).toMatchObject([
    { ports: [], shared: { clients: ['web'], address: '10.89.1.2' } },
  ]);
  expect(peerAt({ node: 'b' })).toMatchObject([{ ports: [], shared: { node: 'b', isRelayed: true } }]);
  // Another node's replica of a global app never answers for this node's.
  expect(peerAt({ node: 'b', here: 'placed' })[0].shared.isRelayed).toBeUndefined();
});

test('an app that joins a network cannot take a name that is in use', () => {
  const first = app('first', { db: { networks: ['home'], ports } });
  const late = app('late', { db: { networks: ['home'], ports, aliases: ['WEB', 'localhost', 'db.lan', 'a.local'] } });
  const peers = peersOf(own, [{ host: 'a.local' }], [own, first, late]);
  expect(peers.map(({ names }) => names.filter((name) => !name.endsWith('.home')))).toEqual([
    ['a.local'],
    ['db', 'first-db-1'],
    ['late-db-1', 'db.lan'],
  ]);
});

test('a container keeps its names and its virtual address while it moves in from Docker', () => {
  const inDocker = (address) => ({ project: 'my_db', container: 'db', names: ['pg'], networks: ['home'], address });
  const moved = app('my-db', { db: { networks: ['home'], aliases: ['pg'] } });
  const stages = [
    peersOf(own, [], [], undefined, [inDocker('172.18.0.2')]),
    peersOf(own, [], [moved], undefined, [inDocker('172.18.0.2')]),
    peersOf(own, [], [], undefined, [inDocker(undefined)]),
    peersOf(own, [], [moved], undefined, [inDocker(undefined)]),
  ].map((peers) => routesOf(peers));
  const names = ['db', 'my-db-db-1', 'pg', 'db.home', 'my-db-db-1.home', 'pg.home'];
  for (const routes of stages) expect(routes).toMatchObject([{ names, virtual: stages[0][0].virtual }]);
  expect(stages.map(([{ shared }]) => shared.dockerAddress)).toEqual([
    '172.18.0.2',
    '172.18.0.2',
    undefined,
    undefined,
  ]);
});

test.each([
  [{ ports: [{ host: 53, container: 53 }] }, 'peers.records', '192.0.2.7'],
  [{ ports: [{ host: 53, container: 53 }] }, 'peers.virtual', '192.0.2.7'],
  [{ network: 'host' }, 'peers.direct', '192.0.2.7'],
  [{ ports }, 'peers.nft', 'dnat to 192.0.2.7'],
  [{ ports }, 'peers.records', '198.19.'],
])(
  'a peer on this node is at its LAN address, which a possible DNS server also resolves: %j, %s',
  (server, name, address) => {
    const files = peerFiles(routesOf(peersOf(app('hole', { server }), [{ host: 'wiki.internal' }], [], '192.0.2.7')));
    expect(atob(files.find(({ path }) => path === name).content)).toContain(address);
  },
);

test('only a further published name may wait for a later pass', () => {
  const known = { names: ['a.local'], address: '192.0.2.1' };
  const added = { names: ['b.local'], address: '192.0.2.1' };
  const mayWait = (...after) => addsOnlyPublishedNames([known], after);
  expect(mayWait(known, added)).toBe(true);
  expect(mayWait(added)).toBe(false);
  expect(mayWait({ ...known, address: '192.0.2.2' }, added)).toBe(false);
  expect(mayWait(known, { ...added, ports })).toBe(false);
});

describe('the names of a global app', () => {
  const lidar = (here, port = ports[0]) => ({
    ...app('sensors', { lidar: { networks: ['home'], ports: [port] } }),
    here,
    node: 'b',
  });
  const published = [{ host: 'sensors.local', service: 'sensors', address: '192.0.2.1' }];
  const routes = (mode, other) =>
    peersOf({ ...own, spec: { ...own.spec, mode } }, published, [other], '192.0.2.7').map(
      ({ address = 'gateway', ports: open }) => (open?.length === 0 ? 'closed' : address),
    );

  test.each(['global', undefined])("mean this node's replica, wherever a healthy one is (caller: %s)", (mode) =>
    expect(routes(mode, lidar('placed'))).toEqual(['gateway', 'gateway']),
  );

  test('use the LAN address for a port that the gateway lacks', () =>
    expect(routes('global', lidar('placed', { host: 53, container: 53 }))).toEqual(['192.0.2.7', '192.0.2.7']));

  test('lead nowhere from a global app on a node that lacks its own replica', () =>
    expect(routes('global', lidar('absent'))).toEqual(['closed', 'closed']));

  test('lead to another node if the file leaves this one out, or if the caller is not global', () => {
    expect(routes('global', lidar(undefined))).toEqual(['192.0.2.1', '192.0.2.1']);
    expect(routes(undefined, lidar('absent'))).toEqual(['192.0.2.1', '192.0.2.1']);
  });
});
