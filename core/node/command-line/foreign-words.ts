/** Separates this program's options from those of the program that a command runs. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { globalOptions } from '#core/node/command-line/build.ts';
import type { OptionSpec, VerbSpec } from '#core/node/command-line/verb.ts';

const isOption = (word: string): boolean => /^-./.test(word);

/**
 * Returns the arguments with `--` in front of the other program's name, so that the options after that name belong to
 * it. Throws if one of them may well be meant for this program, because either guess could do harm.
 */
export function withForeignSeparator(spec: VerbSpec, argv: readonly string[]): readonly string[] {
  let verb = spec;
  let options = [...globalOptions, ...(spec.options ?? [])];
  let position = 0;
  for (let index = 0; index < argv.length && argv[index] !== '--'; index += 1) {
    const word = argv[index] ?? '';
    const subcommand = position === 0 ? verb.verbs?.find(({ name }) => name === word) : undefined;
    const argument = verb.arguments?.[position];
    if (isOption(word)) index += (lengthOf(word, options) ?? 1) - 1;
    else if (subcommand !== undefined) {
      verb = subcommand;
      options = [...options, ...(verb.options ?? [])];
    } else if (argument?.isForeign === true) {
      const before = argv[index - 1] ?? '';
      const flag = isOption(before) && !before.includes('=') && before.startsWith('--') ? before : undefined;
      const isSeparated = checkRest(word, argv.slice(index + 1), options, argument.mayBeginWithName === true, flag);
      return isSeparated ? argv : argv.toSpliced(index, 0, '--');
    } else position += 1;
  }
  return argv;
}

/** Returns whether the user's own `--` follows the first word, and throws if an option in `rest` is ambiguous. */
function checkRest(
  first: string,
  rest: readonly string[],
  options: readonly OptionSpec[],
  mayBeName: boolean,
  flagBefore: string | undefined,
): boolean {
  const isOwn = (word: string): boolean => isOption(word) && lengthOf(word, options) !== undefined;
  let end = 0;
  while (mayBeName && isOwn(rest[end] ?? '')) end += lengthOf(rest[end] ?? '', options) ?? 1;
  if (rest[end] === '--') return true;
  // After a name and one more word, the other program's command line has certainly begun.
  const ambiguous = rest.slice(0, mayBeName ? 1 : undefined).find(isOwn);
  if (ambiguous === undefined) return false;
  const reason = flagBefore === undefined ? '' : `${flagBefore} takes no value, so ${first} begins a command. `;
  throw new Fault(ERROR_CODE.invalidCommandLine, `'${ambiguous}' could also be an option of ${first}`, {
    next: `${reason}Put -- in front of the command. Everything after it is passed to the command.`,
  });
}

/** Returns the number of words that an option takes with its value, or undefined if it is none of `options`. */
function lengthOf(word: string, options: readonly OptionSpec[]): 1 | 2 | undefined {
  const isLong = word.startsWith('--');
  const [flag = '', attached] = isLong ? word.split('=') : [word.slice(0, 2), word.slice(2) || undefined];
  const option = options.find(({ flags }) => flags.split(/,? /).includes(flag));
  if (option === undefined) return undefined;
  if (option.flags.includes('<')) return attached === undefined ? 2 : 1;
  return isLong || attached === undefined ? 1 : lengthOf(`-${attached}`, options);
}
