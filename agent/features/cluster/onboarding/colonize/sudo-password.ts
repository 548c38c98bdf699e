/** The sudo password of new machines. The mesh keeps it as a secret, and `provision --watch` reads it on standard input. Pure. */
import { DEFAULT_MAKERS, passwordRecipients } from '#provisioner/watch/policy.ts';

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

export const usesSecret = (words: Words): boolean => valuesOf(words, PASSWORD_FILE).includes('-');

/**
 * Returns the file from which the command reads the sudo password (`-` is the prompt or a pipe), and the options
 * rewritten to use the mesh's secret. Returns undefined without a password, and for a file if only known host keys are
 * accepted: that file is on the node.
 */
export function takePassword(words: Words): { readonly file: string; readonly options: Words } | undefined {
  const file = words.includes(ASK_PASSWORD) ? '-' : valuesOf(words, PASSWORD_FILE).at(-1);
  if (file === undefined || (file !== '-' && !acceptsNewKeys(words))) return undefined;
  const others = words.filter(
    (word, index) => word !== ASK_PASSWORD && !word.startsWith(PASSWORD_FILE) && words[index - 1] !== PASSWORD_FILE,
  );
  return { file, options: [...others, PASSWORD_FILE, '-'] };
}

/** Returns one sentence on which machines may receive the sudo password, or no line if the options have no password. */
export function recipientLines(words: Words): Words {
  if (valuesOf(words, PASSWORD_FILE).length === 0) return [];
  const makers = valuesOf(words, '--maker');
  const recipients = acceptsNewKeys(words)
    ? passwordRecipients(valuesOf(words, '--policy').at(-1) ?? 'ask', makers.length > 0 ? makers : DEFAULT_MAKERS)
    : 'machines whose host key is already known';
  return [`The sudo password goes to ${recipients}.`];
}
