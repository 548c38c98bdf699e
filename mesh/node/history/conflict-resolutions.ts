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

/** The reason that `status` shows when members report that this machine is the copy, but cannot prove it. */
const SAID_TO_BE_COPY =
  'other members report that the owner declared this machine the copy; if so, run `robonet leave` to give it a new identity';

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
  /** The signatures of the already applied resolutions that a sole voter made about its own identity. */
  readonly #appliedResolutions = new Set<string>();
  #isRefused = false;
  /** Members that have reported this machine to be the copy. */
  readonly #reporters = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.replica.restored.on((before, mesh) => this.#onRestored(before, mesh));
    deps.replica.changed.on((effect) => {
      if (effect.kind === 'settled') this.#onResolved(effect.member, effect.machines);
    });
    deps.forks.admissionDropped.on(() =>
      this.#giveUp('this node was admitted in a history of the mesh that the owner has dropped', 'dropped'),
    );
  }

  /** Applies a committed resolution: the conflict ends, and the copy's history is not held against the original. */
  #onResolved(member: Member, machines: ResolvedMachines | null): void {
    const { text, name } = member;
    this.#deps.conflicts.over(text);
    if (machines !== null && text === this.#node.self.text && this.#deps.copies.roleOfThisMachine(machines) === 'copy')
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
      // Redial the peers that refused this machine, to show them the resolution.
      for (const { text: other, session } of this.#node.peers.values())
        if (session === null) this.#node.dials.soon(other, this.#node.now.mono);
      return;
    }
    const peer = this.#node.peers.get(text);
    if (peer !== undefined) this.#keepOriginal(peer);
  }

  /** Applies the resolutions that a snapshot contains and `before` does not. */
  #onRestored(before: Registry, mesh: MeshState): void {
    const missed = [...mesh.registry.settled].flatMap(([boot, { index }]) =>
      before.settled.get(boot)?.index === index ? [] : [index],
    );
    for (const index of new Set(missed.toSorted((a, b) => a - b))) {
      const change = decisionClaimed(this.#node.crypto, this.#shown(index));
      if (change?.kind !== 'settle') continue;
      const member = mesh.member(aidText(change.aid));
      if (member !== undefined) this.#onResolved(member, change.machines);
    }
  }

  /** Clears the trust faults that the copy caused for `peer`, and closes any link to the copy. */
  #keepOriginal(peer: Peer): void {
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
    if (peer.boot !== null && peer.bootObject !== null && this.#deps.copies.isCopy(peer.boot, peer.bootObject))
      peer.forgetTheirSide();
    this.#node.dials.soon(text, this.#node.now.mono);
    this.#node.storePeer(peer, true);
  }

  /**
   * Returns a rejection if the peer is a declared copy. The rejection carries the resolution, whose voter signatures
   * make the copy give up its identity.
   */
  refusalFor(peer: PeerIdentity): Rejection | undefined {
    const index = this.#deps.copies.resolutionOf(peer.boot, peer.bootObject);
    if (index === undefined) return undefined;
    return {
      ...rejection('IDENTITY_CONTESTED', `${this.#node.nameOf(peer.text)}: it is the copy, as the owner has settled`),
      evidence: this.#shown(index),
    };
  }

  #shown(index: number): readonly SignedObject[] {
    const { mesh } = this.#node;
    return mesh === null ? [] : entriesBehind(mesh.ledger, (at) => mesh.log.entryAt(at), index);
  }

  /**
   * Returns the log entries of the latest resolution about an identity, by which a copy that has since restarted can
   * recognize itself.
   */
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
      if (change?.kind === 'settle' && change.machines !== null && bytesEqual(change.aid, aid))
        newest = Math.max(newest, decided?.index ?? 0);
    }
    return newest === 0 ? [] : this.#shown(newest);
  }

  /** Records that a member refused this machine because another machine is using the same identity. */
  onIdentityInUse(): void {
    this.#isRefused = true;
  }

  /**
   * Returns the resolution about its own identity that this node, as a refused sole voter, sends in handshakes;
   * otherwise null. The copy holds the links, so no other node could deliver the entry.
   */
  ownResolution(): SignedObject | null {
    const { mesh, self } = this.#node;
    if (!this.#isRefused || mesh === null || mesh.log.config.voters.join() !== self.text) return null;
    return this.newestAbout(self.aid)[0] ?? null;
  }

  /**
   * Handles a resolution that the sole voter sent about its own identity in a handshake. Both machines have the signing
   * key, so the resolution is accepted only once, and only if its term is not behind the local log's. The log is then
   * taken from the machine that sent the resolution (C-41).
   */
  onOwnResolution(peer: PeerIdentity, word: SignedObject): void {
    const { crypto, mesh } = this.#node;
    const known = this.#node.peers.get(peer.text);
    if (mesh === null || known === undefined || mesh.log.config.voters.join() !== peer.text) return;
    const machines = this.#machinesIn([word], peer.aid, mesh);
    const term = openEntry(crypto, word.body, word.sig)?.entry.term ?? 0;
    const isNews = term >= (mesh.log.committed.at(-1)?.entry.term ?? 0) && !this.#appliedResolutions.has(hex(word.sig));
    if (machines === undefined || !isNews || bytesEqual(machines.copy, bootDigest(crypto, peer.bootObject))) return;
    if (this.#appliedResolutions.size >= LIMITS.conflictsMax) this.#appliedResolutions.clear();
    this.#appliedResolutions.add(hex(word.sig));
    this.#deps.conflicts.over(peer.text);
    const { session } = known;
    if (session !== null && session.peer !== null && !bytesEqual(session.peer.boot.nonce, peer.boot.nonce)) {
      session.refuse(rejection('IDENTITY_CONTESTED', 'the owner chose another machine to keep this identity'));
      this.#node.touched.add(session);
    }
    known.forgetTheirSide();
    this.#keepOriginal(known);
  }

  /** Handles a resolution that a peer sent with a refusal. Returns true if this machine gave up its identity. */
  onShown(by: PeerIdentity, objects: readonly SignedObject[]): boolean {
    const { mesh, self } = this.#node;
    if (mesh === null) return false;
    const isSettled =
      this.#isCopyBy(this.#machinesIn(objects, self.aid, mesh)) || this.#isVouchedFor(by, objects, mesh);
    if (isSettled) this.#giveUp('the owner declared this machine the copy', 'copy');
    return isSettled;
  }

  /**
   * Whether enough voters have reported that this machine is the copy. A copy does not receive the log, so it may not
   * have the current voters or keys. It therefore accepts the reports of a quorum of its known voters, each over its
   * own link (C-35). If that quorum would need this node's vote, the reports may be false, so they are only shown to
   * the owner.
   */
  #isVouchedFor(by: PeerIdentity, objects: readonly SignedObject[], mesh: MeshState): boolean {
    const change = decisionClaimed(this.#node.crypto, objects);
    const isAboutUs =
      change?.kind === 'settle' &&
      bytesEqual(change.aid, this.#node.self.aid) &&
      this.#isCopyBy(change.machines ?? undefined);
    if (!isAboutUs || mesh.member(by.text) === undefined) return false;
    this.#reporters.add(by.text);
    const isOther = (text: string): boolean => text !== this.#node.self.text;
    const voters = mesh.log.config.voters.filter(isOther);
    if (voters.filter((voter) => this.#reporters.has(voter)).length >= mesh.log.quorum) return true;
    const jury = voters.length > 0 ? voters : mesh.members().flatMap(({ text }) => (isOther(text) ? [text] : []));
    if (this.#reporters.size >= 2 && jury.every((text) => this.#reporters.has(text)))
      this.#node.health.markRefused(this.#node.health.refused ?? SAID_TO_BE_COPY);
    return false;
  }

  #isCopyBy(machines: ResolvedMachines | undefined): boolean {
    return machines !== undefined && this.#deps.copies.roleOfThisMachine(machines) === 'copy';
  }

  /**
   * Returns the machines that the signed entries declare to be the original and the copy of `aid`, or undefined if they
   * prove no such resolution.
   */
  #machinesIn(objects: readonly SignedObject[], aid: Aid, { ledger }: MeshState): ResolvedMachines | undefined {
    const change = decisionShown(this.#node.crypto, ledger, objects);
    return change?.kind === 'settle' && bytesEqual(change.aid, aid) ? (change.machines ?? undefined) : undefined;
  }

  /** Gives up this machine's identity: archives its mesh state, and requests admission under a new identity. */
  #giveUp(why: string, aside: AsideReason): void {
    if (this.#node.health.stopping) return;
    const peers = [...this.#node.peers.values()].flatMap((peer) =>
      this.#node.dials.addressesOf(peer.text).map(({ host, port }) => `${host}:${port}`),
    );
    const tag = this.#node.mesh === null ? null : hex(this.#node.mesh.tag);
    this.#node.event(
      'IDENTITY_GIVEN_UP',
      'critical',
      `${why}; it continues with a new identity and asks to join`,
      this.#node.self.text,
      null,
    );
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
