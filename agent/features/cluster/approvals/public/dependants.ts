/** Lists what ends with an operator's or a node's rights, and what the owner must still change. */
import type { ClientOptions } from '#agent/api/client.ts';
import type { Dependant, Holder } from '#agent/platform/authority/dependants.ts';
import { isFault } from '#core/errors/fault.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';

/** The timeout for listing dependants. It is long because the agent may have to start several features first. */
const LIST_MS_MAX = 60_000;

/**
 * Lists what depends on an operator's or a node's rights. Call it before those rights end. A failure is returned as an
 * entry of the list, because it must not keep the owner from ending the rights.
 */
export async function dependantsOf(
  client: ApiCaller<ClientOptions>,
  holder: Partial<Holder>,
  { signal = new AbortController().signal }: Partial<WorkContext>,
): Promise<readonly Dependant[]> {
  return client.call('approvals.all-dependants', holder, { signal, timeoutMs: LIST_MS_MAX }).catch((error: unknown) => {
    if (!isFault(error) || signal.aborted) throw error;
    return [{ what: `what depends on it is unknown (${error.message})`, ends: false, next: 'robonet status' }];
  });
}
