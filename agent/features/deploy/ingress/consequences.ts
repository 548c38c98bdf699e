/** What happens to the names that only one node serves when it is taken out. */
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import { type Consequence, isPermanent, type NodeChange } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Directory } from './directory.ts';
import type { Publication } from './public/publication.ts';

export function nameConsequences(
  directory: Directory,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[],
): readonly Consequence[] {
  if (change === 'readdress') return [];
  const isProxy = directory.recordOf(node.aid) !== undefined;
  // A node that was shut down has no record as a proxy, but the names of its own ports still lead to it.
  const serves = ({ service, backends }: Publication): boolean =>
    service === null && backends.length > 0 ? backends.some((backend) => backend.node === node.aid) : isProxy;
  const others = directory.online().filter((proxy) => proxy.node !== node.aid && !alsoOff.includes(proxy.node));
  const needsNode = (publication: Publication): boolean =>
    serves(publication) && directory.candidates(publication, publication.address, others).length === 0;
  const affected = directory.publications().filter(needsNode);
  const names = affected.map(({ name }) => name);
  if (names.length === 0) return [];
  const duration = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is off`;
  const text = `no other node answers for ${namesOf(names.map((name) => `${name}.local`))} ${duration}`;
  const facts = names.map((name) => fact('reachable', name));
  const endsAddedName = isPermanent(change) && affected.some(({ service }) => service === null);
  const next = 'To keep a name that you added, run `robonet name add NAME --port PORT --on NODE` with another node.';
  return [{ kind: 'name', name: node.name, impact: 'stops', text, facts, ...(endsAddedName && { next }) }];
}

/**
 * Returns the consequence of taking out this node while it is a DNS server. Clients know such a server by its IP
 * address.
 */
export function dnsConsequence({ name }: NodeView, change: NodeChange): Consequence {
  const text = `devices that use ${name} as their DNS server ${change === 'readdress' ? 'need its new address' : 'need another one'}`;
  return { kind: 'dns', name, impact: 'stops', text, next: "Check the DNS servers in the router's DHCP settings." };
}
