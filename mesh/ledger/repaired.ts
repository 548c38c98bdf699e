/**
 * Applies a quorum repair to the ledger (C-54). The signer becomes the only voter and approver, and pending requests end. Members, invitations, settings and
 * scores are kept.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { effectiveRole, memberOf, type Registry, withVoters } from '#mesh/admission/registry.ts';
import { openRepair } from '#mesh/admission/repair-record.ts';
import { decideSeal, sealRotations } from '#mesh/admission/seal-rotations.ts';
import { type Approvals, withoutEffect } from '#mesh/approvals/state.ts';
import { firstApprovers, silence, type Approvers } from './approvers.ts';

interface Repaired {
  readonly registry: Registry;
  readonly approvals: Approvals;
  readonly approvers: Approvers;
}

/**
 * Applies a quorum repair entry, which makes its signer the only voter. Returns the new state, or the reason why the
 * entry is invalid.
 */
export function repaired(
  crypto: CryptoPort,
  before: Repaired,
  entry: { readonly index: number; readonly body: Uint8Array; readonly at: Millis },
): Repaired | string {
  const heir = openRepair(crypto, entry.body)?.heir;
  if (heir === undefined) return "the repairing node's keys do not fit into a log entry";
  const seal = decideSeal(before.registry, heir);
  const sealed = seal === undefined ? before : sealRotations(crypto, before.registry, heir.aid, seal.events, entry.at);
  if (typeof sealed === 'string') return sealed;
  const member = memberOf(sealed.registry, heir.aid);
  if (member === undefined || !bytesEqual(member.establishment, heir.head))
    return 'the repairing node is not a member, or has other keys';
  const role = effectiveRole(member);
  if (role !== 'member' && role !== 'voter') return `${member.name} is ${role} and cannot vote`;
  const { text } = member;
  let { approvals } = before;
  for (const state of before.approvals.requests.values())
    if (state.phase === 'open' || state.phase === 'certified') approvals = withoutEffect(approvals, state);
  return {
    registry: {
      ...withVoters(sealed.registry, [text], entry.at),
      index: entry.index,
      voterLogs: new Map([[text, heir]]),
    },
    approvals,
    approvers: { ...firstApprovers([text]), declined: silence(before.approvers, [text]).declined },
  };
}
