/** Puts an item into a command's arguments. No shell ever reads it. Pure. */
import { posix } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';

const PLACEHOLDER = /\{(\.|\/|\/\/|\/\.)?\}/g;
const SHELL = /(?:^|\/)(?:sh|ash|bash|dash|ksh|zsh|fish)$/;

const hasPlaceholder = (word: string): boolean => word.search(PLACEHOLDER) !== -1;
const withoutExtension = (path: string): string => path.slice(0, path.length - posix.extname(path).length);
const withPlaceholder = (command: readonly string[]): readonly string[] => (command.some(hasPlaceholder) ? command : [...command, '{}']);

/** Replaces `{}`, `{.}`, `{/}`, `{//}` and `{/.}` as GNU parallel does. Without any of them the item is the last argument. */
export function commandFor(template: readonly string[], item: string): readonly string[] {
  const parts: Readonly<Record<string, string>> = {
    '.': withoutExtension(item),
    '/': posix.basename(item),
    '//': posix.dirname(item),
    '/.': withoutExtension(posix.basename(item)),
  };
  return withPlaceholder(template).map((word) => word.replaceAll(PLACEHOLDER, (_, part?: string) => parts[part ?? ''] ?? item));
}

/** Refuses a command that would run the item as a program or as shell text. */
export function checkTemplate(template: readonly string[]): void {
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
