/**
 * One node: the machines composed. Pure: inputs and the present go in, effects come out (step.ts); the driver or the
 * simulator performs them in the one right order. This file is the clockwork; the rooms do the work.
 */
import type { Shape } from '#core/msgpack/shape.ts';
import { type Instant, type Millis, MINUTE } from '#core/time/time.ts';
import type { StrangerGroup } from '#mesh/admission/stranger-watch.ts';
import { packEntry } from '#mesh/consensus/entry-codec.ts';
import type { MeshLog } from '#mesh/consensus/node/mesh-log.ts';
import { packSnapshot } from '#mesh/consensus/snapshot/snapshot.ts';
import type { Sites } from '#mesh/federation/sites.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { type PolicyView, policyView } from '#mesh/ledger/policy-view.ts';
import type { LocalIdentity } from '#mesh/session/host.ts';
import type { Verb } from '#mesh/wire/verb.ts';
import type { Access } from '#mesh/trust/rights.ts';
import type { StoreState } from '#mesh/store/state.ts';
import { SwarmCore, type SwarmOptions } from './core.ts';
import type { SplitAccount } from './split-account.ts';
import type { SwarmEffects, SwarmInput } from './step.ts';
import type { StatusView } from './views.ts';
import { NodeHost } from './session-host.ts';
import { AdmissionDesk } from './desks/admission-desk.ts';
import { CallDesk } from './desks/call-desk.ts';
import { CommandDesk } from './desks/command-desk.ts';
import { ApprovalDesk } from './desks/approval-desk.ts';
import { ConnectionDesk } from './desks/connection-desk.ts';
import { ContestDesk } from './desks/contest-desk.ts';
import { DepartureDesk } from './desks/departure-desk.ts';
import { DecisionDesk } from './desks/decision-desk.ts';
import { EndorsementDesk } from './desks/endorsement-desk.ts';
import { EvidenceDesk } from './desks/evidence-desk.ts';
import { ForwardDesk } from './desks/forward-desk.ts';
import { FenceDesk } from './desks/fence-desk.ts';
import { FollowDesk } from './desks/follow-desk.ts';
import { ForkDesk } from './desks/fork-desk.ts';
import { GossipDesk } from './desks/gossip-desk.ts';
import { GrowthDesk } from './desks/growth-desk.ts';
import { IdentityDesk } from './desks/identity-desk.ts';
import { HandshakeDesk } from './desks/handshake-desk.ts';
import { HistoryDesk } from './desks/history-desk.ts';
import { JoiningDesk } from './desks/joining-desk.ts';
import { LeaderWatchDesk } from './desks/leader-watch-desk.ts';
import { LedgerDesk } from './desks/ledger-desk.ts';
import { LinkDesk } from './desks/link-desk.ts';
import { LobbyDesk } from './desks/lobby-desk.ts';
import { MemberDesk } from './desks/member-desk.ts';
import { OrderDesk } from './desks/order-desk.ts';
import { PresenceDesk } from './desks/presence-desk.ts';
import { RecheckDesk } from './desks/recheck-desk.ts';
import { PastDesk } from './desks/past-desk.ts';
import { RepairDesk } from './desks/repair-desk.ts';
import { ScoreDesk } from './desks/score-desk.ts';
import { SecretDesk } from './desks/secret-desk.ts';
import { SelfDesk } from './desks/self-desk.ts';
import { SettlementDesk } from './desks/settlement-desk.ts';
import { SplitDesk } from './desks/split-desk.ts';
import { StatementDesk } from './desks/statement-desk.ts';
import { TopologyDesk } from './desks/topology-desk.ts';
import { TurnDesk } from './desks/turn-desk.ts';
import { VersionDesk } from './desks/version-desk.ts';
import { ViewDesk } from './desks/view-desk.ts';
import { VoterDesk } from './desks/voter-desk.ts';
import { createStoreReplica } from './store-host.ts';

export class Swarm {
  readonly #core: SwarmCore;

