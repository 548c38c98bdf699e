/** Finds the apps that belong to a remote device, for features that come before `services` in the feature list. */
import type { NodeApp, Platform } from '../feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/**
 * Returns every app in this node's copy of the store, with whether it belongs to `node`. That node need not be marked
 * as remote yet.
 */
export async function appsFor(platform: Platform, node: NodeView): Promise<readonly NodeApp[]> {
  const lists = platform.features.map(async (each) => each.appsFor?.(platform.platformOf(each), node) ?? []);
  return (await Promise.all(lists)).flat();
}

export async function ownAppsOf(platform: Platform, node: NodeView): Promise<readonly NodeApp[]> {
  return (await appsFor(platform, node)).filter(({ isOwn }) => isOwn);
}
