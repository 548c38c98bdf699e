/** Reads a blob of an image from the mesh, resuming after connection failures. */
import { resuming } from '#agent/platform/calls/resume.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Library } from './library.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { type Blob, fetchOwnBlob } from './remote-blobs.ts';

/**
 * Returns a blob's content from `offset`; the caller must verify it. A remote device retries without a time limit,
 * because no other node can run its app.
 */
export function readBlob(platform: Platform, library: Library, blob: Blob, offset = 0): AsyncIterable<Uint8Array> {
  const { members, signal } = platform;
  if (isRemote(members.self()))
    return resuming((from) => fetchOwnBlob(platform, blob, from), { offset, patienceMs: Infinity, signal });
  let hasBegun = false;
  async function* read(from: number): AsyncGenerator<Uint8Array> {
    for await (const piece of library.unverified(await library.objects(), blob.digest, from)) {
      hasBegun = true;
      yield piece;
    }
  }
  const isTransient = (error: unknown): boolean => hasBegun && isFault(error, ERROR_CODE.noIntactCopy);
  return resuming(read, { offset, patienceMs: LIMITS.retryingMsMax, signal, isTransient });
}
