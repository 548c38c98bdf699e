/**
 * Reads and rewrites the role's options for `provision --watch`. The mesh keeps the sudo password of new machines as a
 * secret, which that program reads on standard input. Pure.
 */

export const SUDO_SECRET = 'colonize.sudo';
export const ASK_PASSWORD = '--ask-sudo-password';
const PASSWORD_FILE = '--sudo-password-file';

type Words = readonly string[];

function valuesOf(words: Words, option: string): Words {
  const split = words.flatMap((word) =>
    word.startsWith(`${option}=`) ? [option, word.slice(option.length + 1)] : word,
  );
  return split.filter((_, index) => split[index - 1] === option);
}

const acceptsNewKeys = (words: Words): boolean =>
  words.includes('--accept-new') || valuesOf(words, '--host-keys').includes('accept-new');

export const policyOf = (words: Words): string | undefined => valuesOf(words, '--policy').at(-1);

export const userOf = (words: Words): string | undefined =>
  [...valuesOf(words, '-u'), ...valuesOf(words, '--user')].at(-1);

/**
 * Returns the options with the role's defaults: if it `provisions`, the cards that prove themselves. It accepts
 * new host keys, because that of a new machine is always unknown.
 */
export function withDefaults(words: Words, provisions = true): Words {
  const hasHostKeyMode = words.some((word) => /^--(?:accept-new|host-keys)/.test(word));
  return [
    ...(provisions && policyOf(words) === undefined ? ['--policy', 'prepared'] : []),
    ...words,
    ...(hasHostKeyMode ? [] : ['--accept-new']),
  ];
}

export const withUser = (words: Words, user: string): Words => [
  ...withoutOption(withoutOption(words, '-u'), '--user'),
  '--user',
  user,
];

export const usesSecret = (words: Words): boolean => valuesOf(words, PASSWORD_FILE).includes('-');

/** Returns the options without any use of this option and its value. */
function withoutOption(words: Words, option: string): Words {
  return words.filter(
    (word, index) => word !== option && !word.startsWith(`${option}=`) && words[index - 1] !== option,
  );
}

const withoutPassword = (words: Words): Words =>
  withoutOption(words, PASSWORD_FILE).filter((word) => word !== ASK_PASSWORD);

/** Whether the words give a sudo password, and nothing else. */
export const isOnlyPassword = (words: Words): boolean => words.length > 0 && withoutPassword(words).length === 0;

/** Returns the options that follow from those `typed`. No option, or a password alone, keeps the `earlier` ones. */
export function optionsAfter(earlier: Words, typed: Words): Words {
  if (typed.length === 0) return earlier;
  return isOnlyPassword(typed) ? [...withoutPassword(earlier), ...typed] : typed;
}

/** Returns the `earlier` options, each with its value, that `next` lacks. */
export function droppedOptions(earlier: Words, next: Words): Words {
  const optionsOf = (words: Words): Words => (words.length === 0 ? [] : words.join(' ').split(/ (?=--?[a-z])/));
  return optionsOf(earlier).filter((option) => !optionsOf(next).includes(option));
}

/** Returns the options, rewritten to take the sudo password from the mesh's secret. */
export function withSecret(words: Words): Words {
  return [...withoutPassword(words), PASSWORD_FILE, '-'];
}

/**
 * Returns the file from which the command reads the sudo password (`-` is the prompt or a pipe), and the options
 * rewritten to use the mesh's secret. Returns undefined without a password, and for a file if only known host keys are
 * accepted: that file is on the node.
 */
export function takePassword(words: Words): { readonly file: string; readonly options: Words } | undefined {
  const file = words.includes(ASK_PASSWORD) ? '-' : valuesOf(words, PASSWORD_FILE).at(-1);
  if (file === undefined || (file !== '-' && !acceptsNewKeys(words))) return undefined;
  return { file, options: withSecret(words) };
}

/** Returns one sentence on which machines may receive the sudo password, or no line if the options have no password. */
export function recipientLines(words: Words): Words {
  if (valuesOf(words, PASSWORD_FILE).length === 0) return [];
  const recipients = acceptsNewKeys(words) ? 'have proved to be yours' : 'have a known host key';
  return [`The sudo password goes only to machines that ${recipients}.`];
}
