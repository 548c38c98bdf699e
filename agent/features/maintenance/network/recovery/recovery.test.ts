import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { NETWORK_LIMITS } from '../model/limits.ts';
import { Recovery } from './recovery.ts';
import { Reports } from './reports.ts';

const link = (name, more = {}) => ({
  name,
  isWireless: name.startsWith('wlan'),
  canConnect: true,
  hasAddress: false,
  hasGateway: false,
  hasNeighbour: false,
  isInRange: true,
  profiles: ['home'],
  ...more,
});
const LEASED = { hasAddress: true, hasGateway: true };
const OUT_OF_RANGE = link('wlan0', { isInRange: false, profiles: [] });

/** A machine in virtual time. `curedBy` names the step that brings its network back. */
function machine(links, more = {}) {
  const node = {
    now: 0,
    manager: 'NetworkManager',
    isRunning: true,
    isOnline: false,
    links,
    damaged: [],
    trial: null,
    curedBy: undefined,
    steps: [],
    saves: 0,
    stored: undefined,
    problems: new Map(),
    ...more,
  };
  const system = {
    hasGateway: async () => node.isOnline,
    lastTrial: async () => node.trial,
    inspect: async () => node,
    saveProfiles: async () => {
      node.saves++;
      return [];
    },
    restoreProfiles: async () => node.restore?.() ?? node.damaged.splice(0),
    async perform(step) {
      const text = Object.values(step).flat().join(' ');
      node.steps.push({ text, at: node.now });
      node.isOnline = text === node.curedBy;
    },
  };
  const host = {
    log: () => undefined,
    clock: { wall: () => Date.UTC(2027, 0, 1) + node.now },
    health: { raise: (key, problem) => node.problems.set(key, problem), clear: (key) => node.problems.delete(key) },
    state: {
      retention: { elapsed: () => node.now, flush: () => undefined },
      file: () => ({
        isInUse: node.stored !== undefined,
        readJson: (parse) => ({ value: parse(JSON.parse(node.stored)) }),
        writeJson: (value) => {
          node.stored = JSON.stringify(value);
        },
      }),
    },
  };
  let recovery;
  const startAgent = () => {
    node.problems.clear();
    recovery = new Recovery(system, new Reports(host), () => node.now, host.log);
  };
  const run = async (spanMs) => {
    for (const end = node.now + spanMs; node.now < end; node.now += NETWORK_LIMITS.gatewayCheckMs)
      await recovery.check();
  };
  startAgent();
  const status = () => [...node.problems.values()].map(({ text }) => text).join('\n');
  return Object.assign(node, {
    run,
    startAgent,
    status,
    kinds: () => [...new Set(node.steps.map(({ text }) => text))],
  });
}

test('a node reconnects after a lost handshake, and status says so for a day, also after a restart', async () => {
  const node = machine([link('wlan0')], { curedBy: 'activate wlan0 home' });
  await node.run(5 * MINUTE);
  expect(node.steps).toHaveLength(1);
  node.startAgent();
  await node.run(23 * HOUR);
  expect(node.status()).toBe(
    'it had no network for 90 s, and got it back by reconnecting wlan0 at 2027-01-01 00:02:00Z',
  );
  await node.run(HOUR);
  expect(node.status()).toBe('');
});

test.each([
  ['NetworkManager', ['activate wlan0 home'], 'restart wpa_supplicant NetworkManager'],
  ['systemd-networkd', ['reconfigure wlan0', 'reassociate wlan0'], 'restart wpa_supplicant@wlan0 systemd-networkd'],
])('%s is restarted only after reconnecting has failed', async (manager, reconnects, restart) => {
  const node = machine([link('wlan0')], { manager, curedBy: restart });
  await node.run(10 * MINUTE);
  expect(node.steps.map(({ text }) => text)).toEqual([...reconnects, ...reconnects, restart]);
  expect(node.status()).toContain('got it back by restarting wpa_supplicant');
});

test('a manager that has stopped is started at the first attempt', async () => {
  const node = machine([], { isRunning: false, curedBy: 'restart NetworkManager' });
  await node.run(2 * MINUTE);
  expect(node.isOnline).toBe(true);
});

