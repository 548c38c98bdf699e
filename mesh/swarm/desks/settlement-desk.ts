/**
 * What the owner says about identities that were on two machines, or whose disk was put back (H-42): given as a command at a
 * voter, kept in the ledger, and carried out by the copy itself, which gives the identity up.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { decodeChange, type SettledMachines } from '#mesh/admission/entries.ts';
import type { Member, Registry } from '#mesh/admission/registry.ts';
import { type Boot, bootDigest } from '#mesh/hcth/boot-event.ts';
import { openEntry } from '#mesh/consensus/entry-codec.ts';
import { bootName } from '#mesh/hcth/contest.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { changeOf } from '#mesh/ledger/governed.ts';
import { decisionClaimed, decisionShown, entriesBehind } from '#mesh/ledger/shown.ts';
import type { PeerIdentity, Turned } from '#mesh/session/host.ts';
import { findHolder } from '../contest.ts';
import { type SwarmCore, turned } from '../core.ts';
import { encodeIntent } from '../joiner.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { MeshState } from '../mesh-state.ts';
import type { Peer } from '../peer.ts';
import type { SettlementDoor } from '../doors/evidence.ts';
import type { AsideReason } from '../step.ts';

/** What `status` shows where nobody can prove it to this machine. */
const SAID_TO_BE_COPY = 'the others say that the owner has settled that this machine is the copy; if that is so, `robonet leave` makes it a new one';

