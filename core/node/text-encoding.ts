/** Decodes text as editors and shells save it: UTF-8 or UTF-16, with or without a byte order mark. */

export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/**
 * The replacement character, which marks bytes that are invalid in the file's encoding. A legacy code page cannot be
 * identified, so it is never guessed.
 */
export const UNDECODABLE = '\ufffd';
export const ENCODING_ADVICE = 'the text is not in a Unicode encoding; save the file as UTF-8';

/**
 * Detects a file's encoding from its first four bytes. Without a byte order mark, UTF-16 is recognised by the zero byte
 * in each of its first two characters.
 */
export function detectEncoding([first, second, third, fourth]: Uint8Array): TextEncoding {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0 && fourth === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && third === 0)) return 'utf-16be';
  return 'utf-8';
}

/** Decodes UTF-8 or UTF-16 text and removes its byte order mark. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(detectEncoding(bytes)).decode(bytes);
}

/**
 * Splits text at LF, CRLF or CR. Removes byte order marks from the start of every line, because concatenated files have
 * them in the middle too.
 */
export function splitLines(text: string): string[] {
  return text.split(/\r{0,2}\n|\r/).map((line) => line.replace(/^\ufeff+/, ''));
}
