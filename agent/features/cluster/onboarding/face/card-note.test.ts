import { expect, test, vi } from 'vitest';
import { DAY, MINUTE } from '#core/time/time.ts';
import { CardNote } from './card-note.ts';
import { noteText } from './screen.ts';

const facts = { name: 'shed', fingerprint: '', mesh: null, reason: 'the seed is wrong', addresses: [], conditions: [] };

function card() {
  vi.useFakeTimers();
  const written = [];
  const file = { read: () => written.at(-1) ?? null, write: async (text) => void written.push(text) };
  return { written, note: new CardNote(vi.fn(), file) };
}

test('the reason is written once, and removed when the card has joined', async () => {
  const { note, written } = card();
  for (const each of [facts, facts, { ...facts, mesh: 'home', addresses: ['10.0.0.2'] }]) {
    note.show(noteText(each));
    await vi.advanceTimersByTimeAsync(MINUTE);
  }
  expect(written).toEqual([expect.stringContaining('the seed is wrong\r\nnetwork  no network address'), null]);
});

test('a member without a network leaves a reason too', () => {
  expect(noteText({ ...facts, mesh: 'home' })).toContain('check the cable or the Wi-Fi settings');
});

test('a reason that changes for a month is written about once a day', async () => {
  const { note, written } = card();
  for (let at = 0; at < 30 * DAY; at += 60 * MINUTE) {
    note.show(`attempt ${at}`);
    await vi.advanceTimersByTimeAsync(60 * MINUTE);
  }
  expect(written.length).toBeGreaterThan(29);
  expect(written.length).toBeLessThan(45);
});
