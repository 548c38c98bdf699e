/** The leader's check for a new release at the address that the owner has approved. */
import { randomBytes } from 'node:crypto';
import { dueOf } from '#agent/features/work/workflows/public/timing.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { CHECK_MS, CHECK_RETRY_MS } from '../public/limits.ts';
import type { Manifest } from '../public/manifest.ts';
import type { Channel } from '../public/schemas.ts';
import { trustedKeys } from '../install/trusted-keys.ts';
import { isUndecided } from './participants.ts';
import { type Check, CHECK_KEY, readRecords, type Rollout, SCHEDULED_KEY } from './records.ts';
import { type Reading, readManifest } from './source.ts';
import { refuseOlderManifest, verifyManifest } from './verify.ts';

/**
 * Reads and verifies the source's manifest, and returns a new rollout of it. Throws unless the release is signed and
 * not older than this agent.
 */
export async function draftRollout(reading: Reading): Promise<{ rollout: Rollout; manifest: Manifest }> {
  const keys = trustedKeys();
  const signed = await readManifest(reading);
  const manifest = verifyManifest(signed, keys);
  refuseOlderManifest(manifest, buildIdentity.version);
  const id = randomBytes(6).toString('hex');
  return {
    manifest,
    rollout: { id, version: manifest.version, source: reading.source, ...signed, isCancelled: false },
  };
}

/**
 * Returns whether to wait, to check the address, or to check it and install a new release. The first check of an
 * address never installs.
 */
export function dueAction(
  { cron, timezone }: Channel,
  last: Check | undefined,
  now: number,
): 'wait' | 'look' | 'install' {
  if (last === undefined) return 'look';
  const schedule = cron === null ? { afterMs: CHECK_MS } : { cron };
  const due = dueOf(schedule, last.at, now, timezone, { clockSetBackMsMax: CHECK_RETRY_MS });
  if (due.kind === 'rewind') return 'look';
  const isRetryDue = last.failures > 0 && now - last.at >= CHECK_RETRY_MS;
  if (due.kind === 'wait' && !isRetryDue) return 'wait';
  return cron === null ? 'look' : 'install';
}

export async function checkChannel(platform: Platform): Promise<void> {
  const { api, store, members, clock, signal } = platform;
  const { channel, check } = readRecords(store);
  if (channel === undefined) return;
  const at = clock.wall();
  const action = dueAction(channel, check, at);
  if (action === 'wait') return;
  const { url } = channel;
  try {
    const { rollout } = await draftRollout({ api, source: { url }, signal });
    const isNew = isUndecided(rollout.version, readRecords(store), members.list());
    if (action === 'install' && isNew) await store.put(SCHEDULED_KEY, rollout);
    await store.put(CHECK_KEY, { url, at, version: rollout.version, error: null, failures: 0 } satisfies Check);
  } catch (error) {
    const failure = {
      error: messageOf(error).slice(0, 500),
      failures: (check?.failures ?? 0) + 1,
      failingSince: check?.failingSince ?? at,
    };
    await store.put(CHECK_KEY, { url, at, version: check?.version ?? null, ...failure } satisfies Check);
  }
}
