import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { NODE_GONE } from '../model/keys.ts';
import { safetyAnswer } from './safety-answer.ts';

const NOW = 100 * DAY;
const STORE = {
  objects: 1,
  bytes: 1,
  complete: true,
  copiesWanted: 2,
  copiesNow: 2,
  degraded: 0,
  unavailable: 0,
  nodes: [],
  settled: true,
};

async function answerWith(ended) {
  const schedule = { everyMs: DAY, ended };
  const backups = [{ host: 'shed', path: '/mnt/usb', schedule, lastGood: { at: NOW, apps: [] }, lastFailure: null }];
  const call = async (method) => (method === 'backups.list' ? backups : []);
  return (await safetyAnswer(STORE, { api: { call }, now: NOW })).text;
}

test('files have no backup once its disk has left with its node', async () => {
  expect(await answerWith(null)).toMatch(/^No data lacks/);
  expect(await answerWith(NODE_GONE)).toMatch(/^Some data is at risk\. No backup: your stored files\./);
});
