/** How old the copy is that could replace a holder's volumes, for `status`. Pure. */
import type { Spare } from '#agent/platform/health/health.ts';
import { type Instant, type Millis, SECOND } from '#core/time/time.ts';
import type { UsableCopy } from './placement.ts';

/**
 * How much later than this node a standby may have heard from the holder. Beyond that, this node's last contact is not
 * used to compute how far the copy is behind.
 */
const CONTACT_SLACK_MS = 2 * SECOND;

/**
 * Describes a standby's copy as a replacement for the holder's data. `askedAt.mono` is the agent's uptime. `lastSeen`
 * is null unless the holder is offline.
 */
export function spareOf({ node, ageMs, newest }: UsableCopy, askedAt: Instant, lastSeen: Millis | null): Spare {
  if (ageMs === null) return { kind: 'copy', node, at: newest.at };
  const copy = { kind: 'copy', node, at: askedAt.wall - ageMs } as const;
  // A contact from before this agent started need not be the holder's last.
  const wasWatching = lastSeen !== null && askedAt.wall - lastSeen <= askedAt.mono;
  if (!wasWatching || copy.at > lastSeen + CONTACT_SLACK_MS) return copy;
  return { ...copy, behindMs: Math.max(0, lastSeen - copy.at) };
}
