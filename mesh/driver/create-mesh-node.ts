/**
 * A running node: the pure swarm on a real clock, TCP and disk. Here, and only here, effects are performed, in this order:
 * persist, send, publish, set the alarm. Everything that decides is below; this file moves bytes and keeps promises.
 *
 * Invariants: nothing is sent before the incarnation is durable; a failed write ends the node (`fatal`), it never goes on
 * with a memory it cannot keep; every command gets exactly one answer, the end of the node included.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { createNodeCrypto, systemEntropy } from '#core/node/crypto.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { ensureDirectory } from '#core/node/disk.ts';
import { createRng, type Entropy } from '#core/random/random.ts';
import type { Instant, Millis } from '#core/time/time.ts';
import type { OperationName } from '#mesh/approvals/catalogue.ts';
import { aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { type IdentityDocument, identityDocument, type IdentityParts } from '#mesh/hcth/identity-document.ts';
import type { Identity, NextKeyPlace } from '#mesh/hcth/identity-file.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { ownBoots } from '#mesh/hcth/own-statements.ts';
import { signObject } from '#mesh/hcth/signed-object.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PushedRelease } from '#mesh/ledger/push-args.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import { encodeIntent } from '#mesh/node/state/joiner.ts';
import type { Command, IncomingAnswer, IncomingCall, Persist, Refusal, SelfFacts, SwarmEffects, SwarmInput } from '#mesh/node/state/step.ts';
import { isQuiet } from '#mesh/node/state/effects.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { FollowPlan, RepairPlan } from '#mesh/node/state/repair-views.ts';
import { SlotTable } from '#mesh/node/state/slot-table.ts';
import { Swarm } from '#mesh/node/swarm.ts';
import type {
  AdmissionMode,
  AdmissionRequest,
  Capabilities,
  ClosedView,
  Condition,
  EventRecord,
  FoundOptions,
  Invitation,
  InvitationShown,
  InviteOptions,
  JoinOptions,
  NodeView,
  Ordered,
  StatusView,
} from '#mesh/node/state/views.ts';
import { TRUST_PROFILES } from '#mesh/trust/profiles.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import { bytesVerb, type Verb } from '#mesh/wire/verb.ts';
import type { Access, Grant, RightsPolicy } from '#mesh/trust/rights.ts';
import type { WriteTicket } from '#mesh/consensus/node/log-effects.ts';
import { Alarm } from './alarm.ts';
import { type Approvals, createApprovals } from './approvals.ts';
import { BorderKeeper } from './border-keeper.ts';
import type { BorderPort } from './border-port.ts';
import { changeKey, type Rotated } from './change-key.ts';
import { createSystemClock, type DriverClock } from './clock.ts';
import { ConnectionPool } from './connection-pool.ts';
import { DiskRoom } from './disk-room.ts';
import { EventRing } from './event-ring.ts';
import type { Federation } from './federation.ts';
import { FederationDesk } from './federation-desk.ts';
import { foreignMembership } from './foreign-membership.ts';
import { measureHandshakeBudget } from './handshake-budget.ts';
import { IdentityKeeper, type NextKeyWhere } from './identity-keeper.ts';
import { openOrCreateIdentity, replaceIdentity, startIncarnation } from './identity-store.ts';
import type { AddressHint, MeshNode, NamedIdentity, RotationOrder, TrustExplanation } from './mesh-node.ts';
import { BORDER_PORT, MESH_PORT, type MeshNodeOptions, UNKNOWN_CAPABILITIES } from './mesh-node-options.ts';
import { NodeState } from './node-state.ts';
import { ownAddresses } from './own-addresses.ts';
import { ServedVerbs } from './served-verbs.ts';
import { lockState, type StateLock } from './state-lock.ts';
import { Streams } from './streams/streams.ts';
import { Topics } from './streams/topics.ts';
import { NodeStore } from './store/node-store.ts';

/** A node that has not been started. */
export function createMeshNode(options: MeshNodeOptions): MeshNode {
  return new RunningNode(options);
}

