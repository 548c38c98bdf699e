import { expect, test } from 'vitest';
import { overlayProblems } from './overlay.ts';

const OVERLAY = 'tmpfs /media/rw tmpfs rw 0 0\noverlayroot / overlay rw,upperdir=/media/rw/overlay 0 0';

test.each([
  [OVERLAY, ['critical']],
  [`${OVERLAY}\n/dev/sda1 /var/lib ext4 rw 0 0`, []],
])('an overlay in memory is a problem if it holds the state: %#', (mounts, severities) => {
  const facts = { statePath: '/var/lib/robonet', text: (path) => (path === '/proc/self/mounts' ? mounts : null) };
  expect(overlayProblems(facts).map(({ severity }) => severity)).toEqual(severities);
});
