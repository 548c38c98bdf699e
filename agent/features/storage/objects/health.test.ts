import { expect, test } from 'vitest';
import { emptyStatus, problemsOf } from './health.ts';

test.each([
  [200, 30_000, '--unreferenced'],
  [200, 0, '--old-versions'],
  [0, 0, 'delete objects'],
])(
  'a full node with %i bytes of old versions and %i unreferenced ones advises %s',
  (bytes, unreferencedBytes, advice) => {
    const status = {
      ...emptyStatus(1),
      oldVersions: { versions: 1, bytes },
      nodes: [{ name: 'a', state: 'full', damagedAt: null, unreferencedBytes }],
    };
    expect(problemsOf(status, 0, () => status)).toMatchObject([{ next: expect.stringContaining(advice) }]);
  },
);

test.each([
  [{ isAtCapacity: false, otherBytes: 9_000 }, 'of other files', 'Free at least 500 B of other files'],
  [{ isAtCapacity: false, otherBytes: 10 }, 'of other files', '--old-versions'],
  [
    { isAtCapacity: true, otherBytes: 9_000 },
    'objects.capacity',
    'Raise the setting `objects.capacity` by at least 500 B',
  ],
  [{ isAtCapacity: true, otherBytes: 9_000, bytes: 50 }, 'objects.capacity', '--old-versions'],
])('a node that is full by %o names the cause, and pruning only where it helps', (why, text, next) => {
  const node = {
    name: 'a',
    state: 'full',
    disk: '/mnt/usb',
    usedBytes: 1_000,
    unreferencedBytes: 0,
    damagedAt: null,
    shortage: { bytes: 500, ...why },
  };
  const status = { ...emptyStatus(3), oldVersions: { versions: 1, bytes: 100 }, nodes: [node] };
  expect(problemsOf(status, 0, () => status)).toMatchObject([
    { text: expect.stringContaining(text), next: expect.stringContaining(next) },
  ]);
});
