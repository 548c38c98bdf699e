/** Where one version of a service can start. */
import type { ServiceSpec } from '../public/spec.ts';
import type { Parts } from './parts.ts';

/** The nodes that can start it now, in the given order. Only the holder of its volumes, if it has any. */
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

/** The same, but first where it runs now. */
export function preferredNodes(parts: Parts, name: string, spec: ServiceSpec): string[] {
  const running = parts.records.placementOf(name).replicas.map(({ node }) => node);
  return rankNodes(parts, name, spec).sort((a, b) => Number(running.includes(b)) - Number(running.includes(a)));
}

/** For planning: no node could run a definition before its secret is stored. */
export function withoutSecret(spec: ServiceSpec, pending: string | undefined): ServiceSpec {
  return { ...spec, secrets: Object.fromEntries(Object.entries(spec.secrets).filter(([, name]) => name !== pending)) };
}
