/** Short tones that tell events apart without words. */
import { concatenate, SAMPLE_RATE, SAMPLES_PER_MS } from './pcm.ts';

const LEVEL = 7_000;

/** For each tone, the length of a note in milliseconds, followed by the frequency of each note in Hz. */
const TONES = {
  listening: [70, 880],
  working: [70, 440],
  error: [160, 330, 220],
  notice: [140, 660],
  warning: [140, 660, 660],
  critical: [110, 990, 740, 990, 740, 990],
} as const;

export type ToneName = keyof typeof TONES;

export function tone(name: ToneName): Int16Array {
  const [noteMs, ...frequencies] = TONES[name];
  const length = noteMs * SAMPLES_PER_MS;
  const note = (frequency: number): Int16Array =>
    new Int16Array(length).map(
      (_, at) =>
        LEVEL * Math.sqrt(Math.sin((Math.PI * at) / length)) * Math.sin((2 * Math.PI * frequency * at) / SAMPLE_RATE),
    );
  return concatenate(frequencies.flatMap((frequency) => [note(frequency), new Int16Array(30 * SAMPLES_PER_MS)]));
}
