/** Where one version of a service can start. */
import type { ServiceSpec } from '../public/spec.ts';
import type { Parts } from './parts.ts';

/**
 * Returns the nodes that can start the service now, in the given order. For a service with volumes, only their holder
 * qualifies.
 */
export function rankNodes(
  { nodes, volumes, layouts }: Parts,
  name: string,
  spec: ServiceSpec,
  order = layouts.rank(name, spec),
): string[] {
  const holder = volumes.holderOf(name, spec)?.node;
  return (holder === undefined ? order : [holder]).filter((id) => {
    const node = nodes.find(id);
    return node !== undefined && nodes.obstacles(node, name, spec).length === 0;
  });
}

/** Returns the nodes of `rankNodes`, with the nodes that run the service now first. */
export function preferredNodes(parts: Parts, name: string, spec: ServiceSpec): string[] {
  const running = parts.records.placementOf(name).replicas.map(({ node }) => node);
  return rankNodes(parts, name, spec).sort((a, b) => Number(running.includes(b)) - Number(running.includes(a)));
}

/**
 * Returns the definition without a secret that is not stored yet. A plan needs this, because no node could run the
 * definition with that secret.
 */
export function withoutSecret(spec: ServiceSpec, pending: string | undefined): ServiceSpec {
  return { ...spec, secrets: Object.fromEntries(Object.entries(spec.secrets).filter(([, name]) => name !== pending)) };
}
