/** Plans the drills of the mesh's defences: Sentinel, and the detection of a copied key. Pure. */
import type { Conditions } from '#agent/features/security/sentinel/contract.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Plan } from './contract.ts';
import { errors } from './errors.ts';

type Details = Pick<Plan, 'effects' | 'targets'>;

const isOnline = ({ self, liveness }: NodeView): boolean => self || liveness === 'up';

/** Returns why Sentinel would not restrict this node, or undefined if it would. `margin` is that of the quorum. */
function obstacleOf(node: NodeView, sentinel: Conditions, margin: number): string | undefined {
  if (sentinel.mode === 'observe') return 'Sentinel only observes; run `robonet sentinel mode enforce`';
  if (sentinel.restricted.length > 0) return `Sentinel restricts ${sentinel.restricted.join(', ')} already`;
  if (node.aid === sentinel.console) return `Sentinel does not restrict ${node.name}, because it created the mesh`;
  if (node.voter && margin < 1) return `Sentinel does not restrict ${node.name}, because the quorum needs its vote`;
  if (isRemote(node) || node.access?.rights.read === false) return `${node.name} lacks the rights to run a drill`;
  return undefined;
}

/** Returns the node whose restriction disturbs the mesh least, or undefined if Sentinel would restrict none. */
export function sentinelTarget(nodes: readonly NodeView[], sentinel: Conditions, margin: number): NodeView | undefined {
  const importance = ({ voter, leader, self }: NodeView): number =>
    4 * Number(voter) + 2 * Number(leader) + Number(self);
  return nodes
    .filter((node) => isOnline(node) && obstacleOf(node, sentinel, margin) === undefined)
    .toSorted((a, b) => importance(a) - importance(b))[0];
}

export function planSentinel(
  node: NodeView,
  nodes: readonly NodeView[],
  sentinel: Conditions,
  margin: number,
): Details {
  const obstacle = obstacleOf(node, sentinel, margin);
  if (obstacle !== undefined) throw new Fault(errors.drillCannotRun, obstacle);
  const { name } = node;
  const observers = nodes.filter(
    (each) => each.aid !== node.aid && isOnline(each) && sentinel.observers.includes(each.aid),
  );
  const canDisconnect = observers.length >= sentinel.needed;
  return {
    effects: [
      `${name} calls methods that do not exist on the other nodes, as a scan would.`,
      canDisconnect
        ? `Sentinel raises an alert, quarantines ${name}, and disconnects it when ${sentinel.needed} nodes agree.`
        : `Sentinel raises an alert and quarantines ${name}. Too few nodes are online to agree on a disconnect.`,
      `For about 40 s ${name} can take and start no work, so its apps may stop or move to other nodes.`,
      `The drill ends by itself, and leaves the trust of ${name} and Sentinel's record of it as they were.`,
    ],
    targets: [
      { name: 'alert', text: `alert about ${name}`, promisedMs: 10 * SECOND },
      { name: 'quarantine', text: `${name} is quarantined`, promisedMs: 25 * SECOND },
      ...(canDisconnect
        ? [{ name: 'disconnect', text: `${name} is disconnected by a quorum`, promisedMs: 40 * SECOND } as const]
        : []),
      { name: 'recovery', text: `${name} is back with its rights`, promisedMs: 10 * SECOND },
    ],
  };
}

export function planCopiedKey({ name }: NodeView, observer: NodeView): Details {
  return {
    effects: [
      `${name} connects to ${observer.name} a second time with its own key, as a copy of its card would. The key does not leave ${name}.`,
      `A real copy would also suspend the rights of ${name} until you name the original. The drill suspends nothing.`,
    ],
    targets: [
      { name: 'detection', text: `${observer.name} recognises and refuses the copy`, promisedMs: 5 * SECOND },
      { name: 'recovery', text: `${name} is connected and has its rights`, promisedMs: SECOND },
    ],
  };
}
