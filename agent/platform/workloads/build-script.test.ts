import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { BUILD_SCRIPT } from './shell/scripts.ts';

const PROGRAMS = `
  podman() {
    while [ "\${1#-}" != "$1" ]; do shift; done
    echo "$1" >>"$FOLDER/log"
    case " $FAILING " in *" $1 "*) return 1 ;; esac
  }
  mount() { echo "$2" >>"$FOLDER/log"; }
  umount() { :; }
  tar() { echo tar >>"$FOLDER/log"; }
`;

function stage() {
  const folder = mkdtempSync(`${tmpdir()}/build-script-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  /** Returns the calls of a build in which these commands of Podman fail. */
  const build = (failing = '') => {
    const env = { PATH: process.env.PATH, FOLDER: folder, RUNTIME_DIRECTORY: folder, FAILING: failing };
    stageFacts(folder, { log: '', id: '' });
    spawnSync('sh', ['-euc', PROGRAMS + BUILD_SCRIPT, 'sh', 'build', `${folder}/cache`, folder, 'parent'], { env });
    return readFileSync(`${folder}/log`, 'utf8').trim().replaceAll('\n', ' ');
  };
  return { folder, build };
}

test('secrets are unpacked into memory, and a task after a failed one first looks for leftovers', () => {
  const { build } = stage();
  expect(build()).toBe('tmpfs tar build image');
  build('build');
  expect([build(), build()]).toEqual(['ps tmpfs tar build image', 'tmpfs tar build image']);
});

test('only cache mounts outlast a task', () => {
  const { folder, build } = stage();
  stageFacts(folder, { 'cache/tmp/buildah-cache-0/a': '', 'cache/tmp/buildah123/b': '' });
  build();
  expect(readdirSync(`${folder}/cache/tmp`)).toEqual(['buildah-cache-0']);
});

test.each([
  ['build', false],
  ['build image', true],
])('whether the cache counts as damaged if "%s" fails is %s', (failing, expected) => {
  const { folder, build } = stage();
  build(failing);
  expect(existsSync(`${folder}/damaged`)).toBe(expected);
});
