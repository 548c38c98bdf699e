import { expect, it } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { TOPIC_LIMITS } from './limits.ts';
import { TopicLog } from './topic-log.ts';

it('delivers or counts every message for subscribers of any speed, in bounded memory', () => {
  const bytes = new Uint8Array(10_000);
  for (let seed = 0; seed < 10; seed += 1) {
    const rng = createRng(`topics/${seed}`);
    const log = new TopicLog();
    const readers = [1, rng.next(), 0].map((speed) => ({
      speed,
      cursor: log.subscribe(),
      next: 0,
      dropped: 0,
      misplaced: 0,
    }));
    const take = (reader) => {
      const entry = log.take(reader.cursor);
      if (entry === undefined) return false;
      if (entry.message.byteOffset !== reader.next + entry.dropped) reader.misplaced += 1;
      reader.next += entry.dropped + 1;
      reader.dropped += entry.dropped;
      return true;
    };
    let peak = 0;
    for (let index = 0; index < 3_000; index += 1) {
      log.publish(bytes.subarray(index, index + rng.next() * seed * 500));
      peak = Math.max(peak, log.stats.queuedBytes);
      for (const reader of readers) if (rng.next() < reader.speed) take(reader);
    }
    for (const reader of readers) while (take(reader));
    expect(readers).toMatchObject(readers.map(() => ({ next: 3_000, misplaced: 0 })));
    expect(readers[0].dropped).toBe(0);
    expect(readers[2].dropped).toBeGreaterThanOrEqual(3_000 - TOPIC_LIMITS.queuedMessagesMax);
    expect(log.stats.dropped).toBe(readers[1].dropped + readers[2].dropped);
    expect(peak).toBeLessThanOrEqual(TOPIC_LIMITS.queuedBytesMax);
  }
});

it('keeps nothing without subscribers', () => {
  const log = new TopicLog();
  log.publish(Uint8Array.of(1));
  expect(log.stats).toEqual({ subscribers: 0, published: 1, dropped: 0, queuedBytes: 0 });
});
