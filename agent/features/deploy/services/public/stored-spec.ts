/** A store value holds up to four versions of a service, so a large definition is compressed. */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import { formatBytes } from '#core/terminal/size.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { serviceSpec, type ServiceSpec } from './spec.ts';

/** Release 0.3 would drop `mode`, and move the service to one node. It skips a definition that is wrapped in a list. */
export function packSpec(spec: ServiceSpec | null): ServiceSpec | ServiceSpec[] | Uint8Array | null {
  const stored = spec?.mode === undefined ? spec : [spec];
  const json = Buffer.from(JSON.stringify(stored));
  return json.length <= LIMITS.storedSpecBytesMax ? stored : deflateRawSync(json);
}

function unpackSpec(stored: unknown): unknown {
  if (!(stored instanceof Uint8Array)) return stored;
  try {
    return JSON.parse(inflateRawSync(stored, { maxOutputLength: 2 * LIMITS.containerSpecBytesMax }).toString());
  } catch {
    // The schema refuses it.
    return undefined;
  }
}

/** Reads what `packSpec` returns, and ignores the fields of newer agents. */
export const storedSpec = z.preprocess((stored) => [unpackSpec(stored)].flat()[0], z.object(serviceSpec.shape));

/** Which limit the definition exceeds, if any. */
export function sizeProblemOf(spec: ServiceSpec): string | undefined {
  const bytesMax = spec.containers === undefined ? LIMITS.specBytesMax : LIMITS.containerSpecBytesMax;
  if (Buffer.byteLength(JSON.stringify(spec)) > bytesMax)
    return `the definition is larger than ${String(bytesMax)} bytes`;
  const packed = packSpec(spec);
  return packed instanceof Uint8Array && packed.length > LIMITS.storedSpecBytesMax
    ? `the definition is larger than ${formatBytes(LIMITS.storedSpecBytesMax)} after compression`
    : undefined;
}
