import type { Platform } from '#agent/platform/feature.ts';
import { keptRelease, streamKept } from '../install/kept.ts';
import { trustedKeys } from '../install/trusted-keys.ts';
import { readRecords } from './records.ts';
import { readFile } from './source.ts';
import { verifyManifest } from './verify.ts';

/** This node's own release, or an agent of the approved rollout, for a node that cannot reach its source. */
export function streamRelease(
  { api, store, stateDirectory }: Platform,
  { digest, offset }: { readonly digest: string; readonly offset: number },
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const { rollout } = readRecords(store);
  if (rollout !== undefined && keptRelease(stateDirectory)?.digest !== digest) {
    const agent = verifyManifest(rollout, trustedKeys()).agents.find((each) => each.digest === digest);
    if (agent !== undefined) return readFile({ api, source: rollout.source, signal }, agent.file, offset, agent.bytes);
  }
  return streamKept(stateDirectory, digest, offset);
}
