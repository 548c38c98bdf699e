/** Collects what all features, here and on the node itself, say will happen when that node is taken out. */
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import type { Platform } from '#agent/platform/feature.ts';
import {
  type Consequence,
  isPermanent,
  mergedConsequences,
  type NodeChange,
  unknownConsequence,
} from '#agent/platform/health/consequence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { lossOf, mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const ASK_TIMEOUT_MS = 5 * SECOND;

/**
 * Returns the consequences of a change to a node, worst first. Rejects only if the node is not a member, or `signal`
 * aborts.
 */
export async function collectConsequences(
  platform: Platform,
  reference: string,
  change: NodeChange,
  signal: AbortSignal,
  companions: readonly string[] = [],
): Promise<readonly Consequence[]> {
  const node = platform.members.find(reference);
  const alsoOff = companions.map((each) => platform.members.find(each).aid).filter((aid) => aid !== node.aid);
  const [known, reported] = await Promise.all([
    localConsequences(platform, node, change, alsoOff),
    askNode(platform, node, change, alsoOff, signal),
  ]);
  return mergedConsequences([...known, ...reported]);
}

/** Returns the consequences of a change to a node that this agent can determine without querying another node. */
export async function localConsequences(
  platform: Platform,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[] = [],
): Promise<readonly Consequence[]> {
  const holdings = isPermanent(change) ? await platform.workloads.holdings(node.aid) : [];
  const answers = platform.consequences(node, change, alsoOff);
  const onlyCopies = holdings.filter(mayBeOnlyCopy).map((holding) => onlyCopyConsequence(holding, node, answers));
  return mergedConsequences([...onlyCopies, ...answers]);
}

/**
 * Returns the consequence of losing the only copy of some data. A holding is worded for a drain, so the feature's own
 * consequence for the same data is preferred.
 */
function onlyCopyConsequence(holding: Holding, node: NodeView, answers: readonly Consequence[]): Consequence {
  const { name, text, next } = holding;
  const kind = holding.kind === 'service' ? 'folder' : holding.kind;
  const answer = answers.find((each) => each.kind === kind && each.name === name);
  const impact = kind === 'unknown' ? 'unknown' : 'loses';
  return { kind, name, text, next, impact, ...answer, loss: lossOf(holding, node.aid).id };
}

/**
 * Asks the node itself for further consequences, because only it has the settings of what it serves. A node that is to
 * be banned is not asked.
 */
async function askNode(
  { members, rpc }: Platform,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[],
  signal: AbortSignal,
): Promise<readonly Consequence[]> {
  if (node.self) return [];
  if (isRemote(members.self())) {
    const text = `a remote device does not know everything that depends on ${node.name}`;
    return [unknownConsequence(node.name, text, 'Ask a node at the main site.')];
  }
  if (change === 'ban' || node.liveness !== 'up') return [];
  try {
    return await rpc.call(
      node.aid,
      'status.own-consequences',
      { change, alsoOff },
      { signal, timeoutMs: ASK_TIMEOUT_MS },
    );
  } catch (error) {
    if (signal.aborted) throw error;
    const isOlder = isUnsupportedByPeer(error);
    const cause = isOlder ? 'its agent is too old' : messageOf(error);
    const next = isOlder ? 'Run `robonet update --everywhere`.' : `Check \`robonet node ${node.name}\`.`;
    return [unknownConsequence(node.name, `${node.name} did not say what else depends on it: ${cause}`, next)];
  }
}
