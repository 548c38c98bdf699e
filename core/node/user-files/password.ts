/** Password files. */
import { ENCODING_ADVICE, splitLines, UNDECODABLE } from '../text-encoding.ts';

export type PasswordReading =
  | { readonly kind: 'password'; readonly password: string }
  | { readonly kind: 'problem'; readonly why: string };

/**
 * Parses a password file. The password is the whole first line, including spaces, quotes and `#`. A problem's `why`
 * continues a sentence that starts with the file's name.
 */
export function parsePassword(text: string): PasswordReading {
  const [password = ''] = splitLines(text);
  if (password === '') return { kind: 'problem', why: 'holds no password in its first line' };
  if (password.startsWith('{\\rtf')) return { kind: 'problem', why: 'is rich text; save it as plain text' };
  if (password.includes(UNDECODABLE) || password.includes('\0'))
    return { kind: 'problem', why: `cannot be read at line 1: ${ENCODING_ADVICE}` };
  return { kind: 'password', password };
}
