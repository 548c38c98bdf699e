/**
 * Writes the reason why a machine has not joined to a file on its SD card's first partition, which any computer can
 * read.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { DAY, SECOND } from '#core/time/time.ts';

const NOTE_PATH = '/boot/firmware/robonet-status.txt';
/**
 * The delay before the first write, so that a machine that joins sooner writes nothing. The delay doubles with each
 * write, because FAT has no journal.
 */
const FIRST_DELAY_MS = 20 * SECOND;

/** Reads and writes the note's file. A text of null means that there is no file. */
export interface NoteFile {
  read(): string | null;
  write(text: string | null): Promise<void>;
}

const ON_CARD: NoteFile = {
  read: () => (existsSync(NOTE_PATH) ? readFileSync(NOTE_PATH, 'utf8') : null),
  async write(text) {
    if (!existsSync(dirname(NOTE_PATH))) return;
    const { runAsRoot } = await import('#agent/platform/workloads/root-script.ts');
    const { WRITE_NOTE } = await import('../shell/scripts.ts');
    await runAsRoot({ script: WRITE_NOTE, words: text === null ? [NOTE_PATH] : [NOTE_PATH, text] });
  },
};

export class CardNote {
  readonly #log: Log;
  readonly #file: NoteFile;
  #wanted: string | null = null;
  #delayMs = FIRST_DELAY_MS;
  /** Set while `#wanted` waits to be written. */
  #timer: Timer | undefined;

  constructor(log: Log, file = ON_CARD) {
    this.#log = log;
    this.#file = file;
  }

  /** Schedules the note to be written with this text. Pass null to remove the note once nothing is wrong. */
  show(text: string | null): void {
    this.#wanted = text;
    this.#timer ??= systemClock.after(this.#delayMs, () => void this.#write()).unref();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  async #write(): Promise<void> {
    this.#timer = undefined;
    try {
      if (this.#file.read() === this.#wanted) return;
      this.#delayMs = nextBackoffMs(this.#delayMs, DAY);
      await this.#file.write(this.#wanted);
    } catch (error) {
      this.#log('warning', `${NOTE_PATH} cannot be written: ${messageOf(error)}`);
    }
  }
}
