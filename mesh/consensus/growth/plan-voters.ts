/**
 * Automatic voter selection. The mesh grows to three and then five voters, keeps their number odd, and spreads them over failure domains. A voter that is
 * offline, sleeps, is an edge node, has weaker hardware than a spare, has lost trust or is drained is replaced after its successor votes. The Raft machine validates each change again (C-14, C-15). Runs on the
 * leader's view.
 */
import type { Millis } from '#core/time/time.ts';
import { quorumOf, type ServerId } from '../config/configuration.ts';
import { CONFIG_LIMITS } from '../config/limits.ts';
import { GROWTH_LIMITS as LIMITS } from './limits.ts';

/** A member as the leader sees it. */
export interface Candidate {
  readonly id: ServerId;
  /** Whether the member's role allows voting, and no user has removed its vote. */
  readonly mayVote: boolean;
  /** Whether the member is verified by the owner and online. Such a member needs no earned trust to vote. */
  readonly isVerified: boolean;
  /** Whether the member's class is laptop, so that it is expected to sleep. */
  readonly sleeps: boolean;
  /** Whether the member's class is edge, so that it votes only on the owner's command. */
  readonly isEdge?: boolean;
  /**
   * How unsuitable the member's hardware is for voting: 0 for a wired node with enough memory, and higher for worse
   * hardware.
   */
  readonly weakness?: number;
  /** Whether the member stays a voter even if a non-voter has better hardware. */
  readonly keepsVote?: boolean;
  /** The member's mesh-wide trust score in ten-thousandths; 0 if it has none. */
  readonly score: number;
  /** How long the node has been a member without a fall in its trust score. */
  readonly steadyMs: Millis;
  /** How long the member has been online; 0 if it is offline. */
  readonly upMs: Millis;
  /** How long the member has been offline; 0 if it is online. */
  readonly awayMs: Millis;
  /** Whether the member has no known problem with its disk, power or clock. */
  readonly isSound: boolean;
  /** Whether the member is being drained, and only its vote remains to be moved. */
  readonly isLeaving: boolean;
  /** The member's failure domain, from its labels; null if unknown. */
  readonly place: string | null;
}

export interface SelectionInputs {
  readonly voters: readonly ServerId[];
  /** Learners that will be promoted when they have caught up. */
  readonly coming: readonly ServerId[];
  /** Voters that keep their vote whatever their class and hardware. */
  readonly pinned?: readonly ServerId[];
  /** The configured quorum, if a user has set one. */
  readonly quorum: number | null;
  /** The lowest trust score, in ten-thousandths, at which a member may vote: 6,000, or less in a young mesh. */
  readonly scoreMin: number;
  /** The age of the mesh. */
  readonly ageMs: Millis;
  /** The time since the number of voters last grew. */
  readonly grownMs: Millis;
  /** The length of a day: 24 hours, or 24 minutes in the lab profile. */
  readonly dayMs: Millis;
}

/**
 * A change of the voters: members to add (`give`) or one to remove (`take`), with a reason for display. Null if no
 * change is needed.
 */
export type VoterStep = {
  readonly kind: 'give' | 'take';
  readonly ids: readonly ServerId[];
  readonly why: string;
} | null;

