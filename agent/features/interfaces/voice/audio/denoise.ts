/** Removes steady background noise with a Wiener filter (decision-directed estimate, Ephraim and Malah 1984). */
const SIZE = 512;
const HOP = SIZE / 4;
/** The share of the frames, the quietest first, whose mean spectrum is taken as the noise. */
const QUIET_SHARE = 0.15;
const SMOOTHING = 0.96;
const GAIN_MIN = 0.2;

const WINDOW = Float64Array.from({ length: SIZE }, (_, index) => Math.sin((Math.PI * index) / SIZE));
const COSINES = Float64Array.from({ length: SIZE }, (_, index) => Math.cos((2 * Math.PI * index) / SIZE));

export function denoise(samples: Int16Array): Float64Array {
  const frames = Array.from({ length: Math.max(0, Math.floor((samples.length - SIZE) / HOP) + 1) }, (_, index) => {
    const real = WINDOW.map((weight, at) => weight * (samples[index * HOP + at] ?? 0));
    const imaginary = new Float64Array(SIZE);
    fft(real, imaginary);
    const power = real.map((value, bin) => value ** 2 + (imaginary[bin] ?? 0) ** 2);
    return { real, imaginary, power, energy: power.reduce((sum, value) => sum + value) };
  });
  const quiet = frames.toSorted((a, b) => a.energy - b.energy).slice(0, Math.ceil(frames.length * QUIET_SHARE));
  const noise = new Float64Array(SIZE).map(
    (_, bin) => 1 + quiet.reduce((sum, { power }) => sum + (power[bin] ?? 0), 0) / quiet.length,
  );
  const previous = new Float64Array(SIZE);
  const output = new Float64Array(samples.length);
  for (const [index, { real, imaginary, power }] of frames.entries()) {
    for (let bin = 0; bin < SIZE; bin++) {
      const measured = (power[bin] ?? 0) / (noise[bin] ?? 1);
      const expected = SMOOTHING * (previous[bin] ?? 0) + (1 - SMOOTHING) * Math.max(0, measured - 1);
      const gain = Math.max(GAIN_MIN, expected / (1 + expected));
      previous[bin] = gain ** 2 * measured;
      real[bin] = (real[bin] ?? 0) * gain;
      imaginary[bin] = (imaginary[bin] ?? 0) * gain;
    }
    // Swapping the parts inverts the transform.
    fft(imaginary, real);
    for (let at = 0; at < SIZE; at++)
      output[index * HOP + at] = (output[index * HOP + at] ?? 0) + ((real[at] ?? 0) * (WINDOW[at] ?? 0)) / (2 * SIZE);
  }
  return output;
}

function fft(real: Float64Array, imaginary: Float64Array): void {
  for (let index = 1, reversed = 0; index < SIZE; index++) {
    let bit = SIZE >> 1;
    for (; reversed & bit; bit >>= 1) reversed ^= bit;
    reversed ^= bit;
    if (index < reversed)
      for (const part of [real, imaginary]) {
        const value = part[index] ?? 0;
        part[index] = part[reversed] ?? 0;
        part[reversed] = value;
      }
  }
  for (let half = 1; half < SIZE; half *= 2)
    for (let offset = 0; offset < half; offset++) {
      const angle = (offset * SIZE) / (2 * half);
      const cosine = COSINES[angle] ?? 0;
      const sine = COSINES[angle + SIZE / 4] ?? 0;
      for (let a = offset, b = a + half; a < SIZE; a += 2 * half, b += 2 * half) {
        const x = (real[b] ?? 0) * cosine - (imaginary[b] ?? 0) * sine;
        const y = (real[b] ?? 0) * sine + (imaginary[b] ?? 0) * cosine;
        real[b] = (real[a] ?? 0) - x;
        imaginary[b] = (imaginary[a] ?? 0) - y;
        real[a] = (real[a] ?? 0) + x;
        imaginary[a] = (imaginary[a] ?? 0) + y;
      }
    }
}
