/** The names, the DNS server and the certificates' keys that depend on a node. */
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import { type Consequence, isPermanent } from '#agent/platform/health/consequence.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { Directory } from './directory.ts';
import type { Publication } from './public/publication.ts';
import { dependantItems, type Item } from '#agent/platform/inventory/item.ts';
import { isOnlineIn, type Outage, type Outlook } from '#agent/platform/inventory/outlook.ts';
import { dependsOn } from '#agent/platform/authority/dependants.ts';
import { keysHeldBy } from './https-views.ts';
import type { Gateway } from './gateway.ts';

export function ingressInventory(directory: Directory, gateway: Gateway, outlook: Outlook): readonly Item[] {
  return [
    ...outlook.outages.flatMap((outage) => unservedNames(directory, outage, outlook)),
    ...outlook.outages.filter(({ node }) => node.self && gateway.servesDns).map(dnsConsequence),
    ...endingNames(directory, gateway, outlook),
    ...dependantItems(outlook, ({ node }) => keysHeldBy(gateway.keys, node)),
  ];
}

/** Lists the added names that end with their author's rights, or with their last node. */
function endingNames({ added }: Directory, { networks }: Gateway, { holder }: Outlook): readonly Item[] {
  if (holder === undefined) return [];
  return added.local.list('').entries.flatMap(({ key: name, value: { author, on, port } }) => {
    const staying = on.filter((node) => node !== holder.node);
    if (staying.length > 0 && !dependsOn(author, holder)) return [];
    const nodes = staying.map((node) => ` --on ${networks.nameOf(node)}`).join('') || ' --on NODE';
    const next = `robonet name add ${name} --port ${String(port)}${nodes}`;
    return [{ kind: 'name', name, dependant: { what: `name ${name}`, ends: true, next } }];
  });
}

function unservedNames(directory: Directory, { node, change }: Outage, outlook: Outlook): readonly Consequence[] {
  if (change === 'readdress') return [];
  const isProxy = directory.recordOf(node.aid) !== undefined;
  // A node that was shut down has no record as a proxy, but the names of its own ports still lead to it.
  const serves = ({ service, backends }: Publication): boolean =>
    service === null && backends.length > 0 ? backends.some((backend) => backend.node === node.aid) : isProxy;
  const others = directory.online().filter((proxy) => isOnlineIn(outlook, proxy.node));
  const needsNode = (publication: Publication): boolean =>
    serves(publication) && directory.candidates(publication, publication.address, others).length === 0;
  const duration = isPermanent(change) ? `without ${node.name}` : `while ${node.name} is off`;
  const unserved = (name: string, names: readonly string[]): Consequence => ({
    kind: 'name',
    name,
    impact: 'stops',
    text: `no other node answers for ${namesOf(names.map((each) => `${each}.local`))} ${duration}`,
    facts: names.map((each) => fact('reachable', each)),
  });
  const affected = directory.publications().filter(needsNode);
  const ofApps = affected.filter(({ service }) => service !== null).map(({ name }) => name);
  const added = affected
    .filter(({ service }) => service === null)
    .map(({ name }) => {
      const next = `To keep it, run \`robonet name add ${name} --port PORT --on NODE\` with another node.`;
      return { ...unserved(name, [name]), ...(isPermanent(change) && { next }) };
    });
  return ofApps.length === 0 ? added : [unserved(node.name, ofApps), ...added];
}

/**
 * Returns the consequence of taking out this node while it is a DNS server. Clients know such a server by its IP
 * address.
 */
function dnsConsequence({ node: { name }, change }: Outage): Consequence {
  const text = `devices that use ${name} as their DNS server ${change === 'readdress' ? 'need its new address' : 'need another one'}`;
  return { kind: 'dns', name, impact: 'stops', text, next: "Check the DNS servers in the router's DHCP settings." };
}