  constructor(options: SwarmOptions, now: Instant) {
    const core = new SwarmCore(options, now);
    this.#core = core;
    core.furnish(
      {
        connections: new ConnectionDesk(core),
        handshakes: new HandshakeDesk(core),
        history: new HistoryDesk(core),
        selves: new SelfDesk(core),
        identities: new IdentityDesk(core),
        evidence: new EvidenceDesk(core),
        contests: new ContestDesk(core),
        settlements: new SettlementDesk(core),
        links: new LinkDesk(core),
        presence: new PresenceDesk(core),
        topology: new TopologyDesk(core),
        calls: new CallDesk(core),
        splits: new SplitDesk(core),
        gossip: new GossipDesk(core),
        statements: new StatementDesk(core),
        past: new PastDesk(core),
        rechecks: new RecheckDesk(core),
        admission: new AdmissionDesk(core),
        lobby: new LobbyDesk(core),
        joining: new JoiningDesk(core),
        ledger: new LedgerDesk(core),
        forks: new ForkDesk(core),
        fences: new FenceDesk(core),
        repairs: new RepairDesk(core),
        follows: new FollowDesk(core),
        store: createStoreReplica(core, () => core.rooms),
        decisions: new DecisionDesk(core),
        forwards: new ForwardDesk(core),
        secrets: new SecretDesk(core),
        scores: new ScoreDesk(core),
        growth: new GrowthDesk(core),
        voters: new VoterDesk(core),
        orders: new OrderDesk(core),
        approvals: new ApprovalDesk(core),
        endorsements: new EndorsementDesk(core),
        turns: new TurnDesk(core),
        leaderWatch: new LeaderWatchDesk(core),
        departures: new DepartureDesk(core),
        members: new MemberDesk(core),
        versions: new VersionDesk(core),
        views: new ViewDesk(core),
        commands: new CommandDesk(core),
      },
      new NodeHost(core),
    );
    core.rooms.past.load();
    core.rooms.members.load(now);
    if (core.mesh !== null && !core.rooms.past.listening) core.rooms.ledger.onLog(core.mesh.log.start(now));
  }

  /** Who this node is, in this run. */
  get self(): LocalIdentity {
    return this.#core.self;
  }

  /** Everything `robonet status` needs. */
  status(): StatusView {
    return this.#core.rooms.views.status();
  }

