/** Plays replies and tones one after another. Playback can be stopped at once, and resumed. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { play } from '../audio/alsa.ts';
import { EchoGuard } from '../audio/echo-guard.ts';
import { SAMPLES_PER_MS } from '../audio/pcm.ts';
import { tone, type ToneName } from '../audio/tones.ts';

const REWIND_MS = 1_000;

interface Sound {
  readonly audio: Promise<Int16Array>;
  readonly isSpeech: boolean;
}

export interface SpeakerEvents {
  onSpeech?(state: 'speaking' | 'silent'): void;
  onError(error: unknown): void;
}

export class Speaker {
  readonly echo = new EchoGuard();
  readonly #device: string;
  readonly #events: SpeakerEvents;
  #stop = new AbortController();
  #queue: Promise<void> = Promise.resolve();
  #queued = 0;
  #current: { readonly samples: Int16Array; readonly isSpeech: boolean; readonly startedAt: number } | undefined;
  #rest: Int16Array | undefined;

  constructor(device: string, events: SpeakerEvents) {
    this.#device = device;
    this.#events = events;
  }

  get isBusy(): boolean {
    return this.#queued > 0;
  }

  get isSpeaking(): boolean {
    return this.#current?.isSpeech === true;
  }

  speak(audio: Promise<Int16Array>): void {
    this.#enqueue({ audio, isSpeech: true });
  }

  beep(name: ToneName): void {
    this.#enqueue({ audio: Promise.resolve(tone(name)), isSpeech: false });
  }

  /** Stops the current sound and drops the queued sounds. `resume` can continue the stopped sound. */
  stop(): void {
    const current = this.#current;
    this.#current = undefined;
    this.#stop.abort();
    this.#stop = new AbortController();
    if (current === undefined) return;
    this.#rest = current.samples.subarray(
      Math.max(0, systemClock.mono() - current.startedAt - REWIND_MS) * SAMPLES_PER_MS,
    );
    this.echo.end('interrupted');
    if (current.isSpeech) this.#events.onSpeech?.('silent');
  }

  resume(): void {
    if (this.#rest !== undefined) this.speak(Promise.resolve(this.#rest));
    this.#rest = undefined;
  }

  untilSilent(): Promise<void> {
    return this.#queue;
  }

  #enqueue(sound: Sound): void {
    const { signal } = this.#stop;
    this.#queued += 1;
    this.#queue = Promise.all([sound.audio, this.#queue])
      .then(([samples]) => this.#play(samples, sound.isSpeech, signal))
      .catch((error: unknown) => this.#events.onError(error))
      .finally(() => {
        this.#queued -= 1;
      });
  }

  async #play(samples: Int16Array, isSpeech: boolean, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    this.#current = { samples, isSpeech, startedAt: systemClock.mono() };
    this.echo.start(samples, !isSpeech);
    if (isSpeech) this.#events.onSpeech?.('speaking');
    try {
      await play(this.#device, samples, signal);
    } finally {
      if (!signal.aborted) {
        this.#current = undefined;
        this.echo.end(isSpeech ? 'finished' : 'tone');
        if (isSpeech) this.#events.onSpeech?.('silent');
      }
    }
  }
}
