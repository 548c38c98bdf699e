import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { JOURNAL_ARGUMENTS, PERL } from '#agent/features/deploy/volumes/disk/journals.ts';
import { WITHDRAW_JOURNALS } from '#agent/features/deploy/volumes/disk/shell/scripts.ts';
import { ServiceFolder } from './container-folder.ts';
import { SUBPATHS } from './container-mounts.ts';
import { networkScript } from './container-network.ts';
import { containerFiles } from './container-script.ts';
import { CONTAINER_DATA } from './containers.ts';
import { journalRegistrations, upgradeRemoval } from './migrations.ts';

const WAL = { 'layer/own/app/app.db-wal': 'commits' };
const LOG = { 'layer/own/app/log': 'line' };
const LARGE = { 'layer/own/app/large': 'x'.repeat(2 ** 24 + 1) };
const GATED = { 'layer/robonet.gated': '' };
const STORE = 'volume/.robonet-beside/web';
const MOUNT = { type: 'volume', source: 'data', subpath: 'app.db', isFile: true, target: '/app/app.db' };

/** A node with one container, which mounts /app/app.db. test/conformance uses real Podman. */
function nodeWith(files, { target = MOUNT.target, source = `${SUBPATHS}/notes.web.0`, status = 'exited' } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'files-beside-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const podman = `#!/bin/sh
    cd ${root}
    case \${*#--log-level=error} in
      ps*.ID*) sed 's/.*/& &-id/' names ;;
      ps*) cat names ;;
      *exists*) grep -qx robonet-notes.web names ;;
      *.Mounts*) [ ! -e broken ] && printf '%s\\n' 'robonet-notes.web ${status} ${source}' '${root}/layer/own ${root}/image' '${target}' ;;
      *.UpperDir*) [ -d layer ] && echo ${root}/layer/own ${root}/image ;;
      *.Dependencies*) echo robonet-notes.sharer [robonet-notes.web-id] ;;
      *.ID*) grep -qx robonet-notes.web names && echo id ${status} $(cat label) ;;
      *.Labels*) cat label ;;
      *.Status*) echo ${status} ;;
      *unmount*) ;;
      *mount*) [ ! -e unmountable ] && echo ${root}/layer/own ;;
      rename*) echo "$3" >names; echo kept >>log ;;
      rm*) [ ! -s names ] || echo removed >>log; : >names; rm -rf layer ;;
    esac`;
  const write = (added) => {
    for (const [path, content] of Object.entries(added)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      if (content.startsWith('-> ')) symlinkSync(content.slice(3), join(root, path));
      else writeFileSync(join(root, path), content, { mode: 0o755 });
    }
  };
  const tools = { podman, nft: '', logger: `#!/bin/sh\ncat >>${root}/journal`, sync: '#!/bin/sh' };
  const state = { log: '', label: 'earlier', names: 'robonet-notes.web\n', 'web.pid': '1' };
  write({ ...tools, ...state, 'layer/own/app/app.db': '', 'volume/app.db': 'pages', ...files });
  const env = { PATH: `${root}:${process.env.PATH}`, FOLDER: root };
  const local = (script) => script.replaceAll(CONTAINER_DATA, join(root, 'data'));
  const sh = (script, ...words) =>
    execFileSync('sh', ['-c', local(script), 'sh', ...words], { cwd: root, env, encoding: 'utf8', stdio: 'pipe' });
  const read = (path) => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8').trim() : undefined);

  /** Runs the container's real script, with stand-ins for the functions that need root. */
  const container = (action, { volume = 'volume', ...settings } = {}) => {
    const spec = { image: 'notes', mounts: [MOUNT], ...settings };
    const service = { name: 'notes', stopTimeoutMs: 1, restartMs: 1, volumes: { paths: { data: join(root, volume) } } };
    const group = { containers: { web: { spec, image: { digest: `sha256:${'0'.repeat(64)}`, volumes: [] } } } };
    const planned = { name: 'web' };
    const context = { service, group, plan: { containers: [planned] }, folder: root, systemdVersion: 257 };
    const script = Buffer.from(containerFiles(context, planned)[0].content, 'base64').toString();
    const unused = ['prepare_mounts', 'release_mounts', 'remove_zone', 'print_hosts', 'write_resolv', 'join_peers'];
    const create = 'rm -rf layer; mkdir -p layer/own; echo robonet-notes.web >names; echo $LABEL >label';
    const standIns = `${unused.map((name) => `${name}() { :; }\n`).join('')}create_permanent() { ${create}; }
      start() { echo 1 >web.pid; mkdir -p layer/own/app; : >layer/own/app/app.db; }`;
    sh(
      script.replace('\naction=$1\n', (end) => `\n${standIns}${end}`),
      action,
    );
  };
  return { root, sh, local, read, write, container };
}

