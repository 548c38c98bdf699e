import { expect, test, vi } from 'vitest';
import { VolumeLink } from './volume-link.ts';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';

test('the version that replaces a failed update gets the volumes that the update added', async () => {
  const holder = { node: 'a', canMove: true };
  const volumes = {
    attach: vi.fn(() => new Wait('quorum', '')),
    onChange: vi.fn(),
    provideTieCheck: vi.fn(),
    provideManagerCheck: vi.fn(),
    provideReadingCheck: vi.fn(),
    holderOf: () => holder,
  };
  const updated = { spec: { volumes: { data: {} } } };
  const link = new VolumeLink(
    { use: async () => volumes },
    { definitions: { local: { get: () => ({ value: updated }) } } },
  );
  const earlier = { command: ['postgres'] };
  await link.attach({ name: 'db', spec: earlier });
  expect(volumes.attach.mock.calls).toEqual([['db', { data: {} }]]);
  expect(link.holderOf('db', earlier)).toBe(holder);
});
