import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { invocationOf } from '../sandbox/systemd-run.ts';
import { ContainerChecks } from './container-checks.ts';
import { ContainerMonitor } from './container-monitor.ts';
import { planOf } from './container-plan.ts';
import { showUnits } from './container-units.ts';

vi.mock('./container-units.ts', async (original) => ({
  ...(await original()),
  showUnits: vi.fn(),
}));
vi.mock('../sandbox/systemd-run.ts', async (original) => ({ ...(await original()), invocationOf: vi.fn() }));

test.each([
  ['its process ends', (files) => files.set('db.pid', '0')],
  ['its unit records an exit', (files) => files.set('db.exit', 'exited 1')],
  ['its unit runs anew', () => invocationOf.mockImplementation((unit) => (unit.includes('.db.') ? 'second' : 'first'))],
])('systemd is asked about a running container again only when %s', async (_, change) => {
  const files = new Map([['db.pid', String(process.pid)]]);
  const folder = { read: (name) => files.get(name), readPlan: () => ({ version: '1', containers: [{ name: 'db' }] }) };
  const unitsWith = (SubState) => [
    { LoadState: 'loaded', SubState: 'exited' },
    { SubState: 'dead' },
    { LoadState: 'loaded', SubState, ActiveEnterTimestampMonotonic: '0' },
  ];
  invocationOf.mockReturnValue('first');
  showUnits.mockResolvedValueOnce(unitsWith('running')).mockResolvedValue(unitsWith('auto-restart'));
  const monitor = new ContainerMonitor('shop', folder, {});
  const look = async () => (await monitor.observe()).containers[0].state;
  expect([await look(), await look()]).toEqual(['running', 'running']);
  change(files);
  expect(await look()).toBe('restarting');
});

test.each([
  ['is ready', true, {}],
  ['has not passed its health check', undefined, { health: 'starting' }],
  ['does not listen', undefined, { published: [{ first: 1, count: 1, protocol: 'tcp' }] }],
  ['is not resolved yet', undefined, { names: 'starting' }],
  ['belongs to a start that has not ended', undefined, { waiting: 'container db is starting' }],
  ['runs beside one that is down', undefined, { otherState: 'auto-restart' }],
  ['runs beside one that is still launched', undefined, { otherState: 'start' }],
])('for a new container that %s, `awaitsOnlyUptime` is %s', async (_, expected, given) => {
  const { health = 'healthy', names = 'healthy', otherState = 'running', published, waiting } = given;
  vi.spyOn(ContainerChecks.prototype, 'health').mockReturnValue(health);
  vi.spyOn(ContainerChecks.prototype, 'names').mockReturnValue(names);
  const files = { 'web.pid': String(process.pid), 'db.pid': String(process.pid), waiting };
  const containers = [{ name: 'web', check: {}, published }, { name: 'db' }];
  const folder = { read: (name) => files[name], readPlan: () => ({ version: '1', containers }) };
  // The container stays new however slowly the test runs.
  const inAMinute = process.hrtime.bigint() / 1_000n + 60_000_000n;
  invocationOf.mockReturnValue('first');
  showUnits.mockImplementation(async () => [
    { LoadState: 'loaded', SubState: 'exited' },
    { SubState: 'dead' },
    { LoadState: 'loaded', SubState: 'running', ActiveEnterTimestampMonotonic: String(inAMinute) },
    { LoadState: 'loaded', SubState: otherState, ActiveEnterTimestampMonotonic: '0' },
  ]);
  const monitor = new ContainerMonitor('shop', folder, { onChange: vi.fn() });
  onTestFinished(() => monitor.close());
  const state = await monitor.observe();
  expect(state.unready).toBeDefined();
  expect(state.awaitsOnlyUptime).toBe(expected);
});

test.each([
  [true, 0, 'running'],
  [true, 1, 'starting'],
  [false, 0, 'starting'],
])('with `isResumed` %s, a new container with %d restarts is %s', async (isResumed, restarts, expected) => {
  const files = { 'db.pid': String(process.pid) };
  const folder = { read: (name) => files[name], readPlan: () => ({ version: '1', containers: [{ name: 'db' }] }) };
  const since = String(process.hrtime.bigint() / 1_000n + 60_000_000n);
  const db = {
    LoadState: 'loaded',
    SubState: 'running',
    ActiveEnterTimestampMonotonic: since,
    NRestarts: `${restarts}`,
  };
  showUnits.mockReset().mockResolvedValue([{ LoadState: 'loaded', SubState: 'exited' }, {}, db]);
  const monitor = new ContainerMonitor('shop', folder, { onChange: vi.fn() });
  onTestFinished(() => monitor.close());
  monitor.watchStart(isResumed);
  expect((await monitor.observe()).containers[0].state).toBe(expected);
});

