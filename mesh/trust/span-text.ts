/**
 * Formats a span of time with its two largest units, such as `6 d 23 h`, for sentences in which rounding to one unit
 * would mislead.
 */
import { DAY, HOUR, MINUTE, SECOND, type Millis } from '#core/time/time.ts';

const UNITS: readonly (readonly [string, Millis])[] = [
  ['d', DAY],
  ['h', HOUR],
  ['min', MINUTE],
  ['s', SECOND],
];

/** Formats a span of time with at most two units, such as `16 h 40 min`, `1 min` or `0 s`. */
export function spanText(ms: Millis): string {
  const parts: string[] = [];
  let rest = ms;
  for (const [unit, size] of UNITS) {
    const whole = Math.floor(rest / size);
    rest -= whole * size;
    if (whole > 0) parts.push(`${whole} ${unit}`);
  }
  return parts.length === 0 ? '0 s' : parts.slice(0, 2).join(' ');
}
