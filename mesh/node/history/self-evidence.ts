/**
 * Handles evidence that peers present about this node. This node's own signatures count as proof; a peer's unproven
 * claim counts for little (H-10, H-31, H-41, H-57).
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
  readonly #intake = new NewsIntake();
  /** Voters that have refused this node as removed. */
  readonly #removalClaims = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.rejected.on((peer, code, evidence) => this.#onRefused(peer, code, evidence));
    deps.links.messages.handle('evidence', (message, _peer, _session, identity) => {
      // Within a session, a peer sends the same evidence that a refusal would carry.
      return this.#onEvidence(
        identity,
        message.items.map(({ object }) => ({ body: object.body.slice(), sig: object.sig.slice() })),
      );
    });
    deps.statements.foreignStatement.on((statement, isThisRun) => this.#onOwnShown(statement, isThisRun));
  }

  /** Handles evidence sent within a session, deduplicated and rate-limited. */
  #onEvidence(peer: PeerIdentity, evidence: readonly SignedObject[]): void {
    const name = hex(this.#node.crypto.sha256(...evidence.flatMap(({ body, sig }) => [body, sig])));
    if (this.#intake.admits(peer.text, name, this.#node.now.mono)) this.#onShown(peer, 'IDENTITY_STALE', evidence);
  }

  /**
   * Handles a peer's refusal of this node, whose evidence may contain this node's own signatures (self-report rule).
   */
  #onRefused(peer: PeerIdentity, code: RefusalCode, evidence: readonly SignedObject[]): void {
    const { mesh } = this.#node;
    if (code === 'EQUIVOCATION') return this.#deps.evidence.onOwnContradiction(evidence);
    if (code === 'IDENTITY_CONTESTED' && this.#deps.resolutions.onShown(peer, evidence)) return;
    if (code === 'IDENTITY_BARRED' && mesh?.isVoter(peer.text) === true)
      return this.#onRemovalClaim(peer, mesh.log.config.voters);
    if (mesh?.member(peer.text) !== undefined) this.#deps.rotations.onJudged(code, evidence);
    if (code === 'IDENTITY_CONTESTED') return this.#onIdentityInUse(peer, evidence);
    if (code === 'IDENTITY_STALE' || code === 'CHAIN_MISMATCH') this.#onShown(peer, code, evidence);
  }

  /**
   * Handles a voter's claim that this node was removed or banned. The claim has no proof and one voter may lie, so a
   * second voter must confirm it if there is one.
   */
  #onRemovalClaim(by: PeerIdentity, voters: readonly string[]): void {
    this.#removalClaims.add(by.text);
    const others = voters.filter((voter) => voter !== this.#node.self.text);
    // If this node is one of two voters, the other voter's claim is ignored while any other member keeps its link to
    // this node.
    const isKept =
      others.length < voters.length &&
      [...this.#node.peers.values()].some(({ text, session }) => text !== by.text && session !== null);
    if (this.#removalClaims.size >= (isKept ? 2 : Math.min(2, others.length)))
      this.#node.health.markRefused(
        `${this.#node.nameOf(by.text)} says that this node has been banned or removed from the mesh`,
      );
  }

  /** Handles a refusal because another machine uses this identity. Only the owner can say which is the copy. */
  #onIdentityInUse(by: PeerIdentity, evidence: readonly SignedObject[]): void {
    const { crypto, mesh, self } = this.#node;
    // A node without a mesh cannot be in conflict.
    if (mesh === null) return;
    this.#deps.resolutions.onIdentityInUse();
    for (const object of evidence) {
      const boot = verifyBoot(crypto, self.established, object);
      if (boot === undefined) continue;
      this.#deps.audit.onOwnBootShown(by.text, boot, bootDigest(crypto, object));
      const name = this.#node.nameOf(by.text);
      if (!sameObject(object, self.bootObject)) {
        if (this.#deps.conflicts.refused(by, object, boot))
          this.#deps.conflicts.markOwnConflict('another live machine uses this identity');
        return;
      }
      // The other machine has the same boot event, so memory was cloned. If both machines signed in this incarnation,
      // the identity would be convicted, so start a new incarnation.
      if (
        this.startNewIncarnation(`${name} has a live link to another machine in this very run: its memory was copied`)
      )
        return;
      if (mesh.isVoter(by.text))
        this.#deps.conflicts.markOwnConflict(
          `another live machine uses this identity, in this very run, as ${name} says`,
        );
      return;
    }
  }

  /**
   * Checks a peer's evidence for signatures of this node's key that this node has no record of, which indicate a
   * restore or a clone.
   */
  #onShown(peer: PeerIdentity, code: 'IDENTITY_STALE' | 'CHAIN_MISMATCH', evidence: readonly SignedObject[]): void {
    const { crypto, self } = this.#node;
    for (const object of evidence) {
      const shown =
        verifyBoot(crypto, self.established, object) ?? openCheckpoint(crypto, self.established, peer.aid, object);
      if (shown === undefined) continue;
      if ('why' in shown) this.#deps.audit.onOwnBootShown(peer.text, shown, bootDigest(crypto, object));
      // The checkpoint was signed in this boot, but this node has no record of it: the node's memory was restored or
      // cloned.
      if ('sequence' in shown && this.#isForgotten(peer.text, shown)) {
        const text = `a member holds a signature of this run that this node does not remember; it goes on as ${self.boot.incarnation + 1}`;
        this.#node.event('STATE_RESTORED', 'warning', text, self.text, null);
        this.#node.fx.reincarnate(self.boot.incarnation + 1);
        return;
      }
      // If this peer has had a link in this run, another machine made the signature since. Otherwise it may be this node's own, from before a disk rollback.
      const justStarted = this.#node.peers.get(peer.text)?.link == null;
      const verdict = judgeSelfEvidence(
        { incarnation: self.boot.incarnation, nonce: self.boot.nonce, justStarted },
        shown,
      );
      if (verdict.kind === 'advance') return this.#advance(shown.incarnation);
      if (verdict.kind === 'cloned')
        return this.#deps.conflicts.markOwnConflict(
          'a member holds a signature of this identity that this node did not make',
        );
    }
    // Without this node's signature, the mismatch is only a peer's claim. A peer that has rechecked its record includes
    // this node's current boot event.
    const demanded = evidence.some((object) => sameObject(object, self.bootObject));
    const mayBelieve = demanded || !this.#deps.links.spoken || this.#node.now.mono - this.#node.startedAt >= HOUR;
    const known = this.#node.peers.get(peer.text);
    if (code !== 'CHAIN_MISMATCH' || !mayBelieve || known === undefined) return;
    this.#deps.rechecks.beginFor(
      known,
      () => void this.startNewIncarnation(`${this.#node.nameOf(peer.text)} holds another account of our history`),
    );
  }

  /** Handles an unknown statement under this node's key, from this or a later incarnation. */
  #onOwnShown(shown: { readonly incarnation: number; readonly nonce: Uint8Array }, thisLife: boolean): void {
    const { boot } = this.#node.self;
    const verdict = judgeSelfEvidence(
      { incarnation: boot.incarnation, nonce: boot.nonce, justStarted: !this.#deps.links.spoken },
      shown,
    );
    if (thisLife || verdict.kind === 'cloned')
      return this.#deps.conflicts.markOwnConflict(
        'a member holds a statement of this identity that this node did not make',
      );
    if (verdict.kind === 'advance') this.#advance(shown.incarnation);
  }

  /**
   * Restarts at an incarnation above `shown`, which a peer has proven that this node signed. The step is larger if the
   * stored incarnation counter was lost.
   */
  #advance(shown: number): void {
    const atLeast =
      shown + (this.#node.options.startReason === 'unreadable' ? HCTH_LIMITS.incarnationUnreadableStep : 1);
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

  /** Whether this node has no memory of a checkpoint that it signed for this peer in this incarnation. */
  #isForgotten(peer: AidText, { incarnation, nonce, sequence, head }: Checkpoint): boolean {
    const { boot } = this.#node.self;
    if (incarnation !== boot.incarnation || !bytesEqual(nonce, boot.nonce) || sequence === 0) return false;
    const past = this.#node.peers.get(peer)?.link?.sending.headAt(sequence) ?? { kind: 'not-yet' as const };
    return past.kind === 'not-yet' || (past.kind === 'head' && !bytesEqual(past.head, head));
  }

  /**
   * Starts a higher incarnation on a peer's unproven claim, with back-off for repeats (H-31). Returns whether a new
   * incarnation was started.
   */
  startNewIncarnation(why: string): boolean {
    const restores = restoresInARow(this.#node.options.statements ?? [], this.#node.self.boot);
    if (this.#node.health.contested !== null || this.#node.now.mono - this.#node.startedAt < hearsayWaitMs(restores))
      return false;
    this.#node.event(
      'HISTORY_RENEWED',
      'warning',
      `${why}; this node begins a new incarnation`,
      this.#node.self.text,
      null,
    );
    this.#node.fx.reincarnate(this.#node.self.boot.incarnation + 1);
    return true;
  }
}

function sameObject(a: SignedObject, b: SignedObject): boolean {
  return bytesEqual(a.sig, b.sig);
}
