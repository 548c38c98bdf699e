import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ContainerChecks } from './container-checks.ts';
import { ServiceFolder } from './container-folder.ts';
import { CONTAINER_SCRIPT, FENCE } from './shell/scripts.ts';

const [, never] = /^never=(\d+)/m.exec(FENCE);

test.each([
  ['is frozen', never, 'thawed\nstarted\n'],
  ['was frozen earlier', '4200', 'started\n'],
  ['was never frozen', undefined, 'started\n'],
])('the start of a container whose service %s', (_case, frozenUntil, expected) => {
  const run = mkdtempSync(join(tmpdir(), 'container-script-'));
  onTestFinished(() => rmSync(run, { recursive: true }));
  for (const folder of ['fence', 'containers/wiki']) mkdirSync(join(run, folder), { recursive: true });
  if (frozenUntil !== undefined) writeFileSync(join(run, 'fence/wiki.frozen'), `${frozenUntil}\n`);
  const definitions = `
    FOLDER=$RUN/containers/wiki NAME=web
    sleep() { echo thawed >>"$RUN/log"; echo 4200 >"$RUN/fence/wiki.frozen"; }
    prepare_mounts() { echo started >>"$RUN/log"; exit; }
  `;
  spawnSync('sh', ['-c', definitions + CONTAINER_SCRIPT, 'sh', 'run'], { env: { PATH: process.env.PATH, RUN: run } });
  expect(readFileSync(join(run, 'log'), 'utf8')).toBe(expected);
});

test.each([
  ['its settings are the same', 'new', 'new', 'container guard start'],
  ['its settings have changed', 'old', 'old', 'rm create guard start'],
  ['the node has rebooted', undefined, 'new', 'container guard start'],
  ['its settings have changed during a reboot', undefined, 'old', 'container rm create guard start'],
  ['somebody has deleted it', 'new', undefined, 'container create guard start'],
  ["the service's start has found it", undefined, 'new', 'guard start', 'id exited new\n'],
  [
    "the service's start has found it with other settings",
    undefined,
    'old',
    'rm create guard start',
    'id exited old\n',
  ],
  ['its network is new', undefined, undefined, 'create guard start', ''],
])("Podman's commands for a container when %s", (_case, lastLabel, podmanLabel, expected, known) => {
  const folder = mkdtempSync(join(tmpdir(), 'container-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  if (lastLabel !== undefined) writeFileSync(join(folder, 'web.settings'), `${lastLabel}\n`);
  if (known !== undefined) writeFileSync(join(folder, 'web.found'), known);
  writeFileSync(join(folder, 'sharer.found'), 'id exited new\n');
  const found = podmanLabel === undefined ? '' : `id exited ${podmanLabel}`;
  const podman = `#!/bin/sh
    while [ "\${1#-}" != "$1" ]; do shift; done
    printf '%s ' "$1" >>log
    [ "$1" != container ] || echo ${found}`;
  writeFileSync(join(folder, 'podman'), podman, { mode: 0o755 });
  const helpers = ['prepare_mounts', 'print_hosts', 'write_resolv', 'join_peers'].map((name) => `${name}() { :; }`);
  const discard = 'discard_container() { podman rm; }';
  const definitions = [
    'NAME=web LABEL=new MOUNTS_FILE=false',
    ...helpers,
    'create_permanent() { podman create; }',
    'guard_ports() { podman guard; }',
    discard,
    '',
  ].join('\n');
  const env = { PATH: `${folder}:${process.env.PATH}`, FOLDER: folder };
  spawnSync('sh', ['-c', definitions + CONTAINER_SCRIPT, 'sh', 'run'], { env });
  expect(readFileSync(join(folder, 'log'), 'utf8').trim()).toBe(expected);
  expect(readFileSync(join(folder, 'web.settings'), 'utf8')).toBe('new\n');
  expect(existsSync(join(folder, 'web.found'))).toBe(false);
  expect(existsSync(join(folder, 'sharer.found'))).toBe(!expected.includes('rm'));
});

test.each([
  ['Podman has stopped it', ['stop'], 0, false],
  ['Podman has failed to stop it', ['stop'], 1, true],
  ['it was killed', [], 0, true],
  ['it was killed before its stop', ['stop'], 0, true, ''],
  ['it was killed in the run after a stop', ['stop', 'run'], 0, true],
])("whether a container's state is checked at its exit when %s", (_case, earlier, code, expected, mainPid = '1') => {
  const folder = mkdtempSync(join(tmpdir(), 'container-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'web.pid'), '1');
  const definitions = `
    NAME=web
    podman() { echo "$*" >>log; return ${code}; }
    prepare_mounts() { exit; }
  `;
  const env = { PATH: process.env.PATH, FOLDER: folder, MAINPID: mainPid };
  for (const action of [...earlier, 'exited'])
    spawnSync('sh', ['-c', definitions + CONTAINER_SCRIPT, 'sh', action], { env });
  expect(readFileSync(join(folder, 'log'), 'utf8').includes('container inspect')).toBe(expected);
});

test("a failed health check's command, result and output become one entry of the service's log", () => {
  const folder = mkdtempSync(join(tmpdir(), 'container-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const run = (check, ...words) => {
    const definitions = `FOLDER=${folder} NAME=web LOG_TAG=shop CHECK_TEXT='curl -f localhost'
      run_check() { ${check}; }; logger() { cat; }\n`;
    return spawnSync('sh', ['-c', definitions + CONTAINER_SCRIPT, 'sh', ...words], { encoding: 'utf8' });
  };
  expect(run('printf 200', 'check')).toMatchObject({ status: 0, stdout: '' });
  const failing = 'seq 100000; echo CONTAINER_TAG=other; printf "refused 7" >&2; return 22';
  expect(run(failing, 'check')).toMatchObject({ status: 22, stdout: '', stderr: '' });
  const checks = new ContainerChecks('shop', new ServiceFolder(folder), {});
  expect(run(':', 'log_check', checks.failureOf('web')).stdout.trim().split('\n')).toEqual([
    'CONTAINER_TAG=shop',
    'PRIORITY=4',
    expect.stringMatching(
      /^MESSAGE=container web .* check \(curl -f localhost\) exited with code 22, .* 100000 CONTAINER_TAG=other refused 7$/,
    ),
  ]);
  run('return 124', 'check');
  expect(run(':', 'log_check', checks.failureOf('web')).stdout).toContain('timed out, and printed: nothing');
});