/** A command or a question under way; `verb` says how to read the answer of a peer. */
interface Pending {
  readonly verb: Verb<unknown, unknown> | null;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

class RunningNode implements MeshNode {
  readonly #options: MeshNodeOptions;
  readonly #crypto: CryptoPort;
  readonly #entropy: Entropy;
  readonly #clock: DriverClock;
  readonly #log: Log;
  readonly #pool: ConnectionPool;
  readonly #alarm: Alarm;
  readonly #pending = new SlotTable<Pending>();
  readonly #served = new ServedVerbs({
    answer: (call, shape, answer) => {
      if (this.#swarm !== null) this.#perform(this.#swarm.answer(call, shape, answer, this.#now()));
    },
    refuse: (call, code, text) => this.#input({ kind: 'refuse', call, code, text }),
  });
  #facts: SelfFacts;
  #ring: EventRing | null = null;
  readonly #ringListeners: ((event: EventRecord) => void)[] = [];
  #state: NodeState | null = null;
  #lock: StateLock | null = null;
  #keeper: IdentityKeeper | null = null;
  readonly #room: DiskRoom;
  #swarm: Swarm | null = null;
  #running = false;
  readonly #commands: Extract<SwarmInput, { kind: 'command' }>[] = [];
  /** State could not be written: there is nothing in order any more, and nothing more is written. */
  #failed = false;
  /** The present of the event-loop turn under way; read once per turn, not once per message. */
  #turn: Instant | null = null;
  #flushScheduled = false;
  #handshakesPerSecond = 2;
  #restarting: Promise<void> | null = null;
  #repairsTold = 0;
  readonly #border: BorderKeeper;
  readonly federation: Federation;
  readonly approvals: Approvals = createApprovals((command) => this.#command(command));
  readonly streams: Streams;
  readonly topics: Topics;
  readonly store: NodeStore;

  constructor(options: MeshNodeOptions) {
    this.#options = options;
    this.#crypto = options.crypto ?? createNodeCrypto();
    this.#entropy = options.entropy ?? systemEntropy;
    this.#clock = options.clock ?? createSystemClock(options.clockRate ?? 1);
    this.#pool = new ConnectionPool(options.transport ?? createTcpTransport(), (input) => this.#input(input));
    this.#log = options.log ?? (() => undefined);
    this.#room = new DiskRoom(options.stateDirectory, (fullness) => this.#input({ kind: 'storage', fullness }));
    this.#facts = { name: options.name, capabilities: options.capabilities ?? UNKNOWN_CAPABILITIES, conditions: [] };
    this.#alarm = new Alarm(this.#clock, {
      wakeAt: () => (this.#running ? this.#swarm?.wakeAt : undefined),
      stalled: (lagMs) => this.#input({ kind: 'stalled', lagMs }),
      jumped: (jumpMs) => this.#onJump(jumpMs),
      ring: (now) => {
        this.#turn = now;
        this.#input({ kind: 'tick' });
      },
    });
    this.store = new NodeStore({
      crypto: this.#crypto,
      request: (request) => this.#command({ kind: 'store', request }),
      requestApproval: async (words, reason) => (await this.act('store-write', words, [], reason)).request ?? '',
      phaseOf: (request) => this.highRiskRequest(request).phase,
    });
    this.streams = new Streams({ ask: this.ask.bind(this), serve: this.serve.bind(this), findMember: (who) => this.#swarm?.findMember(who) });
    this.topics = new Topics(this.streams, () => this.status());
    this.onEvent(({ code, aid }) => {
      if (code === 'RESUMED' && aid !== null) this.streams.linked(aid);
    });
    const port = this.#borderPort();
    this.#border = new BorderKeeper(port);
    const desk = new FederationDesk(port, this.#border, async (command) => this.#command(command));
    this.federation = desk;
    const { seats } = this.#border;
    const verbs = {
      'site.seat': seats.onSeat,
      'site.sign': seats.onSign,
      'site.stand': seats.onStand,
      'site.card': desk.onCard,
      'site.ask': desk.onAsk,
    };
    for (const [verb, handler] of Object.entries(verbs)) this.handle(verb, handler, 'site');
    this.handle('site.view?', desk.onView, 'read');
  }

  #borderPort(): BorderPort {
    const { transport, listenHosts, borderPort } = this.#options;
    const mesh = (): StatusView['mesh'] => this.#swarm?.status().mesh ?? null;
    return {
      crypto: this.#crypto,
      entropy: this.#entropy,
      clock: this.#clock,
      transport: transport ?? createTcpTransport(),
      handshakesPerSecond: 10,
      listenHosts,
      port: borderPort ?? BORDER_PORT,
      sites: () => this.#swarm?.sites() ?? null,
      voters: () => this.#swarm?.voters ?? [],
      leader: () => this.#swarm?.leader ?? null,
      leads: () => this.#swarm?.leads ?? false,
      hasLease: () => this.leaseMs() > 0,
      nodes: () => this.#swarm?.status().nodes ?? [],
      mesh: () => {
        const view = mesh();
        return view === null ? null : { name: view.name, profile: TRUST_PROFILES[view.trustProfile] };
      },
      self: () => (this.#swarm === null ? null : { aid: this.#swarm.self.aid, signKey: this.#swarm.self.signKey }),
      seatSeed: () => this.#seatSeed(),
      enter: async (change) => this.#command<undefined>({ kind: 'site', change }),
      call: async (who, verb, body, timeoutMs) => this.request(who, verb, body, timeoutMs),
      event: ({ code, severity, text, site }) => this.#event(code, severity, text, { site }),
    };
  }

  /** Known to this machine alone; a new one only costs the mesh a new list of who speaks for it. */
  #seatSeed(): Uint8Array {
    const stored = this.#state?.document('seat');
    if (stored?.length === 32) return stored;
    const seed = this.#entropy(32);
    this.#persist([{ kind: 'document', name: 'seat', record: seed }]);
    return seed;
  }

  // ---- life ----------------------------------------------------------------------------------------------------------

  async start(): Promise<void> {
    const { stateDirectory, binding } = this.#options;
    const state = this.#openState(stateDirectory);
    try {
      const opened = await openOrCreateIdentity(stateDirectory, this.#crypto, this.#entropy, binding, this.#options.disk);
      this.#keep(opened.identity);
      const left = await this.#finishDeparture(state, opened.identity.established.aid);
      const before: Persist[] = [];
      if (opened.mismatch !== null) before.push(...this.#onOtherHardware(state, opened.mismatch.aid, opened.mismatch.changed));
      else before.push(...this.#onForeignMembership(state, opened.identity.established.aid));
      state.persist(before);
      this.#handshakesPerSecond = measureHandshakeBudget(this.#crypto, this.#entropy);
      this.#begin(0, 'start', opened.origin === 'opened' && !left);
      this.#checkClockRate();
      await this.#pool.listen(this.#options.listenHosts, this.#options.port ?? MESH_PORT);
    } catch (error) {
      // What cannot be closed either is no news: the first fault is the cause.
      await this.#close().catch((reason: unknown) => this.#log('warning', `not everything could be closed: ${wordsOf(reason)}`));
      throw error;
    }
    this.#running = true;
    this.#room.start();
    this.#event('NODE_STARTED', 'info', `listens on port ${this.port} as ${this.#swarm?.self.text ?? ''}`, { port: this.port });
    this.#input({ kind: 'listening', addresses: ownAddresses(this.#options.listenHosts, this.port) });
    this.#tryPeers(this.#options.peers ?? []);
  }

  #tryPeers(peers: readonly string[]): void {
    for (const text of peers) {
      const address = parseAddress(text, this.#options.port ?? MESH_PORT);
      if (address !== undefined) this.#input({ kind: 'hint', address, meshTag: null, origin: 'typed' });
    }
    this.#alarm.set();
  }

  async stop(): Promise<void> {
    this.topics.close();
    this.streams.close();
    if (!this.#running || this.#failed) return this.#close();
    this.#input({ kind: 'give-way' });
    this.#input({ kind: 'stop' });
    this.#event('NODE_STOPPED', 'info', 'stops in an orderly way');
    this.#running = false;
    await this.#pool.drain();
    await this.#close();
  }

  get port(): number {
    return this.#pool.port;
  }

  #keep(identity: Identity): void {
    const { stateDirectory: folder, binding: source, disk: calls } = this.#options;
    this.#keeper = new IdentityKeeper({ folder, crypto: this.#crypto, entropy: this.#entropy, source, identity, ...(calls === undefined ? {} : { calls }) });
  }

  #openState(folder: string): NodeState {
    let state: NodeState;
    try {
      const { disk } = this.#options;
      ensureDirectory(folder, undefined, disk);
      this.#lock = lockState(folder, disk);
      state = new NodeState(folder, this.#crypto, disk);
    } catch (error) {
      this.#lock?.release();
      this.#lock = null;
      throw isFault(error) ? error : new Fault('RN-MESH-001', `${folder} cannot be used: ${wordsOf(error)}`, { cause: error });
    }
    this.#state = state;
    state.onDurable = (ticket, fault) => this.#onDurable(ticket, fault);
    this.#ring = new EventRing(folder, this.#options.disk);
    for (const listener of this.#ringListeners) this.#ring.listen(listener);
    for (const problem of this.#ring.problems) this.#log('warning', `the diary is not kept on disk: ${problem}`);
    this.#repairsTold = 0;
    this.#tellRepairs(state);
    return state;
  }

  /** Each finding is told once; `status` lists those that count for as long as the node runs. */
  #tellRepairs(state: NodeState): void {
    for (const repair of state.repairs.slice(this.#repairsTold))
      this.#event(repair.code, repair.code === 'STATE_DEGRADED' ? 'critical' : 'notice', repair.text);
    this.#repairsTold = state.repairs.length;
  }

  /** The power went while this node left its mesh: what was left is left, and the identity is used up. Whether a new one was made. */
  async #finishDeparture(state: NodeState, self: Uint8Array): Promise<boolean> {
    const { leaving } = state;
    if (leaving === undefined) return false;
    const isSelf = bytesEqual(leaving, self);
    if (isSelf || foreignMembership(this.#crypto, self, state.document('membership')) !== undefined) state.forgetMesh(leaving);
    if (isSelf) {
      state.forgetStatements();
      this.#keep(await replaceIdentity(state.folder, this.#crypto, this.#entropy, this.#options.binding, this.#options.disk));
      this.#event('LEFT', 'notice', 'left the mesh; this machine goes on with a new identity');
    }
    state.departed();
    return isSelf;
  }

  /** §2.14: wrong hardware at boot. The old membership is not ours; ask to be let in again as who we are now. */
  #onOtherHardware(state: NodeState, aid: Uint8Array, changed: readonly string[]): readonly Persist[] {
    const old = aidText(aid);
    const what = changed.length === 0 ? 'its hardware' : changed.join(', ');
    this.#event(
      'HW_MISMATCH',
      'critical',
      `the identity ${fingerprintOf(aid)} (${old}) was made on other hardware (${what} differ); it is not used here, this machine has a new one`,
      { oldAid: old, changed: what },
    );
    const peers = state.peerCache().map(({ host, port }) => `${host}:${port}`);
    const wasMember = state.document('membership') !== null;
    const persist: Persist[] = [{ kind: 'forget-mesh' }];
    if (wasMember) persist.push({ kind: 'document', name: 'intent', record: encodeIntent({ mode: 'request', mesh: null, expect: null, peers }) });
    return persist;
  }

  /** The power went while one identity took the place of another: finish what had been begun. */
  #onForeignMembership(state: NodeState, self: Uint8Array): readonly Persist[] {
    const aid = foreignMembership(this.#crypto, self, state.document('membership'));
    return aid === undefined ? [] : this.#onOtherHardware(state, aid, ['the identity file']);
  }

  #begin(atLeast: number, reason: 'start' | 'clock-jump' | 'restore', spokenBefore: boolean): void {
    const state = this.#state;
    const identity = this.#keeper?.identity;
    if (state === null || identity === undefined) return;
    state.owner = identity.established.aid;
    const { established, signKey } = identity;
    state.sealer = { aid: established.aid, sign: (body) => signObject(this.#crypto, signKey, LABELS.seal, body) };
    const started = startIncarnation(state, this.#crypto, this.#entropy, identity, {
      spokenBefore,
      atLeast,
      reason,
      software: this.#options.software ?? 'robonet',
    });
    this.#tellRepairs(state);
    const { rates, levelFloor, snapshots } = this.#options;
    this.#swarm = new Swarm(
      {
        crypto: this.#crypto,
        entropy: this.#entropy,
        rng: createRng(`${started.local.text}/${started.local.boot.incarnation}`),
        identity: started.local,
        startReason: started.why,
        degraded: state.repairs.filter((repair) => repair.code === 'STATE_DEGRADED').map((repair) => repair.text),
        facts: this.#facts,
        port: this.#options.port ?? MESH_PORT,
        ledger: state.ledger,
        peers: state.peers,
        statements: state.statements,
        ...(state.statementsUnreadableAt === null ? {} : { statementsUnreadableAt: state.statementsUnreadableAt }),
        documents: {
          membership: state.document('membership'),
          intent: state.document('intent'),
          tokenSecrets: state.document('token-secrets'),
          peerCache: state.peerCache(),
          turn: state.document('turn'),
          split: state.document('split'),
        },
        evidence: state.evidence(),
        ownBoots: ownBoots(state.statements, this.#crypto),
        handshakesPerSecond: this.#handshakesPerSecond,
        clockRate: this.#clock.rate,
        groupCommit: true,
        accessOf: this.#served.accessOf,
        ...(rates === undefined ? {} : { rates }),
        ...(levelFloor === undefined ? {} : { levelFloor }),
        ...(snapshots === undefined ? {} : { snapshots }),
      },
      this.#clock.now(),
    );
  }

  #checkClockRate(): void {
    const profile = this.#swarm?.status().mesh?.trustProfile;
    if (this.#clock.rate === 1 || profile === undefined || profile === 'lab') return;
    throw new Fault('RN-MESH-031', `clock rate ${this.#clock.rate} in a mesh of the trust profile ${profile}`);
  }

  /** Everything is let go; resolves when the port is free. */
  async #close(): Promise<void> {
    this.#running = false;
    this.#room.stop();
    this.#alarm.stop();
    this.#border.close();
    this.store.close();
    const freed = this.#pool.destroy();
    for (const { reject } of this.#pending.takeAll()) reject(new Fault('RN-MESH-032', 'the node was stopped before the answer came'));
    const [state, lock] = [this.#state, this.#lock];
    [this.#state, this.#lock] = [null, null];
    try {
      state?.close();
    } finally {
      lock?.release();
    }
    await freed;
  }

  // ---- the loop ------------------------------------------------------------------------------------------------------

  #now(): Instant {
    this.#turn ??= this.#clock.now();
    return this.#turn;
  }

  #input(input: SwarmInput): void {
    const swarm = this.#swarm;
    if (swarm === null) return;
    this.#perform(swarm.step(input, this.#now()));
    this.store.observe(swarm.store);
  }

  #perform(effects: SwarmEffects): void {
    if (isQuiet(effects)) return this.#goOn(effects);
    if (effects.persist.length > 0) this.#persist(effects.persist);
    this.#carryOut(effects);
  }

  /** All that follows when the disk has confirmed. */
  #carryOut(effects: SwarmEffects): void {
    for (const { connection, bytes } of effects.send) this.#pool.send(connection, bytes);
    for (const { connection, abort } of effects.close) this.#pool.close(connection, abort === true);
    for (const { connection, address } of effects.dial) this.#pool.dial(connection, address);
    for (const { connection, paused } of effects.pause) this.#pool.pause(connection, paused);
    if (effects.events.length > 0) this.#publish(effects.events);
    for (const reply of effects.replies) {
      const pending = this.#pending.take(reply.id);
      if (pending === undefined) continue;
      if (reply.kind === 'done') pending.resolve(reply.value as never);
      else pending.reject(faultOf(reply.refusal));
    }
    for (const answer of effects.answers) this.#onAnswer(answer);
    if (effects.calls.length > 0) this.#serveAll(effects.calls, effects.answers.length === 0);
    for (const host of effects.neighbours) {
      const mac = this.#pool.macOf(host);
      if (mac !== null) this.#input({ kind: 'neighbour', host, mac });
    }
    for (const key of effects.recheck) this.#input({ kind: 'stored-record', key, record: this.#state?.readPeer(key) ?? null });
    if (effects.reincarnate !== null) this.#restart(effects.reincarnate.atLeast, effects.reincarnate.why, null);
    for (const record of effects.persist) if (record.kind === 'forget-mesh') this.#restart(0, 'start', { aside: record.aside ?? null });
    this.#goOn(effects);
  }

  /** What was said waits for the end of the turn; where nothing was said, this was all of it. */
  #goOn({ flushWanted, replies }: SwarmEffects): void {
    if (flushWanted) this.#scheduleFlush(replies.length > 0);
    else if (!this.#flushScheduled) this.#endTurn();
  }

  #endTurn(): void {
    const { mono } = this.#now();
    this.#turn = null;
    this.#alarm.review(mono);
    if (this.#running) this.#border.look();
  }

  #persist(records: readonly Persist[]): void {
    try {
      this.#state?.persist(records);
    } catch (error) {
      this.#fail(error);
    }
  }

  #onDurable(ticket: WriteTicket, fault: unknown): void {
    if (this.#failed) return;
    if (fault !== undefined) this.#fail(fault);
    this.#input({ kind: 'persisted', ticket });
  }

  /** The node's memory failed: nothing more is said, the process above decides. */
  #fail(error: unknown): never {
    this.#log('error', `state cannot be written, the node stops: ${wordsOf(error)}`);
    this.#swarm = null;
    this.#failed = true;
    // The next start needs room to say so.
    this.#room.release();
    void this.#pool.destroy();
    const { fatal } = this.#options;
    if (fatal !== undefined) fatal(error);
    throw error;
  }

  #scheduleFlush(afterReplies = false): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    // After the promise jobs of this turn: everything they send goes out in the same frame.
    if (afterReplies) queueMicrotask(() => process.nextTick(this.#decideAndFlush));
    else process.nextTick(this.#flush);
  }

  /** A caller that just got its reply often writes again: the new entry then shares a frame with the last one's commit. */
  readonly #decideAndFlush = (): void => {
    this.#decide();
    this.#flush();
  };

  readonly #flush = (): void => {
    this.#flushScheduled = false;
    const swarm = this.#swarm;
    if (swarm === null) return;
    const effects = swarm.step(FLUSH, this.#now());
    this.#perform(effects);
  };

  #onJump(jumpMs: Millis): void {
    const rounded = Math.round(jumpMs);
    this.#event('CLOCK_JUMP', 'warning', `the clock jumped by ${rounded} ms against the monotonic one; a new incarnation begins`, { jumpMs: rounded });
    this.#restart(0, 'clock-jump', null);
  }

  // ---- a new incarnation, a new identity -----------------------------------------------------------------------------

  #restart(atLeast: number, reason: 'start' | 'clock-jump' | 'restore', fresh: { readonly aside: string | null } | null): void {
    if (this.#restarting !== null || !this.#running) return;
    const swarm = this.#swarm;
    this.#restarting = (async () => {
      await Promise.resolve(); // what this turn still has to say goes out first
      if (fresh === null && swarm !== null) this.#perform(swarm.step({ kind: 'stop' }, this.#now()));
      this.#swarm = null;
      this.#pool.drop();
      for (const { reject } of this.#pending.takeAll()) reject(new Fault('RN-MESH-032', 'the node began a new incarnation before the answer came'));
      const state = this.#state;
      if (state === null) return;
      if (fresh !== null) {
        state.forgetStatements(fresh.aside);
        this.#keep(await replaceIdentity(state.folder, this.#crypto, this.#entropy, this.#options.binding, this.#options.disk, fresh.aside));
        state.departed();
      }
      this.#begin(atLeast, reason, fresh === null);
      this.#input({ kind: 'listening', addresses: ownAddresses(this.#options.listenHosts, this.port) });
      this.#alarm.set();
    })();
    this.#restarting.then(
      () => {
        this.#restarting = null;
      },
      (error: unknown) => {
        this.#restarting = null;
        this.#fail(error);
      },
    );
  }

  // ---- the agent's side ----------------------------------------------------------------------------------------------

  status(): StatusView {
    const swarm = this.#swarm;
    if (swarm === null) throw new Fault('RN-MESH-032', 'the node is not running');
    return swarm.status();
  }

  leaseMs(): Millis {
    // Not the present of the turn: the process may have stood still since that began.
    return this.#clock.realDelay(this.#swarm?.leaseMs(this.#clock.now()) ?? 0);
  }

  linkedHost(aid: string): string | null {
    return this.#swarm?.linkedHost(aid) ?? null;
  }

  recentEvents(limit: number): readonly EventRecord[] {
    return this.#ring?.recent(limit) ?? [];
  }

  onEvent(listener: (event: EventRecord) => void): () => void {
    if (this.#ring !== null) return this.#ring.listen(listener);
    this.#ringListeners.push(listener);
    return () => {
      this.#ringListeners.splice(this.#ringListeners.indexOf(listener), 1);
    };
  }

  async found(options: FoundOptions): Promise<StatusView> {
    if (this.#clock.rate !== 1 && options.trustProfile !== 'lab')
      throw new Fault('RN-MESH-031', `clock rate ${this.#clock.rate} with the trust profile ${options.trustProfile}`);
    await this.#command({ kind: 'found', options });
    return this.status();
  }

  async join(options: JoinOptions): Promise<StatusView> {
    await this.#command({ kind: 'join', options });
    return this.status();
  }

  async leave(votersLost = false): Promise<void> {
    await this.#command({ kind: 'leave', votersLost });
    await this.#restarting;
  }

  async invite(options: InviteOptions): Promise<Invitation> {
    return this.#command<Invitation>({ kind: 'invite', options });
  }

  async invitations(): Promise<readonly InvitationShown[]> {
    return this.#command({ kind: 'invitations' });
  }

  async revokeInvitation(tokenId: string): Promise<void> {
    await this.#command({ kind: 'revoke-invitation', tokenId });
  }

  async approve(fingerprint: string, replaces?: string): Promise<AdmissionRequest> {
    return this.#command<AdmissionRequest>({ kind: 'approve', fingerprint, ...(replaces === undefined ? {} : { replaces }) });
  }

  async deny(fingerprint: string, reason: string): Promise<AdmissionRequest> {
    return this.#command<AdmissionRequest>({ kind: 'deny', fingerprint, reason });
  }

  async forget(aidOrName: string): Promise<Ordered<NodeView>> {
    return this.#command({ kind: 'forget', who: aidOrName });
  }

  async closeIdentity(aidOrName: string, replacedBy: string | null): Promise<Ordered<ClosedView>> {
    return this.#command({ kind: 'close', who: aidOrName, replacedBy });
  }

  identity(): { readonly rotation: number; readonly nextKey: NextKeyWhere } {
    const keeper = this.#identityKeeper();
    return { rotation: keeper.identity.established.rotations, nextKey: keeper.nextKey };
  }

  async identityDocument(aidOrName: string | null): Promise<IdentityDocument> {
    return identityDocument(await this.#identityParts(aidOrName), this.#clock.now().wall);
  }

  async exportNextKey(): Promise<IdentityDocument> {
    const text = this.#identityKeeper().nextKeyText();
    return identityDocument(await this.#identityParts(null), this.#clock.now().wall, text);
  }

  async letNextKeyGo(digest: string, place: NextKeyPlace): Promise<void> {
    await this.#identityKeeper().letNextKeyGo(digest, place);
    this.#event('NEXT_KEY_AWAY', 'notice', `the next key is no longer on this device: ${place.how} (${place.place})`);
  }

  async rotate(order: RotationOrder): Promise<Rotated> {
    await this.#restarting;
    const keeper = this.#identityKeeper();
    if (this.#swarm === null) throw new Fault('RN-MESH-032', 'the node is not running');
    const owner = {
      keeper,
      swarm: this.#swarm,
      state: this.#state,
      status: () => this.status(),
      event: this.#event.bind(this),
      input: (input: SwarmInput) => this.#input(input),
      restart: async () => {
        this.#restart(0, 'start', null);
        await this.#restarting;
      },
      tryPeers: (peers: readonly string[]) => this.#tryPeers(peers),
    };
    return changeKey(owner, order);
  }

  async #identityParts(aidOrName: string | null): Promise<IdentityParts> {
    if (this.status().mesh !== null) return this.#command<IdentityParts>({ kind: 'identity-document', who: aidOrName });
    if (aidOrName !== null) throw new Fault('RN-MESH-005', 'this node belongs to no mesh and knows no other identity');
    return { established: this.#identityKeeper().identity.established, name: this.#facts.name, mesh: null, membership: null, peers: [] };
  }

  #identityKeeper(): IdentityKeeper {
    if (this.#keeper === null) throw new Fault('RN-MESH-032', 'the node is not running');
    return this.#keeper;
  }

  async bar(aidOrName: string, reason: string): Promise<Ordered<NamedIdentity>> {
    return this.#command({ kind: 'bar', who: aidOrName, reason });
  }

  async unbar(aidOrName: string): Promise<Ordered<NamedIdentity>> {
    return this.#command({ kind: 'unbar', who: aidOrName });
  }

  async addVoter(aidOrName: string, witness: boolean): Promise<Ordered<NamedIdentity>> {
    return this.#command({ kind: 'add-voter', who: aidOrName, witness });
  }

  async repairQuorum(reason: string, plan: string | null): Promise<RepairPlan> {
    return this.#command({ kind: 'repair-quorum', reason, plan });
  }

  async follow(aidOrName: string, plan: string | null): Promise<FollowPlan> {
    return this.#command({ kind: 'follow', who: aidOrName, plan });
  }

  async removeVoter(aidOrName: string): Promise<Ordered<NamedIdentity>> {
    return this.#command({ kind: 'remove-voter', who: aidOrName });
  }

  async settle(aidOrName: string, copy: string | null): Promise<Ordered<unknown>> {
    return this.#command({ kind: 'settle', who: aidOrName, copy });
  }

  async drill(targets: readonly string[], reason: string): Promise<Ordered<null>> {
    return this.#command({ kind: 'drill', targets, reason });
  }

  async drain(targets: readonly string[], isOver: boolean): Promise<Ordered<null>> {
    return this.#command({ kind: isOver ? 'undrain' : 'drain', targets, reason: '' });
  }

  async pushAgent(targets: readonly string[], release: PushedRelease): Promise<Ordered<null>> {
    return this.#command({ kind: 'push-agent', targets, release });
  }

  async act(operation: OperationName, words: readonly string[], targets: readonly string[], reason: string): Promise<Ordered<null>> {
    return this.#command({ kind: 'act', operation, words, targets, reason });
  }

  async finalizeUpgrade(dryRun: boolean): Promise<{ readonly from: number; readonly to: number }> {
    return this.#command({ kind: 'finalize-upgrade', dryRun });
  }

  async verify(who: string): Promise<NamedIdentity> {
    return this.#command({ kind: 'verify', who });
  }

  async grant(who: string, grants: readonly Grant[]): Promise<Ordered<null>> {
    return this.#command({ kind: 'grant', who, grants });
  }

  async setRightsPolicy(policy: RightsPolicy): Promise<Ordered<null>> {
    return this.#command({ kind: 'set-rights-policy', policy });
  }

  async setAdmission(admission: AdmissionMode): Promise<Ordered<null>> {
    return this.#command({ kind: 'set-admission', admission });
  }

  async setQuorum(command: string, quorum: number | null): Promise<Ordered<null>> {
    return this.#command({ kind: 'set-quorum', command, quorum });
  }

  async answerRequest(request: string, approves: boolean, reason: string): Promise<CommandView> {
    return this.highRiskRequest(await this.#command<string>({ kind: 'answer', request, approves, reason }));
  }

  highRiskRequest(typed: string): CommandView {
    const found = this.#swarm?.request(typed);
    if (found === undefined) throw new Fault('RN-MESH-073', `no request, or more than one, begins with "${typed}"`);
    return found;
  }

  policy(): PolicyView {
    const policy = this.#swarm?.policy();
    if (policy == null) throw new Fault('RN-MESH-005', 'this node belongs to no mesh');
    return policy;
  }

  log(): readonly Uint8Array[] {
    return this.#swarm?.log() ?? [];
  }

  async explainTrust(aidOrName: string): Promise<TrustExplanation> {
    return this.#command<TrustExplanation>({ kind: 'explain-trust', who: aidOrName });
  }

  async ping(aidOrName: string): Promise<{ rttMs: number }> {
    return this.#command<{ rttMs: number }>({ kind: 'ping', who: aidOrName });
  }

  async healReport(): Promise<HealReport | null> {
    const account = this.#swarm?.splitAccount ?? null;
    if (account === null) return null;
    const { collectHealReport } = await import('./collect-heal-report.ts');
    return collectHealReport(this, account);
  }

  record(event: { readonly code: string; readonly severity: EventRecord['severity']; readonly text: string; readonly data?: EventRecord['data'] }): void {
    this.#event(event.code, event.severity, event.text, event.data ?? {});
  }

  announceSelf(facts: { name: string; capabilities: Capabilities; conditions: readonly Condition[] }): void {
    this.#facts = facts;
    if (this.#running) this.#input({ kind: 'announce-self', facts });
  }

  hint(address: AddressHint): void {
    const { host, port, meshTag, origin } = address;
    if (this.#running) this.#input({ kind: 'hint', address: { host, port }, meshTag, origin });
    if (this.#running) this.#alarm.set();
  }

  networkChanged(): void {
    if (!this.#running) return;
    this.#input({ kind: 'listening', addresses: ownAddresses(this.#options.listenHosts, this.port) });
    this.#input({ kind: 'network-changed' });
    this.#alarm.set();
  }

  ask<Question, Answer>(aidOrName: string, verb: Verb<Question, Answer>, question: Question, timeoutMs: Millis): Promise<Answer> {
    return new Promise((resolve, reject: (error: unknown) => void) => {
      const swarm = this.#swarm;
      if (swarm === null) return reject(new Fault('RN-MESH-032', 'the node is not running'));
      const id = this.#pending.add({ verb, resolve, reject });
      this.#perform(swarm.ask(id, aidOrName, verb, question, timeoutMs, this.#now()));
    });
  }

  request(aidOrName: string, verb: string, body: Uint8Array, timeoutMs: Millis): Promise<Uint8Array> {
    return this.ask(aidOrName, bytesVerb(verb), body, timeoutMs);
  }

  #onAnswer({ id, record, start, end }: IncomingAnswer): void {
    const pending = this.#pending.take(id);
    if (pending === undefined) return;
    const reader = new RmpReader(record, start, end);
    const answer = pending.verb?.answer.read(reader);
    if (answer !== undefined && reader.atEnd) pending.resolve(answer as never);
    else pending.reject(new Fault('RN-MESH-022', `the answer to ${pending.verb?.name ?? 'a call'} is not understood here; are both of one version?`));
  }

  serve<Question, Answer>(
    verb: Verb<Question, Answer>,
    handler: (question: Question, from: string) => Promise<Answer> | Answer,
    access: Access = 'work',
  ): void {
    this.#served.serve(verb, handler, access);
  }

  accessRefusal(aid: string, access: Access): string | null {
    return this.#swarm === null ? 'the node is not running' : this.#swarm.accessRefusal(aid, access);
  }

  handle(verb: string, handler: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array, access?: Access): void {
    this.serve(bytesVerb(verb), handler, access);
  }

  /** Calls that came together are answered together: at once where that is all there is, else with what their promises bring. */
  #serveAll(calls: readonly IncomingCall[], isAll: boolean): void {
    const mayEnd = isAll && !this.#flushScheduled;
    this.#flushScheduled ||= mayEnd;
    let areAnswered = true;
    for (const call of calls) areAnswered = this.#served.onCall(call) && areAnswered;
    if (!mayEnd) return;
    this.#flushScheduled = false;
    if (areAnswered) this.#flush();
    else this.#scheduleFlush();
  }

  #command<Value>(command: Command): Promise<Value> {
    return new Promise((resolve: (value: Value) => void, reject: (error: unknown) => void) => {
      if (!this.#running || this.#swarm === null) return reject(new Fault('RN-MESH-032', 'the node is not running'));
      const id = this.#pending.add({ verb: null, resolve, reject });
      this.#commands.push({ kind: 'command', id, command });
      if (this.#commands.length === 1) process.nextTick(this.#decide);
    });
  }

  /** What is commanded in one turn is decided together: the disk confirms once for all of it. */
  readonly #decide = (): void => {
    const swarm = this.#swarm;
    const commands = this.#commands.splice(0);
    if (!this.#running || swarm === null || commands.length === 0) return;
    try {
      this.#input({ kind: 'commands', commands });
      if (commands.some(({ command }) => command.kind !== 'store')) this.#alarm.set();
    } catch (error) {
      // Whoever gave them hears why, and that none of them was carried out.
      for (const { id } of commands) this.#pending.take(id)?.reject(error);
    }
  };

  #publish(events: readonly EventRecord[]): void {
    this.#ring?.add(events);
    for (const event of events) this.#log(event.severity === 'critical' ? 'error' : event.severity, `${event.code}: ${event.text}`, { code: event.code });
  }

  #event(code: string, severity: EventRecord['severity'], text: string, data: EventRecord['data'] = {}): void {
    this.#publish([{ at: Math.floor(this.#clock.now().wall), code, severity, text, aid: this.#swarm?.self.text ?? null, source: null, data }]);
  }
}

const FLUSH: SwarmInput = { kind: 'flush' };

function wordsOf(error: unknown): string {
  return error instanceof Error ? error.message : 'unknown error';
}

function faultOf(refusal: Refusal): Fault {
  return new Fault(refusal.code, refusal.text, refusal.next === undefined ? {} : { next: refusal.next });
}
