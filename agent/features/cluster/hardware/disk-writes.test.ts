import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import { disksUnder, isCard } from '#agent/lib/facts/storage.ts';
import { HOUR } from '#core/time/time.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { DiskWriteHistory } from './disk-writes.ts';

function staged(files) {
  const folder = mkdtempSync(join(tmpdir(), 'disk-writes-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  stageFacts(folder, files);
  return { folder, facts: openFacts(folder) };
}

test.each(['sda', ''])("the only disk's writes include a restarted app, and its copies on %j", (disk) => {
  const { folder, facts } = staged({ '/sys/block/sda/size': '1000', '/sys/block/sda/dev': '8:0' });
  const copies = { name: 'robonet_volume_written_bytes_total', labels: { service: 'wiki', disk }, value: 0 };
  const history = new DiskWriteHistory(facts, () => [copies]);
  for (const [hour, sectors, bytes] of [
    [0, 100, 500],
    [6, 110, 800],
    [12, 120, 200],
  ]) {
    stageFacts(folder, {
      '/sys/block/sda/stat': `   1 2 3 4 5 6   ${sectors} 8`,
      '/sys/fs/cgroup/system.slice/robonet-container-wiki.db.service/io.stat': `7:0 rbytes=1 wbytes=${bytes}\n8:0 rbytes=1 wbytes=${bytes} rios=1`,
    });
    history.poll(hour * HOUR);
  }
  copies.value = 1_000;
  expect(history.perDay(12 * HOUR)).toEqual([
    { disk: 'sda', bytesPerDay: 40 * 512, measuredMs: 12 * HOUR, apps: [{ name: 'wiki', bytesPerDay: 3_000 }] },
  ]);
  copies.value = 1e9;
  expect(history.perDay(12 * HOUR)[0].apps).toEqual([{ name: 'wiki', bytesPerDay: 40 * 512 }]);
});

test('an SD card and an encrypted stick are cards, and a USB SSD is not', () => {
  const { facts } = staged({
    '/proc/mounts': '/dev/mmcblk0p2 / ext4 rw\n/dev/sda1 /mnt/ssd ext4 rw\n/dev/dm-0 /mnt/stick ext4 rw',
    '/sys/block/mmcblk0/removable': '0',
    '/sys/block/sda/removable': '0',
    '/sys/block/sdb/removable': '1',
    '/sys/block/dm-0/slaves/sdb1': '',
  });
  const found = ['/var/lib', '/mnt/ssd/data', '/mnt/stick/data'].flatMap((path) => disksUnder(facts, path));
  expect(found.map((disk) => [disk, isCard(facts, disk)])).toEqual([
    ['mmcblk0', true],
    ['sda', false],
    ['sdb', true],
  ]);
});
