import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import * as z from 'zod';
import { startAgents } from '#test/kit/agents.ts';
import { newReplacements } from './machines.ts';
import { readMeshFile } from './mesh-file.ts';

let mesh;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
});
afterAll(() => mesh.stop());

function apply(text, ...options) {
  const file = join(mesh.folder, 'mesh.yaml');
  writeFileSync(file, text);
  return mesh.agents[0].robonet(['apply', file, ...options]);
}
const values = (key) => mesh.agents.map((agent) => agent.platform('config').settings[key]);
const services = async () =>
  (await mesh.agents[0].client.call('services.list', {})).map(({ name, spec }) => [name, spec.command]);

const manyServices = (count) => Array.from({ length: count }, (_, index) => `  s${index}: {command: x}\n`).join('');

const FILE = `settings:
  tasks_per_user: 8
labels:
  room=attic:
    tasks_per_user: 6
nodes:
  b:
    labels: {room: attic, floor: 2}
services:
  web:
    command: exec sleep 60
    needs: room=attic
    replicas: 0
    memory: 64M
`;

test('a dry run and a missing confirmation show the difference and change nothing', async () => {
  expect((await apply(FILE, '--dry-run')).out).toMatch(
    /mesh: tasks_per_user: \(unset\) -> 8\n[^]*service web: memory limit: 64 MiB/,
  );
  expect(await apply(FILE)).toMatchObject({
    code: 64,
    out: expect.stringContaining('node b: labels.room'),
    err: expect.stringContaining('--yes'),
  });
  expect([values('tasks_per_user'), await services()]).toEqual([[64, 64], []]);
});

test('a service may need a label that the same file sets, and a second run changes nothing', async () => {
  const { code, out, err } = await apply(FILE, '--yes', '--json');
  expect(code, out + err).toBe(0);
  expect(JSON.parse(out)).toMatchObject({ configVersion: 1, services: [{ name: 'web', change: 'created' }] });
  expect([values('tasks_per_user'), values('labels')[1]]).toEqual([[8, 6], { room: 'attic', floor: '2' }]);
  expect(await services()).toEqual([['web', ['sh', '-c', 'exec sleep 60']]]);
  expect(await apply(FILE.replaceAll('\n', '\r\n'))).toMatchObject({ code: 0, out: 'The mesh matches the file.\n' });
});

test.each([
  ['settings:\n  log_levle: debug', /:2:3: unknown setting 'log_levle'; did you mean log_level/],
  ['settings:\n  log_level: debug\nservices:\n  web: {command: x, memory: lots}', /:4:\d+: services.web.memory/],
  ['settings:\n  log_level: debug\nservices:\n  web: {command: x, on: nobody}', /nobody/],
  ['labels:\n  attic:\n    tasks: off', /room=attic/],
  ['nodes:\n  bb: {tasks: off}', /'bb'/],
  [`settings:\n  log_level: debug\nservices:\n${manyServices(501)}`, /at most 500 services.*have 502/],
  [`settings:\n  log_level: debug\nservices:\n${manyServices(500)}`, /at most 500 services[^]*First remove/],
  ['# nothing', /no settings or services/],
])('a mistake anywhere changes nothing, even with --prune: %j', async (text, message) => {
  const { code, err } = await apply(text, '--yes', '--prune');
  expect([code > 0, err]).toEqual([true, expect.stringMatching(message)]);
  expect([values('log_level'), values('tasks_per_user')]).toEqual([
    ['info', 'info'],
    [8, 6],
  ]);
});

test('too many workflows are refused before any is saved', async () => {
  const names = Array.from({ length: 101 }, (_, index) => `many${index}`);
  for (const name of names) writeFileSync(join(mesh.folder, `${name}.yaml`), `name: ${name}\nsteps: {a: {run: x}}`);
  const { err } = await apply(`workflows: [${names.map((name) => `${name}.yaml`).join()}]`, '--yes');
  expect(err).toContain('at most 100 workflows');
  expect((await mesh.agents[0].client.call('workflows.list', {})).workflows).toEqual([]);
});

test('only --prune removes what the file leaves out', async () => {
  expect((await apply('settings: {tasks_per_user: 8}')).out).toBe('The mesh matches the file.\n');
  expect((await apply('settings: {tasks_per_user: 8}', '--prune', '--yes')).out).toContain('Removed web.');
  expect([values('tasks_per_user'), values('labels')[1], await services()]).toEqual([[8, 8], {}, []]);
});

