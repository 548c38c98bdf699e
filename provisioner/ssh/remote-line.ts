/**
 * Builds the command string that SSH carries. The target's login shell may be bash, fish, tcsh or rbash, so the string has a fixed start, followed by the
 * command with all special characters as octal escapes, which the target's `sh` decodes. A marker is printed before the command starts, to separate its output
 * from that of the login scripts.
 */
import { assert } from '#core/errors/assert.ts';
import { quoteArgv } from '#core/terminal/quoting.ts';

/**
 * The line that the host prints just before the command starts, to separate login messages from the command's output.
 */
export const beginMark = 'robonet-command-begins-here';
/** How much of the login's output is kept, for the error if the command does not start. */
const noiseBytesMax = 400;

// No "!" (csh's history), no backslash before a quote (fish), no line break (csh): each would be changed even between single quotes.
const start = `echo ${beginMark}; eval "exec $(printf %b "$1")"`;
const harmless = /^[A-Za-z0-9_@%+:,./= -]$/;

/** An argv array as one line that every login shell hands to `sh` unchanged. */
export function remoteLine(argv: readonly string[]): string {
  const escaped = Array.from(quoteArgv(argv), (character) =>
    harmless.test(character)
      ? character
      : Array.from(Buffer.from(character, 'utf8'), (byte) => `\\0${byte.toString(8).padStart(3, '0')}`).join(''),
  ).join('');
  const line = `sh -c '${start}' sh '${escaped}'`;
  assert(!/[!\n\r]/.test(line) && line.split("'").length === 5, 'the line holds only what every shell keeps');
  return line;
}

/**
 * Separates a stream at `beginMark` into the login's messages and the command's output, which is passed on. Call `add`
 * with each chunk.
 */
export class AfterMark {
  readonly #into: (chunk: Buffer) => void;
  #begun = false;
  #held = Buffer.alloc(0);
  #noise = Buffer.alloc(0);

  constructor(into: (chunk: Buffer) => void) {
    this.#into = into;
  }

  /** Whether the command was started. */
  get begun(): boolean {
    return this.#begun;
  }

  /** What the login printed, as far as it was kept. */
  get noise(): string {
    return Buffer.concat([this.#noise, this.#held]).toString('utf8').trim();
  }

  add(chunk: Buffer): void {
    if (this.#begun) return this.#into(chunk);
    const mark = Buffer.from(`${beginMark}\n`);
    const text = Buffer.concat([this.#held, chunk]);
    const at = text.indexOf(mark);
    if (at < 0) {
      // Hold back only what may be the start of the marker, so that memory stays bounded.
      const kept = Math.max(0, text.length - mark.length + 1);
      this.#noise = Buffer.concat([this.#noise, text.subarray(0, kept)]).subarray(0, noiseBytesMax);
      this.#held = text.subarray(kept);
      return;
    }
    this.#begun = true;
    this.#noise = Buffer.concat([this.#noise, text.subarray(0, at)]).subarray(0, noiseBytesMax);
    this.#held = Buffer.alloc(0);
    if (text.length > at + mark.length) this.#into(text.subarray(at + mark.length));
  }
}
