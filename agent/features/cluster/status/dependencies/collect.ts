/** Turns the inventories, from this agent and from the nodes themselves, into the lines of a plan. */
import type { Platform } from '#agent/platform/feature.ts';
import {
  type Consequence,
  isPermanent,
  mergedConsequences,
  type NodeChange,
  unknownConsequence,
  subjectOf,
} from '#agent/platform/health/consequence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { lossOf, mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { consequencesIn, type Item } from '#agent/platform/inventory/item.ts';
import type { NodeEdit } from '#agent/platform/inventory/node-edit.ts';
import type { Outage } from '#agent/platform/inventory/outlook.ts';

const ASK_TIMEOUT_MS = 5 * SECOND;
/** The asking node computes these itself, so that a plan describes one outcome. */
const COMPUTED_KINDS = ['app', 'failover', 'placement', 'replica', 'restart', 'vote', 'voter'];

const isNodesOwn = ({ kind }: Consequence): boolean => !COMPUTED_KINDS.includes(kind);

type Difference = OutputOf<Api['status.difference']>;

/**
 * Returns what a change of nodes would do, with one line for each thing. With `adopts`, the caller takes over what would
 * end with a node's rights. Rejects only if an edit names no member, or `signal` aborts.
 */
export async function differenceOf(
  platform: Platform,
  edits: readonly NodeEdit[],
  adopts: boolean,
  signal: AbortSignal,
): Promise<Difference> {
  const outages = outagesOf(platform, edits);
  const [items, ...reported] = await Promise.all([
    localItems(platform, edits),
    ...outages.map((outage) => askNode(platform, outage, outages, signal)),
  ]);
  const isForGood = outages.some(({ change }) => isPermanent(change));
  return reconciled([...items, ...reported.flat().filter(isNodesOwn)], adopts, isForGood);
}

/** Returns what this node knows to depend on itself. */
export async function ownConsequences(
  platform: Platform,
  change: NodeChange,
  alsoOff: readonly string[] = [],
): Promise<readonly Consequence[]> {
  const edits = [platform.members.self().aid, ...alsoOff].map((node) => ({ node, change }));
  return mergedConsequences(consequencesIn(await localItems(platform, edits))).filter(isNodesOwn);
}

function outagesOf({ members }: Platform, edits: readonly NodeEdit[]): readonly Outage[] {
  return edits.flatMap(({ node, change }) => (change === undefined ? [] : [{ node: members.find(node), change }]));
}

/** Returns this agent's inventory. Data that may exist only on a node that leaves is lost, and has the id of that loss. */
async function localItems(platform: Platform, edits: readonly NodeEdit[]): Promise<readonly Item[]> {
  const items = await platform.inventory(edits);
  const leaving = outagesOf(platform, edits).find(({ change }) => isPermanent(change));
  if (leaving === undefined) return items;
  const consequences = consequencesIn(items);
  const lost = items.flatMap(({ kind, name, holding }): Consequence[] => {
    if (holding === undefined || !mayBeOnlyCopy(holding)) return [];
    // A holding is worded for a drain.
    const worded = consequences.find((each) => each.kind === kind && each.name === name);
    const { text, next } = holding;
    return [{ kind, name, text, next, impact: 'loses', ...worded, loss: lossOf(holding, leaving.node.aid).id }];
  });
  return [...lost, ...items];
}

/** Keeps one statement about each thing, so that a plan cannot both keep and end it. */
function reconciled(items: readonly Item[], adopts: boolean, isForGood: boolean): Difference {
  const effects = new Map(mergedConsequences(consequencesIn(items)).map((each) => [subjectOf(each), each]));
  const dependants: Dependant[] = [];
  const adopted: Dependant[] = [];
  for (const item of items) {
    const { dependant } = item;
    const impact = effects.get(subjectOf(item))?.impact;
    const endsAnyway = isForGood && (impact === 'loses' || impact === 'stops');
    if (dependant === undefined || impact === 'unknown' || (dependant.ends && endsAnyway)) continue;
    const isAdopted = adopts && dependant.ends && dependant.adoption !== undefined;
    (isAdopted ? adopted : dependants).push(dependant);
    // What stops with its author's rights does not move.
    if (dependant.ends && !isAdopted && impact !== 'stops') effects.delete(subjectOf(item));
  }
  return { consequences: [...effects.values()], dependants, adopted };
}

/**
 * Asks the node itself for further consequences, because only it has the settings of what it serves. A node that is to
 * be banned is not asked.
 */
async function askNode(
  { members, rpc }: Platform,
  { node, change }: Outage,
  outages: readonly Outage[],
  signal: AbortSignal,
): Promise<readonly Consequence[]> {
  if (node.self) return [];
  if (isRemote(members.self())) {
    const text = `a remote device does not know everything that depends on ${node.name}`;
    return [unknownConsequence(node.name, text, 'Ask a node at the main site.')];
  }
  if (change === 'ban' || node.liveness !== 'up') return [];
  const alsoOff = outages.map((other) => other.node.aid).filter((aid) => aid !== node.aid);
  try {
    return await rpc.call(
      node.aid,
      'status.own-consequences',
      { change, alsoOff },
      { signal, timeoutMs: ASK_TIMEOUT_MS },
    );
  } catch (error) {
    if (signal.aborted) throw error;
    const text = `${node.name} did not say what else depends on it: ${messageOf(error)}`;
    return [unknownConsequence(node.name, text, `Check \`robonet node ${node.name}\`.`)];
  }
}
