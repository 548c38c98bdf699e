/** Remembers where a stopped service ran. Pure. */
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import type { Placement } from '../records/records.ts';

/** Returns the `lastNodes` of the placement that follows `before` and has replicas on `hosts`. */
export function nextLastNodes(before: Placement, hosts: readonly string[], spec: ServiceSpec): readonly string[] {
  const { lastNodes = [], replicas } = before;
  if (spec.replicas === 0) return [...new Set([...lastNodes, ...replicas.map(({ node }) => node)])];
  // A node of a global service that is offline at the start resumes its containers when it returns.
  if (isGlobal(spec)) return lastNodes.filter((node) => !hosts.includes(node));
  return hosts.length === 0 ? lastNodes : [];
}
