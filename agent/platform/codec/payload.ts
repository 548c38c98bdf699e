/** Feature payloads are plain MessagePack: maps, arrays, strings, numbers, booleans, null and bytes. */
import { Packr, RESET_BUFFER_MODE } from 'msgpackr/index-no-eval';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { exactUnpackr } from '#core/msgpack/unpackr.ts';
import { messageOf } from '#core/node/command-line/report.ts';

const OPTIONS = {
  useRecords: false,
  variableMapSize: true,
  structuredClone: false,
  skipValues: [undefined],
  copyBuffers: true,
  int64AsType: 'number',
};
const BYTE_ORDER_MARK = Buffer.from('\uFEFF');

const packr = new Packr(OPTIONS);
/** This decoder keeps byte order marks but is slower than `packr`, so only payloads that hold a mark use it. */
const markKeeper = exactUnpackr(OPTIONS);

export function pack(value: unknown): Uint8Array {
  // Without the copy, a small message would keep the packer's whole buffer alive, which grows with the largest message.
  return Buffer.from(packr.pack(value, RESET_BUFFER_MODE));
}

export function unpack(bytes: Uint8Array): unknown {
  try {
    const hasMark = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(BYTE_ORDER_MARK);
    return hasMark ? markKeeper.unpack(bytes) : packr.unpack(bytes);
  } catch (error) {
    throw new Fault(
      ERROR_CODE.invalidRequest,
      `a message from another node is not valid MessagePack: ${messageOf(error).slice(0, 100)}`,
      { cause: error },
    );
  }
}
