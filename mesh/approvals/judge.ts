/**
 * A voter's automatic check of a request: `approve`, `ask` (needs a manual decision) or `refuse` (cannot be approved even manually). It uses local knowledge
 * and binds only this voter.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { HOUR, type Millis } from '#core/time/time.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { operationOf, takesPerson } from './catalogue.ts';
import { hasSay } from './certificate.ts';
import { type Electorate, voterOf } from './electorate.ts';
import { adminsNeeded, confirmedBy, signersOf } from './endorsement.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';
import type { RequestEntry } from './request.ts';
import { stopsMesh } from './rollout.ts';
import { type Approvals, openRequests, type RequestState } from './state.ts';
import { splitReason } from './requester.ts';

/** What one voter knows locally, outside the log, when it judges a request. */
export interface VoterKnowledge {
  readonly self: Aid;
  /** This voter's trust level (0 to 4) for the initiator; null if unknown. */
  readonly initiatorLevel: number | null;
  /** Whether this voter knows the initiator to be quarantined, suspended or in an identity conflict. */
  readonly initiatorHeld: boolean;
  /** Whether Sentinel, the anomaly detector, has an open verdict against the initiator or the leader. */
  readonly verdictOpen: boolean;
  /** Whether a person has approved the request on a voter other than the node on which it was made. */
  readonly personElsewhere: boolean;
  /** Whether the target is online, as seen from this voter. */
  readonly isUp: (target: Aid) => boolean;
  /** Whether this voter trusts the target enough to make it a voter. */
  readonly mayVote: (target: Aid) => boolean;
  /** Whether the target is a remote device. */
  readonly isRemote?: (target: Aid) => boolean;
  /** Whether this voter has verified the proof of equivocation that the command cites against the target. */
  readonly isProven: (target: Aid) => boolean;
  /** Wall clock of this voter. */
  readonly wall: Millis;
}

export interface VoterJudgement {
  readonly says: 'approve' | 'ask' | 'refuse';
  /** The objections, for display. */
  readonly why: readonly string[];
}

/** The lowest trust level (T2) at which a node may request a command without an admin's signature. */
const LEVEL_MIN = 2;

export function judgeRequest(
  approvals: Approvals,
  electorate: Electorate,
  state: RequestState,
  knows: VoterKnowledge,
): VoterJudgement {
  const { order } = state;
  if (order.operation === 'member-convict') return judgeEvidence(electorate, state, knows);
  const refuse: string[] = [];
  if (!hasSay(order, knows.self, electorate)) refuse.push('the command is against this node, which cannot vote on it');
  if (knows.initiatorHeld) refuse.push('the requester is quarantined or has an identity conflict');
  if (knows.verdictOpen) refuse.push('a verdict against the requester or the leader is open');
  if (order.operation === 'voter-add' && order.targets.some((target) => knows.isRemote?.(target) === true))
    refuse.push('a remote device cannot vote');
  const { requester } = splitReason(state.request.reason);
  if (requester !== undefined && ![...approvals.operators.values()].some(({ name }) => name === requester))
    refuse.push(`${requester} is no longer an operator`);
  const isConfirmed = confirmedBy(approvals, state) !== undefined;
  if (signersOf(approvals, state).length === 0 && knows.initiatorLevel !== null && knows.initiatorLevel < LEVEL_MIN)
    refuse.push(`the requester is at T${knows.initiatorLevel}; T${LEVEL_MIN} is needed`);
  const lost = quorumLoss(electorate, state);
  if (lost?.says === 'refuse') refuse.push(...lost.why);
  if (refuse.length > 0) return { says: 'refuse', why: refuse };
  const ask =
    isResignation(state) && electorate.voters.length > 1
      ? []
      : [...(lost?.why ?? []), ...whyPerson(approvals, electorate, state, knows)];
  return {
    says:
      ask.length === 0 || (knows.personElsewhere && adminsNeeded(approvals) === 1) || isConfirmed ? 'approve' : 'ask',
    why: ask,
  };
}

/**
 * Returns an objection if a request would take more voters offline at once than the quorum allows, and otherwise
 * undefined. The result is the same on every node.
 */
