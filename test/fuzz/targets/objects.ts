/** The stream formats of the object store and its S3 endpoint. The first byte says how the rest is split. */
import { FrameReader } from '#agent/features/storage/objects/frames.ts';
import { ChunkedDecoder } from '#agent/features/storage/s3/aws-chunked.ts';
import { S3Error } from '#agent/features/storage/s3/public/s3-error.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

export const objectTargets: readonly FuzzTarget[] = [
  {
    name: 'aws-chunked',
    promise: 'a body decodes the same however it is split, or is refused with an S3 error',
    prefixBytes: 1,
    seeds: () =>
      [
        '\u00023\r\nabc\r\n0\r\nx-amz-checksum-crc32:NSRBwg==\r\n\r\n',
        '\u00011;chunk-signature=ab\r\nx\r\n0\r\n\r\n',
        '\u00035\r\nab',
      ].map(utf8),
    tokens: ['\r\n', '0\r\n', ';chunk-signature=', ':'].map(utf8),
    run: (input) =>
      isSplitInvariant(input, (pieces) => {
        const decoder = new ChunkedDecoder(undefined);
        return [
          Buffer.concat(pieces.flatMap((piece) => [...decoder.push(piece)])).toString('hex'),
          ...decoder.end(),
        ].join();
      }),
  },
  {
    name: 'object-frames',
    promise: 'a stream gives the same frames however it is split, or is refused with a fault',
    prefixBytes: 1,
    seeds: () =>
      ['020000000200000003910161626300000001000000002a', '01ffffffff00000000'].map((text) => Buffer.from(text, 'hex')),
    run: (input) =>
      isSplitInvariant(input, (pieces) => {
        const reader = new FrameReader();
        return pieces
          .flatMap((piece) => Array.from(reader.push(piece), ({ data }) => Buffer.concat(data).toString('hex')))
          .join();
      }),
  },
];

function isSplitInvariant(input: Uint8Array, decode: (pieces: readonly Uint8Array[]) => string): boolean {
  const size = 1 + (input[0] ?? 0);
  const bytes = input.subarray(1);
  const attempt = (pieces: readonly Uint8Array[]): string | undefined => {
    try {
      return decode(pieces);
    } catch (error) {
      if (error instanceof S3Error || isFault(error)) return undefined;
      throw error;
    }
  };
  const whole = attempt([bytes]);
  promise(
    whole ===
      attempt(
        Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
          bytes.subarray(index * size, (index + 1) * size),
        ),
      ),
    'the split does not matter',
  );
  return whole !== undefined;
}
