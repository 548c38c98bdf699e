/** Whether nodes can be rebooted or shut down now. The button, a sentence and the agent all ask this. Pure. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';

type Mesh = Pick<StatusView, 'mesh' | 'nodes'>;
export type Power = 'reboot' | 'shutdown';

const isOnline = ({ self, liveness }: NodeView): boolean => self || liveness === 'up';

/** Whether enough voters stay online to change anything. Nodes reboot one at a time. */
export function keepsQuorum(action: Power, { mesh, nodes }: Mesh, targets: readonly NodeView[]): boolean {
  const leaving = targets.filter((node) => node.voter && isOnline(node)).length;
  const online = nodes.filter((node) => node.voter && isOnline(node)).length;
  return online - (action === 'reboot' ? Math.min(1, leaving) : leaving) >= (mesh?.quorum ?? 1);
}

/**
 * Returns why the targets cannot go offline now, or undefined if they can. With three or more voters, a request that
 * would end the quorum would wait, and take its node down unexpectedly later.
 */
export function powerRefusal(
  action: Power,
  status: Mesh,
  targets: readonly NodeView[],
): { readonly cause: string; readonly next: string } | undefined {
  const voters = status.nodes.filter(({ voter }) => voter);
  const isTarget = ({ aid }: NodeView): boolean => targets.some((target) => target.aid === aid);
  const stopsAll = action === 'shutdown' && voters.filter(isOnline).every(isTarget);
  if (voters.length <= 2 || stopsAll || keepsQuorum(action, status, targets)) return undefined;
  const offline = voters.filter((node) => !isOnline(node)).map(({ name }) => name);
  return {
    cause: 'too few nodes would stay on to keep the mesh working',
    next: offline.length > 0 ? `Bring ${listOf(offline)} back first.` : 'Select fewer nodes, or all of them.',
  };
}
