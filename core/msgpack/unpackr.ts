/** Sets up msgpackr to return every text exactly. By itself, it drops the byte order mark of a text above 64 bytes. */
import { setExtractor, Unpackr } from 'msgpackr/unpack-no-eval';

/** The first bytes of MessagePack's two shortest forms of text. Those of str 16 and str 32 follow `STR_8`. */
const FIXSTR = 0xa0;
const STR_8 = 0xd9;

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Creates a decoder that keeps byte order marks, with msgpackr's options. */
export function exactUnpackr(options: Readonly<Record<string, unknown>>): Unpackr {
  setExtractor(textAt);
  return new Unpackr(options);
}

/** Decodes the text whose header is at `start`. */
function textAt(start: number, end: number, buffer: ArrayBufferLike): string {
  const bytes = new Uint8Array(buffer, start, end - start);
  const [head = FIXSTR] = bytes;
  const textStart = head < STR_8 ? 1 : 1 + 2 ** (head - STR_8);
  const length = head < STR_8 ? head - FIXSTR : bytes.subarray(1, textStart).reduce((sum, byte) => sum * 256 + byte);
  return decoder.decode(bytes.subarray(textStart, textStart + length));
}
