/** Checks and submits the owner's resolution of an identity conflict. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ResolvedMachines } from '#mesh/admission/entries.ts';
import type { Member } from '#mesh/admission/registry.ts';
import { bootName } from '#mesh/hcth/conflict-notice.ts';
import type { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import { findHolder } from '#mesh/node/history/conflict.ts';
import type { IdentityConflicts } from '#mesh/node/history/identity-conflicts.ts';
import type { KnownCopies } from '#mesh/node/history/known-copies.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { Proposals } from '#mesh/node/log/proposals.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';

interface Dependencies {
  readonly replica: LogReplica;
  readonly proposals: Proposals;
  readonly copies: KnownCopies;
  readonly conflicts: IdentityConflicts;
  readonly requests: ApprovalRequests;
}

export class ConflictResolver {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
  }

  settle(id: number, who: string, copy: string | null, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#node.refuse(id, ERROR_CODE.unknownMember, `no member is called "${who}"`);
    const contest = this.#deps.conflicts.conflictOf(member.text);
    if (copy === null) {
      if (contest !== undefined)
        return this.#node.refuse(
          id,
          ERROR_CODE.cloneNotNamed,
          `${member.name} is on two machines, ${contest.holders.map((one) => bootName(one.meaning)).join(' and ')}: say which is the copy`,
        );
      // The member's history may be frozen only on other nodes, so submit the resolution whatever this voter sees.
      return this.#decide(id, member, null, null);
    }
    if (contest === undefined)
      return this.#node.refuse(id, ERROR_CODE.noIdentityConflict, `no node has seen ${member.name} on two machines`);
    const holder = findHolder(contest, copy);
    if (holder === undefined)
      return this.#node.refuse(
        id,
        ERROR_CODE.cloneNotNamed,
        `"${copy}" is neither of the two machines: ${contest.holders.map((one) => bootName(one.meaning)).join(' and ')}`,
      );
    const original = contest.holders.find((other) => other !== holder) ?? holder;
    const machines = { copy: holder.digest, original: original.digest };
    if (member.text === this.#node.self.text && this.#deps.copies.roleOfThisMachine(machines) === 'copy')
      return this.#node.refuse(
        id,
        ERROR_CODE.cloneNotNamed,
        'this machine would be the copy; run the command on the machine that you want to keep',
      );
    this.#decide(id, member, machines, { name: member.name, copy: bootName(holder.meaning) });
  }

  /**
   * Submits the resolution: for approval if there are several voters, otherwise directly. If a sole voter resolves its
   * own conflict, this machine is the original, and its log wins (C-41).
   */
  #decide(id: number, member: Member, machines: ResolvedMachines | null, value: unknown): void {
    const { mesh, now, self } = this.#node;
    const before = mesh?.log.commitIndex ?? 0;
    const change = { kind: 'settle', aid: member.aid, machines, by: self.aid, certificate: null } as const;
    if (mesh !== null && mesh.electorate.voters.length > 1) return this.#deps.requests.decide(id, change, value);
    // A sole voter's decision is a single log entry, which the voter can present to nodes that have no ledger.
    this.#deps.proposals.decide(id, change, { request: null, value });
    if (mesh !== null && member.text === self.text && mesh.log.commitIndex > before)
      this.#deps.replica.onLog(mesh.log.assertOwn(now));
  }
}