/** A node whose container has started, and has then written these files. */
function runningWith(files, options?) {
  const node = nodeWith({ names: '' }, options);
  node.container('run');
  node.write(files);
  return node;
}

const EDITED = { hostname: 'edited' };
const unstored = (node) => node.sh(networkScript('notes', 'with_containers files_beside'));

test.each([
  ['a WAL', WAL, '/app/app.db-wal\n'],
  ['a file of any name', { 'layer/own/app/.saved state': 'x' }, '/app/.saved state\n'],
  ['a changed file of the image', { 'layer/own/app/state': 'new', 'image/app/state': 'old' }, '/app/state\n'],
  [
    'a WAL behind a link',
    { ...WAL, 'image/srv/l': '-> ../l', 'image/l': '-> /app' },
    '/app/app.db-wal\n',
    { target: '/srv/l/app.db' },
  ],
  ['a WAL that the filter has not seen synced', { ...WAL, ...GATED }, '/app/app.db-wal\n'],
  ['a log that the filter has not seen synced', { ...LOG, ...GATED }, ''],
  ['a WAL and a log, while it runs', { ...WAL, ...LOG }, '', { status: 'running' }],
  ['a file beyond the limit, while it runs', LARGE, '/app/large\n', { status: 'running' }],
  ['an empty file', { 'layer/own/app/app.db-wal': '' }, ''],
  ['an unchanged copy from the image', { 'layer/own/app/main.js': 'x', 'image/app/main.js': 'x' }, ''],
  ['a file in another folder', { 'layer/own/tmp/cache': 'x' }, ''],
  ['a file beside a mounted folder', { ...WAL, 'layer/own/app/data/x': '' }, '', { target: '/app/data' }],
  ['a file beside one of the node', WAL, '', { source: '/etc/localtime' }],
  [
    "Podman's account for the user",
    { 'layer/own/etc/passwd': 'x', 'layer/own/etc/my.cnf': '' },
    '',
    { target: '/etc/my.cnf' },
  ],
])('what a move would leave behind of %s in the layer of a container', (_case, files, expected, mount?) => {
  expect(unstored(nodeWith(files, mount))).toBe(expected);
});

test.each([
  ['its folder', '/app', LOG, 'exited', '/app/log\n'],
  ['a folder below', '/app/state', { 'layer/own/app/state/x': 'x' }, 'running', '/app/state/x\n'],
])(
  'a move would leave a file behind after the listener has seen a sync in %s',
  (_, folder, files, status, expected) => {
    const node = nodeWith({ ...files, ...GATED }, { status });
    node.write({ 'data/.ungated/notes/beside web 7': `-> ${node.root}/layer/own${folder}` });
    expect(unstored(node)).toBe(expected);
  },
);

test.each([
  ['keeps a container with a WAL', WAL, 'kept'],
  ['keeps a container that Podman cannot describe', { broken: '' }, 'kept'],
  ['removes any other container', {}, 'removed'],
])('the removal of a service %s', (_case, files, expected) => {
  const { sh, read } = nodeWith(files);
  sh(networkScript('notes', 'remove_service'));
  expect(read('log')).toBe(expected);
});

test('a kept container is recorded for `status`', () => {
  const { root, sh } = nodeWith(WAL);
  sh(networkScript('notes', 'remove_service'));
  expect(readdirSync(join(root, 'data/.ungated/notes')).join()).toMatch(/^kept robonet_kept\.notes\.web\.\w+ \S+$/);
});

test.each([
  ['a stop', ['exited']],
  ['a power cut', []],
])('a container that replaces one after %s gets its WAL, and the volume keeps its log', (_case, actions) => {
  const { container, read } = runningWith({ ...WAL, ...LOG });
  for (const action of actions) container(action);
  container('run', EDITED);
  expect([read('log'), read('layer/own/app/app.db-wal')]).toEqual(['removed', 'commits']);
  expect([read('layer/own/app/log'), read(`${STORE}/app.db.others/unused.log`)]).toEqual([undefined, 'line']);
  expect(read('journal')).toContain('starts without /app/log');
});

test('after a move, a container with the same settings gets all files', () => {
  const node = runningWith({ ...WAL, ...LOG });
  node.container('exited');
  expect(unstored(node)).toBe('');
  node.sh(networkScript('notes', 'remove_service; mv volume moved'));
  node.container('run', { volume: 'moved' });
  expect(['log', ...Object.keys({ ...WAL, ...LOG })].map(node.read)).toEqual(['removed', 'commits', 'line']);
  expect(readdirSync(join(node.root, 'data/.ungated/notes')).join()).toMatch(/^beside web \S+$/);
});

