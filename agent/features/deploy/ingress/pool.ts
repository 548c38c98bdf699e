/** The backends of one name: chooses among the healthy backends, and tracks their open connections. */
import type { Tunnel } from '#agent/platform/calls/tunnel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inNetworks } from '#core/node/own-interfaces.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { type Backend, holderOf, type Publication } from './public/publication.ts';

export const OWN_HOST = '127.0.0.1';
const POLL_MS = 50;
/** A backend that refused a connection is tried last for this long. */
const AVOID_MS = 5_000;

export interface TunnelRequest {
  /** The published name. */
  readonly name: string;
  readonly port: number;
  /** Set if the backend's node must speak TLS to that port. */
  readonly serverName?: string | undefined;
}
export type OpenTunnel = (request: TunnelRequest) => Tunnel;

/** How this node reaches the backends on other nodes without plain text on the LAN. */
export interface Hops {
  /** Undefined for this node, and while the node's agent takes no tunnel. */
  tunnelTo(node: string): OpenTunnel | undefined;
  /** Whether the node's own proxy serves this name. */
  hasProxy(node: string, name: string): boolean;
}

export interface Network {
  readonly hops?: Hops | undefined;
  /** Where this node reaches a member. */
  hostOf(node: string, avoidsLoopback?: boolean): string | undefined;
  nameOf(node: string): string;
  isLocal(client: string): boolean;
  isOnThisNode(client: string): boolean;
  isInHostNetwork(client: string): boolean;
}

export interface Target extends Backend {
  readonly host: string;
  /** The TLS server name. Set only if the port `http` expects TLS. */
  readonly serverName?: string | undefined;
  /** The certificates, as PEM, against which that port's certificate is verified. Set only for another node's proxy. */
  readonly ca?: string | undefined;
  /** Opens a connection to a port of the backend. Undefined if the proxy connects to `host` itself. */
  readonly tunnel?: ((port: number, serverName?: string) => Tunnel) | undefined;
}

/**
 * The result of one attempt on a backend. Null ends the attempts. An error lets another backend be tried, and `again`
 * also allows the same backend.
 */
export type Outcome = Error | 'again' | null;

export class Pool {
  publication: Publication;
  /** The number of attempts that have failed so far. */
  failureCount = 0;
  readonly #network: Network;
  readonly #open = new Map<string, Set<() => void>>();
  readonly #avoidedUntil = new Map<string, number>();
  /** Backends that announced their stop while they were still listed as healthy. */
  readonly #stoppingUntil = new Map<string, number>();
  #isAllowed: (client: string) => boolean;
  #turn = 0;

  constructor(publication: Publication, network: Network) {
    this.publication = publication;
    this.#network = network;
    this.#isAllowed = inNetworks(publication.allow);
  }

