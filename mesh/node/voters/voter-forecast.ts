/** Runs automatic voter selection on members that have not changed yet, for the plan of that change. Pure. */
import { quorumOf } from '#mesh/consensus/config/configuration.ts';
import { type Candidate, planVoters, type SelectionInputs } from '#mesh/consensus/growth/plan-voters.ts';
import type { Capabilities } from '#mesh/node/state/views.ts';
import { placeOf, traitsOf } from './voter-traits.ts';

/** How one member is supposed to change. */
export interface Supposition {
  readonly capabilities: Capabilities | null;
  /** Set if a user gives or takes its vote. A member that leaves the mesh loses it. */
  readonly hasVote?: boolean | undefined;
  /** True if the member is offline now, and is supposed to be online. */
  readonly isBack?: boolean | undefined;
}

export interface VoterForecast {
  readonly voters: readonly string[];
  readonly quorum: number;
}

export function forecastVoters(
  present: readonly Candidate[],
  inputs: SelectionInputs,
  supposed: ReadonlyMap<string, Supposition>,
): VoterForecast {
  const members = present.map((member) => asSupposed(member, supposed.get(member.id)));
  const hasVote = (id: string): boolean => supposed.get(id)?.hasVote ?? inputs.voters.includes(id);
  const ordered = members.map(({ id }) => id).filter(hasVote);
  // The last voter hands its vote over before it loses it.
  let voters = ordered.length > 0 ? ordered : inputs.voters;
  const quorumAmong = (ids: readonly string[]): number =>
    quorumOf({ voters: ids, learners: [], quorum: inputs.quorum });
  // Each member gains or loses its vote at most once.
  for (let count = 0; count < members.length; count += 1) {
    const before = voters;
    const online = members.filter(({ id, awayMs }) => awayMs === 0 && before.includes(id));
    const step = online.length < quorumAmong(before) ? null : planVoters(members, { ...inputs, voters: before });
    if (step === null) break;
    voters = step.kind === 'give' ? [...before, ...step.ids] : before.filter((id) => !step.ids.includes(id));
  }
  return { voters, quorum: quorumAmong(voters) };
}

function asSupposed(member: Candidate, supposition: Supposition | undefined): Candidate {
  if (supposition === undefined) return member;
  const { capabilities, hasVote, isBack = false } = supposition;
  const isLeaving = capabilities?.drain !== undefined || hasVote === false;
  return {
    ...member,
    ...traitsOf(capabilities),
    place: placeOf(capabilities),
    awayMs: isBack ? 0 : member.awayMs,
    isLeaving,
    mayVote: member.mayVote && !isLeaving,
  };
}
