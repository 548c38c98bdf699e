/** What a plugin has logged and done on this node. The log is kept in memory; denials and crashes survive a restart. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { refusalOf } from '#agent/platform/sandbox/group-places.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { printable } from '#core/terminal/table.ts';
import { type Behaviour, behaviour, type LogLine } from '../model/schemas.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';

const saved = z.object({ digest: z.string(), behaviour });

export const noBehaviour = (): Behaviour => ({ calls: 0, failures: 0, crashes: 0, used: [], denied: [] });

export class Activity {
  readonly lines: LogLine[] = [];
  behaviour = noBehaviour();
  readonly #path: string;
  readonly #onDenial: (attempt: string, isNew: boolean) => void;
  #digest = '';
  #sequence = 0;

  constructor(path: string, onDenial: (attempt: string, isNew: boolean) => void) {
    this.#path = path;
    this.#onDenial = onDenial;
    try {
      if (existsSync(path))
        ({ digest: this.#digest, behaviour: this.behaviour } = saved.parse(JSON.parse(readFileSync(path, 'utf8'))));
    } catch {
      this.log('the record of earlier behaviour is damaged, and starts anew');
    }
  }

  /** Starts a new record of behaviour if `digest` is another version than the one recorded so far. */
  observe(digest: string): void {
    if (digest !== this.#digest) {
      this.#digest = digest;
      this.behaviour = noBehaviour();
    }
  }

  log(text: string): void {
    for (const line of text.trimEnd().split(/\r?\n/, LIMITS.logLinesMax)) {
      this.#sequence += 1;
      this.lines.push({
        at: systemClock.wall(),
        sequence: this.#sequence,
        text: printable(line.slice(0, LIMITS.logCharactersMax).replaceAll('\t', '  ')),
      });
    }
    this.lines.splice(0, this.lines.length - LIMITS.logLinesMax);
  }

  used(permission: string): void {
    if (this.behaviour.used.includes(permission)) return;
    this.behaviour.used.push(permission);
    this.save();
  }

  denied(text: string): void {
    const attempt = printable(text.slice(0, LIMITS.valueCharactersMax));
    const { denied } = this.behaviour;
    const isNew = !denied.includes(attempt) && denied.length < LIMITS.denialsMax;
    this.log(`denied: ${attempt}`);
    if (isNew) {
      denied.push(attempt);
      this.save();
    }
    this.#onDenial(attempt, isNew);
  }

  /**
   * Saves the record of behaviour. A write that the disk refuses is ignored, because a full disk must not stop the
   * plugin.
   */
  save(): void {
    refusalOf(() => {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
      writeFileSync(this.#path, JSON.stringify({ digest: this.#digest, behaviour: this.behaviour }));
    });
  }
}
