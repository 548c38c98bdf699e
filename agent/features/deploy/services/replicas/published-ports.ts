/** The ports that services publish on other nodes, to which this node's containers connect through the relay. Pure. */
import { HTTP_PORT, type Port, type Publication } from '#agent/features/deploy/ingress/public/publication.ts';
import { isLoopback, type PortRange } from '#agent/platform/workloads/container-spec.ts';
import { SECOND } from '#core/time/time.ts';
import { publicationFor } from '../cluster/endpoints.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** Longer than it takes to renew the names in all containers. */
const LINGER_MS = 10 * SECOND;

export interface OpenPorts extends PortRange {
  /** The only address on which the ports are published. */
  readonly bound?: string | undefined;
}

export interface RemotePorts extends PortRange {
  readonly address: string;
  readonly service: string;
  /** The node that has the ports. Undefined for a short while after the service has left it. */
  readonly node: string | undefined;
  /** True for a floating address, which moves with the service, and to which no name leads. */
  readonly isFloating?: boolean;
}

export const includesPort = ({ first, count, protocol }: PortRange, wanted: Port): boolean =>
  protocol === wanted.protocol && wanted.port >= first && wanted.port < first + count;

/**
 * Returns the ports at which other machines reach a replica: its own, and those of its node's proxy. `backend` names the
 * web page that was found in the host's network.
 */
export function openPortsOf(
  name: string,
  spec: ServiceSpec,
  backend?: Publication['backends'][number],
): readonly OpenPorts[] {
  const own = Object.values(spec.containers ?? {})
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ host, count = 1, protocol = 'tcp', address }): OpenPorts[] =>
      host === undefined || isLoopback(address) ? [] : [{ first: host, count, protocol, bound: address }],
    );
  const { hasHttp = false, ports: forwarded = [] } = spec.publish === undefined ? {} : publicationFor(name, spec);
  const onHost = backend?.avoidsLoopback === true ? backend.http : undefined;
  const tcp = [spec.port, onHost, hasHttp || onHost !== undefined ? HTTP_PORT : undefined]
    .filter((port) => port !== undefined)
    .map((port): Port => ({ port, protocol: 'tcp' }));
  return [...own, ...[...tcp, ...forwarded].map(({ port, protocol }) => ({ first: port, count: 1, protocol }))];
}

/**
 * Remembers the ports that a service has just left. Its names still lead there until they are renewed, and a datagram
 * that no rule caught would cross the LAN readable.
 */
export class LingeringPorts {
  /** The monotonic time at which each entry was found missing, or undefined while it is present. */
  readonly #known = new Map<string, { readonly ports: RemotePorts; goneAt?: number }>();

  /** Returns the present ports, followed by those that went a short while ago. */
  update(present: readonly RemotePorts[], now: number): readonly RemotePorts[] {
    const keyOf = ({ address, protocol, first, count }: RemotePorts): string =>
      [address, protocol, first, count].join();
    const keys = new Set(present.map(keyOf));
    const gone: RemotePorts[] = [];
    for (const [key, entry] of this.#known) {
      if (keys.has(key)) continue;
      entry.goneAt ??= now;
      if (now - entry.goneAt >= LINGER_MS) this.#known.delete(key);
      else gone.push({ ...entry.ports, node: undefined });
    }
    for (const ports of present) if (ports.isFloating !== true) this.#known.set(keyOf(ports), { ports });
    return [...present, ...gone];
  }
}
