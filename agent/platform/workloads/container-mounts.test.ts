import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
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
