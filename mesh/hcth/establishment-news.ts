/**
 * Merges establishment events from any peer into the known log of an identity. Events are self-certifying, so the sender is at fault only for invalid ones.
 * Known events are recognized by digest and not verified again.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { EstablishmentEvent } from './establishment-events.ts';
import { type Established, extendEstablishment, verifyEstablishment } from './establishment.ts';
import { LABELS } from './labels.ts';
import { objectDigest } from './signed-object.ts';

export type EstablishmentNews =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'extended'; readonly established: Established }
  /** Events are missing before the received events. Fetch the events from this index. */
  | { readonly kind: 'gap'; readonly from: number }
  /** Two different valid events have the same index, which proves equivocation. */
  | {
      readonly kind: 'conflict';
      readonly at: number;
      readonly ours: EstablishmentEvent;
      readonly theirs: EstablishmentEvent;
    }
  /** The received events are invalid, which is the sender's fault. */
  | { readonly kind: 'bad'; readonly why: string };

/**
 * Verifies received key events, which start at index `from`, against the identity's known key log `held`. Returns
 * whether they extend it, conflict with it or add nothing.
 */
export function judgeEstablishmentNews(
  crypto: CryptoPort,
  held: Established,
  from: number,
  events: readonly EstablishmentEvent[],
): EstablishmentNews {
  if (from > held.events.length) return { kind: 'gap', from: held.events.length };
  let established = held;
  for (const [offset, event] of events.entries()) {
    const at = from + offset;
    const known = established.digests[at];
    if (known === undefined) {
      const verdict = extendEstablishment(crypto, established, event);
      if (verdict.kind === 'bad') return { kind: 'bad', why: verdict.why };
      established = verdict.established;
      continue;
    }
    if (bytesEqual(known, objectDigest(crypto, at === 0 ? LABELS.inception : LABELS.rotation, event.body))) continue;
    return judgeOther(crypto, established, at, event);
  }
  return established === held ? { kind: 'nothing' } : { kind: 'extended', established };
}

/** Handles an event that differs from the known one at its index. If it is valid, it is a conflict. */
function judgeOther(crypto: CryptoPort, held: Established, at: number, event: EstablishmentEvent): EstablishmentNews {
  const ours = held.events[at];
  if (at === 0 || ours === undefined) return { kind: 'bad', why: 'the inception shown is that of another identity' };
  const before = verifyEstablishment(crypto, held.events.slice(0, at));
  const verdict = before.kind === 'bad' ? before : extendEstablishment(crypto, before.established, event);
  return verdict.kind === 'bad' ? { kind: 'bad', why: verdict.why } : { kind: 'conflict', at, ours, theirs: event };
}