test('systemd is asked about a partly stopped service again only when its starter runs', async () => {
  const files = { waiting: 'its containers are restarting' };
  const folder = { read: (name) => files[name], readPlan: () => ({ version: '1', containers: [{ name: 'web' }] }) };
  const unitsWith = (starter) => [{ LoadState: 'loaded', SubState: 'exited' }, starter, {}];
  invocationOf.mockImplementation((unit) => (unit.startsWith('robonet-service') ? 'first' : ''));
  showUnits.mockReset().mockResolvedValueOnce(unitsWith({}));
  showUnits.mockResolvedValue(unitsWith({ LoadState: 'loaded', SubState: 'running' }));
  const monitor = new ContainerMonitor('shop', folder, {});
  const look = async () => (await monitor.observe()).version;
  expect([await look(), await look()]).toEqual(['', '']);
  invocationOf.mockReturnValue('first');
  expect(await look()).toBe('1');
});

test('an exit after an inspection is found without another', async () => {
  const child = spawn('cat');
  onTestFinished(() => child.kill());
  const files = { 'db.pid': String(child.pid) };
  const folder = { read: (name) => files[name], readPlan: () => ({ version: '1', containers: [{ name: 'db' }] }) };
  const running = { LoadState: 'loaded', SubState: 'running', ActiveEnterTimestampMonotonic: '0' };
  showUnits.mockReset().mockResolvedValue([{ LoadState: 'loaded', SubState: 'exited' }, {}, running]);
  const { findExited } = await new ContainerMonitor('shop', folder, {}).observe();
  expect(findExited()).toBeUndefined();
  child.kill();
  await once(child, 'exit');
  expect(findExited()).toBe('db');
});

/** Returns a function that observes the container `db` after its last exit, with its unit in the given state. */
function afterExit(spec, awaited?, moreFiles = {}) {
  const files = { 'db.exit': 'exited 0', ...moreFiles };
  const web = { spec: { dependsOn: awaited && { db: awaited } }, image: {} };
  const group = { containers: { db: { spec: { restart: 'no', ...spec }, image: {} }, web } };
  const plan = planOf({ version: '1', fingerprints: new Map([['db', 'first']]) }, group);
  const folder = { read: (name) => files[name], readPlan: () => ({ ...plan, containers: [plan.containers[0]] }) };
  const monitor = new ContainerMonitor('shop', folder, {});
  return (SubState, restarts = 0, exit = 'exited 0') => {
    files['db.exit'] = exit;
    const parent = { LoadState: 'loaded', SubState: 'exited', ExecMainPID: '7' };
    showUnits
      .mockReset()
      .mockResolvedValue([parent, {}, { LoadState: 'loaded', SubState, NRestarts: String(restarts) }]);
    return monitor.observe();
  };
}

const PORTS = { ports: [{ host: 80, container: 80 }] };

test.each([
  ['has a port', 'failed', PORTS, undefined],
  ['has a health check in its definition', 'failed', { healthCheck: { command: ['check'] } }, undefined],
  ['another awaits as healthy', 'failed', {}, 'healthy'],
  ['has neither a port nor a check', 'completed', {}, 'started'],
  ['has a port, and that another awaits as completed', 'completed', PORTS, 'completed'],
])('after exit code 0, a container that %s is %s', async (_, expected, spec, awaited) => {
  const { containers, finished } = await afterExit(spec, awaited)('dead');
  expect([containers[0].state, finished]).toEqual([expected, expected === 'completed' ? ['db'] : undefined]);
});

test('a container that exits with 0 because it is stopped has not finished', async () => {
  expect((await afterExit({}, undefined, { 'db.stopped': '' })('dead')).finished).toBeUndefined();
});

test('only the failed runs of a job that is always restarted count as exits', async () => {
  const observe = afterExit({ restart: 'always' });
  const between = await observe('auto-restart', 40);
  expect(between).toMatchObject({ version: '1', pid: 7, restarts: 0, unready: undefined });
  expect(between.finished).toBeUndefined();
  expect(await observe('auto-restart', 41, 'exited 1')).toMatchObject({ pid: 0, restarts: 1 });
});