  get isIdle(): boolean {
    return [...this.#open.values()].every(({ size }) => size === 0);
  }

  update(publication: Publication): void {
    this.publication = publication;
    this.#isAllowed = inNetworks(publication.allow);
    for (const { node, state } of publication.backends) if (state !== 'healthy') this.#stoppingUntil.delete(node);
  }

  admits(client: string): boolean {
    return this.#network.isLocal(client) || this.#isAllowed(client);
  }

  /** The next healthy backend in turn, for the client with this address. */
  pick(client: string, excluded?: ReadonlySet<string>): Target | undefined {
    const now = systemClock.mono();
    const backends = this.#backendsFor(client);
    // Two proxies with such a replica each would pass a request back and forth.
    const own = backends.find((each) => each.isLoopbackOnly === true && this.#network.hostOf(each.node) === OWN_HOST);
    const usable = (own === undefined ? backends : [own]).filter(
      (each) => each.state === 'healthy' && !this.#isStopping(each.node) && excluded?.has(each.node) !== true,
    );
    const preferred = usable.filter(({ node }) => (this.#avoidedUntil.get(node) ?? 0) <= now);
    const choices = preferred.length > 0 ? preferred : usable;
    this.#turn += 1;
    const backend = choices[this.#turn % choices.length];
    if (backend === undefined) return undefined;
    const open = this.#network.hops?.tunnelTo(backend.node);
    const { name } = this.publication;
    return {
      ...backend,
      host: this.#network.hostOf(backend.node, backend.avoidsLoopback) ?? '',
      tunnel: open && ((port, serverName) => open({ name, port, serverName })),
    };
  }

  /** Whether a plain connection to the target would cross the network. */
  isExposed({ node, tunnel }: Target): boolean {
    return tunnel === undefined && this.#network.hostOf(node) !== OWN_HOST;
  }

  hasProxy({ node }: Target): boolean {
    return this.#network.hops?.hasProxy(node, this.publication.name) === true;
  }

  /** Tries backends until an attempt returns null. Resolves with null, or with why no backend could serve. */
  async serve(
    client: string,
    attempt: (target: Target) => Promise<Outcome>,
    isCancelled: () => boolean,
  ): Promise<string | null> {
    const failures = new Map<string, string>();
    const tried = new Set<string>();
    let waitingSince: number | undefined;
    let holdMs: number = LIMITS.holdMs;
    while (!isCancelled()) {
      const target = this.pick(client, tried);
      if (target === undefined) {
        const backends = this.#backendsFor(client);
        const isWorthWaiting = backends.some(({ node, state }) => state === 'pending' || this.#isStopping(node));
        if (!isWorthWaiting) return this.#reason(backends, failures);
        const now = systemClock.mono();
        waitingSince ??= now;
        if (backends.some(({ isUpdating }) => isUpdating === true)) holdMs = LIMITS.updateHoldMs;
        if (now - waitingSince > holdMs) return this.#reason(backends, failures);
        await systemClock.sleep(POLL_MS);
        tried.clear();
        continue;
      }
      const isUnknown = target.host === '' && target.tunnel === undefined;
      const outcome = isUnknown ? new Error('its address is unknown') : await attempt(target);
      if (outcome === null) break;
      const wasDeclined = target.tunnel !== undefined && this.#network.hops?.tunnelTo(target.node) === undefined;
      if (outcome === 'again' || wasDeclined) continue;
      tried.add(target.node);
      failures.set(target.node, outcome.message);
      this.avoid(target.node);
    }
    return null;
  }

  sendsForwardedFor({ rejectsForwardedFor = false }: Target): boolean {
    return this.publication.forwardedFor ?? !rejectsForwardedFor;
  }

  avoid(node: string): void {
    this.failureCount += 1;
    this.#avoidedUntil.set(node, systemClock.mono() + AVOID_MS);
  }

  /** Counts a connection until the returned function is called. */
  track(node: string, abort: () => void): () => void {
    const open = this.#open.get(node) ?? new Set();
    this.#open.set(node, open.add(abort));
    return () => void open.delete(abort);
  }

  /** Aborts the connections to nodes that are gone, because a node that lost power closes no connection. */
  abortWhere(isGone: (node: string) => boolean): void {
    for (const [node, open] of this.#open) if (isGone(node)) for (const abort of open) abort();
  }

  async drain(node: string): Promise<void> {
    const deadline = systemClock.mono() + LIMITS.drainMs;
    if (this.publication.backends.some((each) => each.node === node && each.state === 'healthy'))
      this.#stoppingUntil.set(node, systemClock.mono() + LIMITS.holdMs);
    while ((this.#open.get(node)?.size ?? 0) > 0 && systemClock.mono() < deadline) await systemClock.sleep(POLL_MS);
  }

  #backendsFor(client: string): readonly Backend[] {
    const { backends, staysOnNode = false, refusesHostNetwork = false } = this.publication;
    if (refusesHostNetwork && this.#network.isInHostNetwork(client)) return [];
    if (!staysOnNode || !this.#network.isOnThisNode(client)) return backends;
    return backends.filter(({ node }) => this.#network.hostOf(node) === OWN_HOST);
  }

  #isStopping(node: string): boolean {
    return (this.#stoppingUntil.get(node) ?? 0) > systemClock.mono();
  }

  #reason(backends: readonly Backend[], failures: ReadonlyMap<string, string>): string {
    const reasons = backends.map(
      ({ node, state, detail }) =>
        `${this.#network.nameOf(node)}: ${state === 'healthy' ? (failures.get(node) ?? 'stopping') : detail}`,
    );
    const { staysOnNode = false, refusesHostNetwork = false } = this.publication;
    let absence = 'it runs on no node';
    if (staysOnNode) absence = 'it is stopped on this node';
    if (refusesHostNetwork) absence = 'it does not run on this node';
    return `${holderOf(this.publication)} has no healthy replica (${reasons.join('; ') || absence})`;
  }
}
