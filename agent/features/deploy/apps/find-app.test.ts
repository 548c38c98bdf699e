import { expect, test, vi } from 'vitest';
import { containerAndCommand } from './exec-command.ts';
import { subjectAmong, warnIfUpdating } from './find-app.ts';

test.each([
  [[{ isUpdating: true }, {}], 1],
  [[{ isOnTrial: true }], 0],
])('a command in an app with the replicas %j gets %i warnings of an undo', (replicas, count) => {
  const complain = vi.fn();
  warnIfUpdating({ name: 'notes', replicas }, { output: { complain } });
  expect(complain).toHaveBeenCalledTimes(count);
});

const appOf = (name, ...containers) => ({
  name,
  spec: { containers: Object.fromEntries(containers.map((each) => [each, {}])) },
});
const apps = [appOf('cloud', 'cloud', 'db', 'cache'), appOf('cache', 'redis'), appOf('proxy', 'nginx')];
const inFolder = { name: 'cloud', services: ['cloud', 'db', 'cache', 'tools'] };
const subjectOf = (line, here = inFolder) => {
  const { app, words } = subjectAmong(apps, line.split(' ').filter(Boolean), here);
  return [app.name, ...words].join(' ');
};

test.each([
  ['', 'cloud'],
  ['db', 'cloud db'],
  ['tools migrate', 'cloud tools migrate'],
  ['cloud', 'cloud'],
  ['cloud cache', 'cloud cache'],
  ['cache redis', 'cache redis'],
  ['proxy', 'proxy'],
])('in the folder of cloud, "%s" means %s', (typed, meant) => {
  expect(subjectOf(typed)).toBe(meant);
});

test('a name that could mean another app or a container of this one is refused', () => {
  expect(() => subjectOf('cache')).toThrow('cache is both an app and a container of cloud');
  expect(subjectOf('cache', { name: '', services: [] })).toBe('cache');
  expect(() => subjectOf('db', { name: '', services: [] })).toThrow('no app is called db');
});

test.each([
  [0, 'db psql', 'db psql'],
  [0, 'php occ', 'cloud php occ'],
  [2, 'nginx -t', 'nginx nginx -t'],
  [2, 'nginx ls', 'nginx ls'],
  [2, 'tools ls', 'tools ls'],
])('in app %i, the words "%s" mean the container and command %s', (index, typed, meant) => {
  expect(containerAndCommand(apps[index], typed.split(' '), false, ['tools']).join(' ')).toBe(meant);
});
