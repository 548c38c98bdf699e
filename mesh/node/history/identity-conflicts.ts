/**
 * Detects and reports one identity on two machines. Until the owner resolves the conflict, the first machine keeps its
 * links, and neither machine takes part in decisions.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Boot, bootDigest } from '#mesh/hcth/boot-event.ts';
import {
  bootName,
  encodeNotice,
  type KnownHolder,
  provesTwoHolders,
  type VerifiedNotice,
  verifyNotice,
} from '#mesh/hcth/conflict-notice.ts';
import { aidText, type AidText } from '#mesh/hcth/identity-text.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { ConflictView } from '#mesh/node/state/views.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { Session } from '#mesh/session/session.ts';
import { permits } from '#mesh/trust/permissions.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { type IdentityConflict, conflictView, describeConflict, resolveAdvice } from './conflict.ts';
import type { KeyRotations } from './key-rotations.ts';
import type { KnownCopies } from './known-copies.ts';
import { NewsIntake } from './news-intake.ts';
import type { Penalties } from './penalties.ts';

const CONFLICT_PREFIX = 'contest-';

interface Dependencies {
  readonly access: PeerAccess;
  readonly links: Links;
  readonly gossip: GossipRouter;
  readonly penalties: Penalties;
  readonly rotations: KeyRotations;
  readonly copies: KnownCopies;
}

export class IdentityConflicts {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #conflicts = new Map<AidText, IdentityConflict>();
  readonly #intake = new NewsIntake();
  /** Pending liveness probes on links that may confirm a reported conflict. */
  readonly #questions = new Map<
    number,
    { readonly notice: VerifiedNotice; readonly from: string; readonly session: Session }
  >();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.opened.on((_peer, session) => this.#sendConflicts(session));
    deps.links.pong.on((peer, id) => this.#onAnswer(peer, id));
    deps.gossip.handle(GOSSIP_TOPIC.CONTEST, (peer, body) => this.#onNotice(peer, body.slice()));
    deps.rotations.rotated.on((peer) => this.over(peer.text));
  }

  /** Loads stored conflicts, except those resolved since. */
  load(): void {
    for (const { name, record } of this.#node.options.evidence) {
      if (!name.startsWith(CONFLICT_PREFIX)) continue;
      const notice = verifyNotice(this.#node.crypto, record);
      if (notice !== undefined && !this.#isSettled(notice)) this.#note(notice, this.#node.self.text, true, false);
    }
  }

  view(text: AidText): ConflictView | null {
    const contest = this.#conflicts.get(text);
    return contest === undefined
      ? null
      : conflictView(this.#node.nameOf(text), text, contest, (aid) => this.#node.nameOf(aid));
  }

  /** Records a conflict seen directly: the earlier session answered a probe, and a new one proved the same key. */
  seen(incumbent: PeerIdentity, incumbentAt: string, newcomer: PeerIdentity, newcomerAt: string): void {
    const holder = (of: PeerIdentity, address: string): KnownHolder => ({
      boot: of.bootObject,
      meaning: of.boot,
      digest: bootDigest(this.#node.crypto, of.bootObject),
      address,
      macs: [],
    });
    const told = this.#node.peers.get(incumbent.text)?.capabilities?.macs ?? [];
    const first = { ...holder(incumbent, incumbentAt), macs: told.slice(0, 4) };
    const notice: VerifiedNotice = {
      aid: incumbent.aid,
      established: incumbent.established,
      holders: [first, holder(newcomer, newcomerAt)],
      at: Math.floor(this.#node.now.wall),
    };
    const known = this.#conflicts.get(incumbent.text);
    if (known !== undefined && known.observers.has(this.#node.self.text) && pairOf(known) === pairOf(notice)) return;
    this.#note(notice, this.#node.self.text, true, true);
    this.#node.fx.neighbour(incumbentAt);
    this.#node.fx.neighbour(newcomerAt);
  }

  /**
   * Handles a refusal that carries another machine's boot event under this node's key, and returns whether the conflict
   * is confirmed. It is confirmed if this node did not sign that event, or if a voter or two members report it (H-41),
   * unless the owner has declared the other machine the copy.
   */
  refused(by: PeerIdentity, incumbent: SignedObject, meaning: Boot): boolean {
    if (this.#deps.copies.isCopy(meaning, incumbent)) return false;
    const digest = bootDigest(this.#node.crypto, incumbent);
    const { self, facts, addresses } = this.#node;
    const notice: VerifiedNotice = {
      aid: self.aid,
      established: self.established,
      holders: [
        { boot: incumbent, meaning, digest, address: null, macs: [] },
        {
          boot: self.bootObject,
          meaning: self.boot,
          digest: bootDigest(this.#node.crypto, self.bootObject),
          address: addresses[0]?.host ?? null,
          macs: facts.capabilities.macs.slice(0, 4),
        },
      ],
      at: Math.floor(this.#node.now.wall),
    };
    this.#note(notice, by.text, !this.#isOwnBoot(digest) || this.#node.mesh?.isVoter(by.text) === true, false);
    return this.#conflicts.get(self.text)?.believed ?? false;
  }

  /** Whether the identity is in a confirmed conflict. One member's report is not enough. */
  isDisputed(text: AidText): boolean {
    return this.#conflicts.get(text)?.believed ?? false;
  }

  /** Records the MAC address that the kernel's neighbour table has for a host. */
  onNeighbour(host: string, mac: string): void {
    for (const contest of this.#conflicts.values()) {
      if (!contest.observers.has(this.#node.self.text)) continue;
      const [first, second] = contest.holders;
      const learn = (holder: KnownHolder): KnownHolder =>
        holder.address === host && !holder.macs.includes(mac)
          ? { ...holder, macs: [...holder.macs, mac].slice(0, 4) }
          : holder;
      const holders = [learn(first), learn(second)] as const;
      if (holders[0] === first && holders[1] === second) continue;
      contest.holders = holders;
      this.#keep(contest);
      this.#announce(contest, null);
      this.#node.event(
        'CONTEST_DETAIL',
        'notice',
        describeConflict(this.#node.nameOf(aidText(contest.aid)), contest),
        aidText(contest.aid),
        null,
      );
    }
  }

  #onNotice(from: Peer, bytes: Uint8Array): void {
    // Deduplicate per sender, because the number of reporters decides whether a notice is believed.
    if (!this.#intake.admits(from.text, `${from.text}/${hex(this.#node.crypto.sha256(bytes))}`, this.#node.now.mono))
      return;
    const notice = verifyNotice(this.#node.crypto, bytes);
    if (notice === undefined) return;
    if (this.#isSettled(notice)) return this.#sendNewerKey(from, notice);
    const text = aidText(notice.aid);
    if (text === from.text && !this.#node.mesh?.isVoter(from.text)) return; // a non-voter's report about itself does not count
    if (text === this.#node.self.text) return this.#aboutSelf(notice, from);
    if (this.#node.mesh?.member(text) === undefined) return;
    this.#note(notice, from.text, this.#node.mesh.isVoter(from.text), true);
    if (this.isDisputed(text)) return;
    // A live link to the older boot, plus the newer boot's signature, proves two holders whoever reported it.
    const session = this.#node.peers.get(text)?.session ?? null;
    if (session === null || !provesBoth(session, notice)) return;
    for (const [asked, { session: on }] of this.#questions) if (on.state !== 'open') this.#questions.delete(asked);
    const question = this.#deps.links.ping(session, null);
    if (question !== null && this.#questions.size < LIMITS.conflictsMax)
      this.#questions.set(question, { notice, from: from.text, session });
  }

  /** Handles the response to a liveness probe, which may confirm a reported conflict. */
  #onAnswer({ text, session }: Peer, question: number): void {
    const asked = this.#questions.get(question);
    if (asked === undefined || text !== aidText(asked.notice.aid)) return;
    this.#questions.delete(question);
    if (session === asked.session && provesBoth(session, asked.notice))
      this.#note(asked.notice, asked.from, true, true);
  }

  /**
   * Handles a report that another machine holds this node's key. A boot event that this node did not sign proves the
   * report (self-report rule).
   */
  #aboutSelf(notice: VerifiedNotice, from: Peer): void {
    const strange = notice.holders.find((holder) => !this.#isOwnBoot(holder.digest));
    if (strange === undefined) return;
    this.#note(notice, from.text, true, false);
    this.markOwnConflict(
      `${this.#node.nameOf(from.text)} met another machine with this identity: ${bootName(strange.meaning)}${strange.address === null ? '' : ` at ${strange.address}`}`,
    );
  }

  #note(notice: VerifiedNotice, observer: string, believed: boolean, tell: boolean): void {
    const text = aidText(notice.aid);
    const known = this.#conflicts.get(text);
    const contest: IdentityConflict = known ?? {
      aid: notice.aid,
      establishment: notice.established.events,
      holders: notice.holders,
      since: notice.at,
      observers: new Set(),
      pairs: new Set(),
      believed: false,
      kept: null,
    };
    if (known === undefined && this.#conflicts.size >= LIMITS.conflictsMax) return;
    // Repeated refusals of a known pair of boots are not reported again.
    const pair = pairOf(notice);
    const isNews = !contest.pairs.has(pair);
    const fresh = !contest.observers.has(observer) || isNews;
    contest.observers.add(observer);
    if (contest.pairs.size >= LIMITS.conflictsMax) contest.pairs.clear();
    contest.pairs.add(pair);
    // A new pair replaces the old one. For the same pair, prefer this node's own observation.
    const ownEyes = contest.observers.has(this.#node.self.text);
    if (isNews || observer === this.#node.self.text || (!ownEyes && pairOf(contest) === pair))
      contest.holders = notice.holders;
    this.#conflicts.set(text, contest);
    const members = [...contest.observers].filter((one) => one !== text && this.#mayReport(one));
    const before = known?.believed ?? false;
    contest.believed ||= believed || members.length >= 2;
    if (contest.believed && !before) this.#acceptConflict(contest);
    // An unconfirmed report is not worth a write to the SD card.
    if (contest.believed) this.#keep(contest);
    if (fresh) {
      this.#node.event(
        'IDENTITY_CONTESTED',
        'critical',
        `${describeConflict(this.#node.nameOf(text), contest)}; say which is the copy: ${resolveAdvice(
          this.#node.nameOf(text),
          contest.holders.map(({ meaning }) => bootName(meaning)),
        )}`,
        text,
        null,
        {
          class: 'B4',
          believed: contest.believed,
          observer: this.#node.nameOf(observer),
          first: bootName(contest.holders[0].meaning),
          second: bootName(contest.holders[1].meaning),
        },
      );
    }
    // Announce only what this node has observed or verified.
    if (tell && fresh && (observer === this.#node.self.text || believed)) this.#announce(contest, observer);
  }

  #mayReport(text: string): boolean {
    if (text === this.#node.self.text) return true;
    const peer = this.#node.peers.get(text);
    return peer !== undefined && permits(this.#deps.access.levelOf(peer), 'gossip');
  }

  #acceptConflict(contest: IdentityConflict): void {
    if (aidText(contest.aid) === this.#node.self.text) return;
    const peer = this.#node.peerOf(contest.aid);
    if (peer.trust.standing !== 'contested' && peer.trust.standing !== 'convicted')
      this.#deps.penalties.break(peer, 'B4', 'two machines hold this identity at the same time');
    this.#deps.access.applyLevel(peer);
  }

  #keep(contest: IdentityConflict): void {
    const record = encodeNotice({
      aid: contest.aid,
      establishment: contest.establishment,
      holders: contest.holders,
      at: contest.since,
    });
    if (contest.kept !== null && bytesEqual(contest.kept, record)) return;
    contest.kept = record;
    this.#node.fx.persist({ kind: 'evidence', name: `${CONFLICT_PREFIX}${aidText(contest.aid)}`, record });
  }

  #announce(contest: IdentityConflict, except: string | null): void {
    for (const peer of this.#node.peers.values())
      if (peer.session !== null && peer.text !== except) this.#send(peer.session, contest);
  }

  #sendConflicts(session: Session): void {
    for (const contest of this.#conflicts.values()) if (contest.believed) this.#send(session, contest);
  }

  #send(session: Session, contest: IdentityConflict): void {
    const body = encodeNotice({
      aid: contest.aid,
      establishment: contest.establishment,
      holders: contest.holders,
      at: contest.since,
    });
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.CONTEST, origin: this.#node.self.aid, serial: 0, body });
    this.#node.touched.add(session);
  }

  conflictOf(text: AidText): IdentityConflict | undefined {
    return this.#conflicts.get(text);
  }

  /**
   * Clears all conflicts when this machine takes a new identity. Peers report the conflicts again if the machine
   * rejoins.
   */
  forget(): void {
    for (const text of [...this.#conflicts.keys()]) this.over(text);
  }

  /** Ends a conflict, after a resolution or a key rotation. */
  over(text: AidText): void {
    if (!this.#conflicts.delete(text)) return;
    this.#node.fx.persist({ kind: 'evidence', name: `${CONFLICT_PREFIX}${text}`, record: null });
  }

  /** Whether this machine signed the boot event with this digest, at this start or an earlier one. */
  #isOwnBoot(digest: Uint8Array): boolean {
    return (
      bytesEqual(digest, bootDigest(this.#node.crypto, this.#node.self.bootObject)) ||
      this.#node.options.ownBoots.some((own) => bytesEqual(own, digest))
    );
  }

  /** Whether the ledger has resolved the conflict, or a rotation has replaced the key that the notice is about. */
  #isSettled(notice: VerifiedNotice): boolean {
    const text = aidText(notice.aid);
    const known = text === this.#node.self.text ? this.#node.self.established : this.#node.peers.get(text)?.established;
    if (known != null && known.rotations > notice.established.rotations) return true;
    return notice.holders.some(({ meaning, boot }) => this.#deps.copies.isCopy(meaning, boot));
  }

  /** Sends the rotation to a peer that reports a conflict under a replaced key (H-62, H-63). */
  #sendNewerKey({ session }: Peer, { aid, established }: VerifiedNotice): void {
    if (session !== null)
      this.#deps.rotations.onEstFetch(session, { kind: 'est-fetch', aid, from: established.rotations + 1 });
  }

  markOwnConflict(why: string): void {
    if (this.#node.health.contested !== null) return;
    this.#node.health.markConflict(why);
    this.#node.event(
      'IDENTITY_CONTESTED',
      'critical',
      `${why}; an operator has to say which machine is the copy`,
      this.#node.self.text,
      null,
    );
  }
}

/** Whether a response on this session, to a probe sent now, proves that two machines with the identity are running. */
function provesBoth({ state, peer }: Session, { holders }: VerifiedNotice): boolean {
  return state === 'open' && peer !== null && holders.some(({ meaning }) => provesTwoHolders(peer.boot, meaning));
}

/** Returns a key for the pair of boots in a conflict, independent of their order. */
function pairOf({ holders }: Pick<IdentityConflict, 'holders'>): string {
  return holders
    .map(({ digest }) => hex(digest))
    .sort()
    .join();
}
