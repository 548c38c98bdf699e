/** Selects voters automatically (C-39). The leader proposes changes, and each voter checks them against its own observations. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { DAY, type Millis, NEVER } from '#core/time/time.ts';
import { isVerified } from '#mesh/admission/admission-kind.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { meshScoreOf } from '#mesh/admission/mesh-scores.ts';
import { effectiveRole, type Member } from '#mesh/admission/registry.ts';
import { hasAdmin } from '#mesh/approvals/operators.ts';
import { openRequests } from '#mesh/approvals/state.ts';
import {
  type Candidate,
  type SelectionInputs,
  isEligible,
  planVoters,
  type VoterStep,
} from '#mesh/consensus/growth/plan-voters.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { writeVoteArgs } from '#mesh/ledger/vote-args.ts';
import type { ApprovalRequests } from '#mesh/node/approvals/approval-requests.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { RepairFence } from '#mesh/node/log/repair-fence.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Refusal } from '#mesh/node/state/step.ts';
import type { Capabilities, ConditionKind } from '#mesh/node/state/views.ts';
import { TRUST_PROFILES } from '#mesh/trust/profiles.ts';
import { thetaEffective } from '#mesh/trust/young-mesh.ts';
import { givesWay, placeOf, traitsOf } from './voter-traits.ts';
import { forecastVoters, type Supposition, type VoterForecast } from './voter-forecast.ts';

/** Conditions that disqualify a voter, which needs reliable storage and power. */
const UNSOUND: ReadonlySet<ConditionKind> = new Set([
  'under-voltage',
  'storage-read-only',
  'storage-worn',
  'storage-filling',
]);

interface Dependencies {
  readonly access: PeerAccess;
  readonly presence: Presence;
  readonly fence: RepairFence;
  readonly requests: ApprovalRequests;
}

