import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { freePort, startUi } from '#test/kit/ui.ts';
import { layOutSteps } from './page/layout.ts';
import { hrefOf, parseRoute } from './page/route.ts';

let mesh, attic, ui, env;

beforeAll(async () => {
  mesh = await startAgents(['attic', 'cellar']);
  [attic] = mesh.agents;
  env = { HOME: join(mesh.folder, 'home') };
  ui = await startUi(['--socket', attic.client.path], env);
}, 60_000);

afterAll(async () => {
  expect(await ui.stop()).toBe(0);
  await mesh.stop();
});

const block = async (route, title) => (await ui.post('page', route)).blocks.find((each) => each.title === title);

test('the files need no token and stay under 300 kB; data needs the token and the same origin', async () => {
  const responses = await Promise.all(
    ['/', '/page.js', '/page.css', '/icon.svg'].map((path) => fetch(ui.origin + path)),
  );
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
  expect(responses[0].headers.get('content-security-policy')).toContain("default-src 'none'");
  expect(gzipSync((await Promise.all(responses.map((each) => each.text()))).join('')).length).toBeLessThan(300_000);
  const post = async (headers, body = '{"panel":"nodes"}') =>
    (await fetch(`${ui.origin}/api/page`, { method: 'POST', headers, body })).status;
  const authorization = `Bearer ${ui.url.split('=')[1]}`;
  expect(await post({})).toBe(401);
  expect(await post({ authorization, origin: 'http://other.example' })).toBe(403);
  expect(await post({ authorization }, 'x'.repeat(70_000))).toBe(413);
  expect(await post({ authorization }, '{')).toBe(422);
  expect(await post({ authorization })).toBe(200);
});

test('every panel of every feature loads', async () => {
  const { panels } = await ui.post('page', { panel: 'nodes' });
  const ids = panels.map(({ id }) => id);
  expect(ids).toEqual([...new Set(ids)]);
  expect(ids).toEqual(expect.arrayContaining(['nodes', 'services', 'config']));
  for (const route of [
    ...ids.map((panel) => ({ panel })),
    { panel: 'nodes', item: 'cellar' },
    { panel: 'trust', item: 'cellar' },
  ]) {
    const { blocks } = await ui.post('page', route);
    const messages = JSON.stringify(blocks, (_, value) => (value?.code === true ? undefined : value));
    if (route.panel !== 'logs')
      expect.soft(messages.match(/[^"]*(?:[ `]--[a-z]|ROBONET_)[^"]*/g), route.panel).toBeNull();
    expect(blocks.length, route.panel).toBeGreaterThan(0);
    expect(
      blocks.flatMap(({ notices = [] }) => notices).filter(({ tone }) => tone === 'critical'),
      route.panel,
    ).toEqual([]);
  }
});

test('an admitted machine is no longer listed as waiting', async () => {
  expect((await block({ panel: 'approvals' }, 'Waiting machines')).rows).toEqual([]);
});

test('an unknown page or node is explained, and the menu stays', async () => {
  const page = await ui.post('page', { panel: 'nodes', item: 'celar' });
  expect(JSON.stringify(page.blocks)).toContain('celar');
  expect(page.panels.length).toBeGreaterThan(5);
  expect((await ui.post('page', { panel: 'nope' })).blocks[0].notices[0].text).toBe('there is no page "nope"');
});

test('a high-risk button is signed and carried out, and works only while it is offered', async () => {
  const route = { panel: 'nodes', item: 'cellar' };
  const offered = (label) =>
    eventually(async () => {
      const [button] = (await block(route, 'Details')).actions;
      expect(button.label).toBe(label);
      return button.id;
    });
  const click = async (id) => ui.post('action', { route, id, plan: (await ui.post('preview', { route, id })).id });
  const drain = await offered('Drain');
  expect(await click(drain)).toEqual({ message: expect.any(String) });
  const back = await offered('Return to service');
  expect((await ui.post('action', { route, id: drain })).error.code).toBe('RN-UI-002');
  await click(back);
  await offered('Drain');
});

