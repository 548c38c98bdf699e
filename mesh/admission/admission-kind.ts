/**
 * The rights that the log records for each member, which are the same on every node. mesh/trust/rights.ts adds local
 * evidence.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Aid, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { type AdmissionKind, GRANTS } from '#mesh/wire/access-names.ts';
import type { GrantChange } from './entries.ts';
import type { AdmissionWay, MembershipRecord } from './membership-record.ts';
import { effectiveRole, type Member, memberOf, type Registry, tokenOf } from './registry.ts';
import { roleLevelMax } from './roles.ts';

const KIND_BY_WAY: Readonly<Record<AdmissionWay['kind'], AdmissionKind>> = {
  genesis: 'verified',
  approval: 'verified',
  token: 'invited',
  open: 'unattended',
};

export function admissionOf(member: Member): AdmissionKind {
  return member.admission ?? KIND_BY_WAY[member.way.kind];
}

/**
 * Whether a member has the rights of a verified member. It does not under the strict policy, as an observer, or while
 * it is quarantined or suspended.
 */
export function isVerified(registry: Registry, member: Member): boolean {
  return !registry.strict && admissionOf(member) === 'verified' && roleLevelMax(effectiveRole(member)) >= 2;
}

/**
 * Returns the highest admission kind that this member can give to another. A voter signs admissions, so it can give any
 * kind.
 */
export function admissionGivenBy(registry: Registry, aid: Aid): AdmissionKind {
  const member = memberOf(registry, aid);
  if (member === undefined || roleLevelMax(effectiveRole(member)) < 2) return 'unattended';
  return member.voter ? 'verified' : admissionOf(member);
}

/** Returns a new member's admission kind if it is lower than its way of admission implies, and otherwise null. */
export function loweredAdmission(registry: Registry, { way, voter }: MembershipRecord): AdmissionKind | null {
  if (way.kind === 'token') return tokenOf(registry, way.tokenId)?.unattended === true ? 'unattended' : null;
  const given = way.kind === 'approval' && !bytesEqual(way.by, voter) ? admissionGivenBy(registry, way.by) : 'verified';
  return given === 'verified' ? null : given;
}

/**
 * Returns the member as verified by the member `by`, or the reason why `by` cannot verify it. Verification also ends
 * the quarantine that open admission imposes.
 */
export function verifiedMember(registry: Registry, member: Member, by: Aid): Member | string {
  if (admissionGivenBy(registry, by) !== 'verified')
    return `${memberOf(registry, by)?.name ?? fingerprintOf(by)} is not verified itself; run \`robonet node verify ${member.name}\` on a verified member`;
  if (member.suspended !== null)
    return `another machine also used the invitation of ${member.name}; first run \`robonet approve ${member.fingerprint}\``;
  return { ...member, admission: 'verified', role: member.role === 'quarantine' ? 'member' : member.role };
}

export function grantedMember(member: Member, { grants }: GrantChange): Member {
  return { ...member, grants: GRANTS.filter((grant) => grants.includes(grant)) };
}
