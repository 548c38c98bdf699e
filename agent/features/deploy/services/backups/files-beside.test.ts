import { expect, test } from 'vitest';
import { filesBesideOf } from './files-beside.ts';

test.each([
  ['runs and has such files', 1, true, 1],
  ['runs and has none', 1, false, 0],
  ['is stopped', 0, true, 0],
])('whether a backup names the files beside a mounted file of an app that %s', async (_, replicas, hasFiles, count) => {
  const spec = { replicas, containers: { web: { mounts: [{ type: 'volume', isFile: true }] } } };
  const platform = { use: async () => ({ hasFilesBeside: async () => hasFiles }) };
  expect(await filesBesideOf(platform, 'shop', spec)).toHaveLength(count);
});