test('a task shows the end of long output, without colour codes', async () => {
  await attic.robonet(['run', '--on', 'attic', '--', 'sh', '-c', 'seq 200000; printf "\\033[31mlast\\033[0m"']);
  const [{ cells }] = (await block({ panel: 'tasks' }, 'Recent tasks')).rows;
  for (let refresh = 0; refresh < 2; refresh += 1)
    expect((await block(cells[0].link, 'End of the output')).text).toMatch(/^[\d\n]{60000,}200000\nlast$/);
});

test('a busy port, a bad token file and a missing agent are refused with a next step', async () => {
  const file = join(mesh.folder, 'token');
  writeFileSync(file, 'short\n');
  expect(await attic.robonet(['ui', '--listen', new URL(ui.origin).port])).toMatchObject({
    code: 69,
    err: expect.stringContaining('the port is in use'),
  });
  expect(await attic.robonet(['ui', '--token-file', file])).toMatchObject({
    code: 65,
    err: expect.stringContaining('at least 16'),
  });
  expect((await attic.robonet(['ui', '--listen', 'http://pi:80'])).code).toBe(64);
  await expect(startUi(['--socket', join(mesh.folder, 'none')], env)).rejects.toThrow('the agent is not running');
});

test('--token-file and --tls give the same address and certificate at every start', async () => {
  const file = join(mesh.folder, 'token');
  writeFileSync(file, '\ufeff0123456789+abcdef\r\n');
  const words = ['--socket', attic.client.path, '--tls', '--token-file', file, '--listen', String(await freePort())];
  const first = await startUi(words, env);
  await first.stop();
  const second = await startUi(words, env);
  onTestFinished(second.stop);
  expect(first.url).toMatch(/^https:.*#token=0123456789%2Babcdef$/);
  expect([second.url, second.fingerprint]).toEqual([first.url, first.fingerprint]);
});

test('--token-file creates a missing file for its owner only, and reuses it', async () => {
  const file = join(mesh.folder, 'new', 'token');
  const words = ['--socket', attic.client.path, '--token-file', file, '--listen', String(await freePort())];
  const first = await startUi(words, env);
  await first.stop();
  const second = await startUi(words, env);
  onTestFinished(second.stop);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect([second.url, first.url.split('#token=')[1]]).toEqual([first.url, readFileSync(file, 'utf8').trim()]);
});

test('the page reports a stopped agent, and recovers', async () => {
  await attic.stop();
  expect((await ui.post('page', { panel: 'nodes' })).error.message).toContain('the agent is not running');
  await attic.start();
  expect((await ui.post('page', { panel: 'nodes' })).via).toBe('attic');
});

test('any item and query survive the address bar, and any address parses', async () => {
  const text = fc.string({ unit: 'grapheme', minLength: 1 });
  const route = fc.record({ panel: fc.constant('logs'), item: text, query: text, sinceMs: fc.integer({ min: 1 }) });
  await fc.assert(
    fc.property(route, fc.string(), (each, typed) => {
      expect(parseRoute(hrefOf(each))).toEqual(each);
      expect(parseRoute(`#/${typed}`).panel).not.toBe('');
    }),
    { seed: 1 },
  );
});

test('steps are placed after those they need, and a cycle does not hang', () => {
  const places = (needs) =>
    Object.fromEntries(layOutSteps(Object.entries(needs).map(([id, each]) => ({ id, label: id, needs: each }))));
  expect(places({ d: ['b', 'c'], a: [], b: ['a'], c: ['a', 'gone'] })).toEqual({
    a: { column: 0, row: 0 },
    b: { column: 1, row: 0 },
    c: { column: 1, row: 1 },
    d: { column: 2, row: 0 },
  });
  expect(Object.keys(places({ a: ['b'], b: ['a'] }))).toEqual(['a', 'b']);
});
