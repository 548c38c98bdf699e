/** The methods of `MeshNode` that only submit one command. */
import type { OperationName } from '#mesh/approvals/catalogue.ts';
import type { PushedRelease } from '#mesh/ledger/push-args.ts';
import type { FollowPlan, RepairPlan } from '#mesh/node/state/repair-views.ts';
import type { Command } from '#mesh/node/state/step.ts';
import type {
  AdmissionMode,
  AdmissionRequest,
  ClosedView,
  Invitation,
  InvitationShown,
  InviteOptions,
  NodeView,
  Ordered,
} from '#mesh/node/state/views.ts';
import type { Grant, RightsPolicy } from '#mesh/wire/access-names.ts';
import type { TrustAccount } from '#mesh/node/state/trust-explanation.ts';

export interface NamedIdentity {
  readonly aid: string;
  readonly name: string;
  readonly fingerprint: string;
}

export type TrustExplanation = { readonly peer: NodeView } & TrustAccount;

/**
 * The commands of a mesh node. A method that needs approval resolves when its request is in the log; `highRiskRequest`
 * shows its progress.
 */
export abstract class MeshCommands {
  protected abstract command<Value>(command: Command): Promise<Value>;

  async invite(options: InviteOptions): Promise<Invitation> {
    return this.command<Invitation>({ kind: 'invite', options });
  }

  /** Open and used invitations without their secrets. */
  async invitations(): Promise<readonly InvitationShown[]> {
    return this.command({ kind: 'invitations' });
  }

  async revokeInvitation(tokenId: string): Promise<void> {
    await this.command({ kind: 'revoke-invitation', tokenId });
  }

  /**
   * Approves a machine that waits for admission. `fingerprint` must be complete (16 characters, separators optional).
   */
  async approve(fingerprint: string, replaces?: string): Promise<AdmissionRequest> {
    return this.command<AdmissionRequest>({
      kind: 'approve',
      fingerprint,
      ...(replaces === undefined ? {} : { replaces }),
    });
  }

  async deny(fingerprint: string, reason: string): Promise<AdmissionRequest> {
    return this.command<AdmissionRequest>({ kind: 'deny', fingerprint, reason });
  }

  /** Remove a member that will not come back. */
  async forget(aidOrName: string): Promise<Ordered<NodeView>> {
    return this.command({ kind: 'forget', who: aidOrName });
  }

  /** Close an identity whose keys are gone; `replacedBy` names the member that has taken its place. */
  async closeIdentity(aidOrName: string, replacedBy: string | null): Promise<Ordered<ClosedView>> {
    return this.command({ kind: 'close', who: aidOrName, replacedBy });
  }

  /** Bans an identity, and its machine too if the hardware holds a secret. */
  async bar(aidOrName: string, reason: string): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'bar', who: aidOrName, reason });
  }

  /** Lifts a ban. A ban for signing conflicting statements cannot be lifted. */
  async unbar(aidOrName: string): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'unbar', who: aidOrName });
  }

  /** Makes a member a voter once it has caught up with the log. A `witness` leads only if no other voter can. */
  async addVoter(aidOrName: string, witness: boolean): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'add-voter', who: aidOrName, witness });
  }

  /** Plans a repair that makes this node the only voter after a lost quorum. With the plan's id, performs it. */
  async repairQuorum(reason: string, plan: string | null): Promise<RepairPlan> {
    return this.command({ kind: 'repair-quorum', reason, plan });
  }

  /** Plans, or with the plan's id performs, the adoption of another member's log. */
  async follow(aidOrName: string, plan: string | null): Promise<FollowPlan> {
    return this.command({ kind: 'follow', who: aidOrName, plan });
  }

  async removeVoter(aidOrName: string): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'remove-voter', who: aidOrName });
  }

  /** Resolves an identity conflict. `copy` is the copy's boot id, address or MAC; null if there is only one machine. */
  async settle(aidOrName: string, copy: string | null): Promise<Ordered<unknown>> {
    return this.command({ kind: 'settle', who: aidOrName, copy });
  }

  /** Runs a rollout that changes nothing, to test the approval process. */
  async drill(targets: readonly string[], reason: string): Promise<Ordered<null>> {
    return this.command({ kind: 'drill', targets, reason });
  }

  /** Drains members one at a time, or with `isOver` returns them to service. */
  async drain(targets: readonly string[], isOver: boolean): Promise<Ordered<null>> {
    return this.command({ kind: isOver ? 'undrain' : 'drain', targets, reason: '' });
  }

  /** Installs a release on members one at a time. Each reports after the new agent has passed its health check. */
  async pushAgent(targets: readonly string[], release: PushedRelease): Promise<Ordered<null>> {
    return this.command({ kind: 'push-agent', targets, release });
  }

  /** Runs an operation on members one at a time. `words` are its arguments. */
  async act(
    operation: OperationName,
    words: readonly string[],
    targets: readonly string[],
    reason: string,
    unattended?: boolean,
  ): Promise<Ordered<null>> {
    return this.command({ kind: 'act', operation, words, targets, reason, unattended });
  }

  /** Raises the mesh version to the one the members support, which ends the rollback window. */
  async finalizeUpgrade(dryRun: boolean): Promise<{ readonly from: number; readonly to: number }> {
    return this.command({ kind: 'finalize-upgrade', dryRun });
  }

  /** Record that the owner vouches for a member. Only a verified member or a voter may ask. */
  async verify(who: string): Promise<NamedIdentity> {
    return this.command({ kind: 'verify', who });
  }

  /** Replace the list of sensitive data that a member may receive whatever its trust. */
  async grant(who: string, grants: readonly Grant[]): Promise<Ordered<null>> {
    return this.command({ kind: 'grant', who, grants });
  }

  async setRightsPolicy(policy: RightsPolicy): Promise<Ordered<null>> {
    return this.command({ kind: 'set-rights-policy', policy });
  }

  async setAdmission(admission: AdmissionMode): Promise<Ordered<null>> {
    return this.command({ kind: 'set-admission', admission });
  }

  /** Sets the approval quorum of a command or class; null restores the default. */
  async setQuorum(command: string, quorum: number | null): Promise<Ordered<null>> {
    return this.command({ kind: 'set-quorum', command, quorum });
  }

  /** Returns the history from which a peer's trust score is computed, with an export that can be verified offline. */
  async explainTrust(aidOrName: string): Promise<TrustExplanation> {
    return this.command<TrustExplanation>({ kind: 'explain-trust', who: aidOrName });
  }

  /** Measures the round-trip time to a member over the authenticated link. Used by `doctor` and the benchmarks. */
  async ping(aidOrName: string): Promise<{ rttMs: number }> {
    return this.command<{ rttMs: number }>({ kind: 'ping', who: aidOrName });
  }
}
