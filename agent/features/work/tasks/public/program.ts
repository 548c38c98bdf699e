import { printable } from '#core/terminal/table.ts';

const CHARACTERS_MAX = 100;

/** Names a command in a text that a viewer can read, such as an event. Its arguments may have a password. */
export function programOf([program = '']: readonly string[]): string {
  // A shell's command line arrives as one word, which may begin with variables.
  const [word = ''] = program.trim().split(/\s/);
  return printable(word.replace(/=.*/, '=…')).slice(0, CHARACTERS_MAX);
}
