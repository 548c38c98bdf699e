import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { completeBlob } from './blob-file.ts';
import { digestOf } from './public/manifests.ts';

const content = randomBytes(200_000);
const folder = mkdtempSync(join(tmpdir(), 'blob-'));
const path = join(folder, 'blob');
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns the offsets that were requested. */
async function complete(kept, source = content) {
  const offsets = [];
  async function* read(offset) {
    offsets.push(offset);
    yield source.subarray(offset);
  }
  writeFileSync(path, kept);
  await completeBlob(path, { digest: digestOf(content), size: content.length }, read, () => undefined);
  return offsets;
}

test.each([
  ['a part', content.subarray(0, 70_000), [70_000]],
  ['all', content, []],
  ['a damaged part', Buffer.alloc(70_000), [70_000, 0]],
  ['too much', Buffer.concat([content, content]), [0]],
])('a file that has %s of a blob is completed', async (_, kept, offsets) => {
  expect(await complete(kept)).toEqual(offsets);
  expect(readFileSync(path).equals(content)).toBe(true);
});

test('altered content is refused and not kept', async () => {
  const altered = complete(content.subarray(0, 10), Buffer.alloc(content.length));
  await expect(altered).rejects.toMatchObject({ code: 'RN-IMAGE-006' });
  expect(existsSync(path)).toBe(false);
});
