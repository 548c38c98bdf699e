import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { appendToFile } from '#core/node/disk.ts';
import { Reserve } from './reserve.ts';

test('a write on a full disk takes what it needs from the reserve, and fails once that is too small', () => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'reserve-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const reserve = new Reserve(folder);
  const path = join(folder, 'log');
  reserve.fill(100_000);
  const calls = reserve.backing({
    ...fs,
    writeSync: (file, buffer, offset, length, position) => {
      if (reserve.bytes + fs.statSync(path).size + length > 100_000)
        throw Object.assign(new Error('full'), { code: 'ENOSPC' });
      return fs.writeSync(file, buffer, offset, length, position);
    },
  });
  appendToFile(path, new Uint8Array(40_000), calls);
  expect([reserve.isSpent, reserve.bytes > 50_000]).toEqual([true, true]);
  expect(() => appendToFile(path, new Uint8Array(70_000), calls)).toThrow('ENOSPC');
  expect(reserve.bytes).toBeGreaterThan(50_000);
});
