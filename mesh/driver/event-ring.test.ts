import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { EventRing } from './event-ring.ts';

test.each([
  { limit: 0, times: [] },
  { limit: 2, times: [3, 2] },
  { limit: 5, times: [3, 2, 1] },
])('recent($limit) returns at most that many events, newest first', ({ limit, times }) => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-events-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const ring = new EventRing(folder);
  ring.add([1, 2, 3].map((at) => ({ at, code: 'STARTED' }) as unknown as EventRecord));
  expect(ring.recent(limit).map(({ at }) => at)).toEqual(times);
});
