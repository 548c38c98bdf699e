/** Sets up msgpackr to return every text exactly. By itself, it drops the byte order mark of a text above 64 bytes. */
import { setExtractor, Unpackr } from 'msgpackr/unpack-no-eval';
import { textOf } from '#core/bytes/bytes.ts';

/** The first bytes of MessagePack's two shortest forms of text. Those of str 16 and str 32 follow `STR_8`. */
const FIXSTR = 0xa0;
const STR_8 = 0xd9;

/** Creates a decoder that keeps byte order marks, with msgpackr's options. */
export function exactUnpackr(options: Readonly<Record<string, unknown>>): Unpackr {
  setExtractor(textAt);
  return new Unpackr(options);
}

/** Decodes the text whose header is at `start`. If this throws, msgpackr decodes the text itself. */
function textAt(start: number, end: number, buffer: ArrayBufferLike): string {
  const bytes = new Uint8Array(buffer, start, end - start);
  const [head = FIXSTR] = bytes;
  const textStart = head < STR_8 ? 1 : 1 + 2 ** (head - STR_8);
  const length = head < STR_8 ? head - FIXSTR : bytes.subarray(1, textStart).reduce((sum, byte) => sum * 256 + byte);
  const text = textOf(bytes.subarray(textStart, textStart + length));
  if (text === undefined) throw new TypeError('the text is not UTF-8');
  return text;
}
