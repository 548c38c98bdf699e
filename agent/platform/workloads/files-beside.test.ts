import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ServiceFolder } from './container-folder.ts';
import { SUBPATHS } from './container-mounts.ts';
import { networkScript } from './container-network.ts';
import { upgradeRemoval } from './migrations.ts';
import { CONTAINER_DATA } from './containers.ts';
import { CONTAINER_SCRIPT, KEEP_FUNCTIONS } from './shell/scripts.ts';

const WAL = { 'own/app/app.db-wal': 'commits' };

/** A node with one container, which mounts /app/app.db and has never had the filter. test/conformance uses real Podman. */
function nodeWith(files, { target = '/app/app.db', source = `${SUBPATHS}/notes.web.0`, status = 'exited' } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'files-beside-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const podman = `#!/bin/sh
    case $* in
      ps*) cat names ;;
      *.Mounts*) [ ! -e broken ] && printf '%s\\n' 'robonet-notes.web ${source}' '${root}/own ${root}/image' '${target}' ;;
      *.ID*) echo id ${status} same ;;
      rename*) echo "$3" >names; echo kept >>log ;;
      rm*) : >names; echo removed >>log ;;
    esac`;
  const all = { podman, nft: '', log: '', names: 'robonet-notes.web\n', 'own/app/app.db': '', ...files };
  for (const [path, content] of Object.entries(all)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    if (content.startsWith('-> ')) symlinkSync(content.slice(3), join(root, path));
    else writeFileSync(join(root, path), content, { mode: 0o755 });
  }
  const env = { PATH: `${root}:${process.env.PATH}`, FOLDER: root };
  const local = (script) => script.replaceAll(CONTAINER_DATA, join(root, 'data'));
  const sh = (script, ...words) =>
    execFileSync('sh', ['-c', local(script), 'sh', ...words], { cwd: root, env, encoding: 'utf8' });
  return { root, sh, local, log: () => readFileSync(join(root, 'log'), 'utf8').trim() };
}

test.each([
  ['a WAL', WAL, '/app/app.db-wal\n'],
  ['a file of any name', { 'own/app/.saved state': 'x' }, '/app/.saved state\n'],
  ['a changed file of the image', { 'own/app/state': 'new', 'image/app/state': 'old' }, '/app/state\n'],
  [
    'a WAL behind a link',
    { ...WAL, 'image/srv/l': '-> ../l', 'image/l': '-> /app' },
    '/app/app.db-wal\n',
    { target: '/srv/l/app.db' },
  ],
  ['an empty file', { 'own/app/app.db-wal': '' }, ''],
  ['an unchanged copy from the image', { 'own/app/main.js': 'x', 'image/app/main.js': 'x' }, ''],
  ['a file in another folder', { 'own/tmp/cache': 'x' }, ''],
  ['a file beside a mounted folder', { ...WAL, 'own/app/data/x': '' }, '', { target: '/app/data' }],
  ['a file beside one of the node', WAL, '', { source: '/etc/localtime' }],
  ["Podman's account for the user", { 'own/etc/passwd': 'x', 'own/etc/my.cnf': '' }, '', { target: '/etc/my.cnf' }],
])('what would be left behind of %s in the layer of a container', (_case, files, expected, mount?) => {
  expect(nodeWith(files, mount).sh(networkScript('notes', 'with_containers files_beside'))).toBe(expected);
});

test.each([
  ['keeps a container with a WAL', WAL, 'kept'],
  ['keeps a container that Podman cannot describe', { broken: '' }, 'kept'],
  ['removes any other container', {}, 'removed'],
])('the removal of a service %s', (_case, files, expected) => {
  const { sh, log } = nodeWith(files);
  sh(networkScript('notes', 'remove_service'));
  expect(log()).toBe(expected);
});

test('a kept container is recorded for `status`', () => {
  const { root, sh } = nodeWith(WAL);
  sh(networkScript('notes', 'remove_service'));
  expect(readdirSync(join(root, 'data/.ungated/notes')).join()).toMatch(/^kept robonet_kept\.notes\.web\.\w+ \S+$/);
});

test('a service that 0.7 started keeps a container with a WAL', () => {
  const start = '#\nremove_service() {\n  ! grep -q ^robonet-notes names || podman rm\n}\nremove_service';
  const { root, sh, local, log } = nodeWith({ ...WAL, start });
  const folder = new ServiceFolder(root);
  upgradeRemoval('notes', folder);
  const upgraded = folder.read('start');
  upgradeRemoval('notes', folder);
  expect(folder.read('start')).toBe(upgraded);
  folder.writeText('keep', local(folder.read('keep')));
  sh(upgraded);
  expect(log()).toBe('kept');
});

function containerScript(root) {
  const unused = ['prepare_mounts', 'release_mounts', 'remove_zone', 'print_hosts', 'write_resolv', 'join_peers'];
  const helpers = [...unused, 'create_permanent'].map((name) => `${name}() { :; }\n`).join('');
  const names = 'SERVICE=notes NAME=web PODMAN_NAME=robonet-notes.web LABEL=same MOUNTS_FILE=true';
  return `${names} SUBPATHS=${SUBPATHS} UNGATED_DATA=${root}/records\n${helpers}${KEEP_FUNCTIONS}${CONTAINER_SCRIPT}`;
}

test.each([
  ['a failed start leaves a container with a WAL', 'exited', WAL, ''],
  ['a failed start removes any other container', 'exited', {}, 'removed'],
  ['a start keeps a stuck container with a WAL', 'run', WAL, 'kept'],
  ['a start removes any other stuck container', 'run', {}, 'removed'],
])('%s', (_case, action, files, expected) => {
  const { root, sh, log } = nodeWith(files, { status: 'stopping' });
  sh(containerScript(root), action);
  expect(log()).toBe(expected);
});

test('a restart records the files of earlier runs, which the filter has not seen', () => {
  const { root, sh } = nodeWith({ 'own/app/state': 'x' });
  sh(containerScript(root), 'run');
  expect(readdirSync(join(root, 'records/notes')).join()).toMatch(/^beside web \S+$/);
});
