/** What happens to the volumes that a node holds or copies when it is taken out. */
import { listOf } from '#agent/platform/contract/answers.ts';
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { canMove } from '../holder/holder.ts';
import { isOnline, nameOf, type Parts } from '../sets/parts.ts';
import { isEmpty, type VolumeSet } from '../public/records.ts';
import { whyPinned } from '../sets/views.ts';
import { holdingItem, type Item } from '#agent/platform/inventory/item.ts';
import type { Outlook } from '#agent/platform/inventory/outlook.ts';
import { holdingsOn } from './problems.ts';
import { isNodeSet } from '../public/node-sets.ts';

export function volumeInventory(parts: Parts, { outages }: Outlook): readonly Item[] {
  const off = outages.filter(({ change }) => change !== 'readdress');
  return off.flatMap(({ node, change }) => {
    const alsoOff = off.flatMap((other) => (other.node === node ? [] : [other.node.aid]));
    return [...volumeConsequences(parts, node, change, alsoOff), ...holdingsOn(parts, node.aid).map(holdingItem)];
  });
}

export function volumeConsequences(
  parts: Parts,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[] = [],
): readonly Consequence[] {
  const sets = parts.sets.local.list('').entries.filter(({ value }) => !isEmpty(value));
  const held = sets.filter(({ value }) => value.holder === node.aid);
  const copied = sets.filter(({ value }) => value.standbys.includes(node.aid)).map(({ key }) => key);
  return [
    ...held.flatMap(({ key, value }) => holderConsequences(parts, key, value, change, alsoOff)),
    ...(copied.length === 0 ? [] : [standbyConsequence(parts, copied, node, change)]),
  ];
}

function holderConsequences(
  parts: Parts,
  name: string,
  record: VolumeSet,
  change: NodeChange,
  alsoOff: readonly string[],
): readonly Consequence[] {
  // A global app's volumes stop with its replica, which the services feature lists.
  if (isNodeSet(name) && !isPermanent(change)) return [];
  const holder = nameOf(parts, record.holder);
  const volume = { kind: 'volume', name };
  const online = canMove(record) ? record.standbys.filter((node) => isOnline(parts, node)) : [];
  const standby = online.find((node) => !alsoOff.includes(node));
  if (standby === undefined && online.length > 0)
    return stoppedApp(parts, name, holder, 'each node with a copy of its volumes goes off too');
  if (standby === undefined) {
    const why =
      record.standbys.length > 0 && canMove(record) ? 'its standbys are offline' : whyPinned(parts, name, record);
    const fate = isPermanent(change) ? 'leave the mesh with it' : 'cannot be used while it is off';
    const text = `the volumes of ${name} are only on ${holder}, and ${fate}${why === null ? '' : `: ${why}`}`;
    const next = isPermanent(change) ? 'To keep a copy, see `robonet volume export --help`.' : undefined;
    const impact = isPermanent(change) ? 'loses' : 'stops';
    return [{ ...volume, impact, text, next }, ...stoppedApp(parts, name, holder, 'no other node can supply its data')];
  }
  const copy = `the copy on ${nameOf(parts, standby)}`;
  const obstacle = change === 'stop' ? whyPinned(parts, name, record) : null;
  if (obstacle !== null)
    return stoppedApp(parts, name, holder, `${copy} does not take over by itself, because ${obstacle}`);
  if (!isPermanent(change)) return [];
  const text = `the volumes of ${name} are on ${holder}; ${copy} lacks their last changes, unless ${holder} is drained first`;
  return [{ ...volume, impact: 'loses', text }];
}

/**
 * Returns the consequence that the app stops without its holder. It replaces the consequence from the services feature,
 * which may expect the app to move.
 */
function stoppedApp(parts: Parts, name: string, holder: string, why: string): readonly Consequence[] {
  const plan = parts.plans.get(name);
  // The services feature has the more useful reason for an app that only this node can run.
  const hasOtherCandidate = plan?.candidates.some(
    (node) => nameOf(parts, node) !== holder && plan.awaitingDevice?.includes(node) !== true,
  );
  if (plan?.use !== 'running' || hasOtherCandidate !== true) return [];
  const text = `${name} does not run without ${holder}: ${why}`;
  return [{ kind: 'app', name, impact: 'stops', text, facts: [fact('serving', name), fact('storing', name)] }];
}

function standbyConsequence(parts: Parts, names: readonly string[], node: NodeView, change: NodeChange): Consequence {
  const standby = { kind: 'standby', name: node.name, impact: 'degrades' } as const;
  const staying = parts.platform.members.list().filter((member) => member.aid !== node.aid && !isRemote(member));
  if (change !== 'stop' && staying.length === 1) {
    const text = `the volumes of ${listOf(names)} keep only one copy, because no node remains for a second`;
    return { ...standby, text, next: 'Add a node, or make sure that you have a backup.' };
  }
  const until = change === 'stop' ? `${node.name} returns` : 'another node has received one';
  const text = `the volumes of ${listOf(names)} have one copy fewer until ${until}`;
  return { ...standby, text };
}
