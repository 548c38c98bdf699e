/** Splits audio into utterances by its level above the background noise, and shortens the pauses inside them. */
import { VOICE_LIMITS } from '../common/limits.ts';
import { concatenate, SAMPLES_PER_MS } from './pcm.ts';

export const FRAME_MS = 20;
export const FRAME_SAMPLES = FRAME_MS * SAMPLES_PER_MS;

/** The factor by which speech must be louder than the background (7 dB). */
const SPEECH_RATIO = 2.2;
/** The lowest RMS level that counts as speech, about -68 dBFS. */
const SPEECH_LEVEL_MIN = 13;
/** The number of recent frames whose tenth percentile of level is taken as the background noise. */
const NOISE_WINDOW_FRAMES = 200;
/** The number of consecutive loud frames that start speech. Shorter sounds are clicks. */
const ONSET_FRAMES = 3;
/** The fewest speech frames in an utterance, counted from the onset. The vowel of a quick "stop" is hardly longer. */
const SPEECH_FRAMES_MIN = 3;
/** The number of frames kept on each side of a sound, for weak consonants. */
const MARGIN_FRAMES = 8;
const UTTERANCE_FRAMES_MAX = VOICE_LIMITS.speechMsMax / FRAME_MS;

export type Utterance = { readonly kind: 'speech'; readonly samples: Int16Array } | { readonly kind: 'too-long' };

/** Returns a frame's level: the root mean square of its samples, without any DC offset. */
export function levelOf(frame: Int16Array): number {
  const mean = frame.reduce((sum, value) => sum + value, 0) / frame.length;
  return Math.sqrt(frame.reduce((sum, value) => sum + (value - mean) ** 2, 0) / frame.length);
}

export class Endpointer {
  readonly #levels: number[];
  #kept: Int16Array[] = [];
  #recent: Int16Array[] = [];
  #loudRun = 0;
  #speechFrames = 0;
  #quietFrames = 0;

  /** `background` holds frame levels that are known in advance, as the first estimate of the noise. */
  constructor(background: readonly number[] = []) {
    this.#levels = [...background];
  }

  get isInUtterance(): boolean {
    return this.#speechFrames > 0;
  }

  /** Returns the utterance that ends with this frame. While the speaker plays, only frames above `echoLevel` count as speech. */
  push(frame: Int16Array, pauseMs: number, echoLevel?: number): Utterance | undefined {
    const level = levelOf(frame);
    if (echoLevel === undefined && this.#levels.push(level) > NOISE_WINDOW_FRAMES) this.#levels.shift();
    const isLoud = level > Math.max(SPEECH_LEVEL_MIN, backgroundOf(this.#levels) * SPEECH_RATIO, echoLevel ?? 0);
    this.#loudRun = isLoud ? this.#loudRun + 1 : 0;
    if (this.#recent.push(frame) > MARGIN_FRAMES + ONSET_FRAMES) this.#recent.shift();
    const isInMargin = this.isInUtterance && this.#quietFrames < MARGIN_FRAMES;
    const isSpeech = this.#loudRun >= ONSET_FRAMES || (isLoud && isInMargin);
    if (isSpeech || isInMargin) {
      if (this.#kept.length <= UTTERANCE_FRAMES_MAX) this.#kept.push(...this.#recent);
      this.#recent = [];
    }
    if (isSpeech) this.#speechFrames += 1;
    this.#quietFrames = isSpeech ? 0 : this.#quietFrames + 1;
    return this.isInUtterance && this.#quietFrames * FRAME_MS >= pauseMs ? this.finish() : undefined;
  }

  /** Ends the current utterance now. */
  finish(): Utterance | undefined {
    const kept = this.#kept;
    const speechFrames = this.#speechFrames;
    this.#kept = [];
    this.#speechFrames = 0;
    if (speechFrames < SPEECH_FRAMES_MIN) return undefined;
    return kept.length > UTTERANCE_FRAMES_MAX ? { kind: 'too-long' } : { kind: 'speech', samples: concatenate(kept) };
  }
}

/** Splits a recording into utterances. The recording may begin and end in the middle of speech. */
export function utterancesOf(samples: Int16Array, pauseMs: number): Utterance[] {
  const frames = Array.from({ length: Math.floor(samples.length / FRAME_SAMPLES) }, (_, index) =>
    samples.subarray(index * FRAME_SAMPLES, (index + 1) * FRAME_SAMPLES),
  );
  const endpointer = new Endpointer(new Array<number>(NOISE_WINDOW_FRAMES).fill(backgroundOf(frames.map(levelOf))));
  return [...frames.map((frame) => endpointer.push(frame, pauseMs)), endpointer.finish()].filter(
    (utterance) => utterance !== undefined,
  );
}

function backgroundOf(levels: readonly number[]): number {
  return Float64Array.from(levels).sort()[Math.floor(levels.length / 10)] ?? 0;
}
