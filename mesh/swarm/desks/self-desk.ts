/**
 * What others show this node of itself (protocol.md §2.9, self-report rule). Its own signatures move it, whoever brings
 * them; a member's bare word moves it little, and seldom (H-10, H-31, H-41, H-57).
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { HOUR } from '#core/time/time.ts';
import { bootDigest, verifyBoot } from '#mesh/hcth/boot-event.ts';
import { type Checkpoint, openCheckpoint } from '#mesh/hcth/checkpoint.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { hearsayWaitMs, judgeSelfEvidence } from '#mesh/hcth/incarnation.ts';
import { HCTH_LIMITS } from '#mesh/hcth/limits.ts';
import { restoresInARow } from '#mesh/hcth/own-statements.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import type { SwarmCore } from '../core.ts';
import { NewsIntake } from '../news-intake.ts';
import type { SelfDoor } from '../doors/history.ts';

export class SelfDesk implements SelfDoor {
  readonly #core: SwarmCore;
  readonly #told = new NewsIntake();
  /** Voters that have turned this node away as one that was removed. */
  readonly #saidRemoved = new Set<string>();

  constructor(core: SwarmCore) {
    this.#core = core;
  }

  onEvidenceTold(peer: PeerIdentity, evidence: readonly SignedObject[]): void {
    const name = hex(this.#core.crypto.sha256(...evidence.flatMap(({ body, sig }) => [body, sig])));
    if (this.#told.admits(peer.text, name, this.#core.now.mono)) this.#onShown(peer, 'IDENTITY_STALE', evidence);
  }

  onRefused(peer: PeerIdentity, code: RefusalCode, evidence: readonly SignedObject[]): void {
    const { mesh, rooms } = this.#core;
    if (code === 'EQUIVOCATION') return rooms.evidence.onOwnContradiction(evidence);
    if (code === 'IDENTITY_CONTESTED' && rooms.settlements.onShown(peer, evidence)) return;
    if (code === 'IDENTITY_BARRED' && mesh?.isVoter(peer.text) === true) return this.#onSaidRemoved(peer, mesh.log.config.voters);
    if (mesh?.member(peer.text) !== undefined) rooms.identities.onJudged(code, evidence);
    if (code === 'IDENTITY_CONTESTED') return this.#onKeptOut(peer, evidence);
    if (code === 'IDENTITY_STALE' || code === 'CHAIN_MISMATCH') this.#onShown(peer, code, evidence);
  }

  /** Nothing proves it, and one voter may lie: where there is a second one to ask, it has to say so, too. */
  #onSaidRemoved(by: PeerIdentity, voters: readonly string[]): void {
    this.#saidRemoved.add(by.text);
    const others = voters.filter((voter) => voter !== this.#core.self.text);
    // The other one of two voters is not believed against a member that still keeps its link to this node.
    const isKept = others.length < voters.length && [...this.#core.peers.values()].some(({ text, session }) => text !== by.text && session !== null);
    if (this.#saidRemoved.size >= (isKept ? 2 : Math.min(2, others.length)))
      this.#core.refused = `${this.#core.nameOf(by.text)} says that this node has been removed from the mesh`;
  }

  /** Refused because another one is said to live. Not a matter of numbers: a person has to say which is the copy. */
  #onKeptOut(by: PeerIdentity, evidence: readonly SignedObject[]): void {
    const { crypto, mesh, rooms, self } = this.#core;
    // Who has let us into nothing cannot contest us.
    if (mesh === null) return;
    rooms.settlements.keptOut();
    for (const object of evidence) {
      const boot = verifyBoot(crypto, self.established, object);
      if (boot === undefined) continue;
      rooms.past.onOwnBootShown(by.text, boot, bootDigest(crypto, object));
      const name = this.#core.nameOf(by.text);
      if (!sameObject(object, self.bootObject)) {
        if (rooms.contests.refused(by, object, boot)) this.becomeContested('another live machine uses this identity');
        return;
      }
      // Somebody lives in this very run: a memory was copied. What both go on signing in it would convict them, so this one leaves it.
      if (this.beginAnew(`${name} has a live link to another machine in this very run: its memory was copied`)) return;
      if (mesh.isVoter(by.text)) this.becomeContested(`another live machine uses this identity, in this very run, as ${name} says`);
      return;
    }
  }

  /** Shown what is signed with our key: what of it did we not know? */
  #onShown(peer: PeerIdentity, code: 'IDENTITY_STALE' | 'CHAIN_MISMATCH', evidence: readonly SignedObject[]): void {
    const { crypto, self } = this.#core;
    for (const object of evidence) {
      const shown = verifyBoot(crypto, self.established, object) ?? openCheckpoint(crypto, self.established, peer.aid, object);
      if (shown === undefined) continue;
      if ('why' in shown) this.#core.rooms.past.onOwnBootShown(peer.text, shown, bootDigest(crypto, object));
      // Signed in this very run, and we do not remember it: our memory was put back, or somebody woke up with a copy of it.
      if ('sequence' in shown && this.#isForgotten(peer.text, shown)) {
        const text = `a member holds a signature of this run that this node does not remember; it goes on as ${self.boot.incarnation + 1}`;
        this.#core.event('STATE_RESTORED', 'warning', text, self.text, null);
        this.#core.fx.reincarnate(self.boot.incarnation + 1);
        return;
      }
      // Whoever shows it has let us in before, in this run: then it was made since, by somebody else. To all others we have
      // only just started: what they show may be our own, made before our disk was rolled back.
      const justStarted = this.#core.peers.get(peer.text)?.link == null;
      const verdict = judgeSelfEvidence({ incarnation: self.boot.incarnation, nonce: self.boot.nonce, justStarted }, shown);
      if (verdict.kind === 'advance') return this.#advance(shown.incarnation);
      if (verdict.kind === 'cloned') return this.becomeContested('a member holds a signature of this identity that this node did not make');
    }
    // Without our own signature this is one peer's word. A peer that has looked into its own record says which life it means.
    const demanded = evidence.some((object) => sameObject(object, self.bootObject));
    const mayBelieve = demanded || !this.#core.spoken || this.#core.now.mono - this.#core.startedAt >= HOUR;
    const known = this.#core.peers.get(peer.text);
    if (code !== 'CHAIN_MISMATCH' || !mayBelieve || known === undefined) return;
    this.#core.rooms.rechecks.beginFor(known, () => void this.beginAnew(`${this.#core.nameOf(peer.text)} holds another account of our history`));
  }

  onOwnShown(shown: { readonly incarnation: number; readonly nonce: Uint8Array }, thisLife: boolean): void {
    const { boot } = this.#core.self;
    const verdict = judgeSelfEvidence({ incarnation: boot.incarnation, nonce: boot.nonce, justStarted: !this.#core.spoken }, shown);
    if (thisLife || verdict.kind === 'cloned') return this.becomeContested('a member holds a statement of this identity that this node did not make');
    if (verdict.kind === 'advance') this.#advance(shown.incarnation);
  }

  becomeContested(why: string): void {
    if (this.#core.contested !== null) return;
    this.#core.contested = why;
    this.#core.event('IDENTITY_CONTESTED', 'critical', `${why}; an operator has to say which machine is the copy`, this.#core.self.text, null);
  }

  /** Our own signature says that we had been further: go on behind it, and well behind where our own count is lost (§2.10). */
  #advance(shown: number): void {
    const atLeast = shown + (this.#core.options.startReason === 'unreadable' ? HCTH_LIMITS.incarnationUnreadableStep : 1);
    this.#core.event(
      'STATE_RESTORED',
      'warning',
      `benign rollback: a member holds our own signature of incarnation ${shown}, this disk knew less; this node goes on as ${atLeast} from the last common entry`,
      this.#core.self.text,
      null,
    );
    const { mesh } = this.#core;
    if (mesh !== null) this.#core.rooms.ledger.onLog(mesh.log.distrust());
    this.#core.fx.reincarnate(atLeast);
  }

  /** Whether a checkpoint of ours, to this peer, in this incarnation, is none that this memory has signed. */
  #isForgotten(peer: AidText, { incarnation, nonce, sequence, head }: Checkpoint): boolean {
    const { boot } = this.#core.self;
    if (incarnation !== boot.incarnation || !bytesEqual(nonce, boot.nonce) || sequence === 0) return false;
    const past = this.#core.peers.get(peer)?.link?.sending.headAt(sequence) ?? { kind: 'not-yet' as const };
    return past.kind === 'not-yet' || (past.kind === 'head' && !bytesEqual(past.head, head));
  }

  beginAnew(why: string): boolean {
    const restores = restoresInARow(this.#core.options.statements ?? [], this.#core.self.boot);
    if (this.#core.contested !== null || this.#core.now.mono - this.#core.startedAt < hearsayWaitMs(restores)) return false;
    this.#core.event('HISTORY_RENEWED', 'warning', `${why}; this node begins a new incarnation`, this.#core.self.text, null);
    this.#core.fx.reincarnate(this.#core.self.boot.incarnation + 1);
    return true;
  }
}

function sameObject(a: SignedObject, b: SignedObject): boolean {
  return bytesEqual(a.sig, b.sig);
}