export class SettlementDesk implements SettlementDoor {
  readonly #core: SwarmCore;
  /** Later runs of copies, by the digest of their boot event: what continues a run that the ledger names. */
  readonly #copies = new Map<string, number>();
  /** Words of the only voter about itself that were acted on. */
  readonly #words = new Set<string>();
  #isKeptOut = false;
  /** Members that have said to this machine that it is the copy. */
  readonly #vouchers = new Set<string>();

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  settle(id: number, who: string, copy: string | null, mesh: MeshState): void {
    const member = mesh.find(who);
    if (member === undefined) return this.#core.refuse(id, 'RN-MESH-020', `no member is called "${who}"`);
    const contest = this.#core.rooms.contests.contestOf(member.text);
    if (copy === null) {
      if (contest !== undefined)
        return this.#core.refuse(
          id,
          'RN-MESH-046',
          `${member.name} is on two machines, ${contest.holders.map((one) => bootName(one.meaning)).join(' and ')}: say which is the copy`,
        );
      // Its history may be frozen in others' eyes alone, so what this voter sees of it does not matter.
      return this.#decide(id, member, null, null);
    }
    if (contest === undefined) return this.#core.refuse(id, 'RN-MESH-047', `nobody has seen ${member.name} on two machines`);
    const holder = findHolder(contest, copy);
    if (holder === undefined)
      return this.#core.refuse(
        id,
        'RN-MESH-046',
        `"${copy}" is neither of the two machines: ${contest.holders.map((one) => bootName(one.meaning)).join(' and ')}`,
      );
    const original = contest.holders.find((other) => other !== holder) ?? holder;
    const machines = { copy: holder.digest, original: original.digest };
    if (member.text === this.#core.self.text && this.#weAre(machines) === 'copy')
      return this.#core.refuse(id, 'RN-MESH-046', 'this very machine would be the copy; give the command on the machine that is to stay');
    this.#decide(id, member, machines, { name: member.name, copy: bootName(holder.meaning) });
  }

  /** Where it is about the only voter, its machine here is the one that stays, and so does its history of the mesh (C-41). */
  #decide(id: number, member: Member, machines: SettledMachines | null, value: unknown): void {
    const { mesh, now, self, rooms } = this.#core;
    const before = mesh?.log.commitIndex ?? 0;
    const change = { kind: 'settle', aid: member.aid, machines, by: self.aid, certificate: null } as const;
    if (mesh !== null && mesh.electorate.voters.length > 1) return rooms.orders.decide(id, change, value);
    // The word of the only voter: one entry, which it can show to whoever has no ledger.
    rooms.decisions.decide(id, change, { request: null, value });
    if (mesh !== null && member.text === self.text && mesh.log.commitIndex > before) rooms.ledger.onLog(mesh.log.assertOwn(now));
  }

  /** The ledger has it: nobody is contested any more, and the copy's part of the history is not held against the original. */
  onSettled(member: Member, machines: SettledMachines | null): void {
    const { text, name } = member;
    this.#core.rooms.contests.over(text);
    if (machines !== null && text === this.#core.self.text && this.#weAre(machines) === 'copy')
      return this.giveUp(`the owner settled that this machine is the copy of ${name}`, 'copy');
    this.#core.event(
      'IDENTITY_SETTLED',
      'notice',
      machines === null
        ? `the owner settled that ${name} is one machine; its trust grows again`
        : `the owner settled which machine ${name} is; the copy gives the identity up`,
      text,
      null,
    );
    if (text === this.#core.self.text) {
      this.#core.contested = null;
      if (this.#core.refused === SAID_TO_BE_COPY) this.#core.refused = null;
      // Whoever kept this machine out is shown the settlement at once.
      for (const { text: other, session } of this.#core.peers.values()) if (session === null) this.#core.dials.soon(other, this.#core.now.mono);
      return;
    }
    const peer = this.#core.peers.get(text);
    if (peer !== undefined) this.#goOnWithOriginal(peer);
  }

  onRestored(before: Registry, mesh: MeshState): void {
    const missed = [...mesh.registry.settled].flatMap(([boot, { index }]) => (before.settled.get(boot)?.index === index ? [] : [index]));
    for (const index of new Set(missed.toSorted((a, b) => a - b))) {
      const change = decisionClaimed(this.#core.crypto, this.#shown(index));
      if (change?.kind !== 'settle') continue;
      const member = mesh.member(aidText(change.aid));
      if (member !== undefined) this.onSettled(member, change.machines);
    }
  }

  /** Nothing of the copy's side is held against the original; a link to the copy ends. */
  #goOnWithOriginal(peer: Peer): void {
    const { text } = peer;
    const before = peer.trust.level;
    peer.trust.record({ kind: 'settled', at: Math.floor(this.#core.now.wall) });
    peer.changed = true;
    if (peer.trust.level !== before) this.#core.levelChanged(peer);
    else this.#core.applyLevel(peer);
    peer.lastRefused = null;
    const { session } = peer;
    if (session?.peer != null && this.isCopy(session.peer.boot, session.peer.bootObject)) {
      session.refuse(turned('IDENTITY_CONTESTED', 'it is the copy'));
      this.#core.touched.add(session);
    }
    if (peer.boot !== null && peer.bootObject !== null && this.isCopy(peer.boot, peer.bootObject)) peer.forgetTheirSide();
    this.#core.dials.soon(text, this.#core.now.mono);
    this.#core.storePeer(peer, true);
  }

  /** A machine that was settled to be a copy, or what it has become since: a run that names such a one as the one before. */
  isCopy(boot: Boot, object: SignedObject): boolean {
    return this.#settlementOf(boot, object) !== undefined;
  }

  /** Ledger index of the settlement by which this run is a copy's. */
  #settlementOf(boot: Boot, object: SignedObject): number | undefined {
    const digest = hex(bootDigest(this.#core.crypto, object));
    const settled = this.#core.mesh?.registry.settled;
    const named = settled?.get(digest);
    if (named !== undefined) return named.is === 'copy' ? named.index : undefined;
    const before = hex(boot.previousBoot);
    const former = settled?.get(before);
    const index = this.#copies.get(digest) ?? (former?.is === 'copy' ? former.index : this.#copies.get(before));
    if (index !== undefined && this.#copies.size < LIMITS.proofsSeenMax) this.#copies.set(digest, index);
    return index;
  }

  /** Turn the copy away, with the settlement itself: the voter's word, not ours, makes it give up. */
  refusalFor(peer: PeerIdentity): Turned | undefined {
    const index = this.#settlementOf(peer.boot, peer.bootObject);
    if (index === undefined) return undefined;
    return { ...turned('IDENTITY_CONTESTED', `${this.#core.nameOf(peer.text)}: it is the copy, as the owner has settled`), evidence: this.#shown(index) };
  }

  #shown(index: number): readonly SignedObject[] {
    const { mesh } = this.#core;
    return mesh === null ? [] : entriesBehind(mesh.ledger, (at) => mesh.log.entryAt(at), index);
  }

  /** The newest word of the owner about copies of an identity: one that has started since, unseen, knows itself by it. */
  newestAbout(aid: Aid): readonly SignedObject[] {
    const { mesh } = this.#core;
    if (mesh === null) return [];
    const own = mesh.log.committed.findLast(({ entry }) => {
      const change = entry.kind === 'settle' ? decodeChange(entry.kind, entry.body) : undefined;
      return change?.kind === 'settle' && change.machines !== null && bytesEqual(change.aid, aid);
    });
    let newest = own?.entry.index ?? 0;
    for (const { phase, order, decided } of mesh.approvals.requests.values()) {
      const change = phase === 'done' && order.operation === 'member-settle' ? changeOf(order) : undefined;
      if (change?.kind === 'settle' && change.machines !== null && bytesEqual(change.aid, aid)) newest = Math.max(newest, decided?.index ?? 0);
    }
    return newest === 0 ? [] : this.#shown(newest);
  }

  keptOut(): void {
    this.#isKeptOut = true;
  }

  /** Said while a copy has the links by which the ledger would bring it: of the only voter nobody else could. */
  ownWord(): SignedObject | null {
    const { mesh, self } = this.#core;
    if (!this.#isKeptOut || mesh === null || mesh.log.config.voters.join() !== self.text) return null;
    return this.newestAbout(self.aid)[0] ?? null;
  }

  /**
   * The word is signed with the key that both machines have, so it counts once: while its term is later than what our ledger
   * has, which then comes from the machine that brings it (C-41).
   */
  onWord(peer: PeerIdentity, word: SignedObject): void {
    const { crypto, mesh } = this.#core;
    const known = this.#core.peers.get(peer.text);
    if (mesh === null || known === undefined || mesh.log.config.voters.join() !== peer.text) return;
    const machines = this.#machinesIn([word], peer.aid, mesh);
    const term = openEntry(crypto, word.body, word.sig)?.entry.term ?? 0;
    const isNews = term >= (mesh.log.committed.at(-1)?.entry.term ?? 0) && !this.#words.has(hex(word.sig));
    if (machines === undefined || !isNews || bytesEqual(machines.copy, bootDigest(crypto, peer.bootObject))) return;
    if (this.#words.size >= LIMITS.contestsMax) this.#words.clear();
    this.#words.add(hex(word.sig));
    this.#core.rooms.contests.over(peer.text);
    const { session } = known;
    if (session !== null && session.peer !== null && !bytesEqual(session.peer.boot.nonce, peer.boot.nonce)) {
      session.refuse(turned('IDENTITY_CONTESTED', 'the owner has said that another machine of this identity stays'));
      this.#core.touched.add(session);
    }
    known.forgetTheirSide();
    this.#goOnWithOriginal(known);
  }

  /** A settlement of the ledger, shown to us as we were refused. True when it made us give up. */
  onShown(by: PeerIdentity, objects: readonly SignedObject[]): boolean {
    const { mesh, self } = this.#core;
    if (mesh === null) return false;
    const isSettled = this.#isCopyBy(this.#machinesIn(objects, self.aid, mesh)) || this.#isVouchedFor(by, objects, mesh);
    if (isSettled) this.giveUp('the owner settled that this machine is the copy', 'copy');
    return isSettled;
  }

  /**
   * Nobody gives a copy the ledger, so one that was long away may know neither the voters of now nor their keys. It then
   * believes what it would believe of the ledger itself (C-35): the word of a quorum of the voters that it knows, each at its own link.
   * Where that would take its own voice, it has the word of others alone, who may lie: then the owner reads it, and decides.
   */
  #isVouchedFor(by: PeerIdentity, objects: readonly SignedObject[], mesh: MeshState): boolean {
    const change = decisionClaimed(this.#core.crypto, objects);
    const isAboutUs = change?.kind === 'settle' && bytesEqual(change.aid, this.#core.self.aid) && this.#isCopyBy(change.machines ?? undefined);
    if (!isAboutUs || mesh.member(by.text) === undefined) return false;
    this.#vouchers.add(by.text);
    const isOther = (text: string): boolean => text !== this.#core.self.text;
    const voters = mesh.log.config.voters.filter(isOther);
    if (voters.filter((voter) => this.#vouchers.has(voter)).length >= mesh.log.quorum) return true;
    const jury = voters.length > 0 ? voters : mesh.members().flatMap(({ text }) => (isOther(text) ? [text] : []));
    if (this.#vouchers.size >= 2 && jury.every((text) => this.#vouchers.has(text))) this.#core.refused ??= SAID_TO_BE_COPY;
    return false;
  }

  #isCopyBy(machines: SettledMachines | undefined): boolean {
    return machines !== undefined && this.#weAre(machines) === 'copy';
  }

  /** Which machines of an identity the shown entries settle. */
  #machinesIn(objects: readonly SignedObject[], aid: Aid, { ledger }: MeshState): SettledMachines | undefined {
    const change = decisionShown(this.#core.crypto, ledger, objects);
    return change?.kind === 'settle' && bytesEqual(change.aid, aid) ? (change.machines ?? undefined) : undefined;
  }

  /** Which of the two we are: the past of both may be the same up to the copying, so the later one in ours decides. */
  #weAre(machines: SettledMachines): 'copy' | 'original' | 'neither' {
    const past = [...this.#core.options.ownBoots, bootDigest(this.#core.crypto, this.#core.self.bootObject)].reverse();
    for (const own of past) {
      if (bytesEqual(own, machines.copy)) return 'copy';
      if (bytesEqual(own, machines.original)) return 'original';
    }
    return 'neither';
  }

  /** The identity is left, its state kept aside; this machine asks to be let in as somebody new. */
  giveUp(why: string, aside: AsideReason): void {
    if (this.#core.stopping) return;
    const peers = [...this.#core.peers.values()].flatMap((peer) => this.#core.dials.addressesOf(peer.text).map(({ host, port }) => `${host}:${port}`));
    const tag = this.#core.mesh === null ? null : hex(this.#core.mesh.tag);
    this.#core.event('IDENTITY_GIVEN_UP', 'critical', `${why}; it goes on with a new identity and asks to be let in`, this.#core.self.text, null);
    for (const { session } of [...this.#core.contexts.values()]) {
      session.disconnected('this machine gives up its identity');
      this.#core.fx.close(session.id);
      this.#core.touched.add(session);
    }
    this.#core.rooms.contests.forget();
    this.#core.stopping = true;
    this.#core.fx.persist({ kind: 'forget-mesh', aside });
    this.#core.fx.persist({
      kind: 'document',
      name: 'intent',
      record: encodeIntent({ mode: 'request', mesh: tag, expect: null, peers: peers.slice(0, LIMITS.addressesMax) }),
    });
  }
}
