/** Converts between a file's bytes and the text in a browser's text area, which has only LF as its line ending. Pure. */
import { exactText } from '#core/node/text-encoding.ts';

/** The page's server replaces these direction overrides in all that it sends. */
const REPLACED = /[\u202a-\u202e\u2066-\u2069]/;

/** Returns the text to edit, or undefined if saving it unchanged would not give the same bytes. */
export function editableText(bytes: Buffer): string | undefined {
  const original = exactText(bytes);
  if (original === undefined || REPLACED.test(original)) return undefined;
  const text = original.replace(/\r\n?/g, '\n');
  return withLineEndings(text, lineEndingOf(bytes)) === original ? text : undefined;
}

export const lineEndingOf = (bytes: Buffer): 'crlf' | 'lf' => (bytes.includes('\r\n') ? 'crlf' : 'lf');

export const withLineEndings = (text: string, ending: string): string =>
  ending === 'crlf' ? text.replaceAll('\n', '\r\n') : text;
