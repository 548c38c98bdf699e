import { expect, test } from 'vitest';
import { sendOwnBlob } from './remote-blobs.ts';

test('a device gets no image that is not of its apps', async () => {
  const platform = { members: { find: () => ({ name: 'van', access: { remote: true } }) }, features: [] };
  const library = { objects: () => ({ read: () => [Buffer.from('layer')] }) };
  const blob = { image: 'sha256:1', digest: 'sha256:1', offset: 0 };
  await expect(Array.fromAsync(sendOwnBlob(platform, library, 'van', blob))).rejects.toThrow('not part of an app');
});
