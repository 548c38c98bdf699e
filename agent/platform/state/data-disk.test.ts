import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DataDisk } from './data-disk.ts';

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'data-disk-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = new Map();
  const file = ({ name }) => ({
    readJson: () => ({ condition: files.has(name) ? 'intact' : 'new', value: files.get(name) }),
    writeJson: (value) => files.set(name, value),
    recovered: () => undefined,
  });
  return { files, path: join(folder, 'usb'), boot: () => new DataDisk(folder, { file }, () => 'node') };
}

test('another disk of this node in the same place is not the data disk', () => {
  const { files, path, boot } = setUp();
  files.set('data-disk.json', boot().prepare(path));
  renameSync(path, `${path}-elsewhere`);
  boot().prepare(path);
  expect(boot().status().kind).toBe('missing');
  expect([path, `${path}-elsewhere`].map((each) => boot().isChosenAt(each))).toEqual([false, true]);
});

test("release 0.3's disk stays present when it gets an ID, and a new one does not pass for it", () => {
  const { files, path, boot } = setUp();
  const root = join(path, 'robonet/node');
  files.set('data-disk.json', { path, root });
  mkdirSync(root, { recursive: true });
  writeFileSync(join(root, 'data-disk'), 'roboNet keeps the data of one node in this folder.\n');
  expect([boot().status().kind, boot().hasVolumes]).toEqual(['present', false]);
  boot().prepare(path);
  expect(boot().status().kind).toBe('present');
  rmSync(path, { recursive: true });
  boot().prepare(path);
  expect(boot().status().kind).toBe('missing');
});

test('the record of the move alone switches the disk', () => {
  const { files, path, boot } = setUp();
  const to = boot().prepare(path);
  files.set('disk-move.json', { to });
  expect(boot().choice).toBeNull();
  files.set('disk-move.json', { to, vacated: [] });
  expect(boot().choice).toEqual(to);
});
