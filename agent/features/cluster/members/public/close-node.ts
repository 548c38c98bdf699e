import type { AgentClient } from '#agent/api/client.ts';
import { removeVote } from '#agent/features/cluster/voters/public/hand-over.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { ClosedView, NodeView } from '#mesh/node/state/views.ts';
import type { Acceptance } from './only-copies.ts';

/** Closes an identity once the voters approve. A voter loses its vote first. */
export async function closeForGood(
  client: AgentClient,
  node: NodeView,
  input: Acceptance & { readonly replacedBy: string | null },
  context: VerbContext,
): Promise<ClosedView> {
  if (node.voter && !node.self) await removeVote(client, node, context);
  return await approved(client, await client.call('close', { node: node.aid, ...input }), context);
}
