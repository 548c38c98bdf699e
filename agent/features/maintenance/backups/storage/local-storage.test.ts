import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { LocalStorage } from './local-storage.ts';

test.each(['get', 'read', 'list', 'size'])('%s tells a missing file from an unmounted disk', async (method) => {
  const mountPoint = mkdtempSync(join(tmpdir(), 'local-storage-'));
  onTestFinished(() => rmSync(mountPoint, { recursive: true }));
  writeFileSync(join(mountPoint, 'backup.json'), '{}');
  const storage = new LocalStorage(mountPoint);
  await text(await storage.get('backup.json'));
  expect((await storage[method]('absent', 0, 1)) ?? []).toHaveLength(0);
  rmSync(join(mountPoint, 'backup.json'));
  await expect(storage[method]('absent', 0, 1)).rejects.toThrow('its disk is not mounted');
});
