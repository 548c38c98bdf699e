import { spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { containerArguments, quoted, resolverOf } from './container-arguments.ts';
import { serviceFiles } from './container-files.ts';
import { MOUNT_FUNCTIONS } from './shell/scripts.ts';
import { peerFiles, routesOf } from './container-peers.ts';
import { keepsVolumes, planOf } from './container-plan.ts';
import { hasEnded, launchErrorOf } from './container-units.ts';
import { isInTheWay, listenersIn, whyUnreachable } from './listening.ts';
import { containerGrants, containerSpec, isBoundToNode, startOrder } from './container-spec.ts';

const image = { digest: `sha256:${'a'.repeat(64)}`, volumes: [] };
const placement = { service: 'web', hasMemoryController: true };

test.each([
  { user: '--privileged' },
  { hostname: 'a b' },
  { workdir: '/a/../..' },
  { environment: { 'A\nB': '' } },
  { environment: { '*': '' } },
  { mounts: [{ type: 'volume', source: '../etc', target: '/x' }] },
  { mounts: [{ type: 'volume', source: 'data', target: '/x:suid' }] },
  { mounts: [{ type: 'tmpfs', target: '/x,dev' }] },
  { ports: [{ container: 80, address: '1.2.3.4:22' }] },
  { network: 'ns:/proc/1/ns/net' },
])('%j is refused', (fields) => expect(containerSpec.safeParse({ image: 'a', ...fields }).success).toBe(false));

test('a command cannot become an option of Podman, and reaches it unchanged', async () => {
  const words = await fc.sample(fc.oneof(fc.string(), fc.constantFrom('--privileged', "'", '$(id)', '\n')), {
    seed: 1,
    numRuns: 200,
  });
  const all = containerArguments(
    { image: 'a', command: words, entrypoint: words },
    image.digest,
    placement,
    resolverOf({}),
  );
  expect(all.slice(0, all.indexOf('--')).map((word) => word.split('=')[0])).toEqual([
    '--sysctl',
    '--sysctl',
    '--pids-limit',
    '--entrypoint',
  ]);
  expect(spawnSync('sh', ['-c', `printf '%s\\0' ${quoted(all)}`], { encoding: 'utf8' }).stdout.split('\0')).toEqual([
    ...all,
    '',
  ]);
});

test('secret variables are in no script', () => {
  const spec = { image: 'a', environment: { A: { secret: 'S', key: 'a' }, B: { secret: 'S', key: 'b' } } };
  const service = {
    name: 'web',
    version: '1',
    secrets: { S: '{"a":"horse","b":"horse\\nhorse"}' },
    stopTimeoutMs: 1,
    restartMs: 1,
  };
  const group = { containers: { main: { spec, image } }, bundles: {} };
  const files = serviceFiles({ service, group, plan: planOf(service, group), folder: '/run/x', systemdVersion: 252 });
  const holders = files.filter(({ content }) => atob(content ?? '').includes('horse'));
  expect(holders).toMatchObject([
    { path: 'main.env', mode: 0o600 },
    { path: expect.stringMatching(/^robonet-\w+$/), mode: 0o600 },
  ]);
});

test('access to the node is a grant, and a path or device binds to it', () => {
  const clock = {
    image: 'a',
    mounts: [{ type: 'host', source: '/etc/localtime', target: '/etc/localtime', readOnly: true }],
  } as const;
  const rest = {
    image: 'a',
    network: 'host',
    privileged: true,
    addCapabilities: ['NET_ADMIN'],
    devices: [{ source: '/dev/dri' }],
  } as const;
  expect(containerGrants({ clock, rest })).toEqual([
    'privileged mode',
    'capability NET_ADMIN',
    'device /dev/dri',
    "the host's network",
    'host path /etc/localtime (read-only)',
  ]);
  expect([isBoundToNode({ clock }), isBoundToNode({ rest })]).toEqual([false, true]);
});

test('grants that control the node come before data folders', () => {
  const mounting = (source, readOnly = false) =>
    ({ image: 'a', mounts: [{ type: 'host', source, target: '/h', readOnly }] }) as const;
  expect(
    containerGrants({
      a: mounting('/library'),
      b: { image: 'a', addCapabilities: ['SYS_ADMIN'] },
      c: mounting('/usr/bin'),
      d: mounting('/run/robonet', true),
      e: mounting('/'),
    }),
  ).toEqual([
    'host path /',
    'host path /run/robonet (read-only)',
    'host path /usr/bin',
    'capability SYS_ADMIN',
    'host path /library',
  ]);
});

test('containers start after those they need', () => {
  const needing = (other) => ({ image: 'a', dependsOn: { [other]: 'started' as const } });
  expect(startOrder({ a: needing('b'), b: { image: 'a', network: { container: 'c' } }, c: { image: 'a' } })).toEqual([
    'c',
    'b',
    'a',
  ]);
  expect(() => startOrder({ a: needing('b'), b: needing('a') })).toThrow('a -> b -> a');
  expect(() => startOrder({ a: needing('constructor') })).toThrow('does not exist');
});

test.each([
  ['00000000:0050 00000000:0000 0A', undefined],
  [`${'0'.repeat(32)}:0051 ${'0'.repeat(32)}:0000 0A`, undefined],
  ['0100007F:0050 00000000:0000 0A', 'listens on port 80 only at its loopback address'],
  [`${'0'.repeat(24)}01000000:0050 ${'0'.repeat(32)}:0000 0A`, 'listens on port 80 only at its loopback address'],
  ['00000000:1F90 00000000:0000 0A', 'does not listen on port 80 or 443, but on 8080'],
  ['0200590A:0050 0100590A:D431 06', 'does not listen on port 80 or 443'],
])('a container must listen on one of its published ports: %s', (socket, why) => {
  const published = [
    { first: 80, count: 2, protocol: 'tcp' },
    { first: 443, count: 1, protocol: 'tcp' },
  ] as const;
  expect(whyUnreachable(published, listenersIn(`   0: ${socket} 00000000:00000000\n`, 'tcp'))).toBe(why);
});

test.each([
  ['3500007F', undefined, true],
  ['3500007F', '127.0.0.1', false],
  ['0100007F', '127.0.0.1', true],
  ['00000000', '192.168.1.2', true],
  ['0'.repeat(32), '127.0.0.1', true],
])('a listener at %s takes the port at %s: %s', (socket, address, isTaken) => {
  const [listener] = listenersIn(`   0: ${socket}:0035 00000000:0000 07 0\n`, 'udp');
  expect(isInTheWay(listener, { port: 53, protocol: 'udp', address })).toBe(isTaken);
});

test.each([
  [{ LoadState: 'not-found', SubState: 'dead' }, true],
  [{ LoadState: 'loaded', SubState: 'dead', Job: '' }, true],
  [{ LoadState: 'loaded', SubState: 'failed', Job: '' }, true],
  [{ LoadState: 'loaded', SubState: 'dead', Job: '12' }, false],
  [{ LoadState: 'loaded', SubState: 'auto-restart', Job: '' }, false],
])('the unit %j has ended: %s', (unit, expected) => expect(hasEnded(unit)).toBe(expected));

test('a warning does not hide why a container cannot start', () => {
  expect(launchErrorOf('Error: no space\ntime="1" level=warning msg="cgroups"\nSee "systemctl status"\n')).toBe(
    'Error: no space',
  );
});

test.each([
  ['rtprio', 1, ['real-time priority']],
  ['nice', 40, ['raised priority']],
  ['memlock', -1, ['locked memory']],
  ['memlock', 65_536, []],
  ['nofile', -1, []],
])('the limit %s=%d applies only with the grants %j', (name, hard, grants) => {
  const plain = { image: 'a', ulimits: { [name]: { soft: 0, hard } } };
  const granted = { ...plain, hasGrantedUlimits: true };
  const applies = (spec) =>
    containerArguments(spec, image.digest, placement, String).includes(`--ulimit=${name}=0:${hard}`);
  expect(containerGrants({ granted })).toEqual(grants);
  expect([applies(granted), applies(plain)]).toEqual([true, grants.length === 0]);
});

const planFor = (specs, previous?) => {
  const containers = Object.fromEntries(Object.entries(specs).map(([name, spec]) => [name, { spec, image }]));
  return planOf({}, { containers }, previous);
};

test('containers have distinct addresses, and keep them when others are added', async () => {
  const named = (names) => Object.fromEntries(names.map((name) => [name, {}]));
  const property = fc.property(fc.uniqueArray(fc.uuid(), { minLength: 32, maxLength: 32 }), (names) => {
    const before = planFor(named(names.slice(0, 16)));
    const { containers } = planFor(named(names), before);
    expect(containers.slice(0, 16)).toEqual(before.containers);
    expect(new Set(containers.map(({ hostNumber }) => hostNumber)).size).toBe(32);
  });
  await fc.assert(property, { seed: 1, numRuns: 20 });
});

test('a container that waits for a condition does not hold up an independent one', () => {
  const { containers } = planFor({ web: { dependsOn: { db: 'healthy' } }, db: {}, cache: {} });
  expect(containers.map(({ name }) => name)).toEqual(['db', 'cache', 'web']);
});

test.each([
  [{ paths: { data: '/a', more: '/b' } }, true],
  [{ paths: { data: '/b' } }, false],
  [{ paths: { data: '/a' }, fence: 'fence.service' }, false],
])('containers keep running when their volumes become %j: %s', (volumes, isKept) =>
  expect(keepsVolumes({ volumes: { paths: { data: '/a' } } }, volumes)).toBe(isKept),
);

test("a peer's name or address cannot add a rule or a line", () => {
  const peers = [{ names: ['a\nb'] }, { names: ['a'], address: '192.0.2.1; flush ruleset' }];
  expect(peerFiles(routesOf(peers))).toEqual(peerFiles([]));
});

test('a volume whose filling broke off is filled again, and one with data is left alone', () => {
  const script = `${MOUNT_FUNCTIONS}
    top=$(mktemp -d); trap 'rm -r "$top"' EXIT; cd "$top"
    mkdir -p image/data volume; chmod 750 image/data; touch image/data/one image/data/.two
    podman() { echo "$top/image"; }
    (cp() { touch "$3/half"; exit 137; }; fill "$top/volume" - /data) || true
    fill "$top/volume" - /data; rm volume/one
    fill "$top/volume" - /data; ls -A volume; stat -c %a volume`;
  expect(spawnSync('sh', ['-ec', script], { encoding: 'utf8' })).toMatchObject({ stdout: '.two\n750\n', stderr: '' });
});

const optionsFor = (fields) =>
  containerArguments(containerSpec.parse({ image: 'a', ...fields }), image.digest, placement, resolverOf({})).filter(
    (word) => /^--(?:device|mount|shm|init|cpuset)/.test(word),
  );

test.each([
  [{ hostNamespaces: ['ipc', 'pid'], shmBytes: 9, init: true }, []],
  [{ shmBytes: 9, init: true, cpuSet: '0-1,3' }, ['--init', '--shm-size=9', '--cpuset-cpus=0-1,3']],
  [
    { devices: [{ source: '/dev/ttyUSB0', target: '/dev/a:1' }] },
    ['--device=/dev/ttyUSB0:/dev/.device0:rwm', '--mount=type=bind,source=/dev/ttyUSB0,target=/dev/a:1'],
  ],
  [
    { privileged: true, devices: [{ source: '/dev/ttyUSB0', target: '/dev/gps' }] },
    ['--mount=type=bind,source=/dev/ttyUSB0,target=/dev/gps'],
  ],
])('Podman gets options that it accepts for %j', (fields, options) => expect(optionsFor(fields)).toEqual(options));

test.each(['/dev/a:1,source=/etc', '/dev/a:"b', '/srv/a:suid'])('the path %s is refused', (target) => {
  expect(containerSpec.safeParse({ image: 'a', devices: [{ source: '/dev/a', target }] }).success).toBe(false);
  const mounts = [{ type: 'host', source: '/dev/a', target }];
  expect(containerSpec.safeParse({ image: 'a', mounts }).success).toBe(false);
});
