import { expect, test } from 'vitest';
import { parseEntry } from './systemd-driver.ts';

test("journald's notice of dropped lines marks the gap", () => {
  const entry = { __CURSOR: 'c', __REALTIME_TIMESTAMP: '1000', MESSAGE: 'Suppressed 7 messages', N_DROPPED: '7' };
  expect(parseEntry(JSON.stringify(entry)).text).toMatch(/^\(7 lines were dropped/);
});
