/**
 * Every start of a node gets a durable, strictly higher incarnation and a fresh nonce before it signs anything. A restart or restore therefore never causes
 * equivocation. This file only decides; the driver writes the number, and refuses to start if it cannot read it back.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { backoffMs } from '#core/time/backoff.ts';
import type { Millis } from '#core/time/time.ts';
import type { StartReason } from './boot-event.ts';
import { encodeFields, readFields } from './fields.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';

/** The incarnation record, which is stored in each slot of a two-slot file. */
export interface StoredIncarnation {
  /**
   * The number of the latest start. 0 means that the identity is about to be created, and has never signed anything.
   */
  readonly incarnation: number;
  readonly nonce: Uint8Array;
  readonly why: StartReason;
}

export type SlotReading =
  | { readonly kind: 'stored'; readonly stored: StoredIncarnation }
  | { readonly kind: 'absent' }
  | { readonly kind: 'unreadable' };

/** The choice of incarnation at start. */
export type StartDecision =
  /** Start with this incarnation: write it durably and read it back before opening the network. */
  | { readonly kind: 'start'; readonly incarnation: number; readonly why: StartReason; readonly degraded: boolean }
  /** The identity has run before, but no slot is readable. Ask peers first, and sign nothing until `incarnationUnreadable`. */
  | { readonly kind: 'ask-peers' }
  /** Do not start. */
  | { readonly kind: 'refuse'; readonly why: string };

/** Encodes the incarnation record for one slot. The two-slot file adds its own checksum. */
export function encodeIncarnation(stored: StoredIncarnation): Uint8Array {
  return encodeFields({ v: 1, i: stored.incarnation, c: stored.nonce, why: stored.why });
}

/** Read back what {@link encodeIncarnation} wrote. */
export function decodeIncarnation(bytes: Uint8Array): StoredIncarnation | undefined {
  const fields = readFields(bytes);
  fields.integer('v', 1, 1);
  const stored: StoredIncarnation = {
    incarnation: fields.integer('i', 0, LIMITS.incarnationMax),
    nonce: fields.bytes('c', 16),
    why: fields.oneOf('why', ['start', 'first', 'restore', 'unreadable', 'clock-jump']),
  };
  return fields.sound ? stored : undefined;
}

export function newestIncarnation(slots: readonly SlotReading[]): StoredIncarnation | undefined {
  let newest: StoredIncarnation | undefined;
  for (const slot of slots)
    if (slot.kind === 'stored' && slot.stored.incarnation > (newest?.incarnation ?? -1)) newest = slot.stored;
  return newest;
}

/**
 * Decides a start's incarnation. `spokenBefore`: the identity has run before, and may have signed. `provenByOthers`: the highest incarnation that peers have
 * proved with this node's signature; null if none was asked.
 */
export function decideStart(input: {
  readonly slots: readonly SlotReading[];
  readonly spokenBefore: boolean;
  readonly provenByOthers: number | null;
  /** Highest incarnation among the own boot events that are kept beside the slots; 0 or absent for none. */
  readonly newestBoot?: number;
  readonly reason?: 'start' | 'clock-jump' | 'restore';
}): StartDecision {
  const stored = newestIncarnation(input.slots);
  const proven = input.provenByOthers ?? 0;
  const newestBoot = input.newestBoot ?? 0;
  const unreadable = input.slots.some((slot) => slot.kind === 'unreadable');
  // A damaged slot may have held the higher count. The stored boot events show it, except for a last one that was signed but not stored, so skip one more
  // number.
  const lost = stored === undefined ? input.spokenBefore || unreadable : unreadable && newestBoot < stored.incarnation;
  if (lost) {
    if (stored === undefined && newestBoot === 0 && input.provenByOthers === null) return { kind: 'ask-peers' };
    return startAt(
      Math.max(proven, newestBoot, stored?.incarnation ?? 0) + LIMITS.incarnationUnreadableStep,
      'unreadable',
      true,
    );
  }
  if (stored === undefined) return startAt(Math.max(1, proven + 1), proven > 0 ? 'restore' : 'first', false);
  const known = Math.max(stored.incarnation, newestBoot) + (unreadable ? 1 : 0);
  if (proven > known) return startAt(proven + 1, 'restore', false);
  return startAt(known + 1, known === 0 ? 'first' : (input.reason ?? 'start'), false);
}

function startAt(incarnation: number, why: StartReason, degraded: boolean): StartDecision {
  if (incarnation > LIMITS.incarnationMax)
    return {
      kind: 'refuse',
      why: `incarnation ${incarnation} exceeds ${LIMITS.incarnationMax}; the identity must be replaced`,
    };
  return { kind: 'start', incarnation, why, degraded };
}

/** What a node does when a peer shows it one of its own signatures in an EVIDENCE message. */
export type SelfEvidenceVerdict =
  /** The signature is from this run or an earlier incarnation, so there is nothing to do. */
  | { readonly kind: 'known' }
  /** This node's disk was rolled back. Store `incarnation` durably with the reason `restore`, and connect again. */
  | { readonly kind: 'advance'; readonly incarnation: number }
  /** This node has run continuously and did not sign it, so another machine has its key. It reports a conflict (B4). */
  | { readonly kind: 'cloned' };

/**
 * Classifies a verified boot or checkpoint signature of this node that a peer shows. A node that has already linked in this incarnation can rule out a
 * rollback; one that has just started assumes one.
 */
export function judgeSelfEvidence(
  self: { readonly incarnation: number; readonly nonce: Uint8Array; readonly justStarted: boolean },
  shown: { readonly incarnation: number; readonly nonce: Uint8Array },
): SelfEvidenceVerdict {
  if (shown.incarnation < self.incarnation) return { kind: 'known' };
  if (shown.incarnation === self.incarnation && bytesEqual(shown.nonce, self.nonce)) return { kind: 'known' };
  return self.justStarted ? { kind: 'advance', incarnation: shown.incarnation + 1 } : { kind: 'cloned' };
}

/**
 * How long a run must have lasted before a peer's unproven claim starts a new incarnation (R6). A restored node recovers at once, while a dishonest peer can
 * eventually force it only once an hour.
 * @param restores consecutive runs that began with `restore`, including this one
 */
export function hearsayWaitMs(restores: number): Millis {
  if (restores === 0) return 0;
  return backoffMs(restores - 1, { firstMs: LIMITS.hearsayWaitMsMin, maxMs: LIMITS.hearsayWaitMsMax });
}

/** Whether wall and monotonic clock moved so far apart that the process was suspended or live-snapshotted: a new incarnation must begin before anything is signed. */
export function isClockJump(jumpMs: Millis): boolean {
  return Math.abs(jumpMs) > LIMITS.clockJumpMsMax;
}