test('a radio that is associated but passes nothing first keeps its address', async () => {
  const node = machine([link('wlan0', LEASED)]);
  await node.run(10 * MINUTE);
  expect(node.kinds()).toEqual(['reassociate wlan0', 'restart wpa_supplicant NetworkManager']);
});

test('a radio tries each of its passwords', async () => {
  const node = machine([link('wlan0', { profiles: ['old', 'new'] })], { curedBy: 'activate wlan0 new' });
  await node.run(3 * MINUTE);
  expect(node.isOnline).toBe(true);
});

test.each([
  ['a cable with a lease', [link('eth0', LEASED)]],
  ['a radio on which another device answers', [link('wlan0', { ...LEASED, hasNeighbour: true })]],
  ['a hotspot', [link('wlan0', { hasAddress: true }), link('eth0', { canConnect: false })]],
])('a router that is off for a week does not disturb %s', async (_, links) => {
  const node = machine(links);
  await node.run(7 * DAY);
  node.isOnline = true;
  await node.run(MINUTE);
  expect(node.steps).toEqual([]);
  expect(node.status()).toBe('');
});

test('a robot that is out of range for a month keeps its sensors and its hotspot', async () => {
  const sensors = link('eth0', { hasAddress: true });
  const robot = machine([sensors, OUT_OF_RANGE]);
  await robot.run(30 * DAY);
  expect(robot.kinds()).toEqual(['search wlan0', 'restart wpa_supplicant']);
  const withHotspot = machine([link('wlan1', { hasAddress: true }), OUT_OF_RANGE]);
  await withHotspot.run(DAY);
  expect(withHotspot.kinds()).toEqual(['search wlan0']);
});

test('keeps retrying for a week with ever rarer restarts, and reports no recovery when Wi-Fi comes back into range', async () => {
  const node = machine([OUT_OF_RANGE]);
  await node.run(7 * DAY + HOUR);
  const lastDay = node.steps.filter(({ at }) => at >= node.now - DAY);
  expect(lastDay).toHaveLength(DAY / NETWORK_LIMITS.recoveryDelayMsMax);
  expect(lastDay.filter(({ text }) => text.startsWith('restart'))).toHaveLength(DAY / NETWORK_LIMITS.restartDelayMsMax);
  node.isOnline = true;
  await node.run(MINUTE);
  expect(node.status()).toBe('');
  expect(node.stored).toBeUndefined();
});

test('damaged profiles are restored before any other step, and status says so for a week', async () => {
  const node = machine([link('wlan0')], { damaged: ['/etc/wpa_supplicant/wpa_supplicant-wlan0.conf'] });
  await node.run(90_000);
  node.isOnline = true;
  await node.run(6 * DAY);
  expect(node.steps).toEqual([]);
  expect(node.status()).toMatch(/^its network settings \(wpa_supplicant-wlan0.conf\) were empty or damaged[^\n]*$/);
  await node.run(DAY + HOUR);
  expect(node.status()).toBe('');
});

test('a node whose disk is full still reconnects', async () => {
  const restore = () => Promise.reject(new Error('No space left on device'));
  const node = machine([link('wlan0')], { restore, curedBy: 'activate wlan0 home' });
  await node.run(2 * MINUTE);
  expect(node.isOnline).toBe(true);
});

test('a change of the settings is left alone while it is tested, and copied once it is kept', async () => {
  const node = machine([link('wlan0')], { isOnline: true });
  await node.run(MINUTE);
  Object.assign(node, { isOnline: false, trial: { id: 'one', state: 'open' } });
  await node.run(4 * MINUTE);
  expect(node.steps).toEqual([]);
  Object.assign(node, { isOnline: true, trial: { id: 'one', state: 'kept' } });
  await node.run(10 * MINUTE);
  expect(node.saves).toBe(2);
});

test('profiles are copied only while they work, which needs no gateway', async () => {
  const lost = machine([link('wlan0')]);
  const routerless = machine([link('eth0', { hasAddress: true, hasNeighbour: true })]);
  for (const node of [lost, routerless]) await node.run(10 * MINUTE);
  expect([lost.saves, routerless.saves]).toEqual([0, 1]);
});
