/** Accepts and dials connections, within rate and memory limits. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { StrangerWatch } from '#mesh/admission/stranger-watch.ts';
import { type Address, addressText, isLocalAddress, isPublic, sourceKey } from '#mesh/membership/address-policy.ts';
import type { DialTarget } from '#mesh/membership/dial-plan.ts';
import { MEMBERSHIP_LIMITS } from '#mesh/membership/limits.ts';
import type { Connection, Ends } from '#mesh/node/state/connection.ts';
import type { Joiner } from '#mesh/node/state/joiner.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { ConnectionId, Refusal } from '#mesh/node/state/step.ts';
import type { SessionHost } from '#mesh/session/host.ts';
import { SESSION_LIMITS } from '#mesh/session/limits.ts';
import { Session } from '#mesh/session/session.ts';
import type { HelloMode } from '#mesh/wire/message.ts';
import type { Links } from './links.ts';
import type { Presence } from './presence.ts';
import type { Rpc } from './rpc.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import { chooseToShed, type Holder } from './shed.ts';

/** The runner's error code for a refused connection. */
const REFUSED = 'ECONNREFUSED';

/** Receives the events of a connection that was detached from its session, such as a join forwarded to a voter. */
interface Diversion {
  readonly received: (bytes: Uint8Array) => void;
  readonly backlog: (bytes: number) => void;
  readonly closed: () => void;
}

interface Dependencies {
  readonly presence: Presence;
  readonly links: Links;
  readonly rpc: Rpc;
}

interface Hooks {
  /** Returns the join attempt in progress, which determines how to dial, or null if this node is not joining. */
  readonly joinAttempt: () => Readonly<Pick<Joiner, 'mode' | 'intent' | 'lobby'>> | null;
  /** Returns the object that runs a session's handshake checks and receives its events. */
  readonly sessionHost: () => SessionHost;
}

export class Connections {
  readonly dialFailed = new Signal<[target: DialTarget, refusal: Refusal]>();
  /** Emitted when an outgoing connection is established and its handshake starts. */
  readonly reached = new Signal<[address: Address]>();
  /** Emitted when an address is discovered while this node has no mesh. */
  readonly hinted = new Signal<[address: Address, meshTag: string | null]>();
  /** Detects machines that connect under many unknown identities. */
  readonly strangers = new StrangerWatch();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  /** The total bytes of incomplete frames buffered on all connections. */
  #inboundBytes = 0;
  #nextDial = -1;
  readonly #diverted = new Map<ConnectionId, Diversion>();
  /** The member that last answered at each hinted address. */
  readonly #answeredBy = new Map<string, string>();
  readonly #pendingDials = new Map<
    ConnectionId,
    { readonly target: DialTarget; readonly address: Address; readonly mode: HelloMode }
  >();

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.links.ended.on((context) => {
      this.#inboundBytes -= context.bytesHeld;
      this.#noteAnswer(context);
    });
    deps.links.opening.on((_peer, session) => this.#noteAnswer(node.contextOf(session)));
  }

  #noteAnswer({ target, session, route }: Connection): void {
    if (target?.kind !== 'hint' || session.peer === null || route !== undefined) return;
    if (this.#answeredBy.size >= LIMITS.addressBooksMax) this.#answeredBy.clear();
    this.#answeredBy.set(target.key, session.peer.text);
  }

  /** Whether this node has a direct link to the member that last responded at this address or host name. */
  isConnectedTo(address: Address): boolean {
    const peer = this.#node.peers.get(this.#answeredBy.get(addressText(address)) ?? '');
    return peer?.session != null && peer.via === null;
  }

  /**
   * Starts a session over a relay circuit, which runs inside another link. Returns undefined if the connection is
   * refused.
   */
  onCircuit(ends: Ends, isInitiator: boolean): Connection | undefined {
    const id = this.#nextDial;
    this.#nextDial -= 1;
    this.onConnection(id, ends, isInitiator ? { target: null, mode: 0 } : null);
    return this.#node.contexts.get(id);
  }

  /**
   * Ends a session but keeps its connection open, passing further input to `diversion`. Returns a function that closes
   * the connection.
   */
  divert(session: Session, diversion: Diversion): () => void {
    session.disconnected('it was forwarded to a voter');
    this.#diverted.set(session.id, diversion);
    return () => {
      this.#diverted.delete(session.id);
      this.#node.fx.close(session.id);
    };
  }

