/** The check before any command that removes a node or its data: what may exist on no other node. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { isFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export type OnlyCopy = Pick<Holding, 'folder' | 'kind' | 'text'> & { readonly name?: string };

/** With `distrust` the node itself is not asked, so it cannot delay or prevent its ban. */
export async function onlyCopiesOn(
  client: ApiCaller,
  { aid }: Pick<NodeView, 'aid'>,
  signal: AbortSignal | undefined,
  options: { readonly distrust?: true } = {},
): Promise<readonly OnlyCopy[]> {
  try {
    const { holdings } = await client.call('members.holdings', { node: aid, ...options }, signal && { signal });
    return holdings.filter(mayBeOnlyCopy);
  } catch (error) {
    if (!isFault(error) || signal?.aborted === true) throw error;
    // An agent up to 0.3 does not know that option.
    if (options.distrust === true && error.code === 'RN-AGENT-008') return onlyCopiesOn(client, { aid }, signal);
    return [{ kind: 'unknown', text: `what it holds cannot be determined: ${error.message}` }];
  }
}
