/** Handles what peers show this node about itself. Its own signatures are proof; a peer's claim counts for little (H-10, H-31, H-41, H-57). */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { HOUR } from '#core/time/time.ts';
import { bootDigest, verifyBoot } from '#mesh/hcth/boot-event.ts';
import { type Checkpoint, openCheckpoint } from '#mesh/hcth/checkpoint.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { hearsayWaitMs, judgeSelfEvidence } from '#mesh/hcth/incarnation.ts';
import { HCTH_LIMITS } from '#mesh/hcth/limits.ts';
import { restoresInARow } from '#mesh/hcth/own-statements.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { LogReplica } from '#mesh/node/log/log-replica.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { PeerIdentity } from '#mesh/session/host.ts';
import type { RefusalCode } from '#mesh/wire/refusal.ts';
import type { ConflictResolutions } from './conflict-resolutions.ts';
import type { EvidenceRegistry } from './evidence-registry.ts';
import type { HistoryAudit } from './history-audit.ts';
import type { IdentityConflicts } from './identity-conflicts.ts';
import type { KeyRotations } from './key-rotations.ts';
import { NewsIntake } from './news-intake.ts';
import type { RecordRecheck } from './record-recheck.ts';
import type { Statements } from './statements.ts';

interface Dependencies {
  readonly links: Links;
  readonly replica: LogReplica;
  readonly evidence: EvidenceRegistry;
  readonly statements: Statements;
  readonly audit: HistoryAudit;
  readonly rotations: KeyRotations;
  readonly conflicts: IdentityConflicts;
  readonly resolutions: ConflictResolutions;
  readonly rechecks: RecordRecheck;
}

