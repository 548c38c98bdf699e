/** A room for the real arecord and aplay: ALSA's file plugin connects them to two pipes, which are served in real time. */
import { execFileSync } from 'node:child_process';
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { FRAME_MS, FRAME_SAMPLES } from '#agent/features/interfaces/voice/audio/endpointer.ts';
import { clip, concatenate, fromBytes, toBytes } from '#agent/features/interfaces/voice/audio/pcm.ts';
import { createRng } from '#core/random/random.ts';

/** The share of the speaker's sound that reaches the microphone. */
const ECHO_GAIN = 0.15;
const NOISE_LEVEL = 300;
/** An interruption begins this far into the playback. */
const INTERRUPTION_FRAME = 700 / FRAME_MS;
/** The longest that the playback is heard under an interruption. A busy machine reports its end later, and no short word is recognised then. */
const OVERLAP_FRAMES = 200 / FRAME_MS;

/** For /etc/asound.conf, where the pipes are in `folder`. */
export function alsaConfiguration(folder: string): string {
  return `pcm.!default { type asym
  playback.pcm { type file slave.pcm { type null } file "${folder}/speaker" format raw }
  capture.pcm { type file slave.pcm { type null } file "/dev/null" infile "${folder}/microphone" format raw } }\n`;
}

export class Room {
  readonly #microphone: number;
  readonly #speaker: number;
  readonly #timer: NodeJS.Timeout;
  #random = createRng('room');
  #played: Int16Array[] = [];
  #echo: Int16Array = new Int16Array();
  #voice: Int16Array = new Int16Array();
  #onSaid = (): void => undefined;
  /** Of the current playback. */
  #framesEchoed = 0;
  /** Set until the playback that it interrupts is cut. */
  #beginInterruption: (() => void) | undefined;

  constructor(folder: string) {
    const open = (name: string): number => {
      execFileSync('mkfifo', ['-m', '666', join(folder, name)]);
      return openSync(join(folder, name), constants.O_RDWR | constants.O_NONBLOCK);
    };
    this.#microphone = open('microphone');
    this.#speaker = open('speaker');
    let due = performance.now();
    this.#timer = setInterval(() => {
      for (; due <= performance.now(); due += FRAME_MS) this.#tick();
    }, FRAME_MS / 2);
  }

  /** Resolves when the last sample has been spoken. */
  say(samples: Int16Array): Promise<void> {
    this.#voice = samples;
    return new Promise((resolve) => {
      this.#onSaid = resolve;
    });
  }

  /** Speaks over the next playback, with the same sound on every run. Resolves with the time at which the speech began. */
  async interrupt(samples: Int16Array): Promise<number> {
    return new Promise((resolve) => {
      this.#beginInterruption = () => {
        const startedAt = performance.now();
        void this.say(samples).then(() => resolve(startedAt));
      };
    });
  }

  /** A sound card drops its buffer when aplay is killed; a pipe does not. */
  cutPlayback(): void {
    drain(this.#speaker);
    this.#echo = new Int16Array();
    if (this.#framesEchoed > INTERRUPTION_FRAME) this.#beginInterruption = undefined;
  }

  /** What the speaker played since the last call. */
  takePlayed(): Int16Array {
    return concatenate(this.#played.splice(0));
  }

  /** Empties the microphone's pipe, and returns what nobody had read. */
  takeUnread(): Int16Array {
    return drain(this.#microphone);
  }

  close(): void {
    clearInterval(this.#timer);
    closeSync(this.#microphone);
    closeSync(this.#speaker);
  }

  #tick(): void {
    const played = drain(this.#speaker);
    if (played.length > 0) {
      this.#played.push(played);
      this.#echo = concatenate([this.#echo, played]);
    }
    this.#advanceInterruption();
    const frame = new Int16Array(FRAME_SAMPLES).map((_, at) =>
      clip((this.#voice[at] ?? 0) + (this.#echo[at] ?? 0) * ECHO_GAIN + (this.#random.next() - 0.5) * NOISE_LEVEL),
    );
    this.#voice = this.#voice.subarray(FRAME_SAMPLES);
    this.#echo = this.#echo.subarray(FRAME_SAMPLES);
    unlessFull(() => writeSync(this.#microphone, toBytes(frame)));
    if (this.#voice.length === 0) this.#onSaid();
  }

  #advanceInterruption(): void {
    const frame = this.#framesEchoed;
    this.#framesEchoed = this.#echo.length > 0 ? frame + 1 : 0;
    if (this.#beginInterruption === undefined || this.#echo.length === 0) return;
    if (frame === 0) this.#random = createRng('room');
    if (frame === INTERRUPTION_FRAME) this.#beginInterruption();
    if (frame === INTERRUPTION_FRAME + OVERLAP_FRAMES) this.cutPlayback();
  }
}

function drain(pipe: number): Int16Array {
  const buffer = Buffer.allocUnsafe(65_536);
  return fromBytes(
    buffer.subarray(
      0,
      unlessFull(() => readSync(pipe, buffer)),
    ),
  );
}

function unlessFull(transfer: () => number): number {
  try {
    return transfer();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0;
    throw error;
  }
}
