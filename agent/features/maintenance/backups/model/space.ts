/** Whether the disk of a backup is filling up. Pure. */
import * as z from 'zod';
import { DAY, type Millis } from '#core/time/time.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';

export const space = z.object({
  freeBytes: z.number().min(0),
  totalBytes: z.number().min(0),
  samples: z
    .array(z.object({ at: z.number(), freeBytes: z.number() }))
    .readonly()
    .optional()
    .describe('of the last days, oldest first'),
});
export type Space = z.infer<typeof space>;

/** The shortest time between two samples. It is less than a day, because a daily run may be a little early. */
const SAMPLE_MS_MIN = 0.9 * DAY;
const SAMPLES_MIN = 4;

/**
 * Returns the measured space with the earlier samples, and adds a sample if one is due. Another disk begins a new
 * series, and samples dated in the future are dropped.
 */
export function withSample(measured: Space, earlier: Space | undefined, at: Millis): Space {
  const isSameDisk = earlier?.totalBytes === measured.totalBytes;
  const samples = (isSameDisk ? (earlier.samples ?? []) : []).filter((sample) => sample.at <= at);
  const isDue = at - (samples.at(-1)?.at ?? -Infinity) >= SAMPLE_MS_MIN;
  if (isDue) samples.push({ at, freeBytes: measured.freeBytes });
  return { ...measured, samples: samples.slice(-LIMITS.spaceSamplesMax) };
}

/**
 * Estimates the time until the disk is full, or returns Infinity. Uses the lower of the median and the mean growth,
 * because one large import is no trend, and a prune frees the space of several days at once.
 */
export function msUntilFull({ freeBytes, samples = [] }: Space): Millis {
  type Sample = (typeof samples)[number];
  const growth = (from: Sample, to: Sample): number => (from.freeBytes - to.freeBytes) / (to.at - from.at);
  const [first] = samples;
  const last = samples.at(-1);
  if (first === undefined || last === undefined || samples.length < SAMPLES_MIN) return Infinity;
  const rates = samples.slice(1).map((sample, index) => growth(samples[index] ?? first, sample));
  const median = rates.sort((a, b) => a - b)[(rates.length - 1) >> 1] ?? 0;
  const bytesPerMs = Math.min(median, growth(first, last));
  return bytesPerMs > 0 ? freeBytes / bytesPerMs : Infinity;
}

export const isNearlyFull = ({ freeBytes, totalBytes }: Space): boolean => freeBytes < totalBytes * LIMITS.freeShareMin;