/** Returns the next change to make to the set of voters, or null if none is needed. */
export function planVoters(members: readonly Candidate[], inputs: SelectionInputs): VoterStep {
  const { voters: ids, coming, dayMs, grownMs } = inputs;
  const known = new Map(members.map((member) => [member.id, member]));
  const stuck = coming.filter((id) => (known.get(id)?.awayMs ?? 0) >= dayMs / 24).slice(0, 1);
  if (stuck.length > 0) return { kind: 'take', ids: stuck, why: 'it went offline before it could vote' };
  // Wait for pending promotions, so that only one change is in progress.
  if (coming.length > 0) return null;
  const voters = ids.flatMap((id) => known.get(id) ?? []);
  const spares = members.filter((each) => !ids.includes(each.id) && each.isEdge !== true && isEligible(each, inputs));
  const grow = (by: number, why: string): VoterStep => {
    const chosen = choose(spares, voters, by);
    return chosen.length < by ? null : { kind: 'give', ids: chosen, why };
  };
  const count = ids.length;
  const leaving = voters.find(({ isLeaving, awayMs }) => isLeaving && awayMs === 0);
  const handOver =
    leaving === undefined
      ? null
      : (successorOf(count, spares.length, grow, 'is draining') ??
        removalOf(leaving, voters, inputs, 'it is draining'));
  if (handOver !== null) return handOver;
  const alwaysOn = spares.filter(({ sleeps }) => !sleeps);
  const relief = replaceEdgeNode(voters, spares.length, grow, inputs) ?? replaceSleeper(voters, alwaysOn, inputs);
  if (relief !== null) return relief;
  const lost = voters.flatMap((voter) => {
    const why = faultOf(voter, inputs);
    return why === undefined ? [] : [{ id: voter.id, why }];
  });
  const [first] = lost;
  if (first !== undefined && count > 1) {
    // Add the successor first. Without one, removing two offline voters improves availability.
    const isSpent =
      count > 3 && (count % 2 === 0 || count >= CONFIG_LIMITS.votersMax || (spares.length === 0 && lost.length > 1));
    return isSpent ? { kind: 'take', ids: [first.id], why: `it ${first.why}` } : grow(1, `another voter ${first.why}`);
  }
  const exchange = replaceWeakVoter(voters, alwaysOn, inputs);
  if (exchange !== null) return exchange;
  // A node with weak hardware is accepted to reach three voters, but not to reach five.
  const leastWeakness = Math.min(...voters.map(weaknessOf));
  const suitable = count < 3 ? alwaysOn : alwaysOn.filter((spare) => weaknessOf(spare) <= leastWeakness);
  // One machine that sleeps may be the third voter. With two, the quorum would be lost while they sleep.
  const mayAddSleeper = count < 3 && spares.length > alwaysOn.length && !voters.some(({ sleeps }) => sleeps);
  const wanted = LIMITS.steps.findLast((step) => step <= count + suitable.length + Number(mayAddSleeper)) ?? 1;
  // Grow to the next odd number, at most once a day. The first step is immediate.
  const next = count % 2 === 0 ? count + 1 : count + 2;
  const mayGrow = count % 2 === 0 || count === 1 || grownMs >= dayMs;
  return wanted >= next && mayGrow ? grow(next - count, `${next} voters can lose ${(next - 1) / 2}`) : null;
}

const weaknessOf = ({ weakness = 0 }: Candidate): number => weakness;

type Grow = (by: number, why: string) => VoterStep;

/**
 * Returns the next step in replacing a voter that is an edge node, even if that leaves fewer voters. A mesh of only
 * edge nodes keeps its voters.
 */
function replaceEdgeNode(
  voters: readonly Candidate[],
  spareCount: number,
  grow: Grow,
  inputs: SelectionInputs,
): VoterStep {
  const edge = voters.find(
    ({ id, isEdge, awayMs }) => isEdge === true && awayMs === 0 && inputs.pinned?.includes(id) !== true,
  );
  if (edge === undefined) return null;
  const hasOtherClass = voters.some(({ isEdge }) => isEdge !== true);
  const successor = successorOf(voters.length, spareCount, grow, 'is an edge node');
  if (hasOtherClass) return successor ?? removalOf(edge, voters, inputs, 'it is an edge node');
  return successor ?? grow(1, 'another voter is an edge node');
}

/** Moves a vote to a node with better hardware. The successor votes first. */
function replaceWeakVoter(
  voters: readonly Candidate[],
  spares: readonly Candidate[],
  inputs: SelectionInputs,
): VoterStep {
  const [weakest] = voters
    .filter(({ id, keepsVote }) => keepsVote !== true && inputs.pinned?.includes(id) !== true)
    .sort((a, b) => weaknessOf(b) - weaknessOf(a) || (a.id < b.id ? -1 : 1));
  const count = voters.length;
  const growsFirst = count < 3 && count + spares.length >= 3;
  if (weakest === undefined || growsFirst || voters.some(({ awayMs }) => awayMs > 0)) return null;
  const isBetter = (other: Candidate): boolean => !other.sleeps && weaknessOf(other) < weaknessOf(weakest);
  if (count % 2 === 0)
    return voters.some(isBetter)
      ? removalOf(weakest, voters, inputs, 'other voters have a cable or more memory')
      : null;
  const ids = count < CONFIG_LIMITS.votersMax ? choose(spares.filter(isBetter), voters, 1) : [];
  return ids.length === 0 ? null : { kind: 'give', ids, why: 'it has a cable or more memory than another voter' };
}

