import { dirname } from 'node:path';
import type { ServiceFolder } from './container-folder.ts';
import { file, SUBPATHS } from './container-mounts.ts';
import type { GateSetup } from './sync-gate-setup.ts';

const hookFileOf = (container: string): string => `${container}.hooks/gate.json`;

/**
 * Gates the containers in a service's plan from their next start on, if the gate is attached to it. The hook is no
 * setting of a container, so each keeps its own files.
 */
export async function gateContainers(setup: GateSetup, service: string, folder: ServiceFolder): Promise<void> {
  if (folder.readPlan().volumes?.fence === undefined || !setup.isAttached(service)) return;
  await setup.startListener();
  const { containers, volumes } = folder.readPlan();
  const parents = Object.values(volumes?.paths ?? {}).map((path) => `${dirname(path)}/`);
  const sources = [...new Set(parents), `${SUBPATHS}/`];
  const hooks = containers.map(({ name }) => file(hookFileOf(name), setup.hookOf(service, name, sources)));
  if (hooks.length > 0) folder.write(hooks);
}

export function ungateContainers(folder: ServiceFolder): void {
  folder.remove(folder.readPlan().containers.map(({ name }) => hookFileOf(name)));
}
