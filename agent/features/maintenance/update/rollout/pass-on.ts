import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { keptRelease, streamKept } from '../install/kept.ts';
import { trustedKeys } from '../install/trusted-keys.ts';
import type { Manifest } from '../public/manifest.ts';
import { describeSource } from './describe.ts';
import { readRecords } from './records.ts';
import { type Reading, readFile, readManifest } from './source.ts';
import { verifyManifest } from './verify.ts';

/** Streams this node's own release or, for a node that cannot reach the source, an agent of the approved rollout. */
export function streamRelease(
  { api, store, stateDirectory }: Platform,
  { digest, offset }: { readonly digest: string; readonly offset: number },
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const { rollout } = readRecords(store);
  if (rollout !== undefined && keptRelease(stateDirectory)?.digest !== digest) {
    const agent = verifyManifest(rollout, trustedKeys()).agents.find((each) => each.digest === digest);
    if (agent !== undefined) return fromSource({ api, source: rollout.source, signal }, agent, offset);
  }
  return streamKept(stateDirectory, digest, offset);
}

/**
 * Streams an agent from the rollout's source. Checks the manifest before the far larger agent, because a later release
 * replaces the folder.
 */
async function* fromSource(
  reading: Reading,
  { digest, file, bytes }: Manifest['agents'][number],
  offset: number,
): AsyncIterable<Uint8Array> {
  const { manifest } = await readManifest(reading);
  if (!manifest.includes(digest))
    throw new Fault(
      ERROR_CODE.releaseDownloadFailed,
      `${describeSource(reading.source)} no longer has this release; start a new update`,
    );
  yield* readFile(reading, file, offset, bytes);
}