test('a service takes its checks, timeouts and variables from the file', async () => {
  writeFileSync(join(mesh.folder, 'db.env'), 'A=file\nB="two words"\n');
  const fields = 'health_cmd: test -e ready, start_period: 5m, stop_timeout: 30, env_file: db.env, env: {A: own}';
  expect(await apply(`services:\n  db: {command: x, replicas: 0, ${fields}}`, '--yes')).toMatchObject({ code: 0 });
  const [{ spec }] = await mesh.agents[0].client.call('services.list', { name: 'db' });
  expect(spec).toMatchObject({
    healthCommand: ['sh', '-c', 'test -e ready'],
    startPeriodMs: 300_000,
    stopTimeoutMs: 30_000,
    env: { A: 'own', B: 'two words' },
  });
});

test("a feature's settings are read nested or dotted", () => {
  const catalog = [{ name: 'web.port', schema: z.int().default(80), entrySchema: null }];
  for (const text of ['settings: {web.port: 81}', 'settings: {web: {port: "81"}}'])
    expect(readMeshFile(text, catalog).edits).toEqual([{ key: 'web.port', value: 81 }]);
});

test('workflows are saved once, and pruned only by a file that has the section', async () => {
  const saved = async () => (await mesh.agents[0].client.call('workflows.list', {})).workflows.map(({ name }) => name);
  const write = (word) =>
    writeFileSync(join(mesh.folder, 'report.yaml'), `name: report\nsteps:\n  say: {run: echo ${word}}\n`);
  write('one');
  expect(await apply('workflows: report.yaml', '--yes')).toMatchObject({ code: 0, out: 'workflow report: save\n' });
  expect((await apply('workflows: [report.yaml]')).out).toBe('The mesh matches the file.\n');
  write('two');
  expect((await apply('workflows: [report.yaml]', '--dry-run')).out).toContain('workflow report: save a new version');
  await apply('settings: {tasks_per_user: 8}', '--prune', '--yes');
  expect(await saved()).toEqual(['report']);
  await apply('settings: {tasks_per_user: 8}\nworkflows: []', '--prune', '--yes');
  expect(await saved()).toEqual([]);
});

test('an update schedule is neither pruned, nor removed by a user', async () => {
  const [agent] = mesh.agents;
  const { workflow: name } = await agent.client.call('autoupdate.schedule-nodes', { cron: '0 2 29 2 *' });
  expect((await apply('workflows: []', '--prune', '--dry-run')).out).not.toContain(name);
  const user = agent.platform('workflows').as({ kind: 'node', name: 'guest', node: '', role: 'user' });
  await expect(user.api.call('workflows.remove', { name })).rejects.toThrow('the role admin');
  await agent.client.call('autoupdate.schedule-nodes', { isOff: true });
});

test('a service that fails is reported with its cause and its log from another node', async () => {
  const { code, err } = await apply('services: {broken: {command: echo no database; exit 1, on: b}}', '--yes');
  expect([code, err]).toEqual([1, expect.stringMatching(/b \| no database[^]*RN-SERVICE-003/)]);
  await mesh.agents[0].client.call('services.stop', { name: 'broken' });
});

test('services restart for packages and files only on a new replacement', async () => {
  const joined = { replacement: Date.now(), added: Date.now(), settled: 1 };
  const plans = Object.entries(joined).map(([name, joinedAt]) => ({ node: { aid: name, name, joinedAt } }));
  const client = { call: () => Promise.resolve([{ aid: 'replacement' }, { aid: 'settled' }]) };
  expect(await newReplacements(client, plans)).toEqual(['replacement']);
});

test('packages and files are read in their short and long forms', () => {
  const text = `packages: [curl, {install: nut, on: a}]
files:
  /etc/motd: {content: hello, mode: 0640, restart: ssh}
  /etc/ups.conf: [{source: a.conf, on: a, mode: 600}, {source: b.conf, needs: room=attic}]`;
  expect(readMeshFile(text, [])).toMatchObject({
    packages: [{ install: ['curl'] }, { install: ['nut'], on: ['a'] }],
    files: [
      { path: '/etc/motd', mode: '0640', restart: ['ssh'] },
      { on: ['a'], mode: '0600' },
      { needs: 'room=attic' },
    ],
  });
});

test.each([
  ['packages: [vim-]', /:1:\d+: packages.0/],
  ['files:\n  etc/motd: {content: x}', /:2:\d+: .*absolute paths/],
  ['files:\n  /etc/motd: {mode: 644}', /`source` or `content`/],
  ['files:\n  /etc/motd: {source: absent}', /absent/],
  ['files:\n  /etc/motd: [{content: x}, {content: y, on: b}]', /two entries of \/etc\/motd apply to b/],
  ['packages: [{install: vim, on: bb}]', /'bb'/],
  ['workflows: [absent.yaml]', /absent.yaml cannot be read/],
])('a mistake in packages, files or workflows is refused: %j', async (text, message) => {
  const { code, err } = await apply(text, '--yes');
  expect([code > 0, err]).toEqual([true, expect.stringMatching(message)]);
});
