/** The installer's script, on plain files. It knows only the folders that it is given. */
import { spawnSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { addWindows } from '#test/kit/pc-disks.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { describeDisk, parseDisks } from '../public/pc-disks.ts';
import { NETWORK_SCRIPT } from './shell/scripts.ts';

const MIB = 1024 ** 2;
const IMAGE = Buffer.alloc(2 * MIB, 'image');
const PACKED = spawnSync('xz', ['-0'], { input: IMAGE }).stdout;
let top;
const at = (name) => join(top, name);
const sumOf = (name) => hash('sha256', readFileSync(at(name)));

beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'installer-'));
  stageFacts(top, {
    '/sys/sda/size': '40960\n',
    '/sys/sda/device/model': 'Fast SSD  \n',
    '/sys/sda/queue/logical_block_size': '512\n',
    '/seed': '',
  });
  writeFileSync(at('sda'), Buffer.alloc(20 * MIB));
  writeFileSync(at('image'), PACKED);
});
afterEach(() => rmSync(top, { recursive: true }));

function run(script) {
  const local = `fetch() { cat "$2"; }; report() { true; }; put_seed() { true; }; sha256=${hash('sha256', PACKED)}`;
  const env = { PATH: '/usr/sbin:/usr/bin', SYS: at('sys'), DEV: top, WORK: top };
  return spawnSync('bash', ['--norc', '-c', `${NETWORK_SCRIPT}${local}\n${script}`], {
    cwd: top,
    env,
    encoding: 'utf8',
  });
}
const disk = () => parseDisks(run('list_disks').stdout.split('\n'))[0];

test.each([0, 10 * MIB, 20 * MIB - 512])('data without a signature at byte %i makes a disk used', (offset) => {
  writeFileSync(at('sda'), Buffer.concat([Buffer.alloc(offset), randomBytes(64)], 20 * MIB));
  expect(describeDisk(disk())).toMatch(/: unknown or encrypted data$/);
});

test('a disk that cannot be read is not empty', () => {
  rmSync(at('sda'));
  mkdirSync(at('sda'));
  expect(disk().state).toBe('unreadable');
});

test('a used disk stays as it is if it has changed since it was chosen, or if the image is altered', () => {
  const empty = disk();
  expect(empty.state).toBe('empty');
  addWindows(at('sda'));
  const before = sumOf('sda');
  const used = disk();
  expect(describeDisk(used)).toMatch(/^Fast SSD, .*: "Our photos" NTFS \(Windows\)$/);
  expect(run(`install_on sda ${empty.digest}`).stderr).toContain('has changed');
  writeFileSync(at('image'), Buffer.concat([PACKED, PACKED]));
  expect(run(`install_on sda ${used.digest}`).stderr).toContain('checksum');
  expect(sumOf('sda')).toBe(before);
});

test('an altered image leaves an unfinished disk, on which the installation starts over', () => {
  writeFileSync(at('image'), Buffer.concat([PACKED, PACKED]));
  expect(run(`install_on sda ${disk().digest}`).stderr).toContain('checksum');
  const { state, digest } = disk();
  expect(state).toBe('unfinished');
  writeFileSync(at('image'), PACKED);
  expect(run(`install_on sda ${digest}`)).toMatchObject({ status: 0, stderr: '' });
  expect(readFileSync(at('sda')).subarray(0, IMAGE.length).equals(IMAGE)).toBe(true);
});

test('a file system that has left the marker in place counts', () => {
  run('mkfs.ext4 -q ./sda; marker | write_at ./sda 0');
  expect(disk()).toMatchObject({ state: 'used', contents: 'ext4' });
});

test.each([
  ['Fotos Müller', '"Fotos Müller" ext2'],
  ['a\tb\nsdb\t1', '"a b" ext2'],
])('the label %j is shown as text', (label, contents) => {
  spawnSync('/usr/sbin/mkfs.ext2', ['-qL', label, at('sda')]);
  expect(parseDisks(run('list_disks').stdout.split('\n'))).toMatchObject([{ state: 'used', contents }]);
});
