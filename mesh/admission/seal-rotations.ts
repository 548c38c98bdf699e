/**
 * Commits key rotations. From that entry on, every node rejects the member's older keys, even if it has never met the member. The ledger holds only the digest
 * of a member's newest event: the voter verifies the log, and other nodes check that the rotations continue that digest. A founder's log is in the genesis, and
 * its rotations are verified in full because they change the keys that sign the log.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { decodeRotation, type Rotation } from '#mesh/hcth/establishment-events.ts';
import { type Established, extendEstablishment } from '#mesh/hcth/establishment.ts';
import { type Aid, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { objectDigest, type SignedObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import type { LedgerChange } from './entries.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import { type Member, memberOf, type Registry } from './registry.ts';

/**
 * The registry after key rotations were applied, with the member and its last rotation; or the reason why they are
 * invalid.
 */
export type SealOutcome =
  | { readonly registry: Registry; readonly seal: { readonly member: Member; readonly rotation: Rotation } }
  | string;

/** Verifies one member's key rotations and applies them to the registry. */
export function sealRotations(
  crypto: CryptoPort,
  registry: Registry,
  aid: Aid,
  events: readonly SignedObject[],
  at: Millis,
): SealOutcome {
  const member = memberOf(registry, aid);
  if (member === undefined) return `${fingerprintOf(aid)} is not a member`;
  let head = member.establishment;
  let last: Rotation | undefined;
  const former = [...member.formerEstablishments];
  for (const event of events) {
    const rotation = decodeRotation(event.body);
    if (rotation === undefined || !bytesEqual(rotation.aid, aid) || !bytesEqual(rotation.previous, head))
      return `a rotation does not continue the keys of ${member.name} that the ledger knows`;
    if (!verifyObject(crypto, rotation.signKey, LABELS.rotation, event))
      return `a rotation of ${member.name} is not signed by the key it reveals`;
    former.push(head);
    head = objectDigest(crypto, LABELS.rotation, event.body);
    last = rotation;
  }
  if (last === undefined) return 'an entry without a rotation seals nothing';
  const voterLogs = new Map(registry.voterLogs);
  const log = voterLogs.get(member.text);
  if (log !== undefined) {
    const extended = extendByAll(crypto, log, events);
    if (extended === undefined) return `a rotation of the voter ${member.name} does not hold`;
    voterLogs.set(member.text, extended);
  }
  const rotated: Member = { ...member, establishment: head, formerEstablishments: former, rotatedAt: at };
  const members = new Map(registry.members).set(member.text, rotated);
  return { registry: { ...registry, members, voterLogs }, seal: { member: rotated, rotation: last } };
}

/** Extends a key log by the events, in order. Returns `undefined` if an event does not continue the log. */
export function extendByAll(
  crypto: CryptoPort,
  log: Established,
  events: readonly SignedObject[],
): Established | undefined {
  let extended = log;
  for (const event of events) {
    const verdict = extendEstablishment(crypto, extended, event);
    if (verdict.kind === 'bad') return undefined;
    extended = verdict.established;
  }
  return extended;
}

/**
 * Returns the change that commits the rotations of a verified key log that the registry lacks. Undefined if the
 * registry has them all, or has a different key log.
 */
export function decideSeal(
  registry: Registry,
  log: Established,
): Extract<LedgerChange, { kind: 'rotate' }> | undefined {
  const member = memberOf(registry, log.aid);
  const known = member === undefined ? -1 : log.digests.findIndex((digest) => bytesEqual(digest, member.establishment));
  const events = known < 0 ? [] : log.events.slice(known + 1, known + 1 + LIMITS.rotationsPerEntryMax);
  return events.length === 0 ? undefined : { kind: 'rotate', aid: log.aid, events };
}
