import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './errors.ts';

export const KEY_DIGITS = 64;
const KEY_FILE_BYTES_MAX = 65_536;

/** Reads a recovery key from a file. It is accepted with or without dashes, in either case, on one line or several. */
export function readKey(path: string): string {
  return parseKey(readText(path), path);
}

export function readText(path: string): string {
  const file = readTextFile(path, KEY_FILE_BYTES_MAX);
  if (file.kind === 'problem') throw new Fault(errors.fileStoreBackupUnusable, `cannot read ${path}: ${file.why}`);
  return file.text;
}

/**
 * Normalizes a typed key: removes spaces and dashes, and reads the letters O, I and L as the digits that they look
 * like.
 */
export function digitsOf(text: string): string {
  return text
    .replaceAll(/[\s\p{Pd}]/gu, '')
    .toLowerCase()
    .replaceAll('o', '0')
    .replaceAll(/[il]/g, '1');
}

export function parseKey(text: string, source: string): string {
  const secret = digitsOf(text.replaceAll(/^\s*#.*$/gmu, ''));
  if (/^[0-9a-f]{64}$/.test(secret)) return secret;
  const wrongAt = secret.search(/[^0-9a-f]/);
  const isSimilar = secret.replaceAll(/[^0-9a-f]/g, '').length > Math.max(KEY_DIGITS / 2, secret.length - 8);
  if (!isSimilar)
    throw new Fault(
      errors.fileStoreBackupUnusable,
      `${source} does not hold a recovery key, which has 64 hexadecimal digits`,
    );
  const what =
    wrongAt < 0
      ? `it has ${secret.length} instead of 64 hexadecimal digits`
      : `group ${Math.floor(wrongAt / 8) + 1} has a character other than 0-9 and a-f`;
  throw new Fault(errors.fileStoreBackupUnusable, `${source} has a typing error: ${what}`, {
    next: 'Compare it with the printed key.',
  });
}
