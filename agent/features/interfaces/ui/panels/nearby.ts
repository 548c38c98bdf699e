/** Calls for the pages that list all nodes. They skip remote devices, whose links may be slow and metered. */
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import type { Api, ApiCaller, OutputOf } from '#agent/platform/contract/contract.ts';

export const FLEET_PANELS: readonly string[] = ['nodes', 'releases', 'network'];

/**
 * Calls a method without contacting remote devices. Falls back to the plain call, which contacts every node, if
 * `robonet ui` talks to an older agent.
 */
export async function callNearby<Method extends 'metrics.current' | 'services.list' | 'status.checked'>(
  api: ApiCaller,
  method: Method,
): Promise<OutputOf<Api[Method]>> {
  try {
    return await api.call(method, { skipRemote: true } as never);
  } catch (error) {
    if (!isUnsupportedByPeer(error)) throw error;
    return api.call(method, {} as never);
  }
}