export class SelfEvidence {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #told = new NewsIntake();
  /** Voters that have turned this node away as one that was removed. */
  readonly #saidRemoved = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.rejected.on((peer, code, evidence) => this.#onRefused(peer, code, evidence));
    deps.links.messages.handle('evidence', (message, _peer, _session, identity) => {
      // Our own signatures, shown to us inside a session: what a refusal would show.
      return this.#onEvidence(
        identity,
        message.items.map(({ object }) => ({ body: object.body.slice(), sig: object.sig.slice() })),
      );
    });
    deps.statements.foreignStatement.on((statement, isThisRun) => this.#onOwnShown(statement, isThisRun));
  }

  /** The same inside a session: each set is looked at once, and within what its bringer may ask for. */
  #onEvidence(peer: PeerIdentity, evidence: readonly SignedObject[]): void {
    const name = hex(this.#node.crypto.sha256(...evidence.flatMap(({ body, sig }) => [body, sig])));
    if (this.#told.admits(peer.text, name, this.#node.now.mono)) this.#onShown(peer, 'IDENTITY_STALE', evidence);
  }

  /** A peer has turned us away, and shows what we have signed ourselves (self-report rule). */
  #onRefused(peer: PeerIdentity, code: RefusalCode, evidence: readonly SignedObject[]): void {
    const { mesh } = this.#node;
    if (code === 'EQUIVOCATION') return this.#deps.evidence.onOwnContradiction(evidence);
    if (code === 'IDENTITY_CONTESTED' && this.#deps.resolutions.onShown(peer, evidence)) return;
    if (code === 'IDENTITY_BARRED' && mesh?.isVoter(peer.text) === true) return this.#onSaidRemoved(peer, mesh.log.config.voters);
    if (mesh?.member(peer.text) !== undefined) this.#deps.rotations.onJudged(code, evidence);
    if (code === 'IDENTITY_CONTESTED') return this.#onKeptOut(peer, evidence);
    if (code === 'IDENTITY_STALE' || code === 'CHAIN_MISMATCH') this.#onShown(peer, code, evidence);
  }

  /** Nothing proves it, and one voter may lie: where there is a second one to ask, it has to say so, too. */
  #onSaidRemoved(by: PeerIdentity, voters: readonly string[]): void {
    this.#saidRemoved.add(by.text);
    const others = voters.filter((voter) => voter !== this.#node.self.text);
    // The other one of two voters is not believed against a member that still keeps its link to this node.
    const isKept = others.length < voters.length && [...this.#node.peers.values()].some(({ text, session }) => text !== by.text && session !== null);
    if (this.#saidRemoved.size >= (isKept ? 2 : Math.min(2, others.length)))
      this.#node.health.markRefused(`${this.#node.nameOf(by.text)} says that this node has been banned or removed from the mesh`);
  }

  /** Refused because another one is said to live. Not a matter of numbers: a person has to say which is the copy. */
  #onKeptOut(by: PeerIdentity, evidence: readonly SignedObject[]): void {
    const { crypto, mesh, self } = this.#node;
    // Who has let us into nothing cannot contest us.
    if (mesh === null) return;
    this.#deps.resolutions.keptOut();
    for (const object of evidence) {
      const boot = verifyBoot(crypto, self.established, object);
      if (boot === undefined) continue;
      this.#deps.audit.onOwnBootShown(by.text, boot, bootDigest(crypto, object));
      const name = this.#node.nameOf(by.text);
      if (!sameObject(object, self.bootObject)) {
        if (this.#deps.conflicts.refused(by, object, boot)) this.#deps.conflicts.markOwnConflict('another live machine uses this identity');
        return;
      }
      // Somebody lives in this very run: a memory was copied. What both go on signing in it would convict them, so this one leaves it.
      if (this.beginAnew(`${name} has a live link to another machine in this very run: its memory was copied`)) return;
      if (mesh.isVoter(by.text)) this.#deps.conflicts.markOwnConflict(`another live machine uses this identity, in this very run, as ${name} says`);
      return;
    }
  }

  /** Shown what is signed with our key: what of it did we not know? */
  #onShown(peer: PeerIdentity, code: 'IDENTITY_STALE' | 'CHAIN_MISMATCH', evidence: readonly SignedObject[]): void {
    const { crypto, self } = this.#node;
    for (const object of evidence) {
      const shown = verifyBoot(crypto, self.established, object) ?? openCheckpoint(crypto, self.established, peer.aid, object);
      if (shown === undefined) continue;
      if ('why' in shown) this.#deps.audit.onOwnBootShown(peer.text, shown, bootDigest(crypto, object));
      // Signed in this very run, and we do not remember it: our memory was put back, or somebody woke up with a copy of it.
      if ('sequence' in shown && this.#isForgotten(peer.text, shown)) {
        const text = `a member holds a signature of this run that this node does not remember; it goes on as ${self.boot.incarnation + 1}`;
        this.#node.event('STATE_RESTORED', 'warning', text, self.text, null);
        this.#node.fx.reincarnate(self.boot.incarnation + 1);
        return;
      }
      // Whoever shows it has let us in before, in this run: then it was made since, by somebody else. To all others we have
      // only just started: what they show may be our own, made before our disk was rolled back.
      const justStarted = this.#node.peers.get(peer.text)?.link == null;
      const verdict = judgeSelfEvidence({ incarnation: self.boot.incarnation, nonce: self.boot.nonce, justStarted }, shown);
      if (verdict.kind === 'advance') return this.#advance(shown.incarnation);
      if (verdict.kind === 'cloned') return this.#deps.conflicts.markOwnConflict('a member holds a signature of this identity that this node did not make');
    }
    // Without our own signature this is one peer's word. A peer that has looked into its own record says which life it means.
    const demanded = evidence.some((object) => sameObject(object, self.bootObject));
    const mayBelieve = demanded || !this.#deps.links.spoken || this.#node.now.mono - this.#node.startedAt >= HOUR;
    const known = this.#node.peers.get(peer.text);
    if (code !== 'CHAIN_MISMATCH' || !mayBelieve || known === undefined) return;
    this.#deps.rechecks.beginFor(known, () => void this.beginAnew(`${this.#node.nameOf(peer.text)} holds another account of our history`));
  }

  /** A statement of our own that we do not know, of this incarnation or a later one. */
  #onOwnShown(shown: { readonly incarnation: number; readonly nonce: Uint8Array }, thisLife: boolean): void {
    const { boot } = this.#node.self;
    const verdict = judgeSelfEvidence({ incarnation: boot.incarnation, nonce: boot.nonce, justStarted: !this.#deps.links.spoken }, shown);
    if (thisLife || verdict.kind === 'cloned')
      return this.#deps.conflicts.markOwnConflict('a member holds a statement of this identity that this node did not make');
    if (verdict.kind === 'advance') this.#advance(shown.incarnation);
  }

  /** Our own signature says that we had been further: go on behind it, and well behind where our own count is lost. */
  #advance(shown: number): void {
    const atLeast = shown + (this.#node.options.startReason === 'unreadable' ? HCTH_LIMITS.incarnationUnreadableStep : 1);
    this.#node.event(
      'STATE_RESTORED',
      'warning',
      `benign rollback: a member has this node's signature of incarnation ${shown}, which is newer than this disk; this node continues as ${atLeast} from the last common entry`,
      this.#node.self.text,
      null,
    );
    const { mesh } = this.#node;
    if (mesh !== null) this.#deps.replica.onLog(mesh.log.distrust());
    this.#node.fx.reincarnate(atLeast);
  }

  /** Whether a checkpoint of ours, to this peer, in this incarnation, is none that this memory has signed. */
  #isForgotten(peer: AidText, { incarnation, nonce, sequence, head }: Checkpoint): boolean {
    const { boot } = this.#node.self;
    if (incarnation !== boot.incarnation || !bytesEqual(nonce, boot.nonce) || sequence === 0) return false;
    const past = this.#node.peers.get(peer)?.link?.sending.headAt(sequence) ?? { kind: 'not-yet' as const };
    return past.kind === 'not-yet' || (past.kind === 'head' && !bytesEqual(past.head, head));
  }

  /** Start again in a larger incarnation on hearsay: the oftener in a row, the later (H-31); whether it does. */
  beginAnew(why: string): boolean {
    const restores = restoresInARow(this.#node.options.statements ?? [], this.#node.self.boot);
    if (this.#node.health.contested !== null || this.#node.now.mono - this.#node.startedAt < hearsayWaitMs(restores)) return false;
    this.#node.event('HISTORY_RENEWED', 'warning', `${why}; this node begins a new incarnation`, this.#node.self.text, null);
    this.#node.fx.reincarnate(this.#node.self.boot.incarnation + 1);
    return true;
  }
}

function sameObject(a: SignedObject, b: SignedObject): boolean {
  return bytesEqual(a.sig, b.sig);
}
