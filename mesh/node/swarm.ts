/**
 * One node, composed of all its protocol state machines. Routes inputs to the machines and returns effects (step.ts),
 * which the driver or the simulator performs.
 */
import type { Shape } from '#core/msgpack/shape.ts';
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { packEntry } from '#mesh/consensus/entry-codec.ts';
import type { MeshLog } from '#mesh/consensus/node/mesh-log.ts';
import { packSnapshot } from '#mesh/consensus/snapshot/snapshot.ts';
import type { Sites } from '#mesh/federation/sites.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Ledger } from '#mesh/ledger/ledger.ts';
import { policyView, type PolicyView } from '#mesh/ledger/policy-view.ts';
import { isOnLink } from '#mesh/membership/address-policy.ts';
import type { SplitAccount } from '#mesh/node/log/split-account.ts';
import { NodeContext, type SwarmOptions } from '#mesh/node/state/node-context.ts';
import type { SwarmEffects, SwarmInput } from '#mesh/node/state/step.ts';
import type { NodeView, OwnStatusView, StatusView } from '#mesh/node/state/views.ts';
import type { LocalIdentity } from '#mesh/session/host.ts';
import type { StoreState } from '#mesh/store/state.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { RpcMethod } from '#mesh/wire/rpc-method.ts';
import { PeerMonitor } from '#mesh/node/links/peer-monitor.ts';
import { createLayers, type Layers } from './layers.ts';
import type { HeldKey, Keyring } from '#mesh/encryption/keyring.ts';
import type { Supposition, VoterForecast } from '#mesh/node/voters/voter-forecast.ts';

export class Swarm {
  readonly monitor: PeerMonitor;
  readonly #node: NodeContext;
  readonly #layers: Layers;

