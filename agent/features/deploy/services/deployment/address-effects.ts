/** What a deployment changes for the clients of a service: who can reach it, and which addresses close. */
import { hostsOf, HTTP_PORT, isWebPort, type Publication } from '#agent/features/deploy/ingress/public/publication.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { occupiedBy, publicationFor, routeTo, usesHostNetwork } from '../cluster/endpoints.ts';
import { isSelected, matches } from '../cluster/nodes.ts';
import { closedAddressWarnings, describePorts, floatingAdvice, hostOf, nodePortsOf } from '../public/addresses.ts';
import type { Effect } from '../public/deployment.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import type { Draft } from './draft.ts';

const sharedPortsOf = (name: string, spec: ServiceSpec): readonly number[] =>
  publicationFor(name, spec).ports.flatMap((each) => (isWebPort(each) ? [each.port] : []));
const ownWebPortsOf = (name: string, spec: ServiceSpec): readonly number[] =>
  occupiedBy(name, spec).flatMap((each) => (isWebPort(each) ? [each.port] : []));

export function addressEffects(draft: Draft, spec: ServiceSpec): readonly Effect[] {
  const { name, parts } = draft;
  if (spec.replicas === 0) return [];
  const others = parts.publisher.publications().filter(({ service }) => service !== name);
  const notices = [...describeWebPorts(name, spec, others), ...describeOpenedLoopback(name, spec)];
  return [
    ...notices.map((text): Effect => ({ kind: 'port', level: 'notice', subject: name, text })),
    ...departures(draft, spec),
    ...closures(draft, spec),
    ...movingIn(draft, spec),
  ];
}

/** Says who can reach a service's ports 80 and 443, and how to change that. */
export function describeWebPorts(name: string, spec: ServiceSpec, others: readonly Publication[]): string[] {
  const { name: published, allow } = publicationFor(name, spec);
  const shared = sharedPortsOf(name, spec);
  const own = ownWebPortsOf(name, spec);
  const sentences: string[] = [];
  if (shared.length > 0) {
    const clients = allow.length === 0 ? 'Only clients on local networks' : `Local clients and ${listOf(allow)}`;
    sentences.push(
      `${name} shares ${describePorts(shared.map(String))} with the other apps, through the mesh's proxy. ${clients} reach it, at ${published}.local or at a node's address. \`publish: {allow: [NETWORK]}\` adds a network. To serve everybody and to see their addresses, as under Docker, set \`publish: {direct: true}\` under x-robonet.`,
    );
    const rival = others.find(({ ports }) => ports.some((each) => isWebPort(each) && shared.includes(each.port)));
    if (rival !== undefined)
      sentences.push(`${rival.name} shares such a port too, and a node's address leads to only one of them.`);
  }
  if (own.length > 0) {
    const hosts = listOf(others.flatMap((each) => (each.hasHttp ? [`${each.name}.local`] : [])));
    const lost = `the web page or ${hosts || 'other names'}${own.includes(HTTP_PORT) ? '' : ' over HTTPS'}`;
    const isOpen = nodePortsOf(spec).some((port) => own.includes(Number(port)));
    const isApp = spec.containers !== undefined && isOpen;
    sentences.push(
      [
        `${name} has ${describePorts(own.map(String))} of its node to itself, so that node does not serve ${lost}.`,
        ...(isOpen ? ['Everybody who reaches that node reaches it, also from the internet.'] : []),
        ...(isApp
          ? ['To share the port and serve only local clients, set `publish: {direct: false}` under x-robonet.']
          : []),
      ].join(' '),
    );
  }
  return sentences;
}

function describeOpenedLoopback(name: string, spec: ServiceSpec): string[] {
  const { http, isLoopbackOnly } = routeTo(spec, undefined);
  if (spec.publish === undefined || isLoopbackOnly !== true) return [];
  return [
    `Port ${String(http)} is published only on 127.0.0.1, but everybody on the LAN reaches it at ${spec.publish.name ?? name}.local. To keep it private, set \`publish: false\` under x-robonet.`,
  ];
}

/** Warns if the new definition moves the service off its node. */
function departures({ name, current, parts }: Draft, spec: ServiceSpec): readonly Effect[] {
  if (current === undefined || isGlobal(spec)) return [];
  const hosts = parts.nodes.replicasOf(name).flatMap(({ node }) => parts.nodes.find(node) ?? []);
  return hosts
    .filter((node) => !isSelected(node, spec) || !matches(node, spec))
    .flatMap((node) => closedAddressWarnings(name, { ...current, publish: spec.publish }, node))
    .map((text) => ({ kind: 'address', level: 'notice', subject: name, text }));
}

/** Returns the names, floating address and ports that clients can use, in words. */
function waysOf(name: string, spec: ServiceSpec): readonly string[] {
  const publication = publicationFor(name, spec);
  const { address, ports } = publication;
  const forwarded = ports.map(({ port, protocol }) => `${String(port)}${protocol === 'udp' ? '/udp' : ''}`);
  const hosts = spec.publish === undefined ? [] : hostsOf(publication).filter((host) => !host.endsWith('.internal'));
  return [
    ...(address === undefined ? [] : [address]),
    ...hosts,
    ...[...forwarded, ...nodePortsOf(spec)].map((port) => `port ${port}`),
  ];
}

/** Warns of each way to reach the service that the new definition lacks. */
function closures({ name, current }: Draft, spec: ServiceSpec): readonly Effect[] {
  if (current === undefined) return [];
  const remaining = new Set(waysOf(name, spec));
  // The definition does not list the ports in the host's network.
  const isClosed = (way: string): boolean => !remaining.has(way) && !(usesHostNetwork(spec) && way.startsWith('port '));
  const closed = [...new Set(waysOf(name, current).filter(isClosed))];
  const texts = closed.length === 0 ? [] : [`Clients no longer reach ${name} at ${listOf(closed)}.`];
  const nowShared = ownWebPortsOf(name, current).filter((port) => sharedPortsOf(name, spec).includes(port));
  if (nowShared.length > 0 && spec.publish?.allow === undefined)
    texts.push(`Clients outside local networks no longer reach ${name} at ${describePorts(nowShared.map(String))}.`);
  return texts.map((text) => ({ kind: 'address', level: 'notice', subject: name, text }));
}

/** Says what becomes of the address that the app had under Docker. */
function movingIn({ name, moveIn, parts }: Draft, spec: ServiceSpec): readonly Effect[] {
  const ports = nodePortsOf(spec);
  if (moveIn === undefined || (ports.length === 0 && !usesHostNetwork(spec))) return [];
  const subject = ports.length === 0 ? 'its ports' : describePorts(ports);
  const node = parts.nodes.find(moveIn.node ?? '');
  const floating = spec.publish?.address;
  const advice = floating === undefined ? `${floatingAdvice(name, spec)}.` : `They can use ${floating}.`;
  if (node === undefined || !isSelected(node, spec)) {
    const text = `${name} will run on another machine, so clients no longer reach ${subject} at the address of this one. ${advice}`;
    return [{ kind: 'address', level: 'confirm', subject: name, text }];
  }
  if (floating !== undefined || spec.on.length === 1 || parts.platform.members.list().length === 1) return [];
  const text = `Clients reach ${subject} at ${hostOf(node)} as before, until ${name} moves or fails over to another node. ${advice}`;
  return [{ kind: 'address', level: 'notice', subject: name, text }];
}
