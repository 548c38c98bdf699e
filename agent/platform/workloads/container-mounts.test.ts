import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mountsOf } from './container-mounts.ts';
import { HOST_PATH_FUNCTIONS, MOUNT_FUNCTIONS } from './shell/scripts.ts';

test("a volume's folder is created and bound, but not through a link", () => {
  const volume = realpathSync(mkdtempSync(join(tmpdir(), 'subpath-')));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  symlinkSync('a', join(volume, 'link'));
  const script = `${HOST_PATH_FUNCTIONS}${MOUNT_FUNCTIONS}\ninstall() { :; }; umount() { :; }; mount() { pwd -P; }; hold_folder "$@"`;
  const hold = (...parts) =>
    spawnSync('sh', ['-ec', script, 'sh', join(volume, 'point'), volume, ...parts], { encoding: 'utf8' });
  expect(hold('a', 'b')).toMatchObject({ status: 0, stdout: `${volume}/a/b\n` });
  expect(hold('link', 'b')).toMatchObject({ status: 1, stdout: '' });
});

test('a new volume gets its owner once, also if the first start is killed after filling it', () => {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'owner-')));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const spec = { user: '1234', mounts: [{ type: 'volume', source: 'data', target: '/data' }] };
  const container = { name: 'web', spec, image: { digest: 'sha256:a', volumes: [] } };
  const [{ steps }] = mountsOf({ volumes: { paths: { data: join(top, 'volume') } } }, container, top);
  const script = `${MOUNT_FUNCTIONS}
    mkdir -p image/data volume; touch image/data/seed
    podman() { echo "${top}/image"; }; stat() { echo 0; }; give() { echo "given to $3"; }
    start() { ${steps.join('; ')}; }
    (give() { exit 137; }; start) || true
    start; start; ls -A volume`;
  expect(spawnSync('sh', ['-ec', script], { cwd: top, encoding: 'utf8' }).stdout).toBe('given to 1234\nseed\n');
});

test("a copy goes to the container's user only if others cannot read it", () => {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'copy-')));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const script = `${MOUNT_FUNCTIONS}
    give() { echo "$1 to $3"; }; umask 022; mkdir site keys; touch site/page keys/key; chmod 600 keys/key
    give_if_private site image 70; give_if_private keys image 70`;
  expect(spawnSync('sh', ['-ec', script], { cwd: top, encoding: 'utf8' }).stdout).toBe('keys to 70\n');
});

test('Podman is asked only once that an image lacks a folder and runs as root', () => {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'facts-')));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const script = `${MOUNT_FUNCTIONS}
    IMAGE_FACTS=facts; mkdir -p a/dat b/data v1 v2; touch a/dat/first b/data/second
    podman() { echo "$2" >>calls; [ "$2" != mount ] || echo "\${3#*:}"; }; stat() { echo 0; }
    for _ in 1 2; do fill v1 image:a /data; give v1 image:a ''; done; cat calls
    fill v1 image:a /dat; fill v2 image:b /data; ls v1; ls v2
    give v2 image:b root; is_known image:b 'runs as root' || echo unknown`;
  const { stdout } = spawnSync('sh', ['-ec', script], { cwd: top, encoding: 'utf8' });
  expect(stdout).toBe('mount\nunmount\ninspect\nfirst\nsecond\nunknown\n');
});

test("each new volume gets the mode of the image's empty folder, and keeps it without Podman", () => {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'facts-')));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const script = `${MOUNT_FUNCTIONS}
    IMAGE_FACTS=facts; mkdir -p -m 710 image/data; mkdir -m 755 v1 v2
    podman() { echo "$2" >>calls; echo image; }
    for volume in v1 v2 v1 v2; do fill $volume image:a /data; done; stat -c %a v1 v2; grep -cx mount calls`;
  expect(spawnSync('sh', ['-ec', script], { cwd: top, encoding: 'utf8' }).stdout).toBe('710\n710\n2\n');
});

test('a missing host path becomes a folder, unless it is a socket, was a file before, or must exist', () => {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'host-')));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const start = (name, fields = {}) => {
    const spec = { mounts: [{ type: 'host', source: join(top, name), target: '/x', ...fields }] };
    const [{ steps }] = mountsOf({}, { name: 'web', spec, image: { volumes: [] } }, top);
    const step = steps.join('; ').replace('/var/lib/robonet-containers', top);
    const { status } = spawnSync('sh', ['-ec', HOST_PATH_FUNCTIONS + MOUNT_FUNCTIONS + step]);
    return { status, exists: existsSync(join(top, name)) };
  };
  const refused = { status: 1, exists: false };
  expect(start('clips')).toEqual({ status: 0, exists: true });
  expect(start('maps', { mustExist: true })).toEqual(refused);
  expect(start('gpsd.sock')).toEqual(refused);
  writeFileSync(join(top, 'native'), '');
  expect(start('native').status).toBe(0);
  rmSync(join(top, 'native'));
  expect(start('native')).toEqual(refused);
});
