/** Puts an item into a command's arguments. No shell ever reads it. Pure. */
import { posix } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';

const PLACEHOLDER = /\{(\.|\/|\/\/|\/\.)?\}/g;
/** `${1}` belongs to a shell, and `[0-9]{3}` to a regular expression. */
const UNSUPPORTED = /(?<!\$)(?:\{[#%]\}|\{-?\d*=.*=\}|(?<![\])]|\\\w|^\.|[^\w}]\.)\{-?\d+(?:\.|\/|\/\/|\/\.)?\})/;
const SHELL = /(?:^|\/)(?:sh|ash|bash|dash|ksh|zsh|fish)$/;

const hasPlaceholder = (word: string): boolean => word.search(PLACEHOLDER) !== -1;
const withoutExtension = (path: string): string => path.replace(/\.[^/.]*$/, '');
const withPlaceholder = (command: readonly string[]): readonly string[] => (command.some(hasPlaceholder) ? command : [...command, '{}']);

/** Replaces `{}`, `{.}`, `{/}`, `{//}` and `{/.}` as GNU parallel does. */
export function expand(word: string, item: string): string {
  const name = item.slice(item.lastIndexOf('/') + 1);
  const parts: Readonly<Record<string, string>> = {
    '.': withoutExtension(item),
    '/': name,
    '//': posix.dirname(item).replace(/(?<=.)\/+$/, ''),
    '/.': withoutExtension(name),
  };
  return word.replaceAll(PLACEHOLDER, (_, part?: string) => parts[part ?? ''] ?? item);
}

/** Without a replacement string, the item is the last argument. */
export function commandFor(template: readonly string[], item: string): readonly string[] {
  return withPlaceholder(template).map((word) => expand(word, item));
}

/** Refuses what GNU parallel would replace and this does not. */
export function checkReplacements(words: readonly string[]): void {
  const [found] = words.flatMap((word) => UNSUPPORTED.exec(word) ?? []);
  if (found !== undefined)
    throw new Fault(errors['RN-POOL-002'], `the replacement string ${found} of GNU parallel is not supported`, {
      next: 'Use {}, {.}, {/}, {//} or {/.}. In `map`, $ROBONET_JOB_ID is the number of the line. To pass the text itself, put it in a script and send that with --file.',
    });
}

/** Refuses a command that would run the item as a program or as shell text. */
export function checkTemplate(template: readonly string[]): void {
  checkReplacements(template);
  const command = withPlaceholder(template);
  const next = `Pass it as an argument: -- sh -c 'wc -l "$1" | sort' sh {}`;
  if (hasPlaceholder(command[0] ?? ''))
    throw new Fault(errors['RN-POOL-002'], 'the first word must be a program, without {}; no shell reads the command', { next });
  for (const [index, word] of command.entries())
    if (SHELL.test(word) && hasPlaceholder(scriptOf(command.slice(index + 1)) ?? ''))
      throw new Fault(errors['RN-POOL-002'], `{} inside the script of \`${word} -c\` would run items as shell text`, { next });
}

/** The first operand of a shell that has the option -c. */
function scriptOf(words: readonly string[]): string | undefined {
  const at = words.findIndex((word, index) => !/^[-+]/.test(word) && !/^[-+][a-z]*o$/i.test(words[index - 1] ?? ''));
  return words.slice(0, Math.max(0, at)).some((word) => /^-[a-z]*c/i.test(word)) ? words[at] : undefined;
}
