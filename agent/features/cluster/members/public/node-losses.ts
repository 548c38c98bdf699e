/** Lists the data that the mesh loses with a node. Every method that ends a membership uses this. */
import type { Platform } from '#agent/platform/feature.ts';
import { onlyCopiesAmong } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { isFault } from '#core/errors/fault.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import { nameKey } from '#mesh/admission/names.ts';
import { aidText, parseAid, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

interface Options {
  /** If set, the node itself is not queried, so it cannot delay or prevent its ban. */
  readonly distrust?: boolean | undefined;
  readonly signal: AbortSignal;
}

export async function holdingsOfNode(
  { members, rpc, workloads }: Platform,
  reference: string,
  { distrust = false, signal }: Options,
): Promise<readonly Holding[]> {
  const { aid, self, liveness } = members.find(reference);
  if (self || distrust || liveness !== 'up') return workloads.holdings(aid);
  try {
    const [own, seen] = await Promise.all([
      rpc.call(aid, 'members.own-holdings', {}, { signal }),
      workloads.holdings(aid),
    ]);
    // An agent without the store's key does not report its stored files.
    const unreported = seen.filter(
      ({ kind }) => kind === 'objects' && !own.holdings.some((each) => each.kind === kind),
    );
    return [...own.holdings, ...unreported];
  } catch (error) {
    if (!isFault(error)) throw error;
    return workloads.holdings(aid); // it has just gone
  }
}

/**
 * Returns the node with this ID, fingerprint or name, if any. It accepts every spelling that the mesh's own commands
 * accept, so that no spelling bypasses the list of losses.
 */
export function memberCalled({ members }: Platform, typed: string): NodeView | undefined {
  const who = typed.trim();
  const aid = parseAid(who);
  if (aid !== undefined) return members.get(aidText(aid));
  const fingerprint = parseFingerprint(who);
  return members.list().find((each) => each.fingerprint === fingerprint || nameKey(each.name) === nameKey(who));
}

/**
 * Returns the data that may exist only on this node. An identity that is not a member, which can be banned too, has
 * none.
 */
export async function lossesWithNode(
  platform: Platform,
  reference: string,
  options: Options,
): Promise<readonly DataLoss[]> {
  const member = memberCalled(platform, reference);
  if (member === undefined) return [];
  return onlyCopiesAmong(await holdingsOfNode(platform, member.aid, options), member.aid);
}
