/** Applies the owner's resolution of an identity conflict or a restored disk (H-42). The copy gives up its identity. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { decodeChange, type ResolvedMachines } from '#mesh/admission/entries.ts';
import type { Member, Registry } from '#mesh/admission/registry.ts';
import { openEntry } from '#mesh/consensus/entry-codec.ts';
import { bootDigest } from '#mesh/hcth/boot-event.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { changeOf } from '#mesh/ledger/governed.ts';
import { decisionClaimed, decisionShown, entriesBehind } from '#mesh/ledger/shown.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { ForkHandler } from '#mesh/node/log/fork-handler.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import { encodeIntent } from '#mesh/node/state/joiner.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { AsideReason } from '#mesh/node/state/step.ts';
import type { PeerIdentity, Rejection } from '#mesh/session/host.ts';
import type { IdentityConflicts } from './identity-conflicts.ts';
import type { KnownCopies } from './known-copies.ts';

/** What `status` shows where nobody can prove it to this machine. */
const SAID_TO_BE_COPY = 'other members report that the owner declared this machine the copy; if so, run `robonet leave` to give it a new identity';

interface Dependencies {
  readonly access: PeerAccess;
  readonly replica: LogReplica;
  readonly forks: ForkHandler;
  readonly copies: KnownCopies;
  readonly conflicts: IdentityConflicts;
}

export class ConflictResolutions {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  /** Words of the only voter about itself that were acted on. */
  readonly #words = new Set<string>();
  #isKeptOut = false;
  /** Members that have said to this machine that it is the copy. */
  readonly #vouchers = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.replica.restored.on((before, mesh) => this.#onRestored(before, mesh));
    deps.replica.changed.on((effect) => {
      if (effect.kind === 'settled') this.#onResolved(effect.member, effect.machines);
    });
    deps.forks.admissionDropped.on(() => this.#giveUp('this node was admitted in a history of the mesh that the owner has dropped', 'dropped'));
  }

