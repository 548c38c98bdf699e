/** The methods of `MeshNode` that only submit one command. mesh-node.ts documents them. */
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
import type { NamedIdentity, TrustExplanation } from './mesh-node.ts';

export abstract class MeshCommands {
  protected abstract command<Value>(command: Command): Promise<Value>;

  async invite(options: InviteOptions): Promise<Invitation> {
    return this.command<Invitation>({ kind: 'invite', options });
  }

  async invitations(): Promise<readonly InvitationShown[]> {
    return this.command({ kind: 'invitations' });
  }

  async revokeInvitation(tokenId: string): Promise<void> {
    await this.command({ kind: 'revoke-invitation', tokenId });
  }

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

  async forget(aidOrName: string): Promise<Ordered<NodeView>> {
    return this.command({ kind: 'forget', who: aidOrName });
  }

  async closeIdentity(aidOrName: string, replacedBy: string | null): Promise<Ordered<ClosedView>> {
    return this.command({ kind: 'close', who: aidOrName, replacedBy });
  }

  async bar(aidOrName: string, reason: string): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'bar', who: aidOrName, reason });
  }

  async unbar(aidOrName: string): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'unbar', who: aidOrName });
  }

  async addVoter(aidOrName: string, witness: boolean): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'add-voter', who: aidOrName, witness });
  }

  async repairQuorum(reason: string, plan: string | null): Promise<RepairPlan> {
    return this.command({ kind: 'repair-quorum', reason, plan });
  }

  async follow(aidOrName: string, plan: string | null): Promise<FollowPlan> {
    return this.command({ kind: 'follow', who: aidOrName, plan });
  }

  async removeVoter(aidOrName: string): Promise<Ordered<NamedIdentity>> {
    return this.command({ kind: 'remove-voter', who: aidOrName });
  }

  async settle(aidOrName: string, copy: string | null): Promise<Ordered<unknown>> {
    return this.command({ kind: 'settle', who: aidOrName, copy });
  }

  async drill(targets: readonly string[], reason: string): Promise<Ordered<null>> {
    return this.command({ kind: 'drill', targets, reason });
  }

  async drain(targets: readonly string[], isOver: boolean): Promise<Ordered<null>> {
    return this.command({ kind: isOver ? 'undrain' : 'drain', targets, reason: '' });
  }

  async pushAgent(targets: readonly string[], release: PushedRelease): Promise<Ordered<null>> {
    return this.command({ kind: 'push-agent', targets, release });
  }

  async act(
    operation: OperationName,
    words: readonly string[],
    targets: readonly string[],
    reason: string,
    unattended?: boolean,
  ): Promise<Ordered<null>> {
    return this.command({ kind: 'act', operation, words, targets, reason, unattended });
  }

  async finalizeUpgrade(dryRun: boolean): Promise<{ readonly from: number; readonly to: number }> {
    return this.command({ kind: 'finalize-upgrade', dryRun });
  }

  async verify(who: string): Promise<NamedIdentity> {
    return this.command({ kind: 'verify', who });
  }

  async grant(who: string, grants: readonly Grant[]): Promise<Ordered<null>> {
    return this.command({ kind: 'grant', who, grants });
  }

  async setRightsPolicy(policy: RightsPolicy): Promise<Ordered<null>> {
    return this.command({ kind: 'set-rights-policy', policy });
  }

  async setAdmission(admission: AdmissionMode): Promise<Ordered<null>> {
    return this.command({ kind: 'set-admission', admission });
  }

  async setQuorum(command: string, quorum: number | null): Promise<Ordered<null>> {
    return this.command({ kind: 'set-quorum', command, quorum });
  }

  async explainTrust(aidOrName: string): Promise<TrustExplanation> {
    return this.command<TrustExplanation>({ kind: 'explain-trust', who: aidOrName });
  }

  async ping(aidOrName: string): Promise<{ rttMs: number }> {
    return this.command<{ rttMs: number }>({ kind: 'ping', who: aidOrName });
  }
}
