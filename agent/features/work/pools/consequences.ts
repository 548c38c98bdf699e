/** What happens to the pools whose deployed workers run on only one node when it is taken out. Pure. */
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export interface DeployedPool {
  readonly name: string;
  /** The members that its deployment selects, and that can take work. */
  readonly nodes: readonly NodeView[];
}

export function poolConsequences(
  pools: readonly DeployedPool[],
  node: NodeView,
  change: NodeChange,
): readonly Consequence[] {
  if (change === 'readdress') return [];
  const isOtherWorker = ({ aid, self, liveness }: NodeView): boolean => aid !== node.aid && (self || liveness === 'up');
  const duration = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is out of service`;
  return pools
    .filter(({ nodes }) => nodes.some(({ aid }) => aid === node.aid) && !nodes.some(isOtherWorker))
    .map(({ name }) => ({
      kind: 'pool',
      name,
      impact: 'stops',
      text: `the pool ${name} has no deployed workers ${duration}, so its jobs wait`,
    }));
}