export function quorumLoss(electorate: Electorate, entry: RequestEntry): VoterJudgement | undefined {
  const atOnce = votersAtOnce(electorate, entry);
  const spare = Math.floor((electorate.voters.length - 1) / 2);
  if (atOnce <= spare) return undefined;
  // With one or two voters none can be spared, but each must remain serviceable, so a person decides.
  const says = (electorate.voters.length <= 2 && atOnce === 1) || stopsMesh(entry.order) ? 'ask' : 'refuse';
  return { says, why: [`${atOnce} voter${atOnce === 1 ? '' : 's'} would be offline at once; at most ${spare} can be`] };
}

/** Whether the request is a voter asking to remove its own vote. */
function isResignation({ order, request }: RequestState): boolean {
  return order.operation === 'voter-remove' && order.targets.every((target) => bytesEqual(target, request.initiator));
}

/**
 * Judges a request to ban a member for equivocation, by the proof alone (SECU-10). Manual approval is not needed, and
 * cannot replace the proof.
 */
function judgeEvidence(electorate: Electorate, { order }: RequestState, knows: VoterKnowledge): VoterJudgement {
  if (!hasSay(order, knows.self, electorate))
    return { says: 'refuse', why: ['the command is against this node, which cannot vote on it'] };
  return order.targets.every(knows.isProven)
    ? { says: 'approve', why: [] }
    : { says: 'ask', why: ['the proof that it cites is unknown here'] };
}

/** The reasons why manual approval is needed. One manual approval by a party other than the initiator satisfies all voters. */
function whyPerson(
  approvals: Approvals,
  electorate: Electorate,
  { order, request }: RequestState,
  knows: VoterKnowledge,
): readonly string[] {
  const ask: string[] = [];
  const operation = operationOf(order.operation);
  const allowed = Math.max(1, Math.floor((electorate.memberCount * 3) / 10));
  if (order.targets.length > allowed)
    ask.push(
      `it affects ${order.targets.length} of ${electorate.memberCount} members; more than ${allowed} need manual approval`,
    );
  const alive =
    operation?.against === true
      ? order.targets.filter((target) => !bytesEqual(target, request.initiator) && knows.isUp(target)).length
      : 0;
  if (alive > 0) ask.push('a command against an online member needs manual approval');
  if (order.operation === 'policy-set') ask.push('admission changes need manual approval');
  if (order.operation === 'quorum-set') ask.push('a change of quorum needs manual approval');
  if (order.operation === 'voter-add' && voterOf(electorate, request.initiator) === undefined)
    ask.push('a vote that no voter requested needs manual approval');
  if (order.operation === 'voter-add' && !order.targets.every(knows.mayVote))
    ask.push('adding a voter with this little trust needs manual approval');
  const others = openRequests(approvals).filter(({ request: other }) => !bytesEqual(other.id, request.id)).length;
  if (others >= LIMITS.pendingApproveMax) ask.push(`${others} other requests are pending`);
  const recent = [...approvals.requests.values()].filter(
    (other) => wasAutomatic(other) && (other.decided?.at ?? 0) > knows.wall - HOUR,
  ).length;
  if (recent >= LIMITS.approvedPerHourMax) ask.push(`${recent} were approved in the last hour`);
  if (takesPerson(operation, electorate.voters.length) && ask.length === 0)
    ask.push('this command needs manual approval');
  return ask;
}

/**
 * Whether a request was approved without a person. The requester's own manual approval counts as a person's only if no
 * other voter was needed.
 */
function wasAutomatic({ phase, decided, confirmations, request }: RequestState): boolean {
  if (phase === 'vetoed' || decided === null || confirmations.length > 0) return false;
  const { decisions } = decided.set;
  return !decisions.some(
    ({ person, voter }) => person && (decisions.length === 1 || !bytesEqual(voter, request.initiator)),
  );
}

/** How many voters the command removes at once: one for a rollout, all targets for a command that the log applies. */
function votersAtOnce(electorate: Electorate, { order }: RequestEntry): number {
  const operation = operationOf(order.operation);
  if (operation?.risk === 'none') return 0;
  const voters = order.targets.filter((target) => voterOf(electorate, target) !== undefined).length;
  if (operation?.runs === 'in-turn')
    return order.operation === 'shutdown' || order.operation === 'wipe' ? voters : Math.min(voters, 1);
  return operation?.against === true ? voters : 0;
}
