import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { hideFromAgents } from '#test/kit/builtins.ts';

// The agents under test must not start units on this machine.
hideFromAgents('systemd');
vi.setConfig({ testTimeout: 60_000 });

const FILES = { 'a.log': 'a\nend\n', 'b.log': '', " it's $x \\ ü ": 'odd', 'bin/run': 'x'.repeat(200_000) };
let mesh;
const at = (...names) => join(mesh.folder, ...names);
const file = (...words) => mesh.agents[0].robonet(['file', ...words]);

async function ok(...words) {
  const { code, out, err } = await file(...words);
  expect(code, out + err).toBe(0);
}

function expectCopy(folder) {
  for (const [name, text] of Object.entries(FILES)) expect(readFileSync(at(folder, name), 'utf8')).toBe(text);
  expect(readFileSync(at(folder, 'latest'), 'utf8')).toBe(FILES['a.log']);
  expect(statSync(at(folder, 'bin/run')).mode & 0o100).toBe(0o100);
  expect(readdirSync(at(folder, 'empty'))).toEqual([]);
}

beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed']);
  chmodSync(mesh.folder, 0o755);
  for (const name of ['site/bin', 'site/empty', 'logs', 'inbox', 'linked', 'elsewhere'])
    mkdirSync(at(name), { recursive: true });
  for (const [name, text] of Object.entries(FILES)) writeFileSync(at('site', name), text);
  chmodSync(at('site/bin/run'), 0o755);
  symlinkSync('a.log', at('site/latest'));
}, 60_000);
afterAll(() => mesh.stop());

test.each([
  ['get', () => [`shed:${at('site')}/`, at('get')]],
  ['put', () => [at('site'), `shed:${at('put')}`]],
])('%s -r creates a missing target, and copies into an existing one', async (verb, paths) => {
  expect(await file(verb, ...paths())).toMatchObject({ code: 65, err: expect.stringContaining('add -r') });
  await ok(verb, '-r', ...paths(), '--dry-run');
  expect(existsSync(at(verb))).toBe(false);
  await ok(verb, '-r', ...paths(), '--json');
  expectCopy(verb);
  await ok(verb, '-r', ...paths());
  expectCopy(`${verb}/site`);
});

test('get expands wildcards and follows links', async () => {
  await ok('get', `shed:${at('site')}/bin/../*.l?g`, at('logs'));
  expect(readdirSync(at('logs'))).toEqual(['a.log', 'b.log']);
  expect((await file('get', `shed:${at('site/latest')}`, '-')).out).toBe(FILES['a.log']);
  expect((await file('get', `shed:${at('site/*.log')}`, at('missing'))).err).toContain('is not a folder');
});

test('put copies one or several files into a folder', async () => {
  await ok('put', at('site/bin/run'), `shed:${at('inbox')}`);
  await ok('put', at('site/a.log'), at('site/b.log'), `shed:${at('inbox')}/`);
  expect(readdirSync(at('inbox'))).toEqual(['a.log', 'b.log', 'run']);
});

test('put accepts --yes, and names the folder that it copied into', async () => {
  mkdirSync(at('parent'));
  expect(await file('put', '-r', at('site'), `shed:${at('parent')}`, '--yes')).toMatchObject({
    code: 0,
    out: `shed: copied into ${at('parent/site')}\n`,
  });
});

test('the next step fits a missing folder, a missing file and a private file', async () => {
  for (const sources of [[at('site/a.log')], [at('site/a.log'), at('site/b.log')]])
    expect(await file('put', ...sources, `shed:${at('no such')}/`)).toMatchObject({
      code: 69,
      err: expect.stringContaining(`robonet run --on shed --user root -- mkdir -p '${at('no such')}'`),
    });
  for (const path of ['site/none', 'none/a.log', 'site/*.none'])
    expect(await file('get', `shed:${at(path)}`)).toMatchObject({
      code: 65,
      err: expect.stringContaining('Check the path on shed.'),
    });
  writeFileSync(at('closed'), '', { mode: 0o600 });
  expect((await file('get', `shed:${at('closed')}`)).err).toContain('chmod o+r');
});

test('put does not write through a link in the target', async () => {
  symlinkSync(at('elsewhere'), at('linked/bin'));
  expect(await file('put', '-r', `${at('site')}/.`, `shed:${at('linked')}`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('is a link'),
  });
  expect(readdirSync(at('elsewhere'))).toEqual([]);
});

test('get -r names what it skips, and copies the rest', async () => {
  writeFileSync(at('private'), 'secret', { mode: 0o600 });
  symlinkSync(at('private'), at('site/private'));
  symlinkSync('.', at('site/loop'));
  const { code, err } = await file('get', '-r', `shed:${at('site')}`, at('partial'));
  expect(code).not.toBe(0);
  expect(err).toMatch(/contains it[^]*is not world-readable/);
  expectCopy('partial');
  expect(existsSync(at('partial/private'))).toBe(false);
});
