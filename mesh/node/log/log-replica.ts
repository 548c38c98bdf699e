/** This node's replica of the mesh log: persists and sends its output, and applies committed entries in order. */
import type { Rng } from '#core/random/random.ts';
import type { EntryEffect } from '#mesh/admission/apply-entry.ts';
import { encodeChange } from '#mesh/admission/entries.ts';
import { type Mesh, verifyGenesis } from '#mesh/admission/genesis.ts';
import type { Registry } from '#mesh/admission/registry.ts';
import { decideSeal } from '#mesh/admission/seal-rotations.ts';
import { VoterLog } from '#mesh/admission/voter-log.ts';
import type { ApprovalEffect } from '#mesh/approvals/apply.ts';
import { type Timing, TIMING_PROFILES } from '#mesh/consensus/config/timing.ts';
import type { Fullness } from '#mesh/consensus/lease/storage-watch.ts';
import type { LogEntry, LogMessage, SealedEntry } from '#mesh/consensus/log.ts';
import type { LogState } from '#mesh/consensus/node/committed-log.ts';
import type { LogFault, LogOutput, Fork, Replaced } from '#mesh/consensus/node/log-effects.ts';
import { MeshLog } from '#mesh/consensus/node/mesh-log.ts';
import { genesisIn, readStoredLog, type StoredLog } from '#mesh/consensus/node/stored-log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import type { ConsensusEvent } from '#mesh/consensus/raft/inputs.ts';
import type { ConsensusMessage } from '#mesh/consensus/raft/messages.ts';
import type { CopyOptions } from '#mesh/consensus/repair/log-copy.ts';
import { hardStateFor, recordsOf, type WholeLog } from '#mesh/consensus/repair/whole-log.ts';
import { openVote } from '#mesh/consensus/votes/signed-vote.ts';
import { fragment } from '#mesh/consensus/wire/fragments.ts';
import { encodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { encodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { encodeVote } from '#mesh/hcth/vote.ts';
import { VERSION_ENTRY } from '#mesh/ledger/entry-versions.ts';
import { decodeLedger, foundedBy, outlives } from '#mesh/ledger/ledger-state.ts';
import { vouchersOf } from '#mesh/ledger/approvers.ts';
import type { MemberTracker } from '#mesh/node/links/member-tracker.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import { decodeMessage, encodeMessage } from '#mesh/wire/codec/messages.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import type { Welcome } from '#mesh/wire/message.ts';

export interface StoredLedger extends Pick<StoredLog, 'snapshot' | 'entries' | 'hard'> {
  readonly intact: boolean;
}

interface Dependencies {
  readonly access: PeerAccess;
  readonly presence: Presence;
  readonly members: MemberTracker;
}

interface Hooks {
  /** Whether two machines claim this identity. */
  readonly isDisputed: (member: AidText) => boolean;
  /** Signs a vote and records it durably. */
  readonly signVote: (vote: Uint8Array) => SignedObject;
  /** Returns the highest commit index that this node signed before the agent last started. */
  readonly signedCommitIndex: () => number;
}

export class LogReplica {
  /** Emitted when a snapshot or another log has replaced the ledger. */
  readonly restored = new Signal<[before: Registry, mesh: MeshState]>();
  /** Emitted when a committed entry changes members, invitations or settings. */
  readonly changed = new Signal<[effect: EntryEffect, index: number]>();
  readonly faulted = new Signal<[fault: LogFault]>();
  /** Emitted when an uncommitted entry is dropped. */
  readonly discarded = new Signal<[sealed: SealedEntry]>();
  readonly votersChanged = new Signal<[]>();
  /**
   * Emitted for each committed entry. `refusal` is the reason why the entry had no effect, or undefined if it had one.
   */
  readonly committed = new Signal<[entry: LogEntry, refusal: string | undefined]>();
  readonly approvalsChanged = new Signal<[approvals: readonly ApprovalEffect[], decided: readonly EntryEffect[]]>();
  /** Emitted when another branch of a forked log has replaced this node's branch. */
  readonly replaced = new Signal<[replaced: Replaced, before: Registry, mesh: MeshState]>();
  readonly forked = new Signal<[fork: Fork, mesh: MeshState]>();
  readonly responded = new Signal<[responses: LogOutput['answers']]>();
  readonly consensusEvent = new Signal<[event: ConsensusEvent]>();
  /** Emitted after each output of the log is applied. The term or the leader may have changed. */
  readonly advanced = new Signal<[mesh: MeshState]>();
  /** Emitted when all queued outputs of the log have been applied. */
  readonly idle = new Signal<[]>();
  /** Emitted when the whole log has been replaced, just before `restored`. */
  readonly exchanged = new Signal<[]>();
  readonly joined = new Signal<[]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  /** How full the disk that holds this node's state is. */
  #fullness: Fullness = 'ample';
  readonly #queue: LogOutput[] = [];
  #isApplying = false;

  readonly #rng: Rng;

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    this.#rng = node.options.rng.fork('consensus');
    // Remote-device status is stored in store keys that need approval, so any completed request may have changed it.
    this.approvalsChanged.on((effects) => {
      if (effects.some(({ kind }) => kind === 'done')) deps.presence.membersChanged();
    });
    this.restored.on(() => deps.presence.membersChanged());
    this.replaced.on(() => deps.presence.membersChanged());
  }

  /** Handles one output of the log: persists its records, sends its messages, then applies its committed entries. */
  onLog(output: LogOutput): void {
    for (const write of output.persist)
      this.#node.fx.persist(
        write.kind === 'append' ? { ...write, kind: 'ledger' } : { kind: 'ledger-rewrite', records: write.records },
      );
    for (const { to, message } of output.send)
      this.send(to, isLogMessage(message) ? encodeLogMessage(message) : encodeConsensusMessage(message));
    this.#queue.push(output);
    // Applying an entry may propose another, which must be applied after all queued outputs.
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) this.#apply(next);
    this.#isApplying = false;
    this.idle.emit();
  }

  /** Sends a log message to a peer in RAFT frames. Does nothing if there is no link to the peer. */
  send(to: string, body: Uint8Array): void {
    const session = this.#node.peers.get(to)?.session;
    if (session == null) return;
    for (const part of fragment(body, this.#node.messageBytesMax(session))) session.send({ kind: 'raft', body: part });
    this.#node.touched.add(session);
  }

  #apply(output: LogOutput): void {
    const before = this.#node.mesh?.registry;
    for (const fault of output.faults) this.faulted.emit(fault);
    for (const sealed of output.discarded) this.discarded.emit(sealed);
    for (const state of output.restored) this.#onRestored(state);
    for (const { common } of output.replaced) this.#node.mesh?.rewind(common);
    for (const { sealed, again, capture } of output.committed) {
      const { mesh } = this.#node;
      if (mesh === null) return;
      const { decided, approvals, refused: why } = again ? mesh.skip(sealed) : mesh.apply(sealed);
      if (mesh.ledger.halted !== null) continue;
      if (sealed.entry.kind === VERSION_ENTRY)
        this.#node.event('MESH_UPGRADED', 'notice', `the mesh is at version ${mesh.version} now`, null, null);
      // Voters and learners need a higher rate limit than newcomers.
      if (sealed.entry.kind === ENTRY_KINDS.config) {
        for (const peer of this.#node.peers.values()) this.#deps.access.applyLevel(peer);
        this.votersChanged.emit();
      }
      for (const effect of decided) this.changed.emit(effect, sealed.entry.index);
      const refused = [...decided, ...approvals].find((effect) => effect.kind === 'void');
      this.committed.emit(sealed.entry, refused?.why ?? why);
      this.approvalsChanged.emit(approvals, decided);
      if (capture) {
        const state = { form: mesh.version, state: mesh.encode() };
        this.onLog(mesh.log.captured(sealed.entry.index, state, outlives(mesh.ledger), this.#node.now));
      }
    }
    const { mesh } = this.#node;
    if (mesh !== null && before !== undefined) {
      for (const replaced of output.replaced) this.replaced.emit(replaced, before, mesh);
      for (const fork of output.forks) this.forked.emit(fork, mesh);
    }
    this.responded.emit(output.answers);
    for (const event of output.events) this.consensusEvent.emit(event);
    if (this.#node.mesh !== null) this.advanced.emit(this.#node.mesh);
  }

  /** Handles a snapshot that replaces the entries this node missed. */
  #onRestored(state: LogState): void {
    const { mesh } = this.#node;
    if (mesh === null) return;
    const before = mesh.registry;
    mesh.restore(state);
    this.restored.emit(before, mesh);
    this.#node.event(
      'LEDGER_RESTORED',
      'notice',
      `this node was behind; it continues from a snapshot of the mesh log at entry ${state.index}`,
      null,
      null,
      {
        entry: state.index,
      },
    );
  }

  /** Returns the mesh state that another log would produce, without changing this node's state. */
  preview({ mesh, ownRecord }: MeshState, { snapshot, entries }: WholeLog): MeshState {
    return new MeshState(this.#node.crypto, {
      mesh,
      ownRecord,
      log: this.#logOf(mesh, { snapshot, entries, hard: null, intact: true }),
    });
  }

  /** Replaces this node's log atomically. */
  exchange(mesh: MeshState, { snapshot, entries }: WholeLog): void {
    const { self, now } = this.#node;
    const log = { snapshot, entries };
    const { config } = this.#logOf(mesh.mesh, { ...log, hard: null, intact: true });
    // If this node is one of several voters in the new log, it no longer has a record of what it acknowledged (C-22).
    const hasForgotten = config.voters.length > 1 && config.voters.includes(self.text);
    const hard = hardStateFor(log, mesh.log.stored.hard, hasForgotten ? self.boot.incarnation : null);
    const before = mesh.registry;
    this.#node.fx.persist({ kind: 'ledger-rewrite', records: recordsOf(log, hard) });
    mesh.exchange(this.#logOf(mesh.mesh, { ...log, hard, intact: true }));
    this.exchanged.emit();
    this.restored.emit(before, mesh);
    this.onLog(mesh.log.start(now));
  }

  becomeMember(mesh: Mesh, ownRecord: Uint8Array | null, stored: StoredLedger): void {
    const state = new MeshState(this.#node.crypto, { mesh, ownRecord, log: this.#logOf(mesh, stored) });
    this.#node.setMesh(state);
    this.#node.dials.clearHints();
    this.#node.health.clearRefusal();
    this.#node.peers.clear();
    this.joined.emit();
    this.#deps.presence.begin();
    for (const member of state.members()) this.#deps.members.watch(member.aid);
  }

  rulesOf(mesh: Mesh): CopyOptions & { readonly timing: Timing } {
    const { crypto, options } = this.#node;
    const timing = TIMING_PROFILES[options.timing ?? mesh.genesis.timing];
    return {
      crypto,
      mesh: mesh.id,
      founded: foundedBy(mesh),
      keys: () => new VoterLog(crypto, mesh.founders),
      understands: ({ state }) => decodeLedger(mesh, state) !== undefined,
      timing: scaled(timing, options.clockRate ?? 1),
    };
  }

  #logOf(mesh: Mesh, { intact, ...stored }: StoredLedger): MeshLog {
    const { crypto, self, options } = this.#node;
    return new MeshLog({
      ...this.rulesOf(mesh),
      stored,
      intact,
      self: { text: self.text, aid: self.aid, incarnation: self.boot.incarnation, signKey: self.signKey },
      approvers: () => this.#approvers,
      areTrusted: (signers) => {
        const vouchers = this.#approvers;
        return (
          vouchers.length <= 1 ||
          signers.filter((signer) => vouchers.includes(signer) || this.#isTrusted(signer)).length > 1
        );
      },
      isSoleVoterConvicted: () =>
        this.#node.mesh?.log.config.voters.every(
          (voter) => this.#node.peers.get(voter)?.trust.standing === 'convicted',
        ) ?? false,
      isDoubtful: (server) =>
        server === self.text ? this.#node.health.contested !== null : this.#hooks.isDisputed(server),
      votes: {
        sign: (vote) => this.#hooks.signVote(encodeVote(mesh.id, vote)),
        open: (voter, object) => {
          for (const key of this.#keysOf(voter)) {
            const vote = openVote(crypto, mesh.id, key, voter, object);
            if (vote !== undefined) return vote;
          }
          return undefined;
        },
      },
      fullness: this.#fullness,
      groupCommit: options.groupCommit ?? false,
      messageBytesMax: (peer) => {
        const session = this.#node.peers.get(peer)?.session;
        return session == null ? undefined : this.#node.messageBytesMax(session);
      },
      ...(options.snapshots === undefined ? {} : { snapshots: options.snapshots }),
      // A new leader first commits its own key rotation, so that others can verify its entries.
      opening: () => {
        const seal = this.#node.mesh === null ? undefined : decideSeal(this.#node.mesh.registry, self.established);
        return seal === undefined ? null : encodeChange(seal);
      },
      chance: () => this.#rng.next(),
    });
  }

  get #approvers(): readonly string[] {
    const { mesh } = this.#node;
    return mesh === null ? [] : vouchersOf(mesh.ledger.approvers);
  }

  /** Whether this node trusts the member enough for it to be a voter. */
  #isTrusted(text: string): boolean {
    const peer = this.#node.mesh?.member(text) === undefined ? undefined : this.#node.peers.get(text);
    return peer !== undefined && this.#deps.access.levelOf(peer) >= 2;
  }

  /**
   * Returns a voter's signing keys, newest first. A link may prove a key before the log has it, and stored votes may
   * use older keys.
   */
  #keysOf(voter: string): readonly Uint8Array[] {
    const { mesh, peers, self } = this.#node;
    const proven = voter === self.text ? self.established.signKeys : (peers.get(voter)?.established?.signKeys ?? []);
    const sealed = mesh?.registry.voterLogs.get(voter)?.signKey;
    return sealed === undefined ? proven.toReversed() : [...proven.toReversed(), sealed];
  }

  #loadMesh(welcome: Welcome): void {
    const verdict = verifyGenesis(this.#node.crypto, welcome.genesis, welcome.meshId);
    if (verdict.kind === 'bad') return this.#lost(`the stored membership is not usable: ${verdict.why}`);
    const { mesh } = verdict;
    const { crypto, options } = this.#node;
    const { broken, ...stored } = readStoredLog(
      crypto,
      foundedBy(mesh),
      () => new VoterLog(crypto, mesh.founders),
      options.ledger,
    );
    let intact = broken === null && !options.degraded.some((what) => what.startsWith('ledger.journal'));
    if (broken !== null) {
      this.#lost(`the stored ledger breaks at ${broken.what}; the rest is fetched again`);
      // Cut the journal, so that refetched entries follow the last valid one.
      this.#node.fx.persist({ kind: 'ledger-rewrite', records: options.ledger.slice(0, broken.record) });
    }
    const last = stored.entries.at(-1)?.entry.index ?? stored.snapshot?.stored.base.index ?? 0;
    const expected = this.#hooks.signedCommitIndex();
    if (last < expected) intact = false;
    this.becomeMember(mesh, welcome.record.length === 0 ? null : welcome.record, { ...stored, intact });
    if (last < expected)
      this.#lost(`the stored ledger ends at entry ${last}, but this node had ${expected}; the rest is fetched again`);
  }

  /** Rebuilds an unreadable membership record from the log. */
  #recoverMembership(): void {
    const genesis = genesisIn(this.#node.crypto, this.#node.options.ledger)?.entry;
    if (genesis === undefined || genesis.kind !== 'genesis') return;
    const verdict = verifyGenesis(this.#node.crypto, genesis.body);
    if (verdict.kind === 'bad') return;
    this.#loadMesh({
      kind: 'welcome',
      meshId: verdict.mesh.id,
      role: 'member',
      genesis: verdict.mesh.bytes,
      record: new Uint8Array(0),
    });
    const { mesh } = this.#node;
    const self = mesh?.registry.members.get(this.#node.self.text);
    if (mesh === null || self === undefined) {
      this.#node.setMesh(null);
      return;
    }
    mesh.ownRecord = self.record;
    // A power cut during `init` also leads here. Nothing is lost.
    this.#node.event(
      'STATE_TAIL_REPAIRED',
      'notice',
      'the stored membership was gone; it was written again from the ledger',
      this.#node.self.text,
      null,
    );
    this.#node.fx.persist({
      kind: 'document',
      name: 'membership',
      record: encodeMessage({
        kind: 'welcome',
        meshId: mesh.id,
        role: self.role,
        genesis: mesh.mesh.bytes,
        record: self.record ?? new Uint8Array(0),
      }),
    });
  }

  #lost(what: string): void {
    this.#node.health.markDegraded(what);
    this.#node.event('STATE_DEGRADED', 'critical', what, this.#node.self.text, null);
  }

  /** Opens the stored membership and log. */
  load(): void {
    const { documents } = this.#node.options;
    const decoded =
      documents.membership === null ? undefined : decodeMessage(MESSAGE_TYPE.WELCOME, documents.membership);
    if (decoded?.kind === 'ok' && decoded.message.kind === 'welcome') this.#loadMesh(decoded.message);
    if (this.#node.mesh === null) this.#recoverMembership();
  }

  onStorage(fullness: Fullness): void {
    this.#fullness = fullness;
    if (this.#node.mesh !== null) this.onLog(this.#node.mesh.log.storage(fullness, this.#node.now));
  }
}

const LOG_MESSAGES: readonly LogMessage['kind'][] = [
  'append',
  'fetch',
  'fetch-snapshot',
  'snapshot',
  'committed',
  'propose',
  'refused',
];

function isLogMessage(message: LogMessage | ConsensusMessage): message is LogMessage {
  return LOG_MESSAGES.some((kind) => kind === message.kind);
}

/** Scales the timeouts for a sped-up clock, so that network and disk get the same real time. */
function scaled(timing: Timing, rate: number): Timing {
  const { heartbeatMs, electionMsMin, electionMsMax, leaseMs, probeMs } = timing;
  return {
    ...timing,
    heartbeatMs: heartbeatMs * rate,
    electionMsMin: electionMsMin * rate,
    electionMsMax: electionMsMax * rate,
    leaseMs: leaseMs * rate,
    probeMs: probeMs * rate,
  };
}
