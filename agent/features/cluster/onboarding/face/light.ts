/**
 * Drives the board's LED, whose blink pattern shows the state to users without a screen. The LED is found by name, and its usual trigger (card activity) is
 * restored when all is well.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import type { Millis } from '#core/time/time.ts';
import { LIGHTS } from '#provisioner/plan/unit.ts';

export type LightState = 'fine' | 'looking' | 'waiting' | 'trouble' | 'here';

/** Alternating on and off times in milliseconds, repeated. Empty restores the usual trigger. */
const PATTERNS: Readonly<Record<LightState, readonly Millis[]>> = {
  fine: [],
  looking: [1_000, 1_000],
  waiting: [200, 300, 200, 1_300],
  trouble: [200, 300, 200, 300, 200, 300, 200, 1_300],
  here: [60, 60],
};

export class Light {
  readonly name: string;
  readonly #folder: string;
  readonly #usual: string;
  readonly #brightest: string;
  #state: LightState = 'fine';
  #timer: Timer | undefined;

  private constructor(folder: string, name: string) {
    this.name = name;
    this.#folder = join(folder, name);
    // A killed agent leaves the trigger at `none`. Boards ship with card activity as the trigger.
    const usual = /\[([^\]]+)\]/.exec(this.#read('trigger'))?.[1] ?? 'none';
    this.#usual = usual === 'none' && this.#read('trigger').includes('mmc0') ? 'mmc0' : usual;
    this.#brightest = this.#read('max_brightness').trim() || '1';
  }

  /** The board's LED, or null if it has no controllable one. */
  static find(folder = '/sys/class/leds'): Light | null {
    const name = LIGHTS.find((candidate) => existsSync(join(folder, candidate, 'trigger')));
    return name === undefined ? null : new Light(folder, name);
  }

  /** Sets the pattern. Returns false if the LED cannot be controlled. */
  show(mood: LightState): boolean {
    if (mood === this.#state) return true;
    clearTimeout(this.#timer);
    this.#state = mood;
    const pattern = PATTERNS[mood];
    if (pattern.length === 0) return this.#write('trigger', this.#usual);
    return this.#write('trigger', 'none') && this.#flash(pattern, 0);
  }

  #flash(pattern: readonly Millis[], index: number): boolean {
    this.#timer = systemClock
      .after(pattern[index] ?? 0, () => this.#flash(pattern, (index + 1) % pattern.length))
      .unref();
    return this.#write('brightness', index % 2 === 0 ? this.#brightest : '0');
  }

  #read(file: string): string {
    const path = join(this.#folder, file);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  // A light that cannot be switched (a container, missing rights) must not end the agent.
  #write(file: string, text: string): boolean {
    try {
      writeFileSync(join(this.#folder, file), text);
      return true;
    } catch (error) {
      if (!(error instanceof Error) || !('code' in error)) throw error;
      clearTimeout(this.#timer);
      return false;
    }
  }
}
