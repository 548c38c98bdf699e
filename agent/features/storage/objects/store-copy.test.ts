import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { StoreCopy } from './store-files.ts';

test('a chunk with a bad block is left behind, and any other failure ends the copy', async () => {
  const top = mkdtempSync(join(tmpdir(), 'store-copy-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  mkdirSync(join(top, 'old/chunks'), { recursive: true });
  writeFileSync(join(top, 'old/chunks/intact'), 'text');
  // Reading its start fails with EIO.
  symlinkSync('/proc/self/mem', join(top, 'old/chunks/bad'));
  const copy = new StoreCopy(join(top, 'old'), join(top, 'new'));
  await copy.copyChunks();
  expect([readdirSync(join(top, 'new/chunks')), [...copy.unreadable]]).toEqual([['intact'], ['bad']]);
  mkdirSync(join(top, 'old/chunks/folder'));
  await expect(copy.copyChunks()).rejects.toThrow('EISDIR');
});
