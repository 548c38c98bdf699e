import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';
import { writePlugin } from '#test/kit/plugins.ts';
import { panels } from './panels.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let mesh: TestAgents;
beforeAll(async () => {
  mesh = await startAgents(['laptop', 'pi']);
});
afterAll(() => mesh.stop());

const robonet = (...words: string[]) => mesh.agents[0]!.robonet(words);
const ok = async (...words: string[]) => {
  const { code, out, err } = await robonet(...words);
  expect(code, err).toBe(0);
  return out.trim();
};
const write = (name, code, manifest = {}) => writePlugin(mesh.folder, name, code, manifest);
const install = (name, code, manifest = {}) =>
  ok('plugin', 'install', write(name, code, manifest), '--on', 'pi', '--sign', '--yes');
const run = (skill, ...args) => ok('run', '--no-input', '--skill', skill, '--', ...args);
const show = async (name) => JSON.parse(await ok('plugin', 'show', name, '--json'));

test('a new plugin runs on another node, also after its agent restarts, until it is removed', async () => {
  const folder = join(mesh.folder, 'greet');
  await ok('plugin', 'new', folder);
  expect(await ok('plugin', 'install', folder, '--on', 'pi', '--dry-run')).toContain('would install greet 0.1.0 on pi');
  expect(mesh.agents.map((agent) => existsSync(agent.platform('plugins').directory))).toEqual([false, false]);
  expect(await ok('plugin', 'install', folder, '--on', 'pi')).toBe('greet 0.1.0 is running on pi.');
  expect(await run('greet', 'Ada')).toBe('Hello, Ada, from pi');
  await mesh.agents[1]!.stop();
  await mesh.agents[1]!.start();
  await eventually(async () => expect(await run('greet')).toBe('Hello, world, from pi'));
  await ok('plugin', 'remove', 'greet', '--json');
  await eventually(async () =>
    expect((await robonet('run', '--no-input', '--skill', 'greet')).err).toContain('skill=greet'),
  );
  expect(JSON.parse(await ok('plugin', 'list', '--json'))).toMatchObject({
    plugins: [],
    builtIn: expect.arrayContaining(['tasks']),
  });
});

test('an executable answers skills and queries', async () => {
  const folder = join(mesh.folder, 'shout');
  await ok('plugin', 'new', folder, '--template', 'shell');
  await ok('plugin', 'install', folder, '--all');
  expect(await run('shout', 'a  b', '$HOME')).toBe('A  B $HOME');
  expect(JSON.parse(await ok('ask', 'shout', '--json')).answers).toMatchObject([
    { name: 'laptop' },
    { name: 'pi', rows: [{ kernel: expect.any(String) }] },
  ]);
  expect((await robonet('run', '--no-input', '--skill', 'shout', '--env', 'LD_PRELOAD=x')).err).toContain(
    'accepts no --env',
  );
  expect(await robonet('ask', 'shuot')).toMatchObject({ code: 64, err: expect.stringContaining('did you mean shout') });
});

test('a query feeds metrics', async () => {
  await install('tank', `#!/bin/sh\necho '{"level": 40}'`, {
    queries: { tank: { columns: { level: 'percent' }, metrics: true } },
  });
  const sample = { name: 'robonet_plugin_tank_level_percent', value: 40, labels: { plugin: 'tank' } };
  await eventually(() =>
    expect(mesh.agents[1].platform('plugins').metrics()).toContainEqual(expect.objectContaining(sample)),
  );
  await ok('plugin', 'remove', 'tank');
});

test('the examples pass the type checker', async () => {
  const mains: string[] = [];
  for (const template of ['hello', 'ds18b20', 'http-check', 'log-summary']) {
    await ok('plugin', 'new', join(mesh.folder, template), '--template', template, '--json');
    mains.push(join(template, 'main.ts'));
  }
  const tsc = [
    resolve('node_modules/typescript/bin/tsc'),
    '--noEmit',
    '--strict',
    '--lib',
    'es2023',
    '--module',
    'preserve',
    ...mains,
  ];
  expect(execFileSync(process.execPath, tsc, { cwd: mesh.folder, encoding: 'utf8' })).toBe('');
});

