/**
 * The message that every system in the wire benchmark carries: an object whose JSON has about the wanted size, in 500
 * variants, so that no codec profits from a cached string. Larger sizes add records, as in real traffic; a single long
 * text would only measure memcpy. Every process generates the same objects.
 */
import { createRng } from '#core/random/random.ts';

/** One sensor reading. Larger payloads hold more of these. */
export interface Reading {
  readonly at: number;
  readonly sensor: string;
  readonly celsius: number;
  readonly ok: boolean;
}

export interface Payload {
  readonly id: number;
  readonly node: string;
  readonly celsius: number;
  readonly flags: readonly number[];
  readonly text: string;
  readonly readings: readonly Reading[];
}

export const PAYLOAD_VARIANTS = 500;
/** The longest filler text, which takes the space that is too small for another reading. */
const TEXT_BYTES_MAX = 64;
const LETTERS = 'abcdefghijklmnopqrstuvwxyz0123456789';

/**
 * Returns 500 objects of about `bytes` bytes of JSON each. Call it before measuring, because at 16 KiB it takes a
 * quarter of a second.
 */
export function payloads(bytes: number): readonly Payload[] {
  const rng = createRng(`payload/${String(bytes)}`);
  return Array.from({ length: PAYLOAD_VARIANTS }, (_, index) => {
    const bare = {
      id: 100_000 + index,
      node: `n${String(index % 97).padStart(2, '0')}`,
      celsius: Math.round(rng.next() * 800) / 10,
      flags: [index % 2],
    };
    let room = Math.max(0, bytes - JSON.stringify({ ...bare, text: '', readings: [] }).length);
    const readings: Reading[] = [];
    while (room > TEXT_BYTES_MAX) {
      const reading = {
        at: 1_700_000_000_000 + Math.floor(rng.next() * 1e9),
        sensor: `s${String(Math.floor(rng.next() * 500))}`,
        celsius: Math.round(rng.next() * 800) / 10,
        ok: rng.next() < 0.9,
      };
      readings.push(reading);
      room -= JSON.stringify(reading).length + 1;
    }
    // One flat string: a rope of appended letters would charge its flattening to whichever codec touches it first.
    const text = Buffer.alloc(Math.max(0, room));
    for (let at = 0; at < text.length; at += 1) text[at] = LETTERS.charCodeAt(Math.floor(rng.next() * LETTERS.length));
    return { ...bare, text: text.toString('latin1'), readings };
  });
}
