import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createNodeCrypto } from './crypto.ts';
import { openJournal } from './journal-file.ts';

/** A journal on a real file whose background syncs end when the test says so. */
function start() {
  const folder = fs.mkdtempSync(join(tmpdir(), 'journal-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const syncs = [];
  const done = [];
  const open = () =>
    openJournal(join(folder, 'log'), createNodeCrypto(), {
      ...fs,
      fdatasync: (descriptor, end) => syncs.push({ descriptor, end }),
    });
  const { journal } = open();
  return {
    journal,
    done,
    append: (byte) => journal.appendInBackground([Uint8Array.of(byte)], (fault) => done.push(fault?.code ?? byte)),
    endSync: (error = null) => {
      const { descriptor, end } = syncs.shift();
      fs.fdatasyncSync(descriptor);
      end(error);
    },
    stored: () => {
      journal.close();
      const reopened = open();
      reopened.journal.close();
      return reopened.records.map(([byte]) => byte);
    },
  };
}

test('appends during a sync share the next one, and a blocking append keeps their order', () => {
  const { journal, done, append, endSync, stored } = start();
  for (const byte of [1, 2, 3]) append(byte);
  endSync();
  expect(done).toEqual([1]);
  append(4);
  journal.append(Uint8Array.of(5));
  endSync();
  expect(done).toEqual([1, 2, 3]);
  expect(stored()).toEqual([1, 2, 3, 4, 5]);
});

test('a rewrite during a sync replaces the queued records', () => {
  const { journal, append, endSync, stored } = start();
  for (const byte of [1, 2]) append(byte);
  journal.rewrite([Uint8Array.of(9)]);
  append(3);
  for (const _ of [1, 2]) endSync();
  expect(stored()).toEqual([9, 3]);
});

test('after a failed sync nothing is confirmed or written', async () => {
  const { done, append, endSync, stored } = start();
  for (const byte of [1, 2]) append(byte);
  endSync(new Error('EIO'));
  await expect.poll(() => done).toEqual(['RN-MESH-102', 'RN-MESH-102']);
  expect(stored()).toEqual([1]);
});
