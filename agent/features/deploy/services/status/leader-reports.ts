/**
 * Gets the reports of remote devices from the leader, which has them already because it places their apps. That costs
 * the remote devices no traffic.
 */
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { Reports } from '../cluster/nodes.ts';
import type { Parts } from '../cluster/parts.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import type { NodeReport } from '../public/schemas.ts';

type Known = Promise<readonly { readonly node: string; readonly report: NodeReport }[] | undefined>;

/**
 * Returns a function that fetches a node's report, from the leader if the node is a remote device. Without a leader,
 * remote devices count as unreachable.
 */
export function reportsViaLeader(parts: Parts): Reports {
  const { nodes } = parts;
  const ask = nodes.reports();
  let known: Known | undefined;
  return async (node) => {
    if (!isRemote(nodes.find(node)) || !nodes.isOnline(node)) return ask(node);
    known ??= knownToLeader(parts).catch(ignoreFault);
    return (await known)?.find((each) => each.node === node)?.report;
  };
}

async function knownToLeader({ platform: { members, streams }, nodes }: Parts): Known {
  const leader = members.online().find((node) => node.leader);
  if (leader === undefined) return undefined;
  if (leader.self) return nodes.remoteReports.latest();
  return Array.fromAsync(
    streams.open(leader.aid, 'services.known-reports', {}, { idleTimeoutMs: LIMITS.responseMsMax }),
  );
}