  onClosed(id: ConnectionId, why: string): void {
    this.#node.contexts.get(id)?.session.disconnected(why);
    this.#diverted.get(id)?.closed();
  }

  /** Probes every link and redials all other members after a network interface has changed. */
  onNetworkChanged(): void {
    const { mono } = this.#node.now;
    this.#node.dials.retryAll(mono);
    for (const context of this.#node.contexts.values()) {
      if (context.session.state !== 'open' || context.lobby !== null) continue;
      context.aliveBy = mono + LIMITS.conflictProbeMs;
      this.#deps.links.ping(context.session, null);
    }
  }

  onReceived(id: ConnectionId, bytes: Uint8Array): void {
    const context = this.#node.contexts.get(id);
    if (context === undefined) return this.#diverted.get(id)?.received(bytes);
    const { session } = context;
    session.receive(bytes, this.#node.now.mono);
    this.#node.touched.add(session);
    this.#count(context);
    const wait = session.pauseMs(this.#node.now.mono);
    if (wait > 0 && !context.paused) {
      context.paused = true;
      context.aliveBy = NEVER;
      context.pausedUntil = this.#node.now.mono + wait;
      this.#node.fx.pause(id, true);
    }
  }

  /** Enforces the total memory limit for incomplete frames, by closing the least trusted connections. */
  #count(context: Connection): void {
    const node = this.#node;
    const held = context.session.state === 'closed' ? 0 : context.session.bytesHeld;
    this.#inboundBytes += held - context.bytesHeld;
    context.bytesHeld = held;
    const max = node.options.inboundBytesMax ?? SESSION_LIMITS.inboundBytesMax;
    if (this.#inboundBytes <= max) return;
    const holders = [...node.contexts.values()].map(({ session, lobby, bytesHeld }): Holder => {
      const peer = session.peer === null ? undefined : node.peers.get(session.peer.text);
      const isMember = session.state === 'open' && lobby === null && peer !== undefined;
      return {
        connection: session.id,
        bytesHeld,
        standing: isMember ? 'member' : lobby === null ? 'stranger' : 'lobby',
        score: isMember ? peer.trust.score : 0,
      };
    });
    for (const id of chooseToShed(holders, this.#inboundBytes - max)) {
      const session = node.contexts.get(id)?.session;
      session?.refuse(
        rejection(
          'RATE_LIMIT',
          `partial frames on all connections exceed ${max} bytes; the least trusted connections are closed first`,
        ),
      );
      if (session !== undefined) node.touched.add(session);
    }
  }

  onConnection(
    id: ConnectionId,
    ends: Ends,
    initiate: { readonly target: DialTarget | null; readonly mode: HelloMode } | null,
  ): void {
    if (this.#node.health.stopping) {
      this.#node.fx.close(id);
      return;
    }
    const { remote, local, mac, route } = ends;
    const machine = mac ?? sourceKey(remote.host);
    // Relay circuits have their own limits, so the connection gate does not count them.
    const isGated = initiate === null && route?.kind !== 'relayed';
    if (isGated && !this.#mayAccept(id, ends, machine)) return;
    const isExpected = initiate !== null || this.#node.isKnownHost(remote.host);
    const token = initiate?.mode === 1 ? (this.#hooks.joinAttempt()?.intent ?? null) : null;
    const session = new Session(
      this.#hooks.sessionHost(),
      {
        id,
        initiator: initiate !== null,
        remote,
        mode: initiate?.mode ?? 0,
        tokenId: token?.token?.tokenId ?? null,
        psk: token?.psk ?? null,
        rates: this.#node.rates,
        isCarried: route !== undefined,
        isDistant: route !== undefined || (isExpected && isPublic(remote.host, this.#node.addresses)),
      },
      this.#node.now.mono,
    );
    const context: Connection = {
      session,
      target: initiate?.target ?? null,
      openedAt: this.#node.now.mono,
      source: session.source,
      payload: null,
      ourBlock: null,
      lobby: null,
      counted: isGated ? 'half-open' : 'no',
      probe: null,
      recheck: null,
      bytesHeld: 0,
      machine,
      mac,
      local,
      route,
      relayed: null,
      pings: new Map(),
      paused: false,
      pausedUntil: NEVER,
      aliveBy: NEVER,
      renewWanted: false,
      payloadBytesMaxAdvertised: 0,
    };
    this.#node.contexts.set(id, context);
    this.#node.touched.add(session);
  }

  /** Applies the connection limits before anything is allocated. */
  #mayAccept(id: ConnectionId, { remote, mac }: Ends, machine: string): boolean {
    const source = sourceKey(remote.host);
    const refusal = this.#node.gate.arrive(
      { source, machine, known: this.#node.isKnownHost(remote.host) },
      this.#node.now.mono,
    );
    if (refusal === undefined) return true;
    this.strangers.turnedAway({ key: machine, mac, address: remote.host }, this.#node.now);
    this.#node.incident(
      'RATE_LIMIT',
      isPublic(remote.host, this.#node.addresses) ? 'info' : 'warning',
      `a connection from ${addressText(remote)} was refused: ${refusal}`,
      source,
      null,
    );
    this.#node.fx.abort(id);
    return false;
  }

  /**
   * Ends the session of a connection that turned out to be an operator's login, and refunds it to the connection rate
   * limit for strangers.
   */
  onReleased(id: ConnectionId): void {
    const context = this.#node.contexts.get(id);
    if (context === undefined) return;
    this.#node.gate.refund(context, this.#node.now.mono);
    context.session.disconnected('an operator logged in');
  }

  onConnected(id: ConnectionId, remote: Address, local: Address | null): void {
    const dial = this.#pendingDials.get(id);
    this.#pendingDials.delete(id);
    if (dial === undefined || dial.mode !== this.#mode) {
      this.#node.fx.close(id);
      return;
    }
    this.onConnection(
      id,
      { remote: { host: remote.host, port: dial.address.port }, local, mac: null },
      { target: dial.target, mode: dial.mode },
    );
    this.reached.emit(dial.address);
  }

  /** The HELLO mode for outgoing connections; null if this node has no reason to dial. */
  get #mode(): HelloMode | null {
    return this.#node.mesh !== null ? 0 : (this.#hooks.joinAttempt()?.mode ?? null);
  }

  dial(target: DialTarget, address: Address): void {
    const mode = this.#mode;
    const lobbied = this.#hooks.joinAttempt()?.lobby ?? null;
    if (mode === null || (lobbied !== null && target.kind === 'hint')) {
      this.#node.dials.failed(target, this.#node.now.mono);
      return;
    }
    if (target.kind === 'member' && this.#isDialledBy(target.id, address)) {
      this.#node.dials.retryAfter(target, MEMBERSHIP_LIMITS.higherDialDelayMs, this.#node.now.mono);
      return;
    }
    const id = this.#nextDial;
    this.#nextDial -= 1;
    this.#pendingDials.set(id, { target, address, mode });
    this.#node.fx.dial(id, address);
  }

  /**
   * Whether a member seems to have begun its first handshake with this node. On a busy machine that outlasts the head
   * start. The host is not authenticated yet, so no call or probe waits for it.
   */
  #isDialledBy(member: string, { host }: Address): boolean {
    const { peers, dials, contexts } = this.#node;
    const mayWait = peers.get(member)?.linkedHost === null && !dials.isDemanded(member);
    const isHandshake = ({ session }: Connection): boolean =>
      !session.initiator && session.state === 'opening' && session.remote.host === host;
    const sharesHost = (other: string): boolean =>
      other !== member && dials.addressesOf(other).some((address) => address.host === host);
    return mayWait && [...contexts.values()].some(isHandshake) && ![...peers.keys()].some(sharesHost);
  }

  onDialFailed(id: ConnectionId, why: string): void {
    const dial = this.#pendingDials.get(id);
    this.#pendingDials.delete(id);
    if (dial === undefined) return;
    this.#deps.links.attemptFailed(dial.target, false);
    if (dial.target.kind === 'member')
      this.#deps.presence.onDialFailed(
        dial.target.id,
        why === REFUSED && this.#wasLinkedAt(dial.target.id, dial.address),
      );
    this.dialFailed.emit(dial.target, {
      code: ERROR_CODE.noMemberFound,
      text: `nothing answers at ${addressText(dial.address)} (${why})`,
    });
  }

  /**
   * Whether the member's last link was at this host. A refused connection is evidence about the member only at that
   * host, because any other address may belong to another machine.
   */
  #wasLinkedAt(id: string, address: Address): boolean {
    return this.#node.peers.get(id)?.linkedHost === address.host;
  }

  onBacklog(id: ConnectionId, bytes: number): void {
    const session = this.#node.contexts.get(id)?.session;
    if (session === undefined) return this.#diverted.get(id)?.backlog(bytes);
    session.backlog(bytes);
    this.#node.touched.add(session);
  }

  onHint(address: Address, meshTag: string | null, origin: 'mdns' | 'typed' | 'cache' | 'gossip'): void {
    if (origin !== 'typed' && !isLocalAddress(address.host)) return;
    const { mono } = this.#node.now;
    // A machine that announces no tag has no mesh, so it is not worth dialling.
    if (meshTag === null && origin === 'mdns') return;
    if (this.#node.mesh !== null) {
      if (meshTag !== null && meshTag !== hex(this.#node.mesh.tag)) return;
      if (origin === 'mdns' && this.#learnsFromVoters(this.#node.mesh)) return;
      if (this.#isKnownAddress(address) || this.isConnectedTo(address)) return;
      if (this.#node.isRemote && this.#reachesVoter(this.#node.mesh)) return;
      const expectsGossip = origin === 'mdns' && this.#awaitsAddresses(this.#node.mesh);
      this.#node.dials.addHint(address, mono, expectsGossip ? MEMBERSHIP_LIMITS.discoveredDialDelayMs : 0);
    } else this.hinted.emit(address, meshTag);
  }

  /** Whether this node has just joined, or knows a member without an address and has a link that can bring it. */
  #awaitsAddresses({ registry }: MeshState): boolean {
    const { self, peers, dials } = this.#node;
    const isAwaited = ({ text, isRemote }: Peer): boolean => !isRemote && dials.addressesOf(text).length === 0;
    const isConnected = ({ session, judged }: Peer): boolean => session !== null || judged?.state === 'opening';
    const lacksLog = !registry.members.has(self.text);
    const known = [...peers.values()];
    return lacksLog || (known.some(isAwaited) && known.some(isConnected));
  }

  #reachesVoter(mesh: MeshState): boolean {
    return mesh.log.config.voters.some((voter) => this.#node.peers.get(voter)?.session != null);
  }

  /**
   * Whether this node gets member addresses from the voters of a partial mesh. It then ignores mDNS announcements,
   * because dialling each of them would rebuild the full mesh.
   */
  #learnsFromVoters(mesh: MeshState): boolean {
    const { self, peers } = this.#node;
    const isReached = (voter: string): boolean => voter === self.text || peers.get(voter)?.session != null;
    const { voters } = mesh.log.config;
    return mesh.isPartial && (mesh.isVoter(self.text) ? voters.every(isReached) : this.#reachesVoter(mesh));
  }

  /** Whether the address is this node's or a member's. Members are dialled with back-off, not at each discovery. */
  #isKnownAddress(address: Address): boolean {
    const own = this.#node.addresses.some((mine) => mine.host === address.host && mine.port === address.port);
    if (own) return true;
    for (const peer of this.#node.peers.values()) {
      if (
        this.#node.dials
          .addressesOf(peer.text)
          .some((known) => known.host === address.host && known.port === address.port)
      )
        return true;
    }
    return false;
  }

  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const context of this.#node.contexts.values()) {
      earliest = Math.min(earliest, context.session.wakeAt());
      earliest = Math.min(earliest, context.aliveBy);
      if (context.paused) earliest = Math.min(earliest, context.pausedUntil);
    }
    return earliest;
  }

  tick(): void {
    for (const context of [...this.#node.contexts.values()]) {
      const { session } = context;
      session.tick(this.#node.now.mono);
      this.#node.touched.add(session);
      if (context.renewWanted && session.peer !== null && this.#deps.rpc.table.isIdle(session.peer.text)) {
        context.renewWanted = false;
        session.close('RENEW');
      }
      if (this.#node.now.mono >= context.aliveBy)
        this.#node.giveUp(session, 'a request on this connection was not answered');
      // While reading is paused, the peer's silence is no sign of failure.
      const unread = context.paused && session.peer !== null ? this.#node.peers.get(session.peer.text) : undefined;
      if (unread?.session === session) this.#deps.presence.onHeard(unread);
      if (context.paused && this.#node.now.mono >= context.pausedUntil) {
        context.paused = false;
        this.#node.fx.pause(session.id, false);
      }
    }
  }
}
