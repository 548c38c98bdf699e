/** The server's end of the relay: connects another node's container to a container or a published port of this node. */
import { connect, isIPv4 } from 'node:net';
import { Duplex } from 'node:stream';
import { lansOf } from '#agent/features/deploy/ingress/public/lans.ts';
import type { Publication } from '#agent/features/deploy/ingress/public/publication.ts';
import { RELAY_SOURCE } from '#agent/platform/workloads/containers.ts';
import { Fault } from '#core/errors/fault.ts';
import { usesHostNetwork } from '../cluster/endpoints.ts';
import type { Parts } from '../cluster/parts.ts';
import { errors } from '../public/errors.ts';
import { membersOf, networksOf } from '../public/networks.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { includesPort, isSentToAnyNode, type OpenPorts, openPortsOf } from './published-ports.ts';
import { type DatagramDestination, DatagramTarget } from './relay-datagrams.ts';

type TargetParts = Pick<Parts, 'platform' | 'records' | 'nodes' | 'publisher'>;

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
  const locate = async (): Promise<DatagramDestination | undefined> =>
    request.container === undefined
      ? publishedPort(parts, from, request)
      : containerPort(parts, from, request, request.container);
  const destination = await locate();
  if (destination === undefined) return refusal(`${request.name} is not running`);
  return connectTo(destination, request.protocol, async () => {
    if ((await locate())?.host !== destination.host) throw new Error(`${request.name} has a new address`);
  });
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

/** Returns undefined if the container is placed on this node, but is not running. */
async function containerPort(
  parts: TargetParts,
  from: string,
  { client, name, port }: RelayRequest,
  container: string,
): Promise<DatagramDestination | undefined> {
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
  return host === undefined ? undefined : { host, port, localAddress: RELAY_SOURCE };
}

function publishedPort(
  parts: TargetParts,
  from: string,
  { client, name, port, protocol = 'tcp' }: RelayRequest,
): DatagramDestination {
  const { platform, publisher, records, nodes } = parts;
  const self = platform.members.self().aid;
  const backendsOf = (spec: ServiceSpec): Publication['backends'] =>
    (usesHostNetwork(spec) ? publisher.publications() : []).find(({ service }) => service === name)?.backends ?? [];
  const definition = records.definitions.local.get(name)?.value.spec;
  // A version does not include `publish`.
  const { publish } = definition ?? {};
  const portsOn = (node: string): readonly OpenPorts[] =>
    runningOn(parts, name, node).flatMap((spec) =>
      openPortsOf(
        name,
        { ...spec, publish },
        backendsOf(spec).find((backend) => backend.node === node),
      ),
    );
  const defined = definition === undefined ? [] : openPortsOf(name, definition);
  const anywhere = [...nodes.replicasOf(name).flatMap(({ node }) => portsOn(node)), ...defined].filter(isSentToAnyNode);
  const open = [...portsOn(self), ...anywhere].find(
    (ports) => includesPort(ports, { port, protocol }) && isIPv4(ports.bound ?? '0.0.0.0'),
  );
  // Not 127.0.0.1, from which a program may accept requests without a login.
  const host = open?.bound ?? lansOf()[0]?.address;
  if (open !== undefined && host !== undefined && runningOn(parts, client, from).length > 0) return { host, port };
  throw new Fault(errors.serviceNotFound, `${name} does not publish port ${String(port)}/${protocol} on this node`);
}
