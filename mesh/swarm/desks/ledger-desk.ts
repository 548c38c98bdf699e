/**
 * The node's side of the mesh's log: proposing, replicating, and what each decision means for this node.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { Rng } from '#core/random/random.ts';
import { MINUTE } from '#core/time/time.ts';
import type { EntryEffect } from '#mesh/admission/apply-entry.ts';
import { encodeChange } from '#mesh/admission/entries.ts';
import { GENESIS_RANDOM_BYTES, makeGenesis, type Mesh, verifyGenesis } from '#mesh/admission/genesis.ts';
import { type Member, type Registry, type RemovedIdentity, removalWords } from '#mesh/admission/registry.ts';
import { defaultTiming } from '#mesh/admission/roles.ts';
import { decideSeal } from '#mesh/admission/seal-rotations.ts';
import { VoterLog } from '#mesh/admission/voter-log.ts';
import { type Timing, TIMING_PROFILES } from '#mesh/consensus/config/timing.ts';
import { packEntry, sealEntry } from '#mesh/consensus/entry-codec.ts';
import type { LogMessage } from '#mesh/consensus/log.ts';
import type { LogState } from '#mesh/consensus/node/believed-log.ts';
import type { LogOutput } from '#mesh/consensus/node/log-effects.ts';
import { MeshLog } from '#mesh/consensus/node/mesh-log.ts';
import { EMPTY_LOG, genesisIn, readStoredLog } from '#mesh/consensus/node/stored-log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import type { ConsensusMessage } from '#mesh/consensus/raft/messages.ts';
import { hardStateFor, recordsOf, type WholeLog } from '#mesh/consensus/repair/whole-log.ts';
import { openVote } from '#mesh/consensus/votes/signed-vote.ts';
import { encodeVote } from '#mesh/hcth/vote.ts';
import { encodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { encodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { decodeLedger, foundedBy, outlives } from '#mesh/ledger/ledger-state.ts';
import { vouchersOf } from '#mesh/ledger/voices.ts';
import { encodeMessage } from '#mesh/wire/codec.ts';
import type { Welcome } from '#mesh/wire/message.ts';
import { VERSION_ENTRY } from '#mesh/ledger/entry-versions.ts';
import { fragment } from '#mesh/consensus/wire/fragments.ts';
import type { SwarmCore } from '../core.ts';
import { MeshState } from '../mesh-state.ts';
import type { FoundOptions } from '../views.ts';
import type { LedgerDoor, StoredLedger } from '../doors/log.ts';

export class LedgerDesk implements LedgerDoor {
  readonly #core: SwarmCore;
  readonly #queue: LogOutput[] = [];
  #isApplying = false;

  readonly #rng: Rng;

  constructor(core: SwarmCore) {
    this.#core = core;
    this.#rng = core.options.rng.fork('consensus');
  }

  onLog(output: LogOutput): void {
    for (const write of output.persist)
      this.#core.fx.persist(write.kind === 'append' ? { ...write, kind: 'ledger' } : { kind: 'ledger-rewrite', records: write.records });
    for (const { to, message } of output.send) this.send(to, isLogMessage(message) ? encodeLogMessage(message) : encodeConsensusMessage(message));
    this.#queue.push(output);
    // What an entry means may lead to the next decision: that one is applied after all that came before it.
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) this.#apply(next);
    this.#isApplying = false;
    this.#core.rooms.orders.answer();
    this.#core.rooms.joining.maybeAnswerJoin();
  }

  send(to: string, body: Uint8Array): void {
    const session = this.#core.peers.get(to)?.session;
    if (session == null) return;
    for (const part of session.peerVersion > 1 ? fragment(body, this.#core.messageBytesMax(session)) : [body]) session.send({ kind: 'raft', body: part });
    this.#core.touched.add(session);
  }

  #apply(output: LogOutput): void {
    const before = this.#core.mesh?.registry;
    for (const fault of output.faults) this.#core.rooms.forks.onFault(fault);
    for (const sealed of output.discarded) this.#core.rooms.splits.onDropped(sealed);
    for (const state of output.restored) this.#onRestored(state);
    for (const { common } of output.replaced) this.#core.mesh?.rewind(common);
    for (const { sealed, again, capture } of output.committed) {
      const { mesh } = this.#core;
      if (mesh === null) return;
      const { decided, approvals, refused: why } = again ? mesh.skip(sealed) : mesh.apply(sealed);
      if (mesh.ledger.halted !== null) continue;
      if (sealed.entry.kind === VERSION_ENTRY) this.#core.event('MESH_UPGRADED', 'notice', `the mesh is at version ${mesh.version} now`, null, null);
      // Who gets the log sent, or votes, answers more often than a newcomer may.
      if (sealed.entry.kind === ENTRY_KINDS.config) {
        for (const peer of this.#core.peers.values()) this.#core.applyLevel(peer);
        this.#core.rooms.secrets.onVotersChanged();
        // A voter is barred only after its vote was taken.
        this.#core.rooms.evidence.barConvicted();
      }
      for (const effect of decided) this.#onDecision(sealed.entry.index, effect);
      const refused = [...decided, ...approvals].find((effect) => effect.kind === 'void');
      this.#core.rooms.decisions.onCommitted(sealed.entry, refused?.why ?? why);
      const { orders, voters, turns, forwards } = this.#core.rooms;
      orders.onApproved(approvals, decided);
      this.#core.rooms.approvals.onApproved(approvals);
      voters.onApproved(approvals);
      turns.onApproved(approvals);
      forwards.onCommitted();
      if (capture) {
        const state = { form: mesh.version, state: mesh.encode() };
        this.onLog(mesh.log.captured(sealed.entry.index, state, outlives(mesh.ledger), this.#core.now));
      }
    }
    const { mesh } = this.#core;
    if (mesh !== null && before !== undefined) {
      for (const replaced of output.replaced) this.#core.rooms.forks.onReplaced(replaced, before, mesh);
      for (const parting of output.parted) this.#core.rooms.forks.onParted(parting, mesh);
    }
    for (const answer of output.answers) this.#core.rooms.decisions.onAnswer(answer);
    this.#core.rooms.store.onLog(output.answers);
    for (const event of output.events) this.#core.rooms.voters.onEvent(event);
    if (this.#core.mesh !== null) this.#core.rooms.forwards.onLeaderHeard(this.#core.mesh);
  }

  /** This node was away for so long that it got a snapshot in the place of what was decided meanwhile. */
  #onRestored(state: LogState): void {
    const { mesh } = this.#core;
    if (mesh === null) return;
    const before = mesh.registry;
    mesh.restore(state);
    this.#onLeap(before, mesh);
    this.#core.event('LEDGER_RESTORED', 'notice', `this node was behind; it goes on from a snapshot of the mesh's log at entry ${state.index}`, null, null, {
      entry: state.index,
    });
  }

  preview({ mesh, ownRecord }: MeshState, { snapshot, entries }: WholeLog): MeshState {
    return new MeshState(this.#core.crypto, { mesh, ownRecord, log: this.#logOf(mesh, { snapshot, entries, hard: null, intact: true }) });
  }

  exchange(mesh: MeshState, { snapshot, entries }: WholeLog): void {
    const { self, rooms, now } = this.#core;
    const log = { snapshot, entries };
    const { config } = this.#logOf(mesh.mesh, { ...log, hard: null, intact: true });
    // One of several voters there does not know what it has confirmed to them (C-22).
    const hasForgotten = config.voters.length > 1 && config.voters.includes(self.text);
    const hard = hardStateFor(log, mesh.log.stored.hard, hasForgotten ? self.boot.incarnation : null);
    const before = mesh.registry;
    this.#core.fx.persist({ kind: 'ledger-rewrite', records: recordsOf(log, hard) });
    mesh.exchange(this.#logOf(mesh.mesh, { ...log, hard, intact: true }));
    rooms.fences.onExchanged();
    this.#onLeap(before, mesh);
    this.onLog(mesh.log.start(now));
  }

  /** The ledger is another one, without the entries that led there having come one by one. */
  #onLeap(before: Registry, mesh: MeshState): void {
    const { rooms, self } = this.#core;
    const { members, removed } = mesh.registry;
    for (const text of before.members.keys())
      if (!members.has(text) && text !== self.text) rooms.members.unwatch(text, removed.get(text)?.how === 'bar' ? 'bar' : 'forget');
    for (const member of members.values()) {
      if (before.members.has(member.text)) continue;
      rooms.members.watch(member.aid);
      rooms.admission.welcomeIfWaiting(member);
    }
    const own = members.get(self.text);
    const gone = removed.get(self.text);
    if (own?.record != null) mesh.ownRecord = own.record;
    if (gone !== undefined && gone.how !== 'leave') this.#core.refused = `this node ${removalWords(gone)}`;
    for (const peer of this.#core.peers.values()) this.#core.applyLevel(peer);
    rooms.secrets.onVotersChanged();
    rooms.settlements.onRestored(before, mesh);
    rooms.turns.onRestored();
  }

  #onDecision(index: number, effect: EntryEffect): void {
    switch (effect.kind) {
      case 'invited':
        return this.#core.event(
          'TOKEN_ISSUED',
          'info',
          `invitation ${effect.token.text} for ${effect.token.label ?? 'whoever holds it'}: ${effect.token.uses} use${effect.token.uses === 1 ? '' : 's'}`,
          null,
          null,
          { tokenId: effect.token.text },
        );
      case 'token-revoked':
        this.#core.rooms.secrets.forget(effect.token.text);
        return this.#core.event('TOKEN_REVOKED', 'notice', `invitation ${effect.token.text} is revoked`, null, null, { tokenId: effect.token.text });
      case 'admitted':
      case 'promoted':
      case 'suspended':
      case 'confirmed':
      case 'renamed':
      case 'verified':
      case 'granted':
        return this.#onMemberChanged(effect.kind, effect.member);
      case 'rotated':
        return this.#core.rooms.identities.onSealed(effect.member, effect.events);
      case 'removed': {
        const { member, removed } = effect;
        this.#core.event(
          removed.how === 'close' ? 'IDENTITY_CLOSED' : 'MEMBER_LEFT',
          'notice',
          `${member.name} (${member.fingerprint}) ${removalWords(removed)}`,
          member.text,
          null,
          { how: removed.how, successor: removed.successor === null ? null : aidText(removed.successor) },
        );
        this.#passNameOn(removed);
        if (member.text !== this.#core.self.text) return this.#core.rooms.members.unwatch(member.text, removed.how === 'leave' ? 'leave' : 'forget');
        if (removed.how !== 'leave') this.#core.refused = `this node ${removalWords(removed)}`;
        return;
      }
      case 'barred':
        return this.#onBarred(effect.member, effect.removed);
      case 'unbarred':
        this.#core.event(
          'IDENTITY_UNBARRED',
          'notice',
          `${effect.removed.name} (${effect.removed.fingerprint}) may come back; it begins at trust 0`,
          aidText(effect.removed.aid),
          null,
        );
        if (effect.member !== null) this.#core.rooms.members.watch(effect.member.aid);
        if (effect.member?.text === this.#core.self.text) this.#core.refused = null;
        return;
      case 'settled':
        return this.#core.rooms.settlements.onSettled(effect.member, effect.machines);
      case 'void':
        // The genesis is what a registry begins with; it has nothing to add.
        if (index === 1) return;
        return this.#core.event('LEDGER_IGNORED', 'warning', `ledger entry ${index} (${effect.change}) changes nothing: ${effect.why}`, null, null);
      case 'setting':
        for (const peer of this.#core.peers.values()) this.#core.applyLevel(peer);
        return;
      case 'scored':
      case 'foreign':
      case 'voter-known':
        return;
    }
  }

  /** Who came while the former one was still a member bears the name with a suffix until now. */
  #passNameOn({ successor }: RemovedIdentity): void {
    const peer = successor === null ? undefined : this.#core.peers.get(aidText(successor));
    if (peer?.name != null) this.#core.rooms.gossip.maybeRename(peer.aid, peer.name);
  }

  #onBarred(member: Member | null, removed: RemovedIdentity): void {
    const text = aidText(removed.aid);
    const { bar } = removed;
    const hardware = bar?.binding == null ? '' : `; its machine is barred with it (${bar.binding.kind})`;
    this.#core.event('IDENTITY_BARRED', 'critical', `${removed.name} (${removed.fingerprint}) ${removalWords(removed)}${hardware}`, text, null, {
      cause: bar?.cause ?? null,
      proof: bar?.evidence == null ? null : hex(bar.evidence),
    });
    if (text === this.#core.self.text) this.#core.refused = `this node is barred from the mesh: ${bar?.reason ?? ''}`;
    else if (member !== null) this.#core.rooms.members.unwatch(member.text, 'bar');
  }

  #onMemberChanged(how: 'admitted' | 'promoted' | 'suspended' | 'confirmed' | 'renamed' | 'verified' | 'granted', member: Member): void {
    if (how === 'admitted' && member.way.kind !== 'genesis') {
      this.#core.event('MEMBER_JOINED', 'notice', `${member.name} (${member.fingerprint}) is a member now`, member.text, null, {
        role: member.role,
        way: member.way.kind,
      });
      this.#core.rooms.members.watch(member.aid);
      this.#core.rooms.admission.welcomeIfWaiting(member);
    }
    if (how === 'suspended')
      this.#core.event(
        'MEMBER_SUSPENDED',
        'critical',
        `${member.name} (${member.fingerprint}) may do nothing until an operator confirms it with \`robonet approve ${member.fingerprint}\``,
        member.text,
        null,
      );
    if (how === 'verified') this.#core.event('MEMBER_VERIFIED', 'notice', `${member.name} (${member.fingerprint}) is verified`, member.text, null);
    if (how === 'confirmed') this.#core.event('MEMBER_CONFIRMED', 'notice', `${member.name} (${member.fingerprint}) is confirmed`, member.text, null);
    if (member.text === this.#core.self.text && this.#core.mesh !== null && member.record !== null) this.#core.mesh.ownRecord = member.record;
    const peer = this.#core.peers.get(member.text);
    if (peer !== undefined) this.#core.applyLevel(peer);
  }

  found(id: number, options: FoundOptions): void {
    if (this.#core.mesh !== null) return this.#core.refuse(id, 'RN-MESH-004', `this node belongs to the mesh "${this.#core.mesh.mesh.genesis.name}"`);
    if (this.#core.joiner !== null) this.#core.rooms.joining.endJoin({ code: 'RN-MESH-032', text: 'a mesh was founded instead' });
    const { self } = this.#core;
    const choices = {
      name: options.name,
      admission: options.admission,
      trustProfile: options.trustProfile,
      timing: options.timing ?? (this.#core.supportedVersion >= 2 ? defaultTiming(options.trustProfile) : undefined),
      version: this.#core.supportedVersion,
    };
    const verdict = makeGenesis(
      this.#core.crypto,
      choices,
      [{ established: self.established, signKey: self.signKey, name: this.#core.facts.name }],
      this.#core.entropy(GENESIS_RANDOM_BYTES),
      this.#core.now.wall,
    );
    if (verdict.kind === 'bad') return this.#core.refuse(id, 'RN-MESH-028', verdict.why);
    const { mesh } = verdict;
    const key = this.#core.rooms.decisions.nextKey();
    const first = sealEntry(this.#core.crypto, self.signKey, {
      index: 1,
      term: 1,
      previous: new Uint8Array(32),
      kind: 'genesis',
      body: mesh.bytes,
      key,
      at: Math.floor(this.#core.now.wall),
      voter: self.aid,
    });
    this.becomeMember(mesh, null, { ...EMPTY_LOG, entries: [first], intact: true });
    this.#core.fx.persist({ kind: 'ledger', record: packEntry(first) });
    this.#core.fx.persist({
      kind: 'document',
      name: 'membership',
      record: encodeMessage({ kind: 'welcome', meshId: mesh.id, role: 'voter', genesis: mesh.bytes, record: new Uint8Array(0) }),
    });
    this.#core.event('MESH_FOUNDED', 'notice', `founded the mesh "${mesh.genesis.name}"`, self.text, null, { mesh: hex(mesh.id), tag: hex(mesh.tag) });
    this.#core.fx.reply({ id, kind: 'done', value: null });
  }

  becomeMember(mesh: Mesh, ownRecord: Uint8Array | null, stored: StoredLedger): void {
    this.#core.mesh = new MeshState(this.#core.crypto, { mesh, ownRecord, log: this.#logOf(mesh, stored) });
    this.#core.dials.clearHints();
    this.#core.refused = null;
    this.#core.peers.clear();
    this.#core.promoteAt = this.#core.now.mono + MINUTE;
    this.#core.rooms.presence.begin();
    for (const member of this.#core.mesh.members()) this.#core.rooms.members.watch(member.aid);
  }

  rulesOf(mesh: Mesh): ReturnType<LedgerDoor['rulesOf']> {
    const { crypto, options } = this.#core;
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
    const { crypto, self, options } = this.#core;
    return new MeshLog({
      ...this.rulesOf(mesh),
      stored,
      intact,
      self: { text: self.text, aid: self.aid, incarnation: self.boot.incarnation, signKey: self.signKey },
      voices: () => this.#vouchers,
      areTrusted: (signers) => {
        const vouchers = this.#vouchers;
        return vouchers.length <= 1 || signers.filter((signer) => vouchers.includes(signer) || this.#isTrusted(signer)).length > 1;
      },
      isVoiceless: () => this.#core.mesh?.log.config.voters.every((voter) => this.#core.peers.get(voter)?.trust.standing === 'convicted') ?? false,
      isDoubtful: (server) => (server === self.text ? this.#core.contested !== null : this.#core.rooms.contests.isDisputed(server)),
      votes: {
        sign: (vote) => this.#core.rooms.statements.say('vote', encodeVote(mesh.id, vote)),
        open: (voter, object) => {
          for (const key of this.#keysOf(voter)) {
            const vote = openVote(crypto, mesh.id, key, voter, object);
            if (vote !== undefined) return vote;
          }
          return undefined;
        },
      },
      fullness: this.#core.fullness,
      groupCommit: options.groupCommit ?? false,
      messageBytesMax: (peer) => {
        const session = this.#core.peers.get(peer)?.session;
        return session == null ? undefined : this.#core.messageBytesMax(session);
      },
      ...(options.snapshots === undefined ? {} : { snapshots: options.snapshots }),
      // A leader that has rotated its key signs with one that nobody finds in the log yet.
      opening: () => {
        const seal = this.#core.mesh === null ? undefined : decideSeal(this.#core.mesh.registry, self.established);
        return seal === undefined ? null : encodeChange(seal);
      },
      chance: () => this.#rng.next(),
    });
  }

  get #vouchers(): readonly string[] {
    const { mesh } = this.#core;
    return mesh === null ? [] : vouchersOf(mesh.ledger.voices);
  }

  /** A member that could vote by now, as far as this node has come to know it. */
  #isTrusted(text: string): boolean {
    const peer = this.#core.mesh?.member(text) === undefined ? undefined : this.#core.peers.get(text);
    return peer !== undefined && this.#core.levelOf(peer) >= 2;
  }

  /** Keys that a voter has had, newest first: a link proves a new one before the log has heard of it, and votes are kept for longer. */
  #keysOf(voter: string): readonly Uint8Array[] {
    const { mesh, peers, self } = this.#core;
    const proven = voter === self.text ? self.established.signKeys : (peers.get(voter)?.established?.signKeys ?? []);
    const sealed = mesh?.registry.voterLogs.get(voter)?.signKey;
    return sealed === undefined ? proven.toReversed() : [...proven.toReversed(), sealed];
  }

  loadMesh(welcome: Welcome): void {
    const verdict = verifyGenesis(this.#core.crypto, welcome.genesis, welcome.meshId);
    if (verdict.kind === 'bad') return this.#lost(`the stored membership is not usable: ${verdict.why}`);
    const { mesh } = verdict;
    const { crypto, options } = this.#core;
    const { broken, ...stored } = readStoredLog(crypto, foundedBy(mesh), () => new VoterLog(crypto, mesh.founders), options.ledger);
    let intact = broken === null && !options.degraded.some((what) => what.startsWith('ledger.journal'));
    if (broken !== null) {
      this.#lost(`the stored ledger breaks at ${broken.what}; the rest is fetched again`);
      // What comes back is appended behind the last good entry, not behind the damage.
      this.#core.fx.persist({ kind: 'ledger-rewrite', records: options.ledger.slice(0, broken.record) });
    }
    const last = stored.entries.at(-1)?.entry.index ?? stored.snapshot?.stored.base.index ?? 0;
    const expected = this.#core.rooms.statements.ledgerExpected();
    if (last < expected) intact = false;
    this.becomeMember(mesh, welcome.record.length === 0 ? null : welcome.record, { ...stored, intact });
    if (last < expected) this.#lost(`the stored ledger ends at entry ${last}, but this node had ${expected}; the rest is fetched again`);
  }

  /** The ledger begins with the genesis and lists its members: a membership that cannot be read is written again from it. */
  recoverMembership(): void {
    const genesis = genesisIn(this.#core.crypto, this.#core.options.ledger)?.entry;
    if (genesis === undefined || genesis.kind !== 'genesis') return;
    const verdict = verifyGenesis(this.#core.crypto, genesis.body);
    if (verdict.kind === 'bad') return;
    this.loadMesh({ kind: 'welcome', meshId: verdict.mesh.id, role: 'member', genesis: verdict.mesh.bytes, record: new Uint8Array(0) });
    const { mesh } = this.#core;
    const self = mesh?.registry.members.get(this.#core.self.text);
    if (mesh === null || self === undefined) {
      this.#core.mesh = null;
      return;
    }
    mesh.ownRecord = self.record;
    // A founding that the power cut short ends like this, too: nothing is lost.
    this.#core.event('STATE_TAIL_REPAIRED', 'notice', 'the stored membership was gone; it was written again from the ledger', this.#core.self.text, null);
    this.#core.fx.persist({
      kind: 'document',
      name: 'membership',
      record: encodeMessage({ kind: 'welcome', meshId: mesh.id, role: self.role, genesis: mesh.mesh.bytes, record: self.record ?? new Uint8Array(0) }),
    });
  }

  #lost(what: string): void {
    this.#core.degraded.push(what);
    this.#core.event('STATE_DEGRADED', 'critical', what, this.#core.self.text, null);
  }
}

const LOG_MESSAGES: readonly LogMessage['kind'][] = ['append', 'fetch', 'fetch-snapshot', 'snapshot', 'committed', 'propose', 'refused'];

function isLogMessage(message: LogMessage | ConsensusMessage): message is LogMessage {
  return LOG_MESSAGES.some((kind) => kind === message.kind);
}

/** A clock that runs faster than the world lets the network and the disk as much time as before. */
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