test('the volume has no copy of a WAL while the container runs', () => {
  const node = runningWith(WAL);
  node.container('exited');
  node.container('run');
  expect(readdirSync(join(node.root, STORE, 'app.db.companions'))).toEqual([]);
  expect(unstored(node)).toBe('/app/app.db-wal\n');
});

/** The copy of a WAL that a snapshot of the running container has. */
const journalsIn = (volume, wal) => ({
  [`${volume}/app.db`]: 'pages',
  [`${volume}/.robonet-beside/web/app.db.journals/journals`]: 'versions',
  [`${volume}/.robonet-beside/web/app.db.journals/stored.app.db-wal`]: wal,
  [`${volume}/.robonet-beside/web/app.db.journals/stamp`]: `-> 5 ${hash('md5', 'pages')}`,
});
const REGISTRATION = 'data/.ungated/.journals/robonet-notes.web/volume_app.db';

test.each([
  ['a stop', WAL, ['exited']],
  ['a power cut', WAL, []],
  ['a stop with an empty WAL', { 'layer/own/app/app.db-wal': '' }, ['exited']],
])('a container gets the WAL of a snapshot that was restored after %s', (_case, files, actions) => {
  const node = nodeWith({ names: '', ...journalsIn('restored', 'earlier commits') });
  node.container('run');
  node.write(files);
  for (const action of actions) node.container(action);
  node.container('run', { volume: 'restored' });
  expect(node.read('layer/own/app/app.db-wal')).toBe('earlier commits');
});

test.each([
  ['a stop', WAL, ['exited'], {}],
  ['a stop and an edit', WAL, ['exited'], { hostname: 'edited' }],
  ['a power cut', WAL, [], {}],
  ['a power cut and an edit', WAL, [], { hostname: 'edited' }],
  ['a power cut without a WAL', {}, [], {}],
])('a container gets the WAL of a snapshot that was restored in place after %s', (_case, files, actions, settings) => {
  const node = runningWith(files);
  for (const action of actions) node.container(action);
  const registry = `${node.root}/data/.ungated/.journals`;
  execFileSync(PERL, ['-e', WITHDRAW_JOURNALS, registry, ...JOURNAL_ARGUMENTS.slice(1), node.root, 'volume']);
  node.sh('rm -r volume');
  node.write(journalsIn('volume', 'earlier commits'));
  node.container('run', settings);
  expect(node.read('layer/own/app/app.db-wal')).toBe('earlier commits');
});

test.each([
  ['a stop', ['exited']],
  ['a power cut', []],
])('a journal that the app has deleted does not return after %s', (_case, actions) => {
  const { container, read } = runningWith(journalsIn('volume', 'outdated'));
  for (const action of actions) container(action);
  container('run');
  expect(read('layer/own/app/app.db-wal')).toBeUndefined();
});

test.each([
  ['stops', (node) => node.container('exited')],
  ['is kept', (node) => node.sh(networkScript('notes', 'remove_service'))],
])('snapshots get the journals of a container until it %s', (_case, end) => {
  const node = runningWith(WAL);
  const fields = ['notes', `${node.root}/layer/own`, '/app/app.db', `${node.root}/volume`, 'app.db'];
  expect(node.read(REGISTRATION)).toBe([...fields, '.robonet-beside/web/app.db.journals', ''].join('\0'));
  end(node);
  expect(node.read(REGISTRATION)).toBeUndefined();
});

test('a WAL is given to a database whose time alone has changed', () => {
  const { sh, container, read } = runningWith(WAL);
  container('exited');
  sh('touch -d tomorrow volume/app.db');
  container('run');
  expect(read('layer/own/app/app.db-wal')).toBe('commits');
});

test('a WAL is not given to a database that has changed since', () => {
  const { container, read, write } = runningWith(WAL);
  container('exited');
  write({ 'volume/app.db': 'PAGES' });
  container('run');
  expect(read('layer/own/app/app.db-wal')).toBeUndefined();
  expect(read(`${STORE}/app.db.companions/unused.app.db-wal`)).toBe('commits');
});

test.each([
  ['a stop', ['exited'], {}, ''],
  ['a power cut', [], {}, 'kept'],
  ['a power cut and an edit', [], EDITED, 'kept'],
])('a database that was restored after %s does not get the later WAL', (_case, actions, settings, expected) => {
  const { container, read, write } = runningWith(WAL);
  for (const action of actions) container(action);
  write({ 'restored/app.db': 'pages' });
  container('run', { ...settings, volume: 'restored' });
  expect([read('layer/own/app/app.db-wal'), read('log')]).toEqual([undefined, expected]);
});