  /** Why a member lacks this access here; null where it has it, as this node always does. */
  accessRefusal(aid: string, access: Access): string | null {
    if (aid === this.#core.self.text) return null;
    const peer = this.#core.peers.get(aid);
    return peer === undefined ? `${aid} is not a member of this mesh` : this.#core.accessRefusal(peer, access);
  }

  /** A member or this node, without the cost of a full status. `version` is the highest mesh version it is known to support. */
  findMember(who: string): { readonly aid: string; readonly name: string; readonly self: boolean; readonly version: number } | undefined {
    const { mesh, self, facts, peers } = this.#core;
    const member = who === self.text ? { text: who, name: facts.name } : (mesh?.member(who) ?? mesh?.find(who));
    if (member === undefined) return undefined;
    const version = Math.max(mesh?.version ?? 1, peers.get(member.text)?.version ?? 1);
    return { aid: member.text, name: member.name, self: member.text === self.text, version };
  }

  /** Where the link with a member leads, as seen here: no word of its own; null where there is none. */
  linkedHost(aid: string): string | null {
    return this.#core.peers.get(aid)?.session?.remote.host ?? null;
  }

  /** A high-risk command by the beginning of its number, settled or not; undefined where none, or several, are meant. */
  request(typed: string): CommandView | undefined {
    return this.#core.rooms.views.request(typed);
  }

  /** What the mesh demands before it lets machines in and lets commands run; null without a mesh. */
  policy(): PolicyView | null {
    return this.#core.mesh === null ? null : policyView(this.#core.mesh.ledger);
  }

  /** This node's copy of the key-value store; null without a mesh. */
  get store(): StoreState | null {
    return this.#core.mesh?.store ?? null;
  }

  /** Other meshes, as the log knows them; null without a mesh. */
  sites(): Sites | null {
    return this.#core.mesh?.ledger.sites ?? null;
  }

  /** Whether this node can decide at present: the border is where that is so. */
  get leads(): boolean {
    return this.#core.mesh?.log.decides ?? false;
  }

  /** Who votes, by what is committed. */
  get voters(): readonly string[] {
    return this.#core.mesh?.log.config.voters ?? [];
  }

  /** Who leads, as far as this node knows. */
  get leader(): string | null {
    return this.#core.mesh?.log.leader ?? null;
  }

  /** For how long this node may act alone for its mesh (C-60); 0 for not at all. */
  leaseMs(now: Instant): Millis {
    return this.#core.mesh?.log.leaseMs(now) ?? 0;
  }

  /** What is committed here, to look at; null without a mesh. Nothing is copied for it. */
  get decided(): Pick<MeshLog, 'commitIndex' | 'storedIndex' | 'config' | 'entryAt'> | null {
    return this.#core.mesh?.log ?? null;
  }

  /** The mesh's log as far as it is committed here, packed, the genesis or a snapshot first: what `auditLog` reads. */
  log(): readonly Uint8Array[] {
    const { log } = this.#core.mesh ?? { log: null };
    const snapshot = log?.snapshot?.stored;
    const entries = log?.committed ?? [];
    // Where a snapshot is its beginning, that stands in front, with the proof that leads to the entries behind it.
    if (snapshot === undefined || snapshot.proof.length === 0) return entries.map(packEntry);
    return [packSnapshot(snapshot), ...entries.filter(({ entry }) => entry.index > snapshot.base.index + snapshot.proof.length).map(packEntry)];
  }

  /** What this node did in the last split of the network; null where it has lived through none. */
  get splitAccount(): SplitAccount | null {
    return this.#core.rooms.splits.account;
  }

  /** Why this node must not rotate its key now; undefined when it may. */
  rotationFault(): string | undefined {
    return this.#core.rooms.identities.rotationFault();
  }

  /** Advance by one input. */
  step(input: SwarmInput, now: Instant): SwarmEffects {
    this.#core.now = now;
    switch (input.kind) {
      case 'received':
        this.#core.rooms.connections.onReceived(input.connection, input.bytes);
        break;
      case 'ask':
        this.#core.rooms.calls.ask(input.id, input.who, input.verb, input.question, input.timeoutMs);
        break;
      case 'answer':
        this.#core.rooms.calls.answer(input.call, input.shape, input.answer);
        break;
      case 'refuse':
        this.#core.rooms.calls.refuse(input.call, input.code, input.text);
        break;
      case 'flush':
        for (const { session } of this.#core.contexts.values()) {
          if (!session.hasUnflushed) continue;
          session.flush(now.mono);
          this.#core.touched.add(session);
        }
        break;
      case 'tick':
        this.#onTick();
        break;
      case 'accepted':
        this.#core.rooms.connections.onConnection(input.connection, { remote: input.remote, local: input.local ?? null, mac: input.mac ?? null }, null);
        break;
      case 'connected':
        this.#core.rooms.connections.onConnected(input.connection, input.remote, input.local ?? null);
        break;
      case 'dial-failed':
        this.#core.rooms.connections.onDialFailed(input.connection, input.why);
        break;
      case 'closed':
        this.#core.contexts.get(input.connection)?.session.disconnected(input.why);
        break;
      case 'backlog':
        this.#core.rooms.connections.onBacklog(input.connection, input.bytes);
        break;
      case 'command':
        this.#core.rooms.commands.onCommand(input.id, input.command);
        break;
      case 'commands':
        for (const { id, command } of input.commands) this.#core.rooms.commands.onCommand(id, command);
        break;
      case 'announce-self':
        this.#core.facts = input.facts;
        this.#core.rooms.gossip.maybeRename(this.#core.self.aid, input.facts.name);
        this.#core.rooms.gossip.gossipFacts();
        break;
      case 'hint':
        this.#core.rooms.connections.onHint(input.address, input.meshTag, input.origin);
        break;
      case 'listening':
        this.#core.addresses = input.addresses;
        this.#core.rooms.gossip.gossipFacts();
        break;
      case 'network-changed':
        this.#core.rooms.connections.onNetworkChanged();
        break;
      case 'neighbour':
        this.#core.rooms.contests.onNeighbour(input.host, input.mac);
        break;
      case 'stored-record':
        this.#core.rooms.rechecks.onRead(input.key, input.record);
        break;
      case 'storage':
        this.#core.fullness = input.fullness;
        if (this.#core.mesh !== null) this.#core.rooms.ledger.onLog(this.#core.mesh.log.storage(input.fullness, this.#core.now));
        break;
      case 'persisted':
        if (this.#core.mesh !== null) this.#core.rooms.ledger.onLog(this.#core.mesh.log.persisted(input.ticket, now));
        break;
      case 'stalled':
        this.#core.rooms.presence.onStalled(input.lagMs);
        break;
      case 'rotated':
        this.#core.rooms.identities.announce(input.event, input.number);
        break;
      case 'give-way':
        if (this.#core.mesh !== null) this.#core.rooms.ledger.onLog(this.#core.mesh.log.giveWay(now));
        break;
      case 'stop':
        this.#core.stopping = true;
        this.#core.rooms.presence.farewell(false);
        this.#core.rooms.statements.farewell();
        for (const { session } of [...this.#core.contexts.values()]) {
          if (session.state === 'open') session.close('SHUTDOWN');
          else session.disconnected('this node stops');
          this.#core.touched.add(session);
        }
        this.#core.rooms.members.flushPeers(true);
        break;
    }
    return this.#effects();
  }

  // Questions and answers are most of what ever happens: beside their inputs they have a way on which nothing is told apart.

  /** The input `ask`. The question is written before this returns. */
  ask<Question>(id: number, who: string, verb: Verb<Question, unknown>, question: Question, timeoutMs: Millis, now: Instant): SwarmEffects {
    this.#core.now = now;
    this.#core.rooms.calls.ask(id, who, verb, question, timeoutMs);
    return this.#effects();
  }

  /** The input `answer`. The answer is written before this returns. */
  answer<Answer>(call: number, shape: Shape<Answer>, answer: Answer, now: Instant): SwarmEffects {
    this.#core.now = now;
    this.#core.rooms.calls.answer(call, shape, answer);
    return this.#effects();
  }

  #effects(): SwarmEffects {
    const { fx, rooms } = this.#core;
    rooms.store.endStep(this.#core.now.mono);
    while (fx.served.length > 0) {
      const reply = fx.served.shift();
      if (reply !== undefined) rooms.forwards.onServed(reply);
    }
    rooms.secrets.endStep();
    if (this.#core.touched.size > 0) this.#collect();
    return fx.take();
  }

  /** When `tick` is next needed. */
  get wakeAt(): Millis {
    let earliest = Math.min(this.#core.rooms.presence.wakeAt, this.#core.calls.wakeAt(), this.#core.factsAt, this.#core.flushPeersAt, this.#core.promoteAt);
    earliest = Math.min(earliest, this.#core.rooms.identities.wakeAt);
    earliest = Math.min(earliest, this.#core.strangers.wakeAt, this.#core.rooms.topology.wakeAt, this.#core.rooms.store.wakeAt);
    earliest = Math.min(earliest, this.#core.rooms.statements.wakeAt, this.#core.rooms.decisions.wakeAt);
    const { orders, approvals, turns, voters, leaderWatch, forwards, scores, growth, splits, fences, follows } = this.#core.rooms;
    earliest = Math.min(earliest, orders.wakeAt, approvals.wakeAt, this.#core.rooms.endorsements.wakeAt, turns.wakeAt, voters.wakeAt, leaderWatch.wakeAt);
    earliest = Math.min(earliest, forwards.wakeAt, scores.wakeAt, growth.wakeAt, splits.wakeAt, fences.wakeAt, follows.wakeAt);
    if (this.#core.mesh !== null) earliest = Math.min(earliest, this.#core.mesh.log.wakeAt);
    if (this.#core.mayDial) earliest = Math.min(earliest, this.#core.dials.wakeAt());
    if (this.#core.joiner?.command != null) earliest = Math.min(earliest, this.#core.joiner.until);
    if (this.#core.awaitsLedger !== null) earliest = Math.min(earliest, this.#core.awaitsLedger.until);
    for (const context of this.#core.contexts.values()) {
      earliest = Math.min(earliest, context.session.wakeAt());
      earliest = Math.min(earliest, context.aliveBy);
      if (context.probe !== null) earliest = Math.min(earliest, context.probe.until);
      if (context.paused) earliest = Math.min(earliest, context.pausedUntil);
    }
    for (const peer of this.#core.peers.values()) earliest = Math.min(earliest, peer.meter.wakeAt);
    if (this.#core.lobby.entries.length > 0) earliest = Math.min(earliest, this.#core.lobby.wakeAt, this.#core.now.mono + MINUTE);
    return earliest;
  }

  #onTick(): void {
    const { mono } = this.#core.now;
    for (const context of [...this.#core.contexts.values()]) {
      const { session } = context;
      session.tick(mono);
      this.#core.touched.add(session);
      if (context.probe !== null && mono >= context.probe.until) this.#core.rooms.history.probeOver(context, 'silent');
      if (context.renewWanted && session.peer !== null && this.#core.calls.isIdle(session.peer.text)) {
        context.renewWanted = false;
        session.close('RENEW');
      }
      if (mono >= context.aliveBy) this.#core.giveUp(session, 'what was asked over it was not answered');
      // What we do not read, the peer may well have said.
      const unread = context.paused && session.peer !== null ? this.#core.peers.get(session.peer.text) : undefined;
      if (unread?.session === session) this.#core.rooms.presence.onHeard(unread);
      if (context.paused && mono >= context.pausedUntil) {
        context.paused = false;
        this.#core.fx.pause(session.id, false);
      }
    }
    this.#core.rooms.links.tick();
    this.#core.rooms.presence.tick();
    for (const peer of this.#core.peers.values()) if (mono >= peer.meter.wakeAt && peer.advanceTrust(mono)) this.#core.levelChanged(peer);
    for (const context of this.#core.contexts.values())
      if (context.lobby === 'host' && context.session.peer !== null) this.#core.lobby.renew(context.session.peer.aid, this.#core.now);
    this.#core.rooms.admission.maybeCloseLobby();
    for (const entry of this.#core.lobby.expire(this.#core.now)) {
      this.#core.event('ADMIT_EXPIRED', 'notice', `${entry.name} (${entry.fingerprint}) no longer waits`, aidText(entry.aid), entry.address);
      this.#core.rooms.gossip.gossipRequests();
    }
    for (const call of this.#core.calls.sweep(mono)) {
      this.#core.peers.get(call.peer)?.session?.send({ kind: 'cancel', id: call.wireId });
      const words = `${this.#core.nameOf(call.peer)} did not answer within ${Math.round(call.waitedMs)} ms`;
      if (!this.#core.rooms.forwards.onRefusal(call.request, 'RN-MESH-021', words)) this.#core.refuse(call.request, 'RN-MESH-021', words);
    }
    for (const group of this.#core.strangers.tick(this.#core.now)) this.#onStrangers(group);
    if (mono >= this.#core.factsAt) this.#core.rooms.gossip.repeatFacts();
    if (mono >= this.#core.promoteAt) this.#core.rooms.admission.maybePromote();
    if (mono >= this.#core.rooms.identities.wakeAt) this.#core.rooms.identities.tick();
    this.#core.rooms.statements.tick();
    this.#core.rooms.decisions.tick();
    this.#core.rooms.orders.tick();
    this.#core.rooms.approvals.tick();
    this.#core.rooms.endorsements.tick();
    this.#core.rooms.turns.tick();
    this.#core.rooms.leaderWatch.tick();
    this.#core.rooms.voters.tick();
    this.#core.rooms.splits.tick();
    this.#core.rooms.forwards.tick();
    this.#core.rooms.scores.tick();
    this.#core.rooms.growth.tick();
    this.#core.rooms.fences.tick();
    this.#core.rooms.follows.tick();
    this.#core.rooms.versions.tick();
    if (this.#core.mesh !== null && !this.#core.rooms.past.listening) this.#core.rooms.ledger.onLog(this.#core.mesh.log.tick(this.#core.now));
    if (mono >= this.#core.flushPeersAt) this.#core.rooms.members.flushPeers(false);
    this.#core.rooms.joining.joinerTick();
    this.#core.rooms.joining.maybeAnswerJoin();
    this.#core.rooms.gossip.requestMissingFacts();
    this.#core.rooms.topology.tick();
    if (this.#core.mayDial) for (const dial of this.#core.dials.due(mono)) this.#core.rooms.connections.dial(dial.target, dial.address);
  }

  /** One alert for all that one machine tries (§6, A11). */
  #onStrangers(group: StrangerGroup): void {
    const { mac, addresses, identities, turnedAway, firstAt, lastAt } = group;
    const from = mac === null ? `the address ${addresses.join(', ')}` : `one machine (${mac}; ${addresses.join(', ')})`;
    this.#core.event(
      'SYBIL_SUSPECTED',
      'critical',
      `${identities} strange identities asked to join from ${from}; ${turnedAway} attempts were turned away. None has any right here; approve none whose fingerprint you have not read from its own screen`,
      null,
      addresses[0] ?? null,
      { mac, identities, turnedAway, firstAt: Math.floor(firstAt), lastAt: Math.floor(lastAt), addresses: addresses.join(' ') },
    );
  }

  /** Move what the touched sessions produced into the effects. */
  #collect(): void {
    for (const session of this.#core.touched) {
      const out = session.takeOutput();
      for (const bytes of out.bytes) this.#core.fx.send(session.id, bytes);
      if (out.close) this.#core.fx.close(session.id);
      if (session.hasUnflushed) this.#core.fx.flushWanted = true;
      const peer = session.peer === null ? undefined : this.#core.peers.get(session.peer.text);
      const own = session.recorded ? session.link?.ownCheckpoint : null;
      if (peer !== undefined && own != null && peer.ownCheckpoints.at(-1) !== own) peer.keepOwnCheckpoint(own);
    }
    this.#core.touched.clear();
  }
}
