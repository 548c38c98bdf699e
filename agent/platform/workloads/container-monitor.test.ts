import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { invocationOf } from '../sandbox/systemd-run.ts';
import { ContainerChecks } from './container-checks.ts';
import { ContainerMonitor } from './container-monitor.ts';
import { planOf } from './container-plan.ts';
import { showUnits } from './container-units.ts';
import { listenersOf } from './listening.ts';

vi.mock('./listening.ts', { spy: true });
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

test.each([
  ['has listened', 'failed', { listens: true }],
  ['another awaits as healthy', 'failed', { awaited: 'healthy' }],
  ['has never listened', 'completed', { awaited: 'started' }],
  ['another awaits as completed', 'completed', { listens: true, awaited: 'completed' }],
  ["shares the host's network", 'completed', { listens: true, network: 'host' }],
])('after exit code 0, a container that %s is %s', async (_, expected, { listens, awaited, network }) => {
  vi.mocked(listenersOf).mockReturnValue([{ isLoopback: true }, ...(listens ? [{ isLoopback: false }] : [])]);
  onTestFinished(() => listenersOf.mockReset());
  const files = { 'db.pid': String(process.pid) };
  vi.spyOn(ContainerMonitor.prototype, 'isAlive').mockImplementation(() => files['db.exit'] === undefined);
  onTestFinished(() => ContainerMonitor.prototype.isAlive.mockRestore());
  const db = { spec: { restart: 'no', network }, image: {} };
  const web = { spec: { dependsOn: awaited && { db: awaited } }, image: {} };
  const plan = planOf({ version: '1', fingerprints: new Map([['db', 'first']]) }, { containers: { db, web } });
  const folder = {
    read: (name) => files[name],
    writeText: (name, text) => Reflect.set(files, name, text),
    readPlan: () => plan,
  };
  const stateWith = async (SubState) => {
    const unit = { LoadState: 'loaded', SubState, ActiveEnterTimestampMonotonic: '0' };
    showUnits.mockReset().mockResolvedValue([{ LoadState: 'loaded', SubState: 'exited' }, {}, unit, unit]);
    // Each monitor is new, as after a restart of the agent.
    const { containers } = await new ContainerMonitor('shop', folder, { wasFrozenWithin: () => false }).observe();
    return containers.find(({ name }) => name === 'db').state;
  };
  expect(await stateWith('running')).toBe('running');
  files['db.exit'] = 'exited 0';
  expect(await stateWith('dead')).toBe(expected);
});
