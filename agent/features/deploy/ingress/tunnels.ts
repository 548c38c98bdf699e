/** The encrypted hop from a proxy to a backend on another node. */
import type { Socket } from 'node:net';
import { Tunnel } from '#agent/platform/calls/tunnel.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFaultAmong } from '#core/errors/fault.ts';
import { connectBackend } from './backend-tls.ts';
import { errors } from './errors.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import type { Networks } from './networks.ts';
import { type OpenTunnel, OWN_HOST, type TunnelRequest } from './pool.ts';
import type { Publication } from './public/publication.ts';

/**
 * The errors with which a node's agent says that it cannot carry a connection: it is busy or starting, or it restricts
 * the caller.
 */
const DECLINED = [
  ERROR_CODE.streamNotOffered,
  ERROR_CODE.tooManyStreams,
  ERROR_CODE.nodeNotPermitted,
  errors.nameNotFound.code,
];

export class Tunnels {
  readonly #platform: Pick<Platform, 'members' | 'streams'>;
  /** The number of open tunnels to each node. */
  readonly #counts = new Map<string, number>();
  readonly #declinedUntil = new Map<string, number>();

  constructor(platform: Pick<Platform, 'members' | 'streams'>) {
    this.#platform = platform;
  }

  /**
   * Returns how to reach a node's backends, or undefined while its agent takes no tunnel. Only what that agent has said
   * counts, so dropping its packets does not lead to another route.
   */
  to(node: string): OpenTunnel | undefined {
    const member = this.#platform.members.get(node);
    if (member === undefined || member.self || member.liveness === 'stopped') return undefined;
    if ((this.#declinedUntil.get(node) ?? 0) > systemClock.mono()) return undefined;
    if ((this.#counts.get(node) ?? 0) >= LIMITS.tunnelsMax) return undefined;
    return (request) => this.#open(node, request);
  }

  #open(node: string, request: TunnelRequest): Tunnel {
    const count = (change: number): void => void this.#counts.set(node, (this.#counts.get(node) ?? 0) + change);
    count(1);
    return new Tunnel((options) => this.#platform.streams.open(node, 'ingress.connect', request, options))
      .once('close', () => count(-1))
      .on('error', (error) => {
        if (isFaultAmong(error, DECLINED)) this.#declinedUntil.set(node, systemClock.mono() + LIMITS.declinedMs);
      });
  }
}

/** Connects to this node's backend for the proxy `from`. Throws unless the name is published with that port. */
export function connectForProxy(
  publications: readonly Publication[],
  networks: Networks,
  { self, from }: { readonly self: string; readonly from: string },
  { name, port, serverName }: TunnelRequest,
): Socket {
  const publication = publications.find((each) => each.name === name);
  const backend = publication?.backends.find(({ node }) => node === self);
  const isPublished =
    backend?.http === port || publication?.ports.some(({ protocol, target }) => protocol === 'tcp' && target === port);
  if (backend === undefined || isPublished !== true)
    throw new Fault(errors.nameNotFound, `port ${String(port)} of this node is not published as ${name}`);
  // A program may accept requests from 127.0.0.1 without a login.
  const lan = networks.lans.find((each) => each.contains(networks.hostOf(from) || '0.0.0.0')) ?? networks.lans[0];
  const isOnLoopback = backend.isLoopbackOnly === true && backend.http === port;
  const host = isOnLoopback ? OWN_HOST : (lan?.address ?? OWN_HOST);
  return connectBackend({ host, http: port, serverName });
}
