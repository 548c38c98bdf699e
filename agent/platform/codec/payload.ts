/** Feature payloads are plain MessagePack: maps, arrays, strings, numbers, booleans, null and bytes. */
import { Packr, RESET_BUFFER_MODE } from 'msgpackr/index-no-eval';
import { setExtractor, Unpackr } from 'msgpackr/unpack-no-eval';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';

const OPTIONS = {
  useRecords: false,
  variableMapSize: true,
  structuredClone: false,
  skipValues: [undefined],
  copyBuffers: true,
  int64AsType: 'number',
};
/** The first bytes of MessagePack's two shortest forms of text. Those of str 16 and str 32 follow `STR_8`. */
const FIXSTR = 0xa0;
const STR_8 = 0xd9;
const BYTE_ORDER_MARK = Buffer.from('\uFEFF');

const packr = new Packr(OPTIONS);

export function pack(value: unknown): Uint8Array {
  // Without the copy, a small message would keep the packer's whole buffer alive, which grows with the largest message.
  return Buffer.from(packr.pack(value, RESET_BUFFER_MODE));
}

export function unpack(bytes: Uint8Array): unknown {
  try {
    const hasMark = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(BYTE_ORDER_MARK);
    return hasMark ? unpackWithMarks(bytes) : packr.unpack(bytes);
  } catch (error) {
    throw new Fault(
      ERROR_CODE.invalidRequest,
      `a message from another node is not valid MessagePack: ${messageOf(error).slice(0, 100)}`,
      { cause: error },
    );
  }
}

/**
 * msgpackr drops the byte order mark of a text above 64 bytes, unless it gets a decoder of texts. That slows down every
 * text, so only this second copy of the library has one.
 */
function unpackWithMarks(bytes: Uint8Array): unknown {
  setExtractor(textAt);
  return new Unpackr(OPTIONS).unpack(bytes);
}

function textAt(start: number, end: number, buffer: ArrayBufferLike): string {
  const bytes = Buffer.from(buffer, start, end - start);
  const head = bytes.readUInt8();
  const lengthBytes = head < STR_8 ? 0 : 2 ** (head - STR_8);
  const length = lengthBytes === 0 ? head - FIXSTR : bytes.readUIntBE(1, lengthBytes);
  return bytes.toString('utf8', 1 + lengthBytes, 1 + lengthBytes + length);
}
