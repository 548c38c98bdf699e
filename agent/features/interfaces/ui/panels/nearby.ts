/** The pages about all nodes ask no remote device, whose link may be slow and metered. */
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import type { Api, ApiCaller, OutputOf } from '#agent/platform/contract/contract.ts';

export const FLEET_PANELS: readonly string[] = ['nodes', 'releases', 'network'];

/** `robonet ui` may talk to an older agent, which asks every node. */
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
