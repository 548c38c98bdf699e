/** Which apps belong to a remote device, for the features below `services`. */
import type { NodeApp, Platform } from '../feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** Every app, as this node's copy of the store has it. The node need not be marked yet. */
export async function appsFor(platform: Platform, node: NodeView): Promise<readonly NodeApp[]> {
  const lists = platform.features.map(async (each) => each.appsFor?.(platform.platformOf(each), node) ?? []);
  return (await Promise.all(lists)).flat();
}

export async function ownAppsOf(platform: Platform, node: NodeView): Promise<readonly NodeApp[]> {
  return (await appsFor(platform, node)).filter(({ isOwn }) => isOwn);
}
