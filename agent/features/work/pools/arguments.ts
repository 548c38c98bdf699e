/** Substitutes an input item into a command's arguments. No shell ever interprets the item. Pure. */
import { posix } from 'node:path';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';

const PLACEHOLDER = /\{(\.|\/|\/\/|\/\.)?\}/g;
const NUMBER = /(?<!\$)\{#\}/g;
/**
 * Matches `{1}` and `{-1}`, which name the first and last input source in GNU parallel. `map` has only one input
 * source.
 */
const POSITIONAL = /(?<!\$)\{-?1(\.|\/|\/\/|\/\.)?\}/g;
const FOREIGN = /(?<!\$)\{(?:%|-?\d*=.*=|-?[1-9]\d*(?:\.|\/|\/\/|\/\.)?)\}/;
/**
 * Matches a path that contains a replacement string. Braces after a letter or a bracket are more likely a regular
 * expression, and braces among other punctuation a program's own format string.
 */
const IN_PATH = /^(?:[\w./=-]*[\w-][/=_-]|\.*\/)?(?:\{[^{}]*\}[\w./-]*)+$/;
const SHELL = /(?:^|\/)(?:sh|ash|bash|dash|ksh|zsh|fish)$/;

const hasPlaceholder = (word: string): boolean => word.search(PLACEHOLDER) !== -1;
const withoutExtension = (path: string): string => path.replace(/\.[^/.]*$/, '');
const withPlaceholder = (command: readonly string[]): readonly string[] =>
  command.some(hasPlaceholder) ? command : [...command, '{}'];

export const hasNumber = (word: string): boolean => word.search(NUMBER) !== -1;

/** Replaces `{}`, `{.}`, `{/}`, `{//}` and `{/.}` as GNU parallel does, and `{#}` if the item has a number. */
export function expand(word: string, item: string, number?: string): string {
  const name = item.slice(item.lastIndexOf('/') + 1);
  const parts: Readonly<Record<string, string>> = {
    '.': withoutExtension(item),
    '/': name,
    '//': posix.dirname(item).replace(/(?<=.)\/+$/, ''),
    '/.': withoutExtension(name),
  };
  return (number === undefined ? word : word.replaceAll(NUMBER, number)).replaceAll(
    PLACEHOLDER,
    (_, part?: string) => parts[part ?? ''] ?? item,
  );
}

/** Returns the command for one item. If the template has no replacement string, the item becomes the last argument. */
export function commandFor(template: readonly string[], item: string, number?: string): readonly string[] {
  return (number !== undefined && template.some(hasNumber) ? template : withPlaceholder(template)).map((word) =>
    expand(word, item, number),
  );
}

/**
 * Rewrites `{1}` as `{}`, `{1.}` as `{.}` and so on in an argument of `map`, except in what looks like a regular
 * expression or a format string.
 */
export function withoutPositions(word: string): string {
  const isFormat = /\{0[}:!]/.test(word);
  return word.replaceAll(/\S+/g, (token) =>
    token.replaceAll(POSITIONAL, (found, part?: string) =>
      part !== undefined || (IN_PATH.test(token) && !isFormat) ? `{${part ?? ''}}` : found,
    ),
  );
}

/**
 * Checks the arguments of `map` for replacement strings of GNU parallel that it does not support. Throws if a word can
 * only be meant as one, and returns a warning for each doubtful word.
 */
export function checkReplacements(words: readonly string[]): readonly string[] {
  return words.flatMap((word) => {
    const [found] = FOREIGN.exec(word) ?? [];
    if (found === undefined) return [];
    if (!IN_PATH.test(word) && /^\{-?\d+\}$/.test(found))
      return /[\])]\{|\\\w\{/.test(word) ? [] : `${found} is passed on as it is; GNU parallel would replace it`;
    throw new Fault(errors.poolRequestRefused, `the replacement string ${found} of GNU parallel is not supported`, {
      next: advise`Use {}, {.}, {/}, {//}, {/.} or {#}. ${inTerminal('To pass the text itself, put it in a script and send that with --file.')}`,
    });
  });
}

/** Refuses a command that would run the item as a program or as shell text. */
export function checkTemplate(template: readonly string[]): void {
  const command = withPlaceholder(template);
  const next = `Pass it as an argument: -- sh -c 'wc -l "$1" | sort' sh {}`;
  if (hasPlaceholder(command[0] ?? ''))
    throw new Fault(
      errors.poolRequestRefused,
      'the first word must be a program, without {}; no shell reads the command',
      {
        next,
      },
    );
  for (const [index, word] of command.entries())
    if (SHELL.test(word) && hasPlaceholder(scriptOf(command.slice(index + 1)) ?? ''))
      throw new Fault(
        errors.poolRequestRefused,
        `{} inside the script of \`${word} -c\` would run items as shell text`,
        {
          next,
        },
      );
}

/** Returns the script from a shell's arguments: the first operand if the option -c precedes it, otherwise undefined. */
function scriptOf(words: readonly string[]): string | undefined {
  const at = words.findIndex((word, index) => !/^[-+]/.test(word) && !/^[-+][a-z]*o$/i.test(words[index - 1] ?? ''));
  return words.slice(0, Math.max(0, at)).some((word) => /^-[a-z]*c/i.test(word)) ? words[at] : undefined;
}
