/**
 * The rule of every rollout: which node goes next, and when the rollout waits or ends. Pure. See
 * docs/internals/operations.md#rollouts.
 */
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';
import type { Millis } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { ROLLOUT_LIMITS as LIMITS } from './limits.ts';

/** A member's part in a rollout. */
export interface Participant {
  readonly node: NodeView;
  /**
   * The node's state in the rollout. A `preparing` node has changed nothing yet; a `changing` node may be offline
   * because of the change.
   */
  readonly state: 'excluded' | 'due' | 'preparing' | 'changing' | 'done' | 'failed';
  /** The wall-clock time at which the node's rollout step began. Set while it is `preparing` or `changing`. */
  readonly since?: Millis | undefined;
  /**
   * The node's canary group: nodes of one group share a canary. A node without a group is its own canary, and so goes
   * alone.
   */
  readonly group?: string | undefined;
  /** Whether the owner expects the node to be offline at times. */
  readonly mayBeAway: boolean;
  /** The node's place in an order that the owner has confirmed. */
  readonly position?: number | undefined;
  /**
   * Whether an earlier rollout failed on this node. If so, it goes first, before that change can reach another node.
   */
  readonly hasFailedBefore?: boolean | undefined;
  /** Why the node must not be interrupted now, as text that follows "waits for". Undefined if nothing holds it. */
  readonly hold?: string | undefined;
  /** The node has just reported that its preparation fails. */
  readonly isStalled?: boolean | undefined;
  /** The node's last step was withdrawn because it stalled. */
  readonly isDemoted?: boolean | undefined;
}

export interface RolloutPolicy {
  /** The most nodes that change at one time, once the canary of their group has succeeded. */
  readonly nodesAtOnce: number;
  /** The time that a node may stay offline in its step. It then counts as lost, and is no longer waited for. */
  readonly lostAfterMs: Millis;
  /**
   * The most lost canaries that other nodes may replace. One more stops the rollout, because the change may be the
   * cause.
   */
  readonly lostCanariesMax: number;
  /** Whether the rollout waits for held nodes at its end. Otherwise it ends, and is continued once they are free. */
  readonly waitsForHolds: boolean;
}

export type Move =
  /** Begin a node's step. `ready` holds the nodes that could begin, in rollout order; only the first may begin now. */
  | { readonly kind: 'begin'; readonly ready: readonly Participant[] }
  | { readonly kind: 'withdraw'; readonly from: Participant }
  /** Wait. `text` names what for, and follows "waiting for". `status` warns if `isBlocked` is set. */
  | { readonly kind: 'wait'; readonly text: string; readonly isBlocked?: true }
  | { readonly kind: 'stop'; readonly cause: 'failed' | 'lost'; readonly at: readonly Participant[] }
  /** The rollout has ended. `left` holds the nodes that it has not finished, because they are offline or held. */
  | { readonly kind: 'done'; readonly left: readonly Participant[] };

export const isOnline = ({ self, liveness }: NodeView): boolean => self || liveness === 'up';

/**
 * Whether the mesh keeps its quorum while this node restarts. With one or two voters this is always true: the mesh
 * pauses during any voter's restart, which the owner's confirmation accepts.
 */
export function quorumSurvives(node: NodeView, members: readonly NodeView[]): boolean {
  const voters = members.filter(({ voter }) => voter);
  const others = voters.filter((each) => each.aid !== node.aid && isOnline(each));
  return !node.voter || voters.length <= 2 || others.length > voters.length / 2;
}

/** Compares two nodes for the rollout order. The server that the mesh misses least is the canary, and nodes that are often away come last. */
export function compareNodes(a: NodeView, b: NodeView): number {
  const rankOf = (node: NodeView): number => {
    if (classOf(node) !== 'server') return 3;
    if (node.leader) return 2;
    return node.voter ? 1 : 0;
  };
  return rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1);
}

/** Whether the node has been offline in its step for longer than the policy waits. */
export function isLost(participant: Participant, { lostAfterMs }: RolloutPolicy, now: Millis): boolean {
  return isInStep(participant) && offlineMsOf(participant, now) > lostAfterMs;
}