/** Moves a vote from a machine that sleeps to one that stays on. The successors vote first. */
function replaceSleeper(
  voters: readonly Candidate[],
  alwaysOn: readonly Candidate[],
  inputs: SelectionInputs,
): VoterStep {
  const sleeper = voters.find(({ id, sleeps }) => sleeps && inputs.pinned?.includes(id) !== true);
  if (sleeper === undefined) return null;
  const count = voters.length;
  const wanted = count < 3 ? 4 - count : count % 2;
  const ids = count < CONFIG_LIMITS.votersMax ? choose(alwaysOn, voters, wanted) : [];
  if (ids.length > 0) return { kind: 'give', ids, why: 'it stays on, and another voter sleeps' };
  const hasSuccessor =
    count % 2 === 0 &&
    voters.some(({ sleeps }) => !sleeps) &&
    voters.every((voter) => voter === sleeper || voter.awayMs === 0);
  return hasSuccessor ? removalOf(sleeper, voters, inputs, 'it sleeps, and other voters stay on') : null;
}

/**
 * Returns the step that adds a successor before a voter is removed, so that fault tolerance does not drop. Null unless
 * the number of voters is odd and a spare exists.
 */
function successorOf(count: number, spareCount: number, grow: Grow, cause: string): VoterStep {
  const mayFollow = count % 2 === 1 && count < CONFIG_LIMITS.votersMax && spareCount > 0;
  return mayFollow ? grow(count === 1 && spareCount > 1 ? 2 : 1, `another voter ${cause}`) : null;
}

/** Removes a leaving voter once the others have a quorum without it. */
function removalOf(
  leaving: Candidate,
  voters: readonly Candidate[],
  { voters: ids, quorum }: SelectionInputs,
  why: string,
): VoterStep {
  const rest = ids.filter((id) => id !== leaving.id);
  const up = voters.filter((voter) => voter !== leaving && voter.awayMs === 0).length;
  return rest.length > 0 && up >= quorumOf({ voters: rest, learners: [], quorum })
    ? { kind: 'take', ids: [leaving.id], why }
    : null;
}

/** Whether a member may become a voter automatically. */
export function isEligible(
  member: Candidate | undefined,
  { scoreMin, ageMs, dayMs }: Pick<SelectionInputs, 'scoreMin' | 'ageMs' | 'dayMs'>,
): boolean {
  if (member === undefined) return false;
  const { mayVote, score, steadyMs, upMs, isSound, isVerified } = member;
  return (
    mayVote &&
    isSound &&
    (isVerified || (score >= scoreMin && steadyMs >= Math.min(dayMs, ageMs / 3) && upMs >= dayMs / 144))
  );
}

/** Why a voter should be replaced, if it should. */
function faultOf(
  { score, steadyMs, awayMs, isLeaving, isVerified }: Candidate,
  { scoreMin, dayMs }: SelectionInputs,
): string | undefined {
  if (awayMs >= dayMs / 24) return 'has been offline for a long time';
  if (awayMs > 0 && isLeaving) return 'was switched off while drained';
  return !isVerified && score < Math.min(LIMITS.scoreMin, scoreMin) && score > 0 && steadyMs >= dayMs
    ? 'is no longer trusted'
    : undefined;
}

/**
 * Picks `count` new voters from the spares. Prefers machines that stay on, then better hardware, then failure domains
 * with fewer voters, then higher trust. Ties go to the lower id.
 */
function choose(spares: readonly Candidate[], voters: readonly Candidate[], count: number): readonly ServerId[] {
  const alike = ({ place }: Candidate): number =>
    place === null ? 0 : voters.filter((voter) => voter.place === place).length;
  const [best] = [...spares].sort(
    (a, b) =>
      Number(a.sleeps) - Number(b.sleeps) ||
      weaknessOf(a) - weaknessOf(b) ||
      alike(a) - alike(b) ||
      b.score - a.score ||
      (a.id < b.id ? -1 : 1),
  );
  if (best === undefined || count === 0) return [];
  return [
    best.id,
    ...choose(
      spares.filter((spare) => spare !== best),
      [...voters, best],
      count - 1,
    ),
  ];
}
