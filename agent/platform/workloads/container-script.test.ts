import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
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
