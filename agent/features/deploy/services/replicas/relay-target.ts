/** The server's end of the relay: connects another node's container to a container or a published port of this node. */
import { connect, isIPv4 } from 'node:net';
import { Duplex } from 'node:stream';
import { lansOf } from '#agent/features/deploy/ingress/public/lans.ts';
import { RELAY_SOURCE } from '#agent/platform/workloads/containers.ts';
import { type Listener, listenersOf } from '#agent/platform/workloads/listening.ts';
import { Fault } from '#core/errors/fault.ts';
import { usesHostNetwork } from '../cluster/endpoints.ts';
import type { Parts } from '../cluster/parts.ts';
import { errors } from '../public/errors.ts';
import { membersOf, networksOf } from '../public/networks.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Assignment } from '../records/records.ts';
import { includesPort, type OpenPorts, openPortsOf } from './published-ports.ts';
import { type DatagramDestination, DatagramTarget } from './relay-datagrams.ts';

type TargetParts = Pick<Parts, 'platform' | 'records' | 'nodes' | 'publisher'> & {
  /** This node's replicas, including those that are stopping. */
  readonly local: { running(): readonly { readonly assignment: Assignment }[] };
};

/**
 * The refusal of a port that no app and no proxy of this node has. The client's agent then uses the LAN, so that the
 * program and the firewall see the client's node, and apply their rules for it.
 */
export const OUTSIDE_THE_MESH = 'the port does not belong to the mesh on this node';

export interface RelayRequest {
  /** The service of the container that opens the connection. */
  readonly client: string;
  readonly name: string;
  /** The container on a shared network. If absent, `port` is one that the service publishes on the node. */
  readonly container?: string | undefined;
  readonly port: number;
  readonly protocol?: 'tcp' | 'udp' | undefined;
}

/** Opens a TCP connection, or what stands for one in UDP. `verify` is as for `DatagramTarget`. */
export function connectTo(
  destination: DatagramDestination,
  protocol: RelayRequest['protocol'],
  verify?: () => Promise<void>,
): Duplex {
  if (protocol === 'udp') return new DatagramTarget(destination, verify);
  return connect({ ...destination, allowHalfOpen: true, noDelay: true, keepAlive: true });
}

/**
 * Throws unless the node `from` runs a replica of the client, and that replica shares a network with the container or
 * the port is open to the LAN. A container that is not running refuses the connection, as a closed port does.
 */
export async function connectForRelay(parts: TargetParts, from: string, request: RelayRequest): Promise<Duplex> {
  const locate = (): Promise<DatagramDestination | Refusal> =>
    request.container === undefined
      ? publishedPort(parts, from, request)
      : containerPort(parts, from, request, request.container);
  const destination = await locate();
  if ('refusal' in destination) return refusal(destination.refusal);
  return connectTo(destination, request.protocol, async () => {
    const present = await locate();
    if ('refusal' in present || present.host !== destination.host) throw new Error(`${request.name} has a new address`);
  });
}

interface Refusal {
  readonly refusal: string;
}

/** Returns a connection that fails once its caller has had the time to listen for that. */
function refusal(cause: string): Duplex {
  const connection = new Duplex();
  setImmediate(() => connection.destroy(new Error(cause)));
  return connection;
}

function runningOn({ records, nodes }: TargetParts, service: string, node: string): readonly ServiceSpec[] {
  const { versions } = records.placementOf(service);
  return nodes
    .replicasOf(service)
    .flatMap((replica) => (replica.node === node ? (versions[replica.version] ?? []) : []));
}

async function containerPort(
  parts: TargetParts,
  from: string,
  { client, name, port }: RelayRequest,
  container: string,
): Promise<DatagramDestination | Refusal> {
  const { members, workloads } = parts.platform;
  const networks = runningOn(parts, name, members.self().aid).flatMap(({ containers = {} }) =>
    Object.entries(containers).flatMap(([key, spec]) => (key === container ? networksOf(name, spec) : [])),
  );
  const isMember = runningOn(parts, client, from).some(
    (spec) => membersOf({ name: client, spec }, networks).length > 0,
  );
  if (!isMember)
    throw new Fault(
      errors.serviceNotFound,
      `this node runs no container ${container} of ${name} on a network of ${client}`,
    );
  const host = await workloads.containers.addressOf(name, container);
  return host === undefined ? { refusal: `${name} is not running` } : { host, port, localAddress: RELAY_SOURCE };
}

/** Returns the ports of one version of a service on a node. */
function portsOf(
  { publisher, records }: TargetParts,
  name: string,
  spec: ServiceSpec,
  node: string,
): readonly OpenPorts[] {
  const publication = (usesHostNetwork(spec) ? publisher.publications() : []).find(({ service }) => service === name);
  const backend = publication?.backends.find((each) => each.node === node);
  // A version does not include `publish`.
  const { publish } = records.definitions.local.get(name)?.value.spec ?? {};
  return openPortsOf(name, { ...spec, publish }, backend);
}

async function publishedPort(
  parts: TargetParts,
  from: string,
  { client, name, port, protocol = 'tcp' }: RelayRequest,
): Promise<DatagramDestination | Refusal> {
  const { platform, publisher, records, nodes, local } = parts;
  const self = platform.members.self().aid;
  const isWanted = (ports: OpenPorts): boolean =>
    includesPort(ports, { port, protocol }) && isIPv4(ports.bound ?? '0.0.0.0');
  const portsOn = (node: string): readonly OpenPorts[] =>
    runningOn(parts, name, node).flatMap((spec) => portsOf(parts, name, spec, node));
  const definition = records.definitions.local.get(name)?.value.spec;
  const defined = definition === undefined ? [] : openPortsOf(name, definition);
  const isPublished = [...nodes.replicasOf(name).flatMap(({ node }) => portsOn(node)), ...defined].some(isWanted);
  if (!isPublished || runningOn(parts, client, from).length === 0)
    throw new Fault(errors.serviceNotFound, `${name} does not publish port ${String(port)}/${protocol} on this node`);

  // A replica that has moved away may still be stopping, and the client may not know yet of another app with the port.
  const ofRunning = (): readonly OpenPorts[] =>
    local.running().flatMap(({ assignment }) => portsOf(parts, assignment.name, assignment.spec, self));
  const isOfReplica = (ports: OpenPorts): boolean => ports.isForwarded !== true && isWanted(ports);
  const ofReplica = portsOn(self).find(isOfReplica) ?? ofRunning().find(isOfReplica);
  // Not 127.0.0.1, from which a program may accept requests without a login.
  const host = ofReplica?.bound ?? lansOf()[0]?.address;
  if (host === undefined) return { refusal: 'this node is on no LAN' };
  if (ofReplica !== undefined || (await publisher.hasProxyOn({ port, protocol }, host))) return { host, port };
  // UDP would cross the LAN readable even to a closed port.
  const isClosedUdp =
    protocol === 'udp' && !listenersOf('self', ['udp']).some((each) => each.port === port && isOpenToLan(each));
  return { refusal: isClosedUdp ? `${name} does not run on this node` : OUTSIDE_THE_MESH };
}

/** Whether a socket is bound to all addresses or to one on a LAN, unlike the DNS server of a container's bridge. */
function isOpenToLan({ address }: Listener): boolean {
  const last = Buffer.from(address.slice(-8), 'hex').reverse().join('.');
  return /^0+$/.test(address) || lansOf().some((lan) => lan.address === last);
}