export class VoterSelection {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  #nextAt: Millis;
  /** Since when each member has been online or offline. */
  readonly #seen = new Map<AidText, { readonly isUp: boolean; readonly since: Millis }>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    this.#nextAt = node.now.mono + LIMITS.growthMs;
  }

  get wakeAt(): Millis {
    const { mesh, self } = this.#node;
    // A mesh of one has no candidates.
    return mesh?.isVoter(self.text) === true && mesh.registry.members.size > 1 ? this.#nextAt : NEVER;
  }

  tick(): void {
    const { mesh, now, self } = this.#node;
    if (now.mono < this.#nextAt) return;
    this.#nextAt = now.mono + LIMITS.growthMs;
    if (mesh === null || !mesh.isVoter(self.text)) return;
    const members = [...mesh.registry.members.values()];
    this.#trackLiveness(members);
    const { weakness, isEdge } = traitsOf(this.#capabilitiesOf(self.text));
    mesh.log.deferElections(weakness > 0 || isEdge);
    // Wait until pending voter requests have finished.
    if (openRequests(mesh.approvals).some(({ order }) => order.operation.startsWith('voter-'))) return;
    const { declined, granted, heard } = mesh.ledger.approvers;
    if (declined.has(self.text) && granted.has(self.text) && heard.size > 1) return this.#resignAgain();
    if (!(mesh.log.decides || this.#resigns(self.text)) || this.#node.options.choosesVoters === false) return;
    const { voters, quorum } = mesh.log.config;
    if (voters.some((text) => !mesh.ledger.approvers.granted.has(text))) return;
    const standards = this.#criteria(mesh);
    const step = planVoters(
      members.map((member) => this.#candidate(member, mesh, standards.scoreMin)),
      {
        ...standards,
        voters,
        quorum,
        // Without an operator key, the founder's vote is what lets its user confirm commands.
        pinned: hasAdmin(mesh.approvals.operators) ? [...mesh.ledger.approvers.witnesses] : voters,
        coming: [...mesh.ledger.approvers.granted].filter((text) => !voters.includes(text)),
        grownMs: now.wall - (mesh.registry.votedAt ?? mesh.mesh.genesis.foundedAt),
      },
    );
    if (step === null) return;
    // Other nodes do not remove an online voter that is resigning. The voter requests its own removal.
    const [first] = step.ids;
    const isFarewell =
      step.kind === 'take' && first !== undefined && this.#seen.get(first)?.isUp === true && this.#resigns(first);
    if (isFarewell ? first !== self.text : !mesh.log.decides) return;
    const operation = step.kind === 'give' ? 'voter-add' : 'voter-remove';
    for (const text of step.ids) {
      const member = mesh.registry.members.get(text);
      if (member === undefined) continue;
      const order = { operation, args: writeVoteArgs(false), targets: [member.aid] } as const;
      const done = (failed: Refusal | undefined): void => this.#reportChange(member, step, failed, standards.dayMs);
      this.#deps.requests.propose(order, step.why, { person: false, untilSettled: true, done });
    }
  }

  /**
   * Requests this voter's removal again after it was undone. When one of two voters is removed, a configuration change
   * already in progress grants its vote again (`followVoters`). Every version must apply the log alike, so that rule
   * cannot change.
   */
  #resignAgain(): void {
    const order = { operation: 'voter-remove', args: writeVoteArgs(true), targets: [this.#node.self.aid] } as const;
    const options = { person: false, untilSettled: true, done: (): void => undefined } as const;
    this.#deps.requests.propose(order, 'another voter change undid its removal', options);
  }

  #resigns(text: AidText): boolean {
    return this.#isLeaving(text) || givesWay(traitsOf(this.#capabilitiesOf(text)));
  }

  #isLeaving(text: AidText): boolean {
    return ['vote', 'done'].includes(this.#capabilitiesOf(text)?.drain ?? '');
  }

  #capabilitiesOf(text: AidText): Capabilities | null {
    const { self, facts, peers } = this.#node;
    return (text === self.text ? facts.capabilities : peers.get(text)?.capabilities) ?? null;
  }

  #reportChange(
    { text, name }: Member,
    { kind, why }: NonNullable<VoterStep>,
    failed: Refusal | undefined,
    dayMs: Millis,
  ): void {
    const what = kind === 'give' ? 'becomes a voter' : 'is no longer a voter';
    if (failed === undefined) return this.#node.event('VOTERS_CHOSEN', 'notice', `${name} ${what}: ${why}`, text, null);
    // Back off after a denial.
    this.#nextAt =
      this.#node.now.mono + (failed.code === ERROR_CODE.approvalNotGranted ? dayMs / 24 : 2 * LIMITS.growthMs);
    this.#node.event(
      'VOTERS_WAIT',
      'notice',
      `the voter change for ${name} is postponed (${why}): ${failed.text}`,
      text,
      null,
    );
  }

  /** Returns the voters that automatic selection would end with, if the members changed as supposed. */
  forecast(supposed: ReadonlyMap<string, Supposition>): VoterForecast {
    const { mesh, now, options } = this.#node;
    if (mesh === null) return { voters: [], quorum: 1 };
    const members = [...mesh.registry.members.values()];
    this.#trackLiveness(members);
    const standards = this.#criteria(mesh);
    const { voters, quorum } = mesh.log.config;
    const choosesVoters = options.choosesVoters !== false;
    return forecastVoters(
      members.map((member) => this.#candidate(member, mesh, standards.scoreMin)),
      {
        ...standards,
        voters,
        quorum,
        pinned: choosesVoters && hasAdmin(mesh.approvals.operators) ? [...mesh.ledger.approvers.witnesses] : voters,
        coming: [],
        grownMs: now.wall - (mesh.registry.votedAt ?? mesh.mesh.genesis.foundedAt),
      },
      supposed,
    );
  }

  /** Whether this voter would automatically approve making the member a voter. */
  mayVote(text: AidText): boolean {
    const { mesh } = this.#node;
    const member = mesh?.registry.members.get(text);
    if (mesh === null || member === undefined) return false;
    const standards = this.#criteria(mesh);
    return isEligible(this.#candidate(member, mesh, standards.scoreMin), standards);
  }

  #criteria(mesh: MeshState): Pick<SelectionInputs, 'scoreMin' | 'ageMs' | 'dayMs'> {
    const { genesis } = mesh.mesh;
    const profile = TRUST_PROFILES[genesis.trustProfile];
    const ageMs = Math.max(0, this.#node.now.wall - genesis.foundedAt);
    return { scoreMin: thetaEffective(ageMs, profile), ageMs, dayMs: Math.min(DAY, profile.timeScaleMs) };
  }

  #trackLiveness(members: readonly Member[]): void {
    const { now, self } = this.#node;
    for (const text of this.#seen.keys()) if (!members.some((member) => member.text === text)) this.#seen.delete(text);
    for (const { text } of members) {
      const isUp = text === self.text || this.#deps.presence.livenessOf(text) === 'up';
      if (this.#seen.get(text)?.isUp !== isUp) this.#seen.set(text, { isUp, since: now.mono });
    }
  }

  #isVerified(member: Member, mesh: MeshState): boolean {
    const peer = this.#node.peers.get(member.text);
    // Voters of mesh version 1 would ask a person before making a member a voter on these grounds.
    if (mesh.ledger.version < 2 || !isVerified(mesh.registry, member)) return false;
    return (
      this.#deps.requests.isUp(member.aid) &&
      (peer === undefined || (peer.restriction === null && !this.#deps.access.isSuspended(peer)))
    );
  }

  #candidate(member: Member, mesh: MeshState, scoreMin: number): Candidate {
    const { now, self, peers, facts } = this.#node;
    const { text } = member;
    const peer = peers.get(text);
    const { isUp, since } = this.#seen.get(text) ?? { isUp: false, since: now.mono };
    const logged = meshScoreOf(mesh.registry, text) ?? 0;
    // The log stores scores in steps, so within one step the leader's own score decides.
    const isNear =
      logged < scoreMin && logged + ADMISSION_LIMITS.scoreStep > scoreMin && (peer?.trust.score ?? 0) >= scoreMin;
    const { capabilities, conditions } =
      text === self.text ? facts : { capabilities: peer?.capabilities ?? null, conditions: peer?.conditions ?? [] };
    return {
      id: text,
      mayVote:
        ['member', 'voter'].includes(effectiveRole(member)) &&
        !mesh.isRemote(text) &&
        !mesh.ledger.approvers.declined.has(text) &&
        capabilities?.drain === undefined &&
        !this.#deps.fence.isApart(text) &&
        (peer === undefined || peer.trust.standing === 'clear'),
      isVerified: this.#isVerified(member, mesh) && capabilities !== null,
      ...traitsOf(capabilities),
      score: isNear ? scoreMin : logged,
      steadyMs: now.wall - Math.max(member.admittedAt, mesh.registry.scores.fellAt.get(text) ?? 0),
      upMs: isUp ? now.mono - since : 0,
      awayMs: isUp ? 0 : Math.max(1, now.mono - since),
      isSound: !conditions.some(({ kind, until }) => until === null && UNSOUND.has(kind)),
      isLeaving: this.#isLeaving(text),
      place: placeOf(capabilities),
    };
  }
}
