/** Decides changes after admission: leaving, removal, confirmation after an alarm, and promotion out of quarantine. The caller proposes the result. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { type Aid, fingerprintOf, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { LedgerChange } from './entries.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import { makeMembershipRecord } from './membership-record.ts';
import { type Member, memberOf, type Registry, votersOf } from './registry.ts';

/**
 * A removal to propose, or a refusal. `lastVoter` means that the mesh could commit nothing afterwards, so the user must
 * confirm first.
 */
export type RemovalDecision =
  | { readonly kind: 'remove'; readonly change: LedgerChange; readonly member: Member; readonly lastVoter: boolean }
  | { readonly kind: 'refuse'; readonly code: 'NOT_PERMITTED'; readonly why: string };

/**
 * Decides on removing the member `aid`. It is leaving if `by` is the member itself, and is being removed by `by`
 * otherwise.
 */
export function decideRemoval(registry: Registry, aid: Aid, by: Aid): RemovalDecision {
  const refuse = (why: string): RemovalDecision => ({ kind: 'refuse', code: 'NOT_PERMITTED', why });
  const member = memberOf(registry, aid);
  if (member === undefined) return refuse(`${fingerprintOf(aid)} is not a member`);
  const how = bytesEqual(aid, by) ? 'leave' : 'forget';
  if (how === 'forget' && memberOf(registry, by) === undefined)
    return refuse(`${fingerprintOf(by)} is not a member and cannot remove members`);
  if (how === 'forget' && member.voter) return refuse(stillVotes(registry, member));
  const lastVoter = member.voter && votersOf(registry).length === 1;
  return { kind: 'remove', change: { kind: 'remove', aid, how, by }, member, lastVoter };
}

/**
 * Decides on permanently closing an identity whose keys are lost. `successor` is the identity that replaces it, or
 * null.
 */
export function decideClosing(registry: Registry, aid: Aid, successor: Aid | null, by: Aid): RemovalDecision {
  const refuse = (why: string): RemovalDecision => ({ kind: 'refuse', code: 'NOT_PERMITTED', why });
  const member = memberOf(registry, aid);
  if (member === undefined) return refuse(`${fingerprintOf(aid)} is not a member`);
  if (bytesEqual(aid, by))
    return refuse('this is the local node; use `robonet leave`, or `robonet identity rotate` for a new key');
  if (member.voter) return refuse(stillVotes(registry, member));
  if (successor !== null && bytesEqual(successor, aid)) return refuse(`${member.name} cannot replace itself`);
  return { kind: 'remove', change: { kind: 'close', aid, successor, by }, member, lastVoter: false };
}

function stillVotes(registry: Registry, { name }: Member): string {
  if (votersOf(registry).length === 1)
    return `${name} is the only voter of this mesh; the mesh would be read-only without it`;
  return `${name} is a voter; first run \`robonet voters remove ${name}\``;
}

/** Finds a suspended member by its complete fingerprint, for `approve`. */
export function findSuspended(registry: Registry, typed: string): Member | undefined {
  const fingerprint = parseFingerprint(typed);
  for (const member of registry.members.values())
    if (member.suspended !== null && member.fingerprint === fingerprint) return member;
  return undefined;
}

/** A quarantined member and its present score, in ten-thousandths. */
export interface Candidate {
  readonly aid: Aid;
  readonly score: number;
}

/**
 * The next member to promote, or when to check again. A null `retryAfterMs` means that no member qualifies until a
 * score rises.
 */
export type PromotionDecision =
  | { readonly kind: 'promote'; readonly member: Member }
  | { readonly kind: 'none'; readonly retryAfterMs: Millis | null };

/**
 * Picks the quarantined member of an `open` mesh to promote next: at most one per hour, the highest trust score first.
 */
export function decidePromotion(registry: Registry, candidates: readonly Candidate[], wall: Millis): PromotionDecision {
  let best: { readonly member: Member; readonly score: number } | undefined;
  for (const { aid, score } of candidates) {
    const member = memberOf(registry, aid);
    if (
      member === undefined ||
      member.role !== 'quarantine' ||
      member.suspended !== null ||
      score < LIMITS.promotionScoreMin
    )
      continue;
    if (
      best === undefined ||
      score > best.score ||
      (score === best.score && member.admittedIndex < best.member.admittedIndex)
    )
      best = { member, score };
  }
  if (best === undefined) return { kind: 'none', retryAfterMs: null };
  const wait = registry.promotedAt === null ? 0 : registry.promotedAt + LIMITS.promotionMsMin - wall;
  return wait > 0 ? { kind: 'none', retryAfterMs: wait } : { kind: 'promote', member: best.member };
}

/** Sign a promotion: the record that replaces the member's former one. */
export function promotion(
  crypto: CryptoPort,
  key: SignKey,
  registry: Registry,
  member: Member,
  voter: Aid,
  wall: Millis,
): LedgerChange {
  const { aid, establishment, name, way } = member;
  return {
    kind: 'promote',
    record: makeMembershipRecord(crypto, key, {
      meshId: registry.mesh.id,
      aid,
      establishment,
      role: 'member',
      name,
      way,
      voter,
      at: wall,
      basis: registry.index,
    }),
  };
}
