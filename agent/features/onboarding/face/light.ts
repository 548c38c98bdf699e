/**
 * The one light that a board has, for people without a screen: how often it flashes says how the board is. Found among the
 * kernel's lights by name; its usual task (the card's activity) is given back when there is nothing to say.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Millis } from '#core/time/time.ts';
import { LIGHTS } from '#provisioner/plan/unit.ts';

/** What the light can say. */
export type Mood = 'fine' | 'looking' | 'waiting' | 'trouble' | 'here';

/** Milliseconds on, off, on, …; repeated. Nothing for "as the board likes". */
const PATTERNS: Readonly<Record<Mood, readonly Millis[]>> = {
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
  #mood: Mood = 'fine';
  #timer: ReturnType<typeof setTimeout> | undefined;

  private constructor(folder: string, name: string) {
    this.name = name;
    this.#folder = join(folder, name);
    // Left behind by an agent that was killed, `none` is nobody's wish: the card's activity is what boards come with.
    const usual = /\[([^\]]+)\]/.exec(this.#read('trigger'))?.[1] ?? 'none';
    this.#usual = usual === 'none' && this.#read('trigger').includes('mmc0') ? 'mmc0' : usual;
    this.#brightest = this.#read('max_brightness').trim() || '1';
  }

  /** The board's light, or null where it has none that may be switched. */
  static find(folder = '/sys/class/leds'): Light | null {
    const name = LIGHTS.find((candidate) => existsSync(join(folder, candidate, 'trigger')));
    return name === undefined ? null : new Light(folder, name);
  }

  /** Say this from now on; false where the light cannot be switched. */
  show(mood: Mood): boolean {
    if (mood === this.#mood) return true;
    clearTimeout(this.#timer);
    this.#mood = mood;
    const pattern = PATTERNS[mood];
    if (pattern.length === 0) return this.#write('trigger', this.#usual);
    return this.#write('trigger', 'none') && this.#flash(pattern, 0);
  }

  #flash(pattern: readonly Millis[], index: number): boolean {
    this.#timer = setTimeout(() => this.#flash(pattern, (index + 1) % pattern.length), pattern[index]).unref();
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
