/** `update-packages` and `reboot` as rollouts. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { compareNodes } from '#agent/features/cluster/members/public/rollout/rule.ts';
import { approvalReason } from '#agent/platform/contract/inputs.ts';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const input = z.object({
  /** The target nodes, in rollout order. */
  nodes: z.array(z.object({ aid: z.string(), name: z.string() })).min(1),
  /** The packages to update. Empty means all packages; a reboot also leaves it empty. */
  packages: z.array(z.string()),
  reason: approvalReason,
  /**
   * How many nodes one high-risk request covers. A request expires after an hour, so each node gets its own, unless
   * people would have to approve every request.
   */
  nodesPerRequest: z.int().min(1),
});
export type RolloutInput = z.output<typeof input>;

/**
 * The ids of a rollout's finished requests. The rollout stores them as its checkpoint and returns them as its result.
 */
export const doneRequests = z.array(z.string());

/**
 * Compares two nodes to decide which runs an action first. The node that the user is connected to comes late. A package
 * update starts with a server as its canary. Any other action takes the voters last, because the other nodes need the
 * log to report their outcomes.
 */
export function compareTargets(action: string, a: NodeView, b: NodeView): number {
  const bySelf = Number(a.self) - Number(b.self);
  if (action !== 'update-packages') return bySelf || Number(a.voter) - Number(b.voter) || compareNodes(a, b);
  return Number(classOf(b) === 'server') - Number(classOf(a) === 'server') || bySelf || compareNodes(a, b);
}

function rolloutKind(action: string, lock: string, title: string): OperationKind<RolloutInput> {
  return {
    name: `actions.${action}`,
    input,
    needsAdmin: false,
    patienceMs: HOUR,
    settleMs: 15 * SECOND,
    title: ({ nodes }) => `${title} ${nodes.map(({ name }) => name).join(', ')}`,
    // A node's own update holds that node's lock, so the rollout uses a lock with a different name.
    locks: ({ nodes }) => nodes.map(({ aid }) => `${lock} ${aid}`),
    permits: ({ nodes, packages }, { method, input: call }) =>
      method === 'act' &&
      call['action'] === action &&
      isDeepStrictEqual(call['words'], packages) &&
      Array.isArray(call['on']) &&
      call['on'].length > 0 &&
      call['on'].every((node) => nodes.some(({ aid }) => aid === node)),
  };
}

export const packageRollout = rolloutKind('update-packages', 'packages', 'rolling out package updates to');
export const rebootRollout = rolloutKind('reboot', 'reboot', 'rebooting');
