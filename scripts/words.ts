/** Parses a script's command-line options, and suggests the likely spelling of a wrong option. */
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util';
import { nearest } from '#core/terminal/suggest.ts';

/** A usage error. The script prints its message to stderr and exits with 64. */
export interface Wrong {
  readonly wrong: string;
}

type Values<Flags extends ParseArgsOptionsConfig> = ReturnType<typeof parseArgs<{ options: Flags }>>['values'];

/** Parses the options, and returns their values or a usage error. */
export function readFlags<const Flags extends ParseArgsOptionsConfig>(
  words: readonly string[],
  flags: Flags,
): Values<Flags> | Wrong {
  try {
    return parseArgs({ args: [...words], options: flags }).values;
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    const flag = /'--([a-z-]+)/.exec(error.message)?.[1] ?? '';
    const meant = nearest(flag, Object.keys(flags));
    return {
      wrong: `${error.message.split('. ')[0] ?? ''}${meant === undefined || meant === flag ? '' : `; did you mean --${meant}?`}`,
    };
  }
}

/** Whether a parsing result is a usage error. */
export function isWrong(read: object): read is Wrong {
  return 'wrong' in read && typeof read.wrong === 'string';
}

/** Parses a positive whole number. Returns undefined for any other text. */
export function count(text: string): number | undefined {
  return /^[1-9][0-9]{0,8}$/.test(text) ? Number(text) : undefined;
}

/** Returns the usage error for a value that is not in `known`, with the nearest known value or else the whole list. */
export function unknownWord(what: string, word: string, known: readonly string[]): Wrong {
  const meant = nearest(word, known);
  return {
    wrong: `there is no ${what} "${word}"; ${meant === undefined ? `there are ${known.join(', ')}` : `did you mean ${meant}?`}`,
  };
}
