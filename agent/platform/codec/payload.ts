/** Feature payloads are plain MessagePack: maps, arrays, strings, numbers, booleans, null and bytes. */
import { Packr } from 'msgpackr/index-no-eval';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Codec, packPlain, unpackPlain } from './plain-payload.ts';

const packr = new Packr({
  useRecords: false,
  variableMapSize: true,
  structuredClone: false,
  skipValues: [undefined],
  copyBuffers: true,
  int64AsType: 'number',
});

export function pack(value: unknown, codec?: Codec): Uint8Array {
  return packPlain(value, codec) ?? packr.pack(value);
}

export function unpack(bytes: Uint8Array, codec?: Codec): unknown {
  try {
    return unpackPlain(bytes, codec) ?? packr.unpack(bytes);
  } catch (error) {
    throw new Fault(
      ERROR_CODE.invalidRequest,
      `a message from another node is not valid MessagePack: ${messageOf(error).slice(0, 100)}`,
      { cause: error },
    );
  }
}
