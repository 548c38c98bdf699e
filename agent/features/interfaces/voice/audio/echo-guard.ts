/** Tells the user's voice from the speaker's own sound in the microphone, by level. */
import { FRAME_MS, FRAME_SAMPLES, levelOf } from './endpointer.ts';

/** The user must be this much louder than the loudest echo (2.3 dB). */
const ECHO_MARGIN = 1.3;
/** Buffers and reverberation outlast the playback. */
const TAIL_FRAMES = 300 / FRAME_MS;

export class EchoGuard {
  /** The microphone's peak level divided by the played one. Nothing can interrupt until one playback has measured it. */
  #coupling = Infinity;
  #playedPeak = 0;
  #heardPeak = 0;
  #framesLeft = 0;
  /** Frames of the sound that the microphone has not delivered yet. On a busy machine they arrive after the playback has ended. */
  #framesDue = 0;
  #measures = false;

  /** A tone invites speech, so it hides only its own length of the microphone's sound, however late the player ends. */
  start(samples: Int16Array, isTone = false): void {
    this.#framesDue = Math.ceil(samples.length / FRAME_SAMPLES);
    this.#measures = false;
    this.#playedPeak = 1;
    for (let at = 0; at + FRAME_SAMPLES <= samples.length; at += FRAME_SAMPLES)
      this.#playedPeak = Math.max(this.#playedPeak, levelOf(samples.subarray(at, at + FRAME_SAMPLES)));
    this.#heardPeak = 0;
    this.#framesLeft = isTone ? this.#framesDue + TAIL_FRAMES : Infinity;
  }

  /** After an interruption the user is speaking, so there is no tail and no measurement. */
  end(how: 'finished' | 'tone' | 'interrupted'): void {
    this.#framesLeft = {
      finished: this.#framesDue + TAIL_FRAMES,
      tone: Math.min(this.#framesLeft, this.#framesDue + TAIL_FRAMES / 3),
      interrupted: 0,
    }[how];
    this.#measures = how === 'finished';
  }

  /** An interruption that was no command may have been the echo or nearby talk, so the next one must be louder. */
  falseAlarm(): void {
    this.#coupling = Math.min(this.#coupling * ECHO_MARGIN, this.#heardPeak / this.#playedPeak);
  }

  /** The level that speech must exceed in this frame; undefined while the speaker is silent. */
  threshold(frame: Int16Array): number | undefined {
    if (this.#framesLeft === 0) return undefined;
    const threshold = ECHO_MARGIN * this.#coupling * this.#playedPeak;
    this.#heardPeak = Math.max(this.#heardPeak, levelOf(frame));
    this.#framesLeft -= 1;
    this.#framesDue = Math.max(0, this.#framesDue - 1);
    if (this.#framesLeft === 0 && this.#measures) this.#coupling = this.#heardPeak / this.#playedPeak;
    return threshold;
  }
}
