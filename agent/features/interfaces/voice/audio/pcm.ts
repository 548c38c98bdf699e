/** Audio inside the feature is 16 kHz, 16-bit mono. */
export const SAMPLE_RATE = 16_000;
export const SAMPLES_PER_MS = SAMPLE_RATE / 1_000;

const FILTER_ZERO_CROSSINGS = 12;
const FILTER_STEPS = 128;

export function toBytes(samples: Int16Array): Uint8Array {
  return new Uint8Array(samples.buffer, samples.byteOffset, samples.byteLength);
}

/** Converts bytes to 16-bit samples. It copies them, because the bytes may not be aligned. */
export function fromBytes(bytes: Uint8Array): Int16Array {
  return new Int16Array(new Uint8Array(bytes).buffer, 0, bytes.length >> 1);
}

export function concatenate(parts: readonly Int16Array[]): Int16Array {
  return fromBytes(Buffer.concat(parts.map(toBytes)));
}

export function durationMs(samples: Int16Array): number {
  return samples.length / SAMPLES_PER_MS;
}

export function clip(value: number): number {
  return Math.max(-32_768, Math.min(32_767, Math.round(value)));
}

/** Converts samples between -1 and 1 at any rate to 16 kHz, 16-bit samples, with a Hann-windowed sinc filter. */
export function resample(input: Float32Array, rate: number): Int16Array {
  if (rate === SAMPLE_RATE) return Int16Array.from(input, (value) => clip(value * 32_768));
  const step = rate / SAMPLE_RATE;
  const cutoff = Math.min(1, 1 / step);
  const reach = FILTER_ZERO_CROSSINGS / cutoff;
  const filter = Float32Array.from({ length: FILTER_ZERO_CROSSINGS * FILTER_STEPS + 1 }, (_, index) => {
    const x = (Math.PI * index) / FILTER_STEPS;
    return index === 0 ? 1 : (Math.sin(x) / x) * (0.5 + 0.5 * Math.cos(x / FILTER_ZERO_CROSSINGS));
  });
  return new Int16Array(Math.floor(input.length / step)).map((_, index) => {
    const centre = index * step;
    const last = Math.min(input.length - 1, centre + reach);
    let sum = 0;
    for (let at = Math.max(0, Math.ceil(centre - reach)); at <= last; at++)
      sum += (input[at] ?? 0) * (filter[Math.round(Math.abs(at - centre) * cutoff * FILTER_STEPS)] ?? 0);
    return clip(sum * cutoff * 32_768);
  });
}
