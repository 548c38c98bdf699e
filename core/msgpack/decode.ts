/**
 * Decodes RMP, the restricted MessagePack. The scanner validates the bytes before `msgpackr` sees them. Every feature
 * of msgpackr beyond plain data (records, extensions, BigInt, shared structures) is unreachable, because the scanner
 * rejects the bytes that trigger it.
 */
import { scanRmp } from './scanner.ts';
import { exactUnpackr } from './unpackr.ts';
import type { RmpMode, RmpRefused, RmpValue } from './value.ts';

export type RmpDecoded = { readonly kind: 'ok'; readonly value: RmpValue } | RmpRefused;

/** Validates and decodes one RMP (restricted MessagePack) value. Byte strings in the result are views of the input. */
export function decodeRmp(bytes: Uint8Array, mode: RmpMode = 'open'): RmpDecoded {
  const scan = scanRmp(bytes, mode);
  if (scan.kind === 'refused') return scan;
  // The scanner has proved the shape; msgpackr's own type is `any`.
  const value: RmpValue = unpackr.unpack(bytes) as RmpValue;
  return { kind: 'ok', value };
}

// Stateless for the restricted profile: without records there are no structures to remember.
const unpackr = exactUnpackr({
  useRecords: false,
  mapsAsObjects: false,
  int64AsType: 'number',
  copyBuffers: false,
  moreTypes: false,
});
