/** Values are bytes. JSON carries them as text if they are valid UTF-8, otherwise as base64. */
import { isUtf8 } from 'node:buffer';
import { printable } from '#core/terminal/table.ts';

/**
 * The prefix of users' keys in the store. Its second segment keeps them clear of the store's built-in rules, such as
 * `kv/approved/`.
 */
export const PREFIX = 'kv/data/';

export interface JsonValue {
  readonly value: string;
  readonly encoding: 'utf8' | 'base64';
}

export function toJsonValue(bytes: Uint8Array): JsonValue {
  const encoding = isUtf8(bytes) ? 'utf8' : 'base64';
  return { value: Buffer.from(bytes).toString(encoding), encoding };
}

const PREVIEW_LENGTH = 60;

/** Returns the beginning of a value as one printable line, or the size of a binary value. */
export function preview({ value, encoding }: JsonValue): string {
  if (encoding === 'base64') return `(${Buffer.byteLength(value, encoding)} bytes of binary data)`;
  return (
    printable(value.slice(0, PREVIEW_LENGTH).replaceAll('\n', '\\n')) + (value.length > PREVIEW_LENGTH ? '...' : '')
  );
}