test('the API works within the permissions', async () => {
  const server = createServer((request, response) => request.pipe(response));
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const host = `127.0.0.1:${server.address().port}`;
  const code = `await context.kv.set('a', [1]); await context.state.set({ b: 2 }); await new Promise((done) => setTimeout(done, 1));
    console.log('one\\n\\x1b[2Jtwo');
    const echo = await (await fetch('http://${host}/', { method: 'post', body: '3' })).json();
    return [await context.kv.get('a'), await context.state.get(), echo, (await context.nodes()).length, (await context.run('shout', ['x'])).stdout];`;
  await install('api', code, { tier: 2, permissions: { http: [host], mesh: ['kv', 'nodes'], skills: ['shout'] } });
  expect(JSON.parse(await run('api'))).toEqual([[1], { b: 2 }, 3, 2, 'X\n']);
  server.close();
  expect(await ok('plugin', 'logs', 'api')).toMatch(/pi \| one\n.* pi \| \ufffd\[2Jtwo/);
  expect((await show('api')).nodes[0].behaviour).toEqual({
    calls: 1,
    failures: 0,
    crashes: 0,
    used: ['kv', 'state', 'http', 'nodes', 'skills'],
    denied: [],
  });
  const [table] = await panels[0].load({ api: mesh.agents[0].client, item: undefined });
  expect(table.rows.map(({ cells }) => cells[0].text)).toContain('api');
  const [details] = await panels[0].load({ api: mesh.agents[0].client, item: 'api' });
  expect(details.entries).toContainEqual(['Permissions', `connect to ${host}`]);
  await ok('plugin', 'remove', 'api');
  expect(mesh.agents[0]!.platform('plugins').store.local.list('data/').entries).toEqual([]);
});

test('tier 3 has no mesh API, and an error names its line', async () => {
  const calls = `[() => context.kv.get('a'), context.nodes, () => context.run('shout'), context.state.get]`;
  await install('closed', `await Promise.allSettled(${calls}.map((call) => call()));\nthrow new Error('oops');`);
  expect(await robonet('run', '--no-input', '--skill', 'closed')).toMatchObject({
    code: 1,
    err: expect.stringContaining('closed failed: oops (main.ts:3)'),
  });
  expect((await show('closed')).nodes[0].behaviour.denied).toEqual([
    'store keys in the mesh',
    'list the nodes',
    'run the skill shout',
    'keep state',
  ]);
});

test('a version that does not load, or is older, leaves the installed one running', async () => {
  await install('stable', 'return 1');
  const broken = await robonet('plugin', 'upgrade', write('stable', 'return (', { version: '1.1.0' }));
  expect(broken).toMatchObject({
    code: 1,
    err: expect.stringMatching(/did not start.*main.ts[^]*stays at version 1.0.0/),
  });
  expect((await robonet('plugin', 'upgrade', write('stable', 'return 0', { version: '0.9.0' }))).err).toContain(
    'version check failed',
  );
  expect(
    (await robonet('plugin', 'install', write('other', '', { skills: { stable: '' } }), '--on', 'pi')).err,
  ).toContain('name check failed');
  expect(await run('stable')).toBe('1');
});

test('a node refuses permissions that were written to the store without approval', async () => {
  const { store } = mesh.agents[0]!.platform('plugins');
  const staged = await robonet(
    'plugin',
    'upgrade',
    write('stable', 'return 2', { tier: 2, permissions: { mesh: ['kv'] } }),
    '--sign',
  );
  expect(staged.err).toContain('+ store keys in the mesh (new)');
  const packages = join(mesh.agents[0]!.platform('plugins').directory, 'packages');
  const digest = readdirSync(packages).find(
    (name) =>
      existsSync(join(packages, name, 'main.ts')) &&
      readFileSync(join(packages, name, 'main.ts'), 'utf8').includes('return 2'),
  );
  const installation = (await store.get('trusted/stable'))!.value;
  await store.put('trusted/stable', { ...installation, releases: [{ ...installation.releases[0], digest }] });
  await eventually(async () =>
    expect((await show('stable')).nodes[0]).toMatchObject({
      state: 'refused',
      detail: expect.stringContaining('grant check failed'),
    }),
  );
  expect(await run('stable')).toBe('1');
});

test('tier 1 has Node.js and keeps files, and the broker survives what it sends', async () => {
  const code = `const fs = require('node:fs');
    const raw = (text) => process.stdout.write(text + '\\n');
    const request = (method, input = '{}') => raw('{"type":"request","id":-7,"method":"' + method + '","input":' + input + '}');
    if (context.args[0] === 'odd') {
      request('constructor');
      request('input', '{"call":999}');
      request('state.set', '{"json":' + '['.repeat(1e5) + ']'.repeat(1e5) + '}');
      request('state.get', '{"__proto__":{"polluted":1}}');
      raw('{"type":"result","id":999,"value":1}');
      return (await Promise.allSettled(Array.from({ length: 1000 }, context.state.get))).find(({ reason }) => reason).reason.message;
    }
    if (context.args[0] === 'huge') return 'x'.repeat(5 << 20);
    if (context.args[0] === 'flood') for (;;) await new Promise((done) => process.stdout.write('line\\n'.repeat(20_000), done));
    fs.appendFileSync('/state/count', 'x');
    return fs.readFileSync('/state/count', 'utf8');`;
  await install('native', code, { tier: 1 });
  expect(await run('native')).toBe('x');
  expect(await run('native', 'odd')).toMatch(/requests/);
  expect({}.polluted).toBeUndefined();
  for (const [mode, reason, count] of [
    ['huge', 'a message of more than', 'xx'],
    ['flood', 'flooded', 'xxx'],
  ]) {
    expect((await robonet('run', '--no-input', '--skill', 'native', mode!)).err).toContain(reason);
    await eventually(async () => expect(await run('native')).toBe(count));
  }
});

test('dev installs each edit, reports a bad one, and removes the plugin at the end', async () => {
  const stopping = new AbortController();
  const folder = write('draft', 'return 1', { tier: 2 });
  const developing = mesh.agents[0]!.robonet(['plugin', 'dev', folder, '--on', 'pi'], stopping.signal);
  await eventually(async () => expect(await run('draft')).toBe('1'));
  writeFileSync(join(folder, 'main.ts'), 'export default {}');
  await eventually(async () => expect(await ok('plugin', 'logs', 'draft')).toContain('does not export'));
  write('draft', 'return 2', { tier: 2 });
  await eventually(async () => expect(await run('draft')).toBe('2'));
  stopping.abort('interrupted');
  expect((await developing).err).toContain("does not export the function skills['draft']");
  expect((await robonet('plugin', 'show', 'draft')).code).toBe(65);
});
