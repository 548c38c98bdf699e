/**
 * Describes what happens to a node's apps when the node is taken out. The volumes feature adds the consequences for
 * their data.
 */
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { isSelected } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { followedDevicesOf, lackedDevices } from '../placement/devices.ts';
import type { Assignment } from '../records/records.ts';

export function appConsequences(
  parts: Parts,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[],
): readonly Consequence[] {
  if (change === 'readdress') return [];
  const others = parts.platform.members.online().filter(({ aid }) => aid !== node.aid && !alsoOff.includes(aid));
  const assigned = parts.nodes.assignedTo(node.aid);
  // After a failover, an app may wait on another node for the device that is plugged into this node.
  const waiting = parts.records
    .all()
    .map(({ key: name, value: { spec } }) => ({ name, spec }))
    .filter(({ name }) => !assigned.some((app) => app.name === name))
    .filter(({ spec }) => spec.replicas > 0 && spec.mode !== 'global' && followedDevicesOf(spec).length > 0)
    .filter(({ spec }) => hasDevices(node, spec) && !others.some((other) => hasDevices(other, spec)));
  return [...assigned, ...waiting].map((app) => consequenceFor(parts, app, { node, change, alsoOff, others }));
}

type App = Pick<Assignment, 'name' | 'spec'>;

const hasDevices = (node: NodeView, spec: App['spec']): boolean => lackedDevices(node, spec).length === 0;

interface Situation {
  readonly node: NodeView;
  readonly change: NodeChange;
  readonly alsoOff: readonly string[];
  /** The members that stay online. */
  readonly others: readonly NodeView[];
}

function consequenceFor(parts: Parts, assignment: App, situation: Situation): Consequence {
  const { name, spec } = assignment;
  const { node, change, others } = situation;
  const app = { kind: 'app', name };
  if (spec.mode === 'global')
    return { ...app, impact: 'stops', text: `${name} stops on ${node.name}, and goes on wherever else it runs` };
  const hosts = parts.nodes.replicasOf(name).map((replica) => replica.node);
  const free = others.filter(({ aid }) => !hosts.includes(aid));
  const obstacle = whyNoMove(parts, assignment, situation, free);
  if (obstacle === undefined)
    return { ...app, impact: 'moves', text: `${name} moves from ${node.name} to another node, and restarts there` };
  const hasOtherReplica = hosts.includes(node.aid) && free.length < others.length;
  if (hasOtherReplica)
    return { ...app, impact: 'degrades', text: `${name} goes on with one replica fewer: ${obstacle}` };
  const duration = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is off`;
  const text = `${name} does not run ${duration}: ${obstacle}`;
  return { ...app, impact: 'stops', text, facts: [fact('serving', name)] };
}

/**
 * Returns why the app cannot move off the node, or undefined if it can. `free` holds the online members that run no
 * replica of the app yet.
 */
function whyNoMove(
  { platform, nodes, volumes }: Parts,
  { name, spec }: App,
  { node, change, alsoOff }: Situation,
  free: readonly NodeView[],
): string | undefined {
  const onlyDevice = followedDevicesOf(spec).find((device) =>
    free.every((other) => lackedDevices(other, spec).includes(device)),
  );
  if (onlyDevice !== undefined) return `no other node has its device ${onlyDevice}`;
  if (spec.on.length === 1) return `it is pinned to ${node.name}`;
  if (volumes.holderOf(name, spec)?.canMove === false) return `a volume of it is only on ${node.name}`;
  const [first, ...more] = free.filter((other) => isSelected(other, spec));
  if (first === undefined) return `no other node that may run it ${alsoOff.length > 0 ? 'stays' : 'is'} online`;
  if ([first, ...more].every((other) => nodes.obstacles(other, name, spec).length > 0))
    return `no other node can take it (${first.name}: ${nodes.obstacles(first, name, spec).join(', ')})`;
  if (change !== 'stop') return undefined;
  if (spec.failover === 'manual') return 'its failover is manual';
  const staying = platform.members.list().filter(({ aid }) => aid !== node.aid && !alsoOff.includes(aid));
  const hasQuorum = (quorumMargin({ mesh: platform.node.ownStatus().mesh, nodes: staying }) ?? 0) >= 0;
  return hasQuorum ? undefined : 'too few voters stay online to move it';
}
