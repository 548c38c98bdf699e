/** What a board shows locally: the text above the login prompt on each screen and serial line, its LED, and the note on its card. */
import { join } from 'node:path';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import type { Log } from '#core/log/log.ts';
import { SECOND, type Millis } from '#core/time/time.ts';
import type { CardNote } from './card-note.ts';
import type { Light, LightState } from './light.ts';
import { noteText, type ScreenFacts, screenText } from './screen.ts';

export interface StatusDisplayOptions {
  readonly runDirectory: string;
  readonly facts: () => Omit<ScreenFacts, 'isSought'> & { readonly mood: LightState };
  /** Whether the machine is dedicated to roboNet, which then owns the screen and drives the LED without being asked. */
  readonly isAppliance: boolean;
  readonly light: Light | null;
  readonly note?: CardNote;
  readonly log: Log;
}

/** How long `robonet blink` lasts. */
export const SHOWN_MS: Millis = 30 * SECOND;

export class StatusDisplay {
  readonly #options: StatusDisplayOptions;
  #text = '';
  #soughtUntil = 0;
  #timer: Timer | undefined;

  constructor(options: StatusDisplayOptions) {
    this.#options = options;
  }

  /** Updates the screen and the LED if the state has changed. */
  refresh(): void {
    const { isAppliance, light, facts, runDirectory, log } = this.#options;
    const isSought = systemClock.mono() < this.#soughtUntil;
    const { mood, ...screen } = facts();
    light?.show(isSought ? 'here' : isAppliance ? mood : 'fine');
    if (!isAppliance) return;
    const text = screenText({ ...screen, isSought });
    if (text === this.#text) return;
    this.#text = text;
    this.#options.note?.show(noteText(screen));
    try {
      ensureDirectory(runDirectory, 0o750);
      replaceFile(join(runDirectory, 'issue'), utf8(text), 0o644);
    } catch (error) {
      if (!isFault(error)) throw error;
      log('warning', `the screen cannot be written: ${error.message}`);
    }
  }

  /** Identifies this machine visually. Returns a description of what to look for. */
  showYourself(): string {
    this.#soughtUntil = systemClock.mono() + SHOWN_MS;
    clearTimeout(this.#timer);
    this.#timer = systemClock
      .after(SHOWN_MS + 50, () => {
        this.refresh();
      })
      .unref();
    this.refresh();
    const { isAppliance, light } = this.#options;
    const canFlash = light?.show('here') === true;
    const signs = [
      ...(canFlash ? [`its LED ${light.name} is blinking`] : []),
      ...(isAppliance ? ['its screen shows a message'] : []),
    ];
    return signs.length === 0 ? 'it has no controllable LED and no roboNet screen' : signs.join(', and ');
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#options.note?.stop();
    this.#options.light?.show('fine');
  }
}
