import { Fault } from '#core/errors/fault.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { errors } from './errors.ts';

const KEY_FILE_BYTES_MAX = 65_536;

/** Accepts the key with or without its dashes, in either case, on one line or several. */
export function readKey(path: string): string {
  return parseKey(readText(path), path);
}

export function readText(path: string): string {
  const file = readTextFile(path, KEY_FILE_BYTES_MAX);
  if (file.kind === 'problem') throw new Fault(errors['RN-OBJECT-008'], `cannot read ${path}: ${file.why}`);
  return file.text;
}

export function parseKey(text: string, path: string): string {
  const secret = text
    .replaceAll(/^\s*#.*$/gmu, '')
    .replaceAll(/[\s\p{Pd}]/gu, '')
    .toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(secret))
    throw new Fault(errors['RN-OBJECT-008'], `${path} does not hold a recovery key, which has 64 hexadecimal digits`);
  return secret;
}