  constructor(options: SwarmOptions, now: Instant) {
    const node = new NodeContext(options, now);
    this.#node = node;
    this.#layers = createLayers(node);
    this.monitor = new PeerMonitor(node, this.#layers.presence);
    this.#layers.audit.load();
    this.#layers.replica.load();
    this.#layers.keys.load();
    this.#layers.members.load(now);
    this.#layers.rotations.sealKnown();
    this.#layers.secrets.load();
    this.#layers.evidence.load();
    this.#layers.conflicts.load();
    this.#layers.joining.load();
    if (node.mesh !== null && !this.#layers.statements.listening) this.#layers.replica.onLog(node.mesh.log.start(now));
  }

  get self(): LocalIdentity {
    return this.#node.self;
  }

  /** The mesh tag and the membership record that this node presents in a handshake; null without a mesh. */
  get membership(): { readonly meshTag: Uint8Array; readonly record: Uint8Array | null } | null {
    const { mesh } = this.#node;
    return mesh && { meshTag: mesh.tag, record: mesh.ownRecord };
  }

  /** Returns every signing key that an identity has had, or undefined if this node has never met the identity. */
  signKeysOf(aid: string): readonly Uint8Array[] | undefined {
    return (aid === this.self.text ? this.self : this.#node.peers.get(aid))?.established?.signKeys;
  }

  /** Everything `robonet status` needs. */
  status(): StatusView {
    return this.#layers.views.status();
  }

  ownStatus(): OwnStatusView {
    return this.#layers.views.ownStatus();
  }

  memberView(aid: string): NodeView | undefined {
    return this.#layers.views.memberView(aid);
  }

  /**
   * Returns why a member lacks this access on this node, or null if it has the access. This node itself always has it.
   */
  accessRefusal(aid: string, access: Access): string | null {
    if (aid === this.#node.self.text) return null;
    const peer = this.#node.peers.get(aid);
    return peer === undefined ? `${aid} is not a member of this mesh` : this.#layers.access.accessRefusal(peer, access);
  }

  /** Finds a member or this node, without the cost of a full status. */
  findMember(who: string): { readonly aid: string; readonly name: string; readonly self: boolean } | undefined {
    const { mesh, self, facts } = this.#node;
    const member = who === self.text ? { text: who, name: facts.name } : (mesh?.member(who) ?? mesh?.find(who));
    if (member === undefined) return undefined;
    return { aid: member.text, name: member.name, self: member.text === self.text };
  }

  /**
   * Returns the remote host of the link to a member, as observed here. Returns null without a direct link, and for a
   * link between sites, whose remote host is a router.
   */
  linkedHost(aid: string): string | null {
    const peer = this.#node.peers.get(aid);
    if (peer?.session == null || peer.session.isCarried) return null;
    const { host } = peer.session.remote;
    const isOtherSite = (this.#node.isRemote || peer.isRemote) && !isOnLink(host, this.#node.addresses);
    return isOtherSite ? null : host;
  }

  /** Like {@link linkedHost}, but also returns null for a member that is rate-limited or restricted. */
  unlimitedHost(aid: string): string | null {
    const peer = this.#node.peers.get(aid);
    return peer?.restriction === null && this.#layers.access.rightsOf(peer).fullSpeed ? this.linkedHost(aid) : null;
  }

  /** The software that a member's newest known boot event names; null if this node never had a link to it. */
  softwareOf(aid: string): string | null {
    return this.#node.peers.get(aid)?.boot?.software ?? null;
  }

  /** Whether this node or the member `aid` is a remote device. False if `aid` is this node. */
  isRemoteLink(aid: string): boolean {
    const { mesh, self } = this.#node;
    return mesh !== null && aid !== self.text && (mesh.isRemote(aid) || mesh.isRemote(self.text));
  }

  /** Whether the handshake on this connection is complete. */
  isOpen(connection: number): boolean {
    return this.#node.contexts.get(connection)?.session.state === 'open';
  }

  /** Finds a high-risk command by id prefix; undefined if none or several match. */
  request(typed: string): CommandView | undefined {
    return this.#layers.views.request(typed);
  }

  /** The admission and approval policy; null without a mesh. */
  policy(): PolicyView | null {
    return this.#node.mesh === null ? null : policyView(this.#node.mesh.ledger);
  }

  /** The committed state of the mesh; null if this node is not in a mesh. */
  get ledger(): Ledger | null {
    return this.#node.mesh?.ledger ?? null;
  }

  /** This node's copy of the key-value store; null without a mesh. */
  get store(): StoreState | null {
    return this.#node.mesh?.store ?? null;
  }

  get keyring(): Keyring {
    return this.#node.keyring;
  }

  /** Returns the site key for new values, or undefined if this node does not encrypt. Name it in the `store` command. */
  currentKey(): HeldKey | undefined {
    return this.#layers.keys.currentKey();
  }

  /** Returns the federated meshes that the log records; null if this node is not in a mesh. */
  sites(): Sites | null {
    return this.#node.mesh?.ledger.sites ?? null;
  }

  /** Whether this node is the leader and can commit entries. The federation gateway runs on the leader. */
  get leads(): boolean {
    return this.#node.mesh?.log.decides ?? false;
  }

  /** The committed voters. */
  get voters(): readonly string[] {
    return this.#node.mesh?.log.config.voters ?? [];
  }

  /** The current leader, if known. */
  get leader(): string | null {
    return this.#node.mesh?.log.leader ?? null;
  }

  /** Returns the remaining time of this node's leader lease (C-60), or 0 if it has no lease. */
  leaseMs(now: Instant): Millis {
    return this.#node.mesh?.log.leaseMs(now) ?? 0;
  }

  forecastVoters(supposed: ReadonlyMap<string, Supposition>): VoterForecast {
    return this.#layers.growth.forecast(supposed);
  }

  /** A read-only view of the committed log, not a copy; null without a mesh. */
  get decided(): Pick<MeshLog, 'commitIndex' | 'storedIndex' | 'config' | 'entryAt'> | null {
    return this.#node.mesh?.log ?? null;
  }

  /** The committed log in the packed form that `auditLog` reads, starting with the genesis or a snapshot. */
  log(): readonly Uint8Array[] {
    const { log } = this.#node.mesh ?? { log: null };
    const snapshot = log?.snapshot?.stored;
    const entries = log?.committed ?? [];
    // A compacted log starts with its snapshot and that snapshot's proof.
    if (snapshot === undefined || snapshot.proof.length === 0) return entries.map(packEntry);
    return [
      packSnapshot(snapshot),
      ...entries.filter(({ entry }) => entry.index > snapshot.base.index + snapshot.proof.length).map(packEntry),
    ];
  }

  /** This node's record of the last partition; null if it has seen none. */
  get splitAccount(): SplitAccount | null {
    return this.#layers.partitions.account;
  }

  /** Why this node must not rotate its key now; undefined when it may. */
  rotationFault(): string | undefined {
    return this.#layers.rotations.rotationFault();
  }

  /** Processes one input and returns its effects. */
  step(input: SwarmInput, now: Instant): SwarmEffects {
    this.#node.beginStep(now);
    switch (input.kind) {
      case 'received':
        this.#layers.connections.onReceived(input.connection, input.bytes);
        break;
      case 'ask':
        this.#layers.rpc.ask(input.id, input.who, input.verb, input.question, input.timeoutMs);
        break;
      case 'answer':
        this.#layers.rpc.answer(input.call, input.shape, input.answer);
        break;
      case 'refuse':
        this.#layers.rpc.refuse(input.call, input.code, input.text);
        break;
      case 'flush':
        for (const { session } of this.#node.contexts.values()) {
          if (!session.hasUnflushed) continue;
          session.flush(now.mono);
          this.#node.touched.add(session);
        }
        break;
      case 'tick':
        this.#onTick();
        break;
      case 'accepted':
        this.#layers.connections.onConnection(
          input.connection,
          { remote: input.remote, local: input.local ?? null, mac: input.mac ?? null },
          null,
        );
        break;
      case 'connected':
        this.#layers.connections.onConnected(input.connection, input.remote, input.local ?? null);
        break;
      case 'dial-failed':
        this.#layers.connections.onDialFailed(input.connection, input.why);
        break;
      case 'closed':
        this.#layers.connections.onClosed(input.connection, input.why);
        break;
      case 'released':
        this.#layers.connections.onReleased(input.connection);
        break;
      case 'backlog':
        this.#layers.connections.onBacklog(input.connection, input.bytes);
        break;
      case 'command':
        this.#layers.commands.onOwnCommand(input);
        break;
      case 'commands':
        for (const each of input.commands) this.#layers.commands.onOwnCommand(each);
        break;
      case 'announce-self':
        this.#node.setFacts(input.facts);
        this.#layers.names.maybeRename(this.#node.self.aid, input.facts.name);
        this.#layers.gossip.gossipFacts();
        break;
      case 'hint':
        this.#layers.connections.onHint(input.address, input.meshTag, input.origin);
        break;
      case 'listening':
        this.#node.setAddresses(input.addresses);
        this.#layers.gossip.gossipFacts();
        break;
      case 'network-changed':
        this.#layers.connections.onNetworkChanged();
        this.#layers.entries.restart();
        break;
      case 'restrict':
        this.monitor.restrict(input.restrictions);
        break;
      case 'neighbour':
        this.#layers.conflicts.onNeighbour(input.host, input.mac);
        break;
      case 'stored-record':
        this.#layers.rechecks.onRead(input.key, input.record);
        break;
      case 'storage':
        this.#layers.replica.onStorage(input.fullness);
        break;
      case 'pause-log':
        this.#node.health.isLogPaused = true;
        this.#layers.replica.onStorage('full');
        break;
      case 'persisted':
        if (this.#node.mesh !== null) this.#layers.replica.onLog(this.#node.mesh.log.persisted(input.ticket, now));
        break;
      case 'stalled':
        for (const { session } of this.#node.contexts.values()) session.stalled(input.lagMs);
        this.#layers.presence.onStalled(input.lagMs);
        break;
      case 'rotated':
        this.#layers.rotations.announce(input.event, input.number);
        break;
      case 'give-way':
        if (this.#node.mesh !== null) this.#layers.replica.onLog(this.#node.mesh.log.giveWay(now));
        break;
      case 'stop':
        this.#node.health.markStopping();
        this.#layers.presence.farewell(false);
        this.#layers.statements.farewell();
        this.#layers.ends.stop();
        for (const { session } of [...this.#node.contexts.values()]) {
          if (session.state === 'open') session.close('SHUTDOWN');
          else session.disconnected('this node stops');
          this.#node.touched.add(session);
        }
        this.#layers.members.flushPeers(true);
        break;
    }
    return this.#effects();
  }

  // Requests and responses are most of the traffic, so they have entry points that skip the dispatch in `step`.

  /** Sends an RPC request, like the input `ask`. The request is encoded before this method returns. */
  ask<Request>(
    id: number,
    who: string,
    verb: RpcMethod<Request, unknown>,
    question: Request,
    timeoutMs: Millis,
    now: Instant,
  ): SwarmEffects {
    this.#node.beginStep(now);
    this.#layers.rpc.ask(id, who, verb, question, timeoutMs);
    return this.#effects();
  }

  /** Sends an RPC response, like the input `answer`. The response is encoded before this method returns. */
  answer<Response>(call: number, shape: Shape<Response>, answer: Response, now: Instant): SwarmEffects {
    this.#node.beginStep(now);
    this.#layers.rpc.answer(call, shape, answer);
    return this.#effects();
  }

  /** Notifies a session that its output has been written. Calling this is optional, and produces no effects. */
  afterWrite(connection: number): void {
    this.#node.contexts.get(connection)?.session.afterWrite();
  }

  #effects(): SwarmEffects {
    const { fx } = this.#node;
    this.#layers.store.endStep(this.#node.now.mono);
    while (fx.served.length > 0) {
      const reply = fx.served.shift();
      if (reply !== undefined) this.#layers.forwarder.onServed(reply);
    }
    this.#layers.secrets.endStep();
    if (this.#node.touched.size > 0) this.#collect();
    return fx.take();
  }

  /** Collects the output of the sessions that this step touched. */
  #collect(): void {
    this.#layers.ends.flush();
    for (const session of this.#node.touched) {
      const out = session.takeOutput();
      for (const bytes of out.bytes) this.#node.fx.send(session.id, bytes);
      if (out.close) this.#node.fx.close(session.id);
      if (session.hasUnflushed) this.#node.fx.flushWanted = true;
      const peer = session.peer === null ? undefined : this.#node.peers.get(session.peer.text);
      const own = session.recorded ? session.link?.ownCheckpoint : null;
      if (peer !== undefined && own != null && peer.ownCheckpoints.at(-1) !== own) peer.keepOwnCheckpoint(own);
    }
    this.#node.touched.clear();
  }

  /** When `tick` is next needed. */
  get wakeAt(): Millis {
    let earliest = Math.min(
      this.#layers.store.wakeAt,
      this.#node.mesh?.log.wakeAt ?? NEVER,
      this.#layers.departures.mayDial ? this.#node.dials.wakeAt() : NEVER,
    );
    for (const timer of this.#layers.timers) earliest = Math.min(earliest, timer.wakeAt ?? NEVER);
    return earliest;
  }

  #onTick(): void {
    for (const timer of this.#layers.timers) timer.tick();
    const { mesh, now } = this.#node;
    if (mesh !== null && !this.#layers.statements.listening) this.#layers.replica.onLog(mesh.log.tick(now));
    if (this.#layers.departures.mayDial)
      for (const { target, address } of this.#node.dials.due(now.mono)) this.#layers.connections.dial(target, address);
  }
}
