/** Distinguishes the user's voice from the loudspeaker's echo in the microphone, by level. */
import { FRAME_MS, FRAME_SAMPLES, levelOf } from './endpointer.ts';

/** The factor by which the user must be louder than the loudest echo (2.3 dB). */
const ECHO_MARGIN = 1.3;
/** The number of frames for which echo is still expected after playback, because of buffers and reverberation. */
const TAIL_FRAMES = 300 / FRAME_MS;

export class EchoGuard {
  /**
   * The microphone's peak level divided by the peak level that was played. It is infinite, so that nothing can
   * interrupt, until one playback has measured it.
   */
  #coupling = Infinity;
  #playedPeak = 0;
  #heardPeak = 0;
  #framesLeft = 0;
  /**
   * The number of played frames that the microphone has not delivered yet. On a busy machine they arrive after the
   * playback has ended.
   */
  #framesDue = 0;
  #measures = false;

  /**
   * Begins guarding against the echo of `samples`. A tone invites speech, so it masks the microphone only for its own
   * length, however late the player ends.
   */
  start(samples: Int16Array, isTone = false): void {
    this.#framesDue = Math.ceil(samples.length / FRAME_SAMPLES);
    this.#measures = false;
    this.#playedPeak = 1;
    for (let at = 0; at + FRAME_SAMPLES <= samples.length; at += FRAME_SAMPLES)
      this.#playedPeak = Math.max(this.#playedPeak, levelOf(samples.subarray(at, at + FRAME_SAMPLES)));
    this.#heardPeak = 0;
    this.#framesLeft = isTone ? this.#framesDue + TAIL_FRAMES : Infinity;
  }

  /**
   * Records how the playback ended. After an interruption the user is speaking, so no echo tail is masked and the echo
   * is not measured.
   */
  end(how: 'finished' | 'tone' | 'interrupted'): void {
    this.#framesLeft = {
      finished: this.#framesDue + TAIL_FRAMES,
      tone: Math.min(this.#framesLeft, this.#framesDue + TAIL_FRAMES / 3),
      interrupted: 0,
    }[how];
    this.#measures = how === 'finished';
  }

  /**
   * Raises the threshold after an interruption that was not a command. That may have been the echo or nearby talk, so
   * the next interruption must be louder.
   */
  falseAlarm(): void {
    this.#coupling = Math.min(this.#coupling * ECHO_MARGIN, this.#heardPeak / this.#playedPeak);
  }

  /**
   * Consumes one microphone frame, and returns the level that speech must exceed in it. Returns undefined while the
   * loudspeaker is silent.
   */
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
