import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { gateScript, previousPath, TRIAL_STARTS_MAX } from './gate.ts';

let folder = '';
let executable = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "it's a gate-"));
  executable = join(folder, 'robonet');
  writeFileSync(executable, 'new');
  writeFileSync(previousPath(executable), 'old');
  writeFileSync(join(folder, 'trial'), 'release 2\n');
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** What a service manager does before it starts the agent; tells which release it then starts. */
function start(): string {
  execFileSync('/bin/sh', ['-c', gateScript(executable, folder)]);
  return readFileSync(executable, 'utf8');
}

test('a release that ends again and again is taken back, and what became of it is left to be told', () => {
  for (let count = 1; count <= TRIAL_STARTS_MAX; count++) expect(start()).toBe('new');
  expect(start()).toBe('old');
  expect(readFileSync(join(folder, 'returned'), 'utf8')).toMatch(/^release 2\n(start\n){4}$/);
  expect(start()).toBe('old');
});

test('one that says itself that it cannot do its work is taken back at once', () => {
  expect(start()).toBe('new');
  writeFileSync(join(folder, 'trial'), 'release 2\nbad: nobody answers\n');
  expect(start()).toBe('old');
  expect(existsSync(join(folder, 'trial'))).toBe(false);
});

test('without a trial nothing happens, and where the count cannot be written nothing is risked', () => {
  rmSync(join(folder, 'trial'));
  expect(start()).toBe('new');
  // A full disk: the device takes no byte.
  const script = gateScript(executable, folder).replaceAll('echo start >>', 'echo start >/dev/full; false >>');
  writeFileSync(join(folder, 'trial'), 'release 2\n');
  spawnSync('/bin/sh', ['-c', script]);
  expect(readFileSync(executable, 'utf8')).toBe('old');
});

test('what the mesh has ordered is put in place by the program itself, before it starts; not while another release is on trial', () => {
  writeFileSync(executable, `#!/bin/sh\necho "$@" >>'${join(folder, 'calls').replaceAll("'", String.raw`'\''`)}'\n`, {
    mode: 0o755,
  });
  chmodSync(executable, 0o755);
  writeFileSync(join(folder, 'push'), '{}');
  start();
  expect(existsSync(join(folder, 'calls'))).toBe(false);
  rmSync(join(folder, 'trial'));
  start();
  expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe('agent place\n');
});

test('power that fails between its two moves does not matter', () => {
  writeFileSync(join(folder, 'trial'), 'release 2\nbad: nobody answers\n');
  execFileSync('mv', [previousPath(executable), executable]);
  expect(start()).toBe('old');
  expect([existsSync(join(folder, 'trial')), existsSync(join(folder, 'returned'))]).toEqual([false, true]);
});
