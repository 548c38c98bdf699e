/** Turns the bytes of a text file into text. No other module decodes a file that a user wrote. */
import { isUtf8 } from 'node:buffer';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * The replacement character, which marks bytes that are invalid in the file's encoding. A legacy code page cannot be
 * identified, so it is never guessed: a parser refuses this character in a value, and ignores it in a comment.
 */
export const UNDECODABLE = '\ufffd';
export const ENCODING_ADVICE = 'the text is not in a Unicode encoding; save the file as UTF-8';

/** Decodes UTF-8, or the UTF-16 that a byte order mark names, and removes the mark. */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}

/** Returns the text whose UTF-8 is exactly these bytes, with any byte order mark. Undefined if they are not text. */
export function exactText(bytes: Buffer): string | undefined {
  return isUtf8(bytes) && !bytes.includes(0) ? bytes.toString() : undefined;
}

/**
 * Splits text at LF, CRLF or CR. Removes byte order marks from the start of every line, because concatenated files have
 * them in the middle too.
 */
export function splitLines(text: string): string[] {
  return text.split(/\r{0,2}\n|\r/).map((line) => line.replace(/^\ufeff+/, ''));
}
