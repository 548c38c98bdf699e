/**
 * Encodes definitions for the replicated store. One value holds up to four versions of a service, so a large definition
 * is compressed.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import { formatBytes } from '#core/terminal/size.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { unwrapSpec, wrapSpec } from './migrations.ts';
import { serviceSpec, type ServiceSpec } from './spec.ts';

/** Encodes a definition for the store, compressed if it is large. */
export function packSpec(spec: ServiceSpec | null): ServiceSpec | ServiceSpec[] | Uint8Array | null {
  const stored = wrapSpec(spec);
  const json = Buffer.from(JSON.stringify(stored));
  return json.length <= LIMITS.storedSpecBytesMax ? stored : deflateRawSync(json);
}

function unpackSpec(stored: unknown): unknown {
  if (!(stored instanceof Uint8Array)) return stored;
  try {
    return JSON.parse(inflateRawSync(stored, { maxOutputLength: 2 * LIMITS.containerSpecBytesMax }).toString());
  } catch {
    // The schema then rejects the value.
    return undefined;
  }
}

/** Reads what `packSpec` returns, and ignores the fields of newer agents. */
export const storedSpec = z.preprocess((stored) => unwrapSpec(unpackSpec(stored)), z.object(serviceSpec.shape));

/** Returns a message about the size limit that the definition exceeds, or undefined if it fits. */
export function sizeProblemOf(spec: ServiceSpec): string | undefined {
  const bytesMax = spec.containers === undefined ? LIMITS.specBytesMax : LIMITS.containerSpecBytesMax;
  if (Buffer.byteLength(JSON.stringify(spec)) > bytesMax)
    return `the definition is larger than ${String(bytesMax)} bytes`;
  const packed = packSpec(spec);
  return packed instanceof Uint8Array && packed.length > LIMITS.storedSpecBytesMax
    ? `the definition is larger than ${formatBytes(LIMITS.storedSpecBytesMax)} after compression`
    : undefined;
}
