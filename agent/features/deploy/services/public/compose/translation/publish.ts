/** An app's name, and its ports 80 and 443, which it shares with the other names or has to itself. */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { HTTP_PORT, HTTPS_PORT } from '#agent/features/deploy/ingress/public/publication.ts';
import { publishSpec } from '#agent/features/deploy/ingress/public/publish-spec.ts';
import { type Containers, reachablePorts } from '#agent/platform/workloads/container-spec.ts';

/**
 * The host ports to which apps' ports 80 and 443 are moved. Each app gets a pair, below the ports that Linux assigns to
 * outgoing connections.
 */
const MOVED_PORTS = { first: 22_100, pairs: 2_400 } as const;

/** `direct` is no part of a definition, whose ports show it. */
const fileSettings = z.looseObject({ direct: z.boolean().optional() });

type PortRange = NonNullable<Containers[string]['ports']>[number];

interface Published {
  readonly containers: Containers;
  /** The `publish` field of the definition, not validated yet. */
  readonly publish: unknown;
}

export interface PortsInUse {
  /** The host ports to which the app's ports 80 and 443 were moved earlier. */
  readonly own: readonly number[];
  /** All ports of other services. */
  readonly others: readonly number[];
  /** Whether an app with these containers has had the node's own ports 80 and 443 so far, here or under Docker. */
  readonly wasDirect?: (containers: Containers) => boolean;
}
const NO_PORTS: PortsInUse = { own: [], others: [] };

/**
 * What a file says about the app's name. `asked`: it wants a name, even for a port on 127.0.0.1. `given`: it has other
 * settings under `publish`, for its open ports.
 */
export type Naming = 'automatic' | 'asked' | 'given' | 'off';

export function namingOf(given: unknown, containers: Containers): Naming {
  if (given === undefined) return 'automatic';
  if (given === false) return 'off';
  const keys = Object.keys(given ?? {});
  const namesHost = keys.length === 0 || keys.includes('name') || keys.includes('domains');
  return namesHost || reachablePorts(containers).length === 0 ? 'asked' : 'given';
}

/** Whether a container publishes the node's TCP port 80 or 443 on all addresses. */
export const hasWebPort = (containers: Containers = {}): boolean =>
  Object.values(containers)
    .flatMap(({ ports = [] }) => ports)
    .some((range) => includes(range, HTTP_PORT) || includes(range, HTTPS_PORT));

/**
 * Returns an app's `publish` field and its adjusted containers. `given` is `publish` from the file. An app that the LAN
 * can reach gets a name, unless `given` is false.
 */
export function publishApp(name: string, given: unknown, containers: Containers, inUse = NO_PORTS): Published {
  if (given === false) return { containers, publish: undefined };
  const reachable = reachablePorts(containers);
  const hasSettings = given !== undefined && given !== true;
  if (hasSettings || reachable.some(({ protocol }) => protocol === 'tcp')) {
    const settings = fileSettings.safeParse(hasSettings ? given : {}).data;
    if (settings === undefined) return { containers, publish: given };
    const { direct = inUse.wasDirect?.(containers) ?? false, ...publish } = settings;
    // The name of such an app only leads to its node, where the app itself chooses by host name.
    if (direct && hasWebPort(containers)) return { containers, publish: { http: false, ...publish } };
    return behindProxy(name, { containers, publish }, inUse);
  }
  const usesHostNetwork = Object.values(containers).some(({ network }) => network === 'host');
  if (usesHostNetwork || given === true) return { containers, publish: {} };
  return { containers, publish: reachable.length > 0 ? { http: false } : undefined };
}

/**
 * Returns the first port of the pair that the app already has, or else of the first free pair, searching from a hash of
 * the app's name.
 */
function pairOf(name: string, { own, others }: PortsInUse): number {
  const { first, pairs } = MOVED_PORTS;
  const start = createHash('sha256').update(name).digest().readUInt32BE() % pairs;
  const candidates = Array.from({ length: pairs }, (_, offset) => first + 2 * ((start + offset) % pairs));
  const isIn = (ports: readonly number[], pair: number): boolean => ports.includes(pair) || ports.includes(pair + 1);
  return candidates.find((pair) => isIn(own, pair)) ?? candidates.find((pair) => !isIn(others, pair)) ?? first;
}

/** Moves the host ports 80 and 443 to high ports, and makes the proxy forward to those. */
function behindProxy(name: string, app: Published, inUse: PortsInUse): Published {
  const spec = publishSpec.safeParse(app.publish).data;
  const ranges = Object.values(app.containers).flatMap(({ ports = [] }) => ports);
  const first = pairOf(name, inUse);
  const moves = [HTTP_PORT, HTTPS_PORT]
    .map((port, index) => ({ port, target: first + index }))
    .filter(({ port }) => ranges.some((range) => includes(range, port)));
  if (spec === undefined || moves.length === 0) return app;

  const targetOf = (port: number): number | undefined => moves.find((each) => each.port === port)?.target;
  const moved = (ports: readonly PortRange[]): readonly PortRange[] =>
    moves.reduce((all, { port, target }) => all.flatMap((range) => withMoved(range, port, target)), ports);
  const containers = Object.entries(app.containers).map(
    ([key, each]) => [key, each.ports === undefined ? each : { ...each, ports: moved(each.ports) }] as const,
  );
  const forwarded = (spec.ports ?? []).map((each) => {
    const target = each.protocol === 'udp' ? undefined : targetOf(each.target ?? each.port);
    return target === undefined ? each : { ...each, target };
  });
  const http = spec.http === false ? false : (targetOf(spec.http ?? HTTP_PORT) ?? spec.http);
  return {
    containers: Object.fromEntries(containers),
    publish: { ...spec, ...(http !== undefined && { http }), ports: [...forwarded, ...moves] },
  };
}

/**
 * Whether the range publishes this TCP port on all addresses. A port on a single address is not moved, because the
 * proxy listens on all addresses.
 */
function includes({ host, count = 1, protocol, address }: PortRange, port: number): boolean {
  return host !== undefined && protocol !== 'udp' && address === undefined && host <= port && port < host + count;
}

function withMoved(range: PortRange, port: number, target: number): readonly PortRange[] {
  if (!includes(range, port)) return [range];
  const { host = port, container, count = 1 } = range;
  const offset = port - host;
  const parts = [
    { host, container, count: offset },
    { host: target, container: container + offset, count: 1 },
    { host: port + 1, container: container + offset + 1, count: count - offset - 1 },
  ];
  return parts.flatMap(({ count: size, ...part }) =>
    size === 0 ? [] : [size === 1 ? part : { ...part, count: size }],
  );
}
