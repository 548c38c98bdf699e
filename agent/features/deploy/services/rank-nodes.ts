/** Where a service goes. Its replicas, the first holder of its volumes and the node of its host paths follow from it. */
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import { REPLICATION_SKILL } from '#agent/features/deploy/volumes/public/support.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ServiceSpec } from './public/spec.ts';
import type { Parts } from './parts.ts';
import { hasVolumes } from './volume-link.ts';

/**
 * The nodes that can start it now, the best first. Only the holder of its volumes, if it has any. Prefers nodes that
 * have its data, then those that never sleep and can replicate, then those with fewer replicas and more memory.
 */
export function rankNodes({ platform, records, nodes, volumes }: Parts, name: string, spec: ServiceSpec): string[] {
  const holder = volumes.holderOf(name, spec)?.node;
  const placed = records.placements.local.list('').entries.flatMap(({ value }) => value.replicas);
  const costOf = ({ aid, capabilities }: NodeView): number => {
    const lacksData = !records.foldersOn(aid).some((folder) => folder.name === name);
    const cannotReplicate = hasVolumes(spec) && capabilities?.skills.includes(REPLICATION_SKILL) !== true;
    const drawbacks = 4 * Number(lacksData) + 2 * Number(capabilities?.sleeps === true) + Number(cannotReplicate);
    return drawbacks * LIMITS.servicesMax + placed.filter(({ node }) => node === aid).length;
  };
  return platform.members
    .online()
    .filter((node) => (holder ?? node.aid) === node.aid && nodes.obstacles(node, name, spec).length === 0)
    .map((node) => ({ aid: node.aid, cost: costOf(node), memoryBytes: node.capabilities?.memoryBytes ?? 0 }))
    .sort((a, b) => a.cost - b.cost || b.memoryBytes - a.memoryBytes)
    .map(({ aid }) => aid);
}

/** The same, but first where it runs now. */
export function preferredNodes(parts: Parts, name: string, spec: ServiceSpec): string[] {
  const running = parts.records.placementOf(name).replicas.map(({ node }) => node);
  return rankNodes(parts, name, spec).sort((a, b) => Number(running.includes(b)) - Number(running.includes(a)));
}

/** For planning: no node could run a definition before its secret is stored. */
export function withoutSecret(spec: ServiceSpec, pending: string | undefined): ServiceSpec {
  return { ...spec, secrets: Object.fromEntries(Object.entries(spec.secrets).filter(([, name]) => name !== pending)) };
}
