/** The admission and approval policy, for display. */
import { votersOf } from '#mesh/admission/registry.ts';
import type { AdmissionMode } from '#mesh/admission/roles.ts';
import { LOG_QUORUM, OPERATIONS, type OperationName, type Risk } from '#mesh/approvals/catalogue.ts';
import { adminsNeeded } from '#mesh/approvals/endorsement.ts';
import { neededFor } from '#mesh/approvals/state.ts';
import { quorumOf } from '#mesh/consensus/config/configuration.ts';
import type { RightsPolicy } from '#mesh/wire/access-names.ts';
import { electorateOf, type Ledger } from './ledger.ts';

export interface CommandPolicy {
  readonly name: OperationName;
  readonly risk: Risk;
  readonly what: string;
  /** The number of approvals that the command needs now; null if the mesh has too few voters to approve it. */
  readonly needed: number | null;
  /** Whether the quorum was set explicitly, for the command or its class. */
  readonly set: boolean;
  readonly person: boolean;
}

export interface PolicyView {
  readonly admission: AdmissionMode;
  readonly rights: RightsPolicy;
  readonly voters: number;
  /** The Raft quorum: the number of voters needed to commit an entry or elect a leader. */
  readonly decisions: number;
  /** The number of admins who must sign a command that needs manual approval. Older agents omit this field. */
  readonly admins?: number;
  readonly commands: readonly CommandPolicy[];
}

/** The catalogue's commands that this release implements. */
const OFFERED: ReadonlySet<OperationName> = new Set([
  'drill', 'drain', 'undrain', 'agent-push', 'reboot', 'shutdown', 'service-restart', 'package-update', 'file-put', 'folder-copy', 'member-remove', 'member-close', 'member-bar', 'member-convict', 'member-unbar', 'member-settle', 'voter-add', 'voter-remove',
  'quorum-set', 'policy-set', 'token-voter', 'operator-add', 'operator-revoke', 'store-write',
]); // oxfmt-ignore

export function policyView(ledger: Ledger): PolicyView {
  const { registry, approvals } = ledger;
  const voters = electorateOf(ledger).voters.length;
  const commands = OPERATIONS.filter(({ name }) => OFFERED.has(name)).map(({ name, risk, what, person }) => {
    const needed = neededFor(approvals, { operation: name }, voters);
    return { name, risk, what, needed, set: approvals.quorums.has(name) || approvals.quorums.has(risk), person };
  });
  const decisions = quorumOf({
    voters: votersOf(registry).map(({ text }) => text),
    learners: [],
    quorum: approvals.quorums.get(LOG_QUORUM) ?? null,
  });
  return {
    admission: registry.admission,
    rights: registry.strict ? 'strict' : 'admission',
    voters,
    decisions,
    admins: adminsNeeded(approvals),
    commands,
  };
}