  /** The ledger has it: nobody is contested any more, and the copy's part of the history is not held against the original. */
  #onResolved(member: Member, machines: ResolvedMachines | null): void {
    const { text, name } = member;
    this.#deps.conflicts.over(text);
    if (machines !== null && text === this.#node.self.text && this.#deps.copies.weAre(machines) === 'copy')
      return this.#giveUp(`the owner declared this machine the copy of ${name}`, 'copy');
    this.#node.event(
      'IDENTITY_SETTLED',
      'notice',
      machines === null
        ? `the owner confirmed that ${name} is one machine; its trust grows again`
        : `the owner resolved the identity conflict of ${name}; the copy gives up the identity`,
      text,
      null,
    );
    if (text === this.#node.self.text) {
      this.#node.health.clearConflict();
      if (this.#node.health.refused === SAID_TO_BE_COPY) this.#node.health.clearRefusal();
      // Whoever kept this machine out is shown the settlement at once.
      for (const { text: other, session } of this.#node.peers.values()) if (session === null) this.#node.dials.soon(other, this.#node.now.mono);
      return;
    }
    const peer = this.#node.peers.get(text);
    if (peer !== undefined) this.#goOnWithOriginal(peer);
  }

  /** A snapshot has come in the place of entries: what they have settled since `before` holds here, too. */
  #onRestored(before: Registry, mesh: MeshState): void {
    const missed = [...mesh.registry.settled].flatMap(([boot, { index }]) => (before.settled.get(boot)?.index === index ? [] : [index]));
    for (const index of new Set(missed.toSorted((a, b) => a - b))) {
      const change = decisionClaimed(this.#node.crypto, this.#shown(index));
      if (change?.kind !== 'settle') continue;
      const member = mesh.member(aidText(change.aid));
      if (member !== undefined) this.#onResolved(member, change.machines);
    }
  }

  /** Nothing of the copy's side is held against the original; a link to the copy ends. */
  #goOnWithOriginal(peer: Peer): void {
    const { text } = peer;
    const before = peer.trust.level;
    peer.trust.record({ kind: 'settled', at: Math.floor(this.#node.now.wall) });
    peer.changed = true;
    if (peer.trust.level !== before) this.#deps.access.levelChanged(peer);
    else this.#deps.access.applyLevel(peer);
    peer.lastRefused = null;
    const { session } = peer;
    if (session?.peer != null && this.#deps.copies.isCopy(session.peer.boot, session.peer.bootObject)) {
      session.refuse(rejection('IDENTITY_CONTESTED', 'it is the copy'));
      this.#node.touched.add(session);
    }
    if (peer.boot !== null && peer.bootObject !== null && this.#deps.copies.isCopy(peer.boot, peer.bootObject)) peer.forgetTheirSide();
    this.#node.dials.soon(text, this.#node.now.mono);
    this.#node.storePeer(peer, true);
  }

  /** Turn the copy away, with the settlement itself: the voter's word, not ours, makes it give up. */
  refusalFor(peer: PeerIdentity): Rejection | undefined {
    const index = this.#deps.copies.resolutionOf(peer.boot, peer.bootObject);
    if (index === undefined) return undefined;
    return { ...rejection('IDENTITY_CONTESTED', `${this.#node.nameOf(peer.text)}: it is the copy, as the owner has settled`), evidence: this.#shown(index) };
  }

  #shown(index: number): readonly SignedObject[] {
    const { mesh } = this.#node;
    return mesh === null ? [] : entriesBehind(mesh.ledger, (at) => mesh.log.entryAt(at), index);
  }

  /** The newest word of the owner about copies of an identity: one that has started since, unseen, knows itself by it. */
  newestAbout(aid: Aid): readonly SignedObject[] {
    const { mesh } = this.#node;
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

  /** A member keeps this machine out, because another one with its identity lives. */
  keptOut(): void {
    this.#isKeptOut = true;
  }

  /** Said while a copy has the links by which the ledger would bring it: of the only voter nobody else could. */
  ownWord(): SignedObject | null {
    const { mesh, self } = this.#node;
    if (!this.#isKeptOut || mesh === null || mesh.log.config.voters.join() !== self.text) return null;
    return this.newestAbout(self.aid)[0] ?? null;
  }

  /**
   * The word is signed with the key that both machines have, so it counts once: while its term is later than what our ledger
   * has, which then comes from the machine that brings it (C-41).
   */
  onWord(peer: PeerIdentity, word: SignedObject): void {
    const { crypto, mesh } = this.#node;
    const known = this.#node.peers.get(peer.text);
    if (mesh === null || known === undefined || mesh.log.config.voters.join() !== peer.text) return;
    const machines = this.#machinesIn([word], peer.aid, mesh);
    const term = openEntry(crypto, word.body, word.sig)?.entry.term ?? 0;
    const isNews = term >= (mesh.log.committed.at(-1)?.entry.term ?? 0) && !this.#words.has(hex(word.sig));
    if (machines === undefined || !isNews || bytesEqual(machines.copy, bootDigest(crypto, peer.bootObject))) return;
    if (this.#words.size >= LIMITS.conflictsMax) this.#words.clear();
    this.#words.add(hex(word.sig));
    this.#deps.conflicts.over(peer.text);
    const { session } = known;
    if (session !== null && session.peer !== null && !bytesEqual(session.peer.boot.nonce, peer.boot.nonce)) {
      session.refuse(rejection('IDENTITY_CONTESTED', 'the owner chose another machine to keep this identity'));
      this.#node.touched.add(session);
    }
    known.forgetTheirSide();
    this.#goOnWithOriginal(known);
  }

  /** A settlement of the ledger, shown to us as we were refused. True when it made us give up. */
  onShown(by: PeerIdentity, objects: readonly SignedObject[]): boolean {
    const { mesh, self } = this.#node;
    if (mesh === null) return false;
    const isSettled = this.#isCopyBy(this.#machinesIn(objects, self.aid, mesh)) || this.#isVouchedFor(by, objects, mesh);
    if (isSettled) this.#giveUp('the owner declared this machine the copy', 'copy');
    return isSettled;
  }

  /**
   * Nobody gives a copy the ledger, so one that was long away may know neither the voters of now nor their keys. It then
   * believes what it would believe of the ledger itself (C-35): the word of a quorum of the voters that it knows, each at its own link.
   * Where that would take its own voice, it has the word of others alone, who may lie: then the owner reads it, and decides.
   */
  #isVouchedFor(by: PeerIdentity, objects: readonly SignedObject[], mesh: MeshState): boolean {
    const change = decisionClaimed(this.#node.crypto, objects);
    const isAboutUs = change?.kind === 'settle' && bytesEqual(change.aid, this.#node.self.aid) && this.#isCopyBy(change.machines ?? undefined);
    if (!isAboutUs || mesh.member(by.text) === undefined) return false;
    this.#vouchers.add(by.text);
    const isOther = (text: string): boolean => text !== this.#node.self.text;
    const voters = mesh.log.config.voters.filter(isOther);
    if (voters.filter((voter) => this.#vouchers.has(voter)).length >= mesh.log.quorum) return true;
    const jury = voters.length > 0 ? voters : mesh.members().flatMap(({ text }) => (isOther(text) ? [text] : []));
    if (this.#vouchers.size >= 2 && jury.every((text) => this.#vouchers.has(text))) this.#node.health.markRefused(this.#node.health.refused ?? SAID_TO_BE_COPY);
    return false;
  }

  #isCopyBy(machines: ResolvedMachines | undefined): boolean {
    return machines !== undefined && this.#deps.copies.weAre(machines) === 'copy';
  }

  /** Which machines of an identity the shown entries settle. */
  #machinesIn(objects: readonly SignedObject[], aid: Aid, { ledger }: MeshState): ResolvedMachines | undefined {
    const change = decisionShown(this.#node.crypto, ledger, objects);
    return change?.kind === 'settle' && bytesEqual(change.aid, aid) ? (change.machines ?? undefined) : undefined;
  }

  /** The identity is left, its state kept aside; this machine asks to be let in as somebody new. */
  #giveUp(why: string, aside: AsideReason): void {
    if (this.#node.health.stopping) return;
    const peers = [...this.#node.peers.values()].flatMap((peer) => this.#node.dials.addressesOf(peer.text).map(({ host, port }) => `${host}:${port}`));
    const tag = this.#node.mesh === null ? null : hex(this.#node.mesh.tag);
    this.#node.event('IDENTITY_GIVEN_UP', 'critical', `${why}; it continues with a new identity and asks to join`, this.#node.self.text, null);
    for (const { session } of [...this.#node.contexts.values()]) {
      session.disconnected('this machine gives up its identity');
      this.#node.fx.close(session.id);
      this.#node.touched.add(session);
    }
    this.#deps.conflicts.forget();
    this.#node.health.markStopping();
    this.#node.fx.persist({ kind: 'forget-mesh', aside });
    this.#node.fx.persist({
      kind: 'document',
      name: 'intent',
      record: encodeIntent({ mode: 'request', mesh: tag, expect: null, peers: peers.slice(0, LIMITS.addressesMax) }),
    });
  }
}