/** Decides what a rollout does next. `participants` has every member, because the quorum depends on all voters. */
export function nextMove(participants: readonly Participant[], policy: RolloutPolicy, now: Millis): Move {
  const inStep = participants.filter((each) => isInStep(each) && !hasLeftUnchanged(each));
  const active = inStep.filter((each) => !isLost(each, policy, now));
  const failed = participants.filter(({ state }) => state === 'failed');
  const lostCanaries = inStep.filter((each) => isLost(each, policy, now) && isCanary(each, participants));
  if (failed.length > 0) {
    const changing = active.filter(({ state, node }) => state === 'changing' && isOnline(node));
    return changing.length > 0 ? waitFor(changing) : { kind: 'stop', cause: 'failed', at: failed };
  }
  if (lostCanaries.length > policy.lostCanariesMax) return { kind: 'stop', cause: 'lost', at: lostCanaries };

  const ready = readyNodes(participants, active, policy);
  if (ready.length > 0) return { kind: 'begin', ready };
  const obstacle = active.find((each) => mustGiveWay(each, participants, active, policy, now));
  if (obstacle !== undefined) return { kind: 'withdraw', from: obstacle };
  if (active.length > 0) return waitFor(active);

  const due = participants.filter(({ state }) => state === 'due');
  const neededVoter = due.find(({ node, hold }) => isOnline(node) && hold === undefined);
  if (neededVoter !== undefined) {
    const offlineVoters = participants.filter(({ node }) => node.voter && !isOnline(node));
    const isBlocked = offlineVoters.every((each) => offlineMsOf(each, now) >= LIMITS.returnMs);
    return {
      kind: 'wait',
      text: `${listOf(offlineVoters)}, because the quorum needs ${neededVoter.node.name} until then`,
      ...(isBlocked && { isBlocked }),
    };
  }
  const held = due.find(({ hold }) => hold !== undefined);
  if (held !== undefined && policy.waitsForHolds)
    return { kind: 'wait', text: `${held.hold ?? ''} on ${held.node.name}` };
  const returning = due.filter(
    (each) => !isOnline(each.node) && !each.mayBeAway && offlineMsOf(each, now) < LIMITS.returnMs,
  );
  if (returning.length > 0) return waitFor(returning);
  return { kind: 'done', left: participants.filter((each) => each.state === 'due' || isInStep(each)) };
}

/** Returns why a finished rollout has not reached the node. */
export function whyLeft({ hold }: Participant): string {
  return hold === undefined ? 'it is offline' : `it waits for ${hold}`;
}

export const listOf = (participants: readonly Participant[]): string =>
  namesOf(participants.map(({ node }) => node.name));

/** The due nodes that could each begin while the `active` ones are in their steps, in rollout order. */
function readyNodes(
  participants: readonly Participant[],
  active: readonly Participant[],
  { nodesAtOnce }: RolloutPolicy,
): readonly Participant[] {
  const hasCanary = active.some((each) => isCanary(each, participants));
  const isFull = active.filter(({ node }) => isOnline(node)).length >= nodesAtOnce;
  if (hasCanary || isFull) return [];
  const members = participants.map(({ node }) => node);
  const isVoterBusy = active.some(({ node }) => node.voter);
  return participants
    .filter(({ state, node, hold }) => state === 'due' && isOnline(node) && hold === undefined)
    .filter(({ node }) => !node.voter || (!isVoterBusy && quorumSurvives(node, members)))
    .toSorted(compareParticipants);
}

function compareParticipants(a: Participant, b: Participant): number {
  const priorityOf = ({ isDemoted, hasFailedBefore }: Participant): number => {
    if (isDemoted === true) return 1;
    return hasFailedBefore === true ? -1 : 0;
  };
  return priorityOf(a) - priorityOf(b) || (a.position ?? 0) - (b.position ?? 0) || compareNodes(a.node, b.node);
}

/**
 * Whether a node whose preparation fails must give up its step: because it is held, or because it has long kept another
 * node waiting that has not tried yet.
 */
function mustGiveWay(
  participant: Participant,
  participants: readonly Participant[],
  active: readonly Participant[],
  policy: RolloutPolicy,
  now: Millis,
): boolean {
  const { isStalled, hold, since = now } = participant;
  if (isStalled !== true) return false;
  if (hold !== undefined) return true;
  const others = active.filter((each) => each !== participant);
  const hasSuccessor = readyNodes(participants, others, policy).some(({ isDemoted }) => isDemoted !== true);
  return hasSuccessor && now - since > LIMITS.stallMs;
}

/** Whether the node is a canary: it has no group, or no node of its group has succeeded yet. */
function isCanary({ group }: Participant, participants: readonly Participant[]): boolean {
  return group === undefined || !participants.some((each) => each.state === 'done' && each.group === group);
}

export function isInStep({ state }: Participant): boolean {
  return state === 'preparing' || state === 'changing';
}

/** Whether the node went away, as expected, before it changed anything. */
export function hasLeftUnchanged({ state, node, mayBeAway }: Participant): boolean {
  return state === 'preparing' && mayBeAway && !isOnline(node);
}

function offlineMsOf({ node, since }: Participant, now: Millis): Millis {
  return isOnline(node) ? 0 : now - Math.max(node.lastSeen ?? -Infinity, since ?? -Infinity);
}

function waitFor(participants: readonly Participant[]): Move {
  const names = participants.map(({ node }) => (isOnline(node) ? node.name : `${node.name} (offline)`));
  return { kind: 'wait', text: namesOf(names) };
}
