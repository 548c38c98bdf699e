import { expect, test } from 'vitest';
import { cpuUseBetween } from './machine.ts';
import { failingReplicas, serviceRows } from './system.ts';

test('failed services come first, and stopped ones have no row', () => {
  const listed = [
    'cron.service       loaded active     running      Regular background program processing daemon',
    'getty@tty1.service loaded activating auto-restart Getty on tty1',
    'nginx.service      loaded failed     failed       A high performance web server',
    'old.service        loaded inactive   dead         Old',
  ].join('\n');
  expect(serviceRows(listed)).toEqual([
    { service: 'nginx', state: 'failed' },
    { service: 'getty@tty1', state: 'starting' },
    { service: 'cron', state: 'running' },
  ]);
});

test('a mesh service that is failing on this node counts as failed', () => {
  const on = (aid, subject, text) => ({
    node: { aid },
    problem: { code: 'SERVICE_FAILING', subject, text: `service ${subject} ${text}` },
  });
  const problems = [
    on('a', 'mqtt', 'is failing: exit 3'),
    on('b', 'web', 'is failing: exit 3'),
    on('a', 'cam', 'failed 3 times in 24 hours'),
  ];
  const around = { mesh: { ownStatus: () => ({ self: { aid: 'a' } }) }, health: { current: () => ({ problems }) } };
  expect(failingReplicas(around)).toEqual([{ service: 'mqtt', state: 'failed' }]);
});

test('CPU use is the share of ticks that were neither idle nor waiting for I/O', () => {
  const before = 'cpu  100 0 100 700 100 0 0 0 0 0\ncpu0 1 2 3';
  expect(cpuUseBetween(before, 'cpu  120 0 110 760 110 0 0 0 0 0\ncpu0 1 2 3')).toBe(30);
  expect([cpuUseBetween(before, before), cpuUseBetween(before, '')]).toEqual([null, null]);
});
