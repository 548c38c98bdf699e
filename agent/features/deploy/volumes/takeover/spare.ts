/** How old the copy is that could replace a holder's volumes, for `status` and for the plans that use the copy. */
import { type Instant, type Millis, SECOND } from '#core/time/time.ts';
import { type CopyAge, isOnline, memberOf, nameOf, type Parts } from '../sets/parts.ts';
import type { UsableCopy } from '../sets/placement.ts';
import type { VolumeSet } from '../public/records.ts';

/**
 * How much later than this node a standby may have heard from the holder. Beyond that, this node's last contact is not
 * used to compute how far the copy is behind.
 */
const CONTACT_SLACK_MS = 2 * SECOND;
/** How much two measurements of the same copy's age may differ because of the network's delay. */
const JITTER_MS = 2 * SECOND;

type MeasuredCopy = Pick<UsableCopy, 'node' | 'ageMs' | 'newest' | 'askedAt'>;

/** Returns the age of a standby's copy. Every problem and plan takes the age from here, so that they agree. */
export function ageOfCopy(parts: Parts, service: string, { holder }: VolumeSet, copy: MeasuredCopy): CopyAge {
  const lastSeen = isOnline(parts, holder) ? null : (memberOf(parts, holder)?.lastSeen ?? null);
  const measured = spareOf({ ...copy, node: nameOf(parts, copy.node) }, copy.askedAt, lastSeen);
  const age = withoutJitter(parts.copyAges.get(service), measured);
  parts.copyAges.set(service, age);
  return age;
}

/**
 * Returns the earlier measurement if the new one differs only by jitter. Neither makes the copy seem newer than it is,
 * because both are counted from before the standby was asked.
 */
export function withoutJitter(earlier: CopyAge | undefined, measured: CopyAge): CopyAge {
  if (earlier?.node !== measured.node) return measured;
  const isSameLag =
    earlier.behindMs === undefined || measured.behindMs === undefined
      ? earlier.behindMs === measured.behindMs
      : Math.abs(earlier.behindMs - measured.behindMs) < JITTER_MS;
  return isSameLag && Math.abs(earlier.at - measured.at) < JITTER_MS ? earlier : measured;
}

/**
 * Describes a standby's copy as a replacement for the holder's data. `askedAt.mono` is the agent's uptime. `lastSeen`
 * is null unless the holder is offline.
 */
export function spareOf({ node, ageMs, newest }: MeasuredCopy, askedAt: Instant, lastSeen: Millis | null): CopyAge {
  if (ageMs === null) return { kind: 'copy', node, at: newest.at };
  const copy = { kind: 'copy', node, at: askedAt.wall - ageMs } as const;
  // A contact from before this agent started need not be the holder's last.
  const wasWatching = lastSeen !== null && askedAt.wall - lastSeen <= askedAt.mono;
  if (!wasWatching || copy.at > lastSeen + CONTACT_SLACK_MS) return copy;
  return { ...copy, behindMs: Math.max(0, lastSeen - copy.at) };
}