test('an edit keeps a container with a WAL if its mounts are unknown', () => {
  const { container, read } = nodeWith(WAL);
  container('run', EDITED);
  expect([read('layer/own/app/app.db-wal'), read('log')]).toEqual([undefined, 'kept']);
});

test.each([
  ['a file beyond the limit', LARGE, EDITED, 'kept'],
  ['a WAL that cannot be copied', { ...WAL, unmountable: '' }, EDITED, 'kept'],
  ['a WAL whose volume has a link for the copies', { ...WAL, 'volume/.robonet-beside': '-> ..' }, EDITED, 'kept'],
  ['a WAL whose file it no longer mounts', WAL, { mounts: [] }, 'kept'],
  [
    'a WAL, and its sharer',
    { ...WAL, names: 'robonet-notes.web\nrobonet-notes.sharer\n' },
    { mounts: [] },
    'kept\nkept',
  ],
])('an edit keeps a container with %s', (_case, files, settings, expected) => {
  const { container, read } = runningWith(files);
  container('run', settings);
  expect(read('log')).toBe(expected);
});

test('a container does not start without its WAL, and its exit leaves the copy whole', () => {
  const { root, container, read, write } = runningWith(WAL);
  container('exited');
  write({ unmountable: '' });
  expect(() => container('run', EDITED)).toThrow('cannot be copied from their volume');
  rmSync(join(root, 'unmountable'));
  write({ 'layer/own/app/app.db-shm': 'index' });
  container('exited', EDITED);
  container('run', EDITED);
  expect(read('layer/own/app/app.db-wal')).toBe('commits');
});

test('a failed start removes the container, and the next one gets its WAL', () => {
  const { root, container, read } = runningWith(WAL);
  rmSync(join(root, 'web.pid'));
  container('exited');
  container('run');
  expect([read('log'), read('layer/own/app/app.db-wal')]).toEqual(['removed', 'commits']);
});

test('a container that Podman has lost track of passes its WAL on', () => {
  const { container, read } = runningWith(WAL, { status: 'stopping' });
  container('run');
  expect([read('log'), read('layer/own/app/app.db-wal')]).toEqual(['removed', 'commits']);
});

test('a restart records the files of earlier runs, which the filter has not seen', () => {
  const { root, container } = runningWith(LOG);
  container('run');
  expect(readdirSync(join(root, 'data/.ungated/notes')).join()).toMatch(/^beside web \S+$/);
});

test('a run without the filter counts as such after one with it', () => {
  const node = runningWith(GATED);
  node.container('run');
  node.write(LOG);
  expect(unstored(node)).toBe('/app/log\n');
});

test('a service that 0.7 started keeps a container with a WAL', () => {
  const start = '#\nremove_service() {\n  ! grep -q ^robonet-notes names || podman rm\n}\nremove_service';
  const { root, sh, local, read } = nodeWith({ ...WAL, start });
  const folder = new ServiceFolder(root);
  upgradeRemoval('notes', folder);
  const upgraded = folder.read('start');
  upgradeRemoval('notes', folder);
  expect(folder.read('start')).toBe(upgraded);
  folder.writeText('keep', local(folder.read('keep')));
  sh(upgraded);
  expect(read('log')).toBe('kept');
});

test('a container that 0.7 started passes its WAL on to the one that replaces it', () => {
  const { root, sh, read, write, container } = nodeWith({ ...WAL, 'plan.json': '{"containers":[{"name":"web"}]}' });
  const script = String.raw`NAME=web container=robonet-notes.web FILLING=.filling
inspect() { echo running; }
enter_folder() { mkdir -p "$1" && cd "$1"; }
prepare_mounts() {
  hold_file '${SUBPATHS}/notes.web.0' '${root}/volume' 'app.db'
}
create() { podman create '--volume=${SUBPATHS}/notes.web.0:/app/app.db:rw,nosuid,nodev'; }
on_run() {
  echo "$LABEL" >"$NAME.settings"
}
on_exited() {
  if false; then
    is_stopped || remove
  fi
}
action=$1
"on_$action"`;
  write({ 'web.sh': script });
  upgradeRemoval('notes', new ServiceFolder(root));
  for (const [, , action] of journalRegistrations(new ServiceFolder(root))) sh(read('web.sh'), action);
  expect(read(REGISTRATION)).toContain('/app/app.db');
  for (const action of ['exited', 'run']) sh(read('web.sh'), action);
  expect(read(`${STORE}/app.db.companions/stored.app.db-wal`)).toBeUndefined();
  sh(read('web.sh'), 'exited');
  expect(read(`${STORE}/app.db.companions/stored.app.db-wal`)).toBe('commits');
  container('run', EDITED);
  expect(read('layer/own/app/app.db-wal')).toBe('commits');
});
