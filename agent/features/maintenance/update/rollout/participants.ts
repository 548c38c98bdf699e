/** Decides which release is due, and each node's part in its rollout. Pure. */
import { isOnline, type Participant, type RolloutPolicy } from '#agent/features/cluster/members/public/rollout/rule.ts';
import { hasJustStopped } from '#agent/platform/peers/absence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { LOST_MS, NODES_AT_ONCE } from '../public/limits.ts';
import { archOf } from '../install/rollout-plan.ts';
import type { Records, Turn } from './records.ts';
import { isNewer } from './verify.ts';

/**
 * The rollout policy for releases. It tolerates one lost canary: a node rolls back a release that does not start, so
 * the cause is more likely its machine.
 */
export const RELEASE_POLICY: RolloutPolicy = {
  nodesAtOnce: NODES_AT_ONCE,
  lostAfterMs: LOST_MS,
  lostCanariesMax: 1,
  waitsForHolds: false,
};

export const isActive = ({ phase }: Pick<Turn, 'phase'>): boolean => phase === 'downloading' || phase === 'restarting';

export const hasFailed = ({ phase }: Turn): boolean => phase === 'failed';

/**
 * Returns the steps of the current rollout. A repeated rollout inherits the steps in progress, so that a node on trial
 * does not count as a success. The step of a canary that has died is not inherited.
 */
export function turnsOf({ turns, earlierTurns }: Records, nodes: readonly NodeView[], now: number): readonly Turn[] {
  const present = nodes.filter((node) => isOnline(node) || hasJustStopped(node, now));
  const inherited = earlierTurns
    .filter((turn) => isActive(turn) && present.some(({ aid }) => aid === turn.node))
    .map((turn) => ({ ...turn, detail: '', since: now }));
  return [...turns, ...inherited];
}

/** Whether the node runs an older version than `version`. A node whose version is unknown counts as outdated. */
export const isOutdated = ({ capabilities }: NodeView, version: string): boolean =>
  capabilities === null || isNewer(version, capabilities.agentVersion);

/**
 * Whether a published version may be reported or installed by the schedule. A release that has failed or was cancelled
 * is not tried again without a request, but its publisher may go back to an earlier release.
 */
export function isUndecided(version: string, { latest, turns }: Records, nodes: readonly NodeView[]): boolean {
  if (latest === undefined || isNewer(version, latest.version)) return true;
  const isAbandoned = latest.isCancelled || turns.some(hasFailed);
  return isAbandoned && version !== latest.version && nodes.some((node) => isKnownOutdated(node, version));
}

export function isKnownOutdated(node: NodeView, version: string): boolean {
  return node.capabilities !== null && isOutdated(node, version);
}

/**
 * Returns each node's state in the current rollout. Nodes are grouped by processor type, and each group has its own
 * canary.
 */
export function participantsOf(
  records: Records,
  members: readonly NodeView[],
  now: number,
  mayBeAway: (node: NodeView) => boolean,
): readonly Participant[] {
  const version = records.rollout?.version;
  if (version === undefined) return [];
  const turns = turnsOf(records, members, now);
  const listed = members.map((node): Participant => {
    const turn = turns.find((each) => each.node === node.aid);
    const state = turn === undefined ? idleStateOf(node, version) : stateOf(turn, node, now);
    return { node, state, since: turn?.since, group: archOf(node), mayBeAway: mayBeAway(node) };
  });
  // The rollout must stay stopped if the node on which the release has failed is removed.
  const isFailureRemoved = turns.some(hasFailed) && !listed.some(({ state }) => state === 'failed');
  const [anyNode] = members;
  if (!isFailureRemoved || anyNode === undefined) return listed;
  const former = { ...anyNode, aid: '', name: 'a former member', voter: false };
  return [...listed, { node: former, state: 'failed', mayBeAway: false }];
}

function idleStateOf(node: NodeView, version: string): Participant['state'] {
  if (node.capabilities === null) return 'excluded';
  return isOutdated(node, version) ? 'due' : 'done';
}

function stateOf({ phase }: Turn, node: NodeView, now: number): Participant['state'] {
  if (phase === 'failed' || phase === 'done') return phase;
  if (phase === 'skipped') return 'excluded';
  // A node restarts as soon as its download ends, usually before it is polled again.
  return phase === 'restarting' || hasJustStopped(node, now) ? 'changing' : 'preparing';
}
