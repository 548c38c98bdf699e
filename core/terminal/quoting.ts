/** POSIX shell quoting, for scripts, for SSH and for the commands that messages suggest. */
import { assert } from '#core/errors/assert.ts';

/** Matches the words that no shell treats specially. */
const PLAIN = /^[A-Za-z0-9_@%+:,./-]+$/;

/** Puts text in single quotes. Use it where the result is stored or compared, so that it cannot depend on `PLAIN`. */
export function singleQuoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Quotes an argument as one shell word, unless it is plain. It may contain any character except NUL. */
export function quoteWord(word: string): string {
  assert(!word.includes('\0'), 'an argument contains no NUL');
  return PLAIN.test(word) ? word : singleQuoted(word);
}

/** An argv array as one command line that the shell splits into exactly these arguments. */
export function quoteArgv(argv: readonly string[]): string {
  assert(argv.length > 0, 'a command has a program');
  return argv.map(quoteWord).join(' ');
}
