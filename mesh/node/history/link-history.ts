/** Resumes the history shared with a peer and checks its checkpoints, by the rules in mesh/hcth. */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { NO_ANCHOR } from '#mesh/hcth/chain.ts';
import { checkCheckpoint } from '#mesh/hcth/checkpoint-check.ts';
import { LinkChain } from '#mesh/hcth/link-chain.ts';
import { decideResume, resumeSending } from '#mesh/hcth/resume.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import type { Connection, Recheck } from '#mesh/node/state/connection.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import { type NodeContext, rejection } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { PeerIdentity, PeerVerdict } from '#mesh/session/host.ts';
import { Link, slotOf } from '#mesh/session/link.ts';
import type { Session } from '#mesh/session/session.ts';
import type { Accept, Position, ResumeBlock, ResumeVerdict } from '#mesh/wire/message.ts';
import type { ConflictResolutions } from './conflict-resolutions.ts';
import type { EvidenceRegistry } from './evidence-registry.ts';
import type { IdentityConflicts } from './identity-conflicts.ts';
import type { KeyRotations } from './key-rotations.ts';
import type { Penalties } from './penalties.ts';
import type { RecordRecheck } from './record-recheck.ts';
import type { SelfEvidence } from './self-evidence.ts';

interface Dependencies {
  readonly access: PeerAccess;
  readonly links: Links;
  readonly penalties: Penalties;
  readonly evidence: EvidenceRegistry;
  readonly rotations: KeyRotations;
  readonly conflicts: IdentityConflicts;
  readonly resolutions: ConflictResolutions;
  readonly rechecks: RecordRecheck;
  readonly selfEvidence: SelfEvidence;
}

export class LinkHistory {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    deps.links.closed.on((peer) => {
      // Connections that were probing this session can proceed.
      for (const other of [...this.#node.contexts.values()])
        if (other.probe?.peer.text === peer.text) this.#probeOver(other, 'silent');
    });
    deps.links.pong.on((peer, id) => {
      // A response to an older probe may have been sent before the peer lost power, so it does not show that the peer
      // is alive.
      for (const other of [...this.#node.contexts.values()])
        if (other.probe?.peer.text === peer.text && other.probe.question === id) this.#probeOver(other, 'answers');
    });
    deps.links.messages.handle('ckpt', (message, peer, session) =>
      this.#onCheckpoint(session, peer, message.checkpoint),
    );
    deps.links.messages.handle('bye', (message, peer, session) => {
      if (message.checkpoint !== null) this.#onCheckpoint(session, peer, message.checkpoint);
    });
    deps.rechecks.finished.on((context, asked) => this.#afterRecheck(context, asked));
  }

  blockFor(peer: Peer | undefined): ResumeBlock {
    const { boot } = this.#node.self;
    return {
      ownCheckpoint: peer?.ownCheckpoints.at(-1) ?? null,
      peerCheckpoint: peer?.peerCheckpoints.at(-1) ?? null,
      sent: peer?.sending?.position ?? {
        incarnation: boot.incarnation,
        nonce: boot.nonce,
        sequence: 0,
        head: NO_ANCHOR,
      },
      received: peer?.received ?? null,
    };
  }

  /** Determines the position of the shared history, and creates the link from it. */
  resume(
    context: Connection,
    identity: PeerIdentity,
    block: ResumeBlock | null,
    proof: Uint8Array | null,
    probed: 'silent' | 'answers' | null,
    rechecked = false,
  ): PeerVerdict {
    // The key may have been rotated since it was proved, during a round trip, a probe or a recheck.
    const stale = this.#deps.rotations.refusalFor(identity);
    if (stale !== undefined) return stale;
    const peer = this.#node.peerOf(identity.aid);
    const { session } = context;
    const earlier =
      peer.session !== null && peer.session !== session && peer.session.state === 'open'
        ? (probed ?? 'unprobed')
        : 'none';
    const ourBlock = context.ourBlock ?? this.blockFor(peer);
    const decision = decideResume(
      this.#node.crypto,
      {
        self: this.#node.self.established,
        peer: identity.established,
        known: peer.boot,
        received: peer.received,
        peerCheckpoint: peer.peerCheckpoints.at(-1) ?? null,
        remembered: peer.remembered,
        peerBoot: peer.bootObject,
        earlier,
        simultaneous: false,
      },
      { incarnation: identity.boot.incarnation, nonce: identity.boot.nonce, boot: identity.boot, block },
    );
    if (identity.boot.why === 'drill' && decision.kind !== 'probe')
      return this.#refuseDrill(peer, session, decision.kind === 'refuse' && decision.class === 'B4');
    // Remember even an older checkpoint, because another machine with this identity may contradict it.
    if (
      block?.ownCheckpoint != null &&
      identity.boot.why !== 'drill' &&
      !(decision.kind === 'refuse' && decision.case === 'forged')
    )
      peer.remember(block.ownCheckpoint);
    if (decision.kind === 'probe' && peer.session?.peer != null) {
      // This connection predates the current session and has an older incarnation, so it may have been in flight during a restart. A live copy will dial again.
      const present = this.#node.contexts.get(peer.session.id)?.openedAt ?? 0;
      if (context.openedAt < present && identity.boot.incarnation < peer.session.peer.boot.incarnation)
        return rejection('DUP_CONN', 'a newer incarnation of this node has connected meanwhile');
      const question = this.#deps.links.ping(peer.session, null);
      context.probe = { until: this.#node.now.mono + LIMITS.conflictProbeMs, peer: identity, block, question };
      this.#node.touched.add(peer.session);
      return { kind: 'wait' };
    }
    if (decision.kind === 'probe') return rejection('IDENTITY_CONTESTED', 'an earlier session cannot be asked');
    // The peer's position may have been current when it was sent. A peer that is really behind sends the same position
    // on its next connection.
    if (decision.kind === 'refuse' && decision.case === 'R6' && context.openedAt < peer.linkedAt)
      return rejection('DUP_CONN', 'another connection has overtaken this one');
    if (decision.kind === 'refuse' && decision.case === 'R6' && !rechecked) {
      this.#deps.rechecks.begin(context, identity, block, probed);
      return { kind: 'wait' };
    }
    if (decision.kind === 'refuse') {
      // Report once per incarnation, because a stale copy redials every few seconds.
      const shown = `${identity.boot.incarnation}/${hex(identity.boot.nonce)}`;
      const news = peer.lastRefused !== shown;
      peer.lastRefused = shown;
      if (decision.class === 'B5') {
        const proven = this.#deps.evidence.found(
          'checkpoint',
          identity.established,
          decision.evidence,
          decision.meaning,
        );
        // A contradiction under a replaced key does not convict the holder of the new one (H-45).
        if (!proven && peer.forgetContradiction())
          return this.resume(context, identity, block, proof, probed, rechecked);
        if (!proven) return rejection('CHAIN_MISMATCH', `${decision.meaning}, signed with different keys`);
        return { kind: 'refuse', code: decision.code, why: decision.meaning, evidence: decision.evidence };
      }
      if (decision.class !== 'B0' && news) this.#deps.penalties.break(peer, decision.class, decision.meaning);
      if (decision.class === 'B4' && peer.session?.peer != null)
        this.#deps.conflicts.seen(peer.session.peer, peer.session.remote.host, identity, session.remote.host);
      else if (news)
        this.#node.event(
          decision.code,
          'warning',
          `${this.#node.nameOf(peer.text)}: ${decision.meaning}`,
          peer.text,
          session.source,
          {
            case: decision.case,
            class: decision.class,
          },
        );
      const settled = decision.class === 'B4' ? this.#deps.resolutions.newestAbout(identity.aid) : [];
      return {
        kind: 'refuse',
        code: decision.code,
        why: decision.meaning,
        evidence: [...decision.evidence, ...settled],
      };
    }
    // The initiator's block is one round trip old. A connection to a copy of the peer may have advanced the history since, and the two ends would then resume
    // from different positions.
    if (!sameBlock(ourBlock, this.blockFor(peer)))
      return rejection('DUP_CONN', 'another connection moved our history meanwhile');
    const sending = resumeSending(this.#node.crypto, {
      self: {
        aid: this.#node.self.aid,
        signKeys: this.#node.self.established.signKeys,
        incarnation: this.#node.self.boot.incarnation,
        nonce: this.#node.self.boot.nonce,
      },
      peer: identity.aid,
      sending: peer.sending,
      ownCheckpoint: peer.ownCheckpoints.at(-1) ?? null,
      shown:
        ourBlock.peerCheckpoint === null ? null : { keys: identity.established, checkpoint: ourBlock.peerCheckpoint },
      theirs: block,
    });
    if (sending.kind === 'mismatch') {
      // One end's record is wrong, and neither can prove it. A new incarnation restarts this node's direction; a dishonest peer can force that at most once an
      // hour. On the first mismatch, let the peer recheck its record.
      if (peer.mismatched)
        this.#deps.selfEvidence.startNewIncarnation(`${this.#node.nameOf(peer.text)}: ${sending.why}`);
      peer.mismatched = true;
      return rejection('CHAIN_MISMATCH', sending.why);
    }
    peer.mismatched = false;
    peer.newcomer = decision.case === 'new';
    peer.lossDeclared = decision.class === 'B1';
    // The peer's first message may explain the gap in its boot event.
    if (decision.case === 'R8' && peer.bootObject !== null)
      peer.unexplained = { held: peer.bootObject, shown: identity.bootObject };
    else if (decision.class !== 'B0') this.#deps.penalties.break(peer, decision.class, decision.meaning);
    if (identity.boot.why === 'restore' && decision.case === 'R1') this.#reportRollback(peer, identity);
    if (decision.case !== 'new') {
      const data = { case: decision.case, class: decision.class };
      this.#node.event(
        'RESUMED',
        decision.class === 'B0' ? 'info' : 'notice',
        `${this.#node.nameOf(peer.text)}: ${decision.meaning}`,
        peer.text,
        session.source,
        data,
      );
    }
    const old = peer.link?.receiving;
    const keep =
      old !== undefined &&
      old.incarnation === decision.receive.incarnation &&
      bytesEqual(old.nonce, decision.receive.nonce) &&
      old.sequence === decision.receive.sequence &&
      bytesEqual(old.head, decision.receive.head);
    const link = new Link({
      sending: sending.chain,
      receiving: keep ? old : new LinkChain(this.#node.crypto, decision.receive),
      ...(peer.link === null ? {} : { challenges: peer.link.challenges }),
      ownCheckpoint: peer.ownCheckpoints.at(-1) ?? null,
      peerCheckpoint: decision.peerCheckpoint,
    });
    if (decision.peerCheckpoint !== null && peer.peerCheckpoints.at(-1) !== decision.peerCheckpoint)
      peer.keepPeerCheckpoint(decision.peerCheckpoint);
    peer.proved(identity.established, identity.boot, identity.bootObject);
    // Close the earlier connection: if it opened, it would advance the sending chain unnoticed by the new connection.
    if (peer.judged !== session && peer.judged?.state === 'opening')
      this.#node.giveUp(peer.judged, 'a newer connection of the same peer was judged');
    peer.judged = session;
    context.payloadBytesMaxAdvertised = this.#deps.access.payloadBytesMaxOf(peer);
    return {
      kind: 'accept',
      accept: this.#acceptFor(peer, decision.verdict, session.initiator ? null : ourBlock, proof),
      link: { link, announce: sending.message, recorded: true },
    };
  }

  #acceptFor(peer: Peer, verdict: ResumeVerdict, resume: ResumeBlock | null, proof: Uint8Array | null): Accept {
    const level = this.#deps.access.levelOf(peer);
    return {
      kind: 'accept',
      meshId: this.#node.mesh?.id ?? null,
      level,
      role: this.#node.mesh?.member(peer.text)?.role ?? 'member',
      verdict,
      resume,
      limits: { payloadBytesMax: this.#deps.access.payloadBytesMaxOf(peer), ...this.#deps.access.rateOf(peer) },
      proof,
    };
  }

  #probeOver(context: Connection, outcome: 'silent' | 'answers'): void {
    const { probe, session } = context;
    if (probe === null) return;
    context.probe = null;
    const earlier = this.#node.peers.get(probe.peer.text)?.session;
    if (outcome === 'silent' && earlier != null && probe.peer.boot.why !== 'drill')
      this.#node.giveUp(earlier, 'it did not answer a challenge while a newer session of the same node came');
    // The owner may have resolved the conflict during the probe.
    const copy = this.#deps.resolutions.refusalFor(probe.peer);
    session.decide(copy ?? this.resume(context, probe.peer, probe.block, null, outcome), this.#node.now.mono);
    this.#node.touched.add(session);
  }

  /** Refuses the copy of a key that a drill has made, and reports whether the usual rules recognised it (H-65). */
  #refuseDrill(peer: Peer, session: Session, isRecognised: boolean): PeerVerdict {
    const name = this.#node.nameOf(peer.text);
    const text = isRecognised
      ? `drill: a second holder of the key of ${name} was recognised and refused`
      : `drill: a copy of the key of ${name} was refused, but not recognised, because ${name} did not answer`;
    this.#node.event('COPIED_KEY_DRILL', 'notice', text, peer.text, session.source, { isRecognised });
    return rejection('IDENTITY_CONTESTED', text);
  }

  /**
   * Continues a handshake after the stored peer record was reread. If the record was wrong, the stored position of the
   * peer has been discarded.
   */
  #afterRecheck(context: Connection, { peer, block, probed }: Recheck): void {
    const { session } = context;
    // A responder has not sent its block yet, so it builds a new one.
    if (!session.initiator) context.ourBlock = null;
    session.decide(this.resume(context, peer, block, null, probed, true), this.#node.now.mono);
    this.#node.touched.add(session);
  }

  #onCheckpoint(session: Session, peer: Peer, object: SignedObject): void {
    const { link } = session;
    if (link === null || peer.established === null || !session.recorded) return;
    const verdict = checkCheckpoint(this.#node.crypto, object, {
      self: this.#node.self.aid,
      // Use the key that proved this session. A rotation learned meanwhile does not invalidate earlier signatures.
      peer: { aid: peer.aid, signKey: session.peer?.established.signKey ?? peer.established.signKey },
      receiving: link.receiving,
      sending: link.sending,
      challenges: link.challenges,
      slot: slotOf(this.#node.now.mono),
      newest: peer.newestPeerCheckpoint,
      remembered: peer.remembered,
    });
    if (verdict.kind === 'accepted') {
      peer.keepPeerCheckpoint(object);
      link.peerCheckpoint = peer.peerCheckpoints.at(-1) ?? null;
      peer.lastCheckpointAt = this.#node.now.wall;
      if (peer.advanceTrust(this.#node.now.mono)) this.#deps.access.levelChanged(peer);
      peer.meter.onCheckpoint(verdict.fresh);
      return;
    }
    if (verdict.class === 'B5') {
      if (!this.#deps.evidence.found('checkpoint', peer.established, verdict.proof, verdict.why))
        session.refuse(rejection('CHAIN_MISMATCH', verdict.why));
      this.#node.touched.add(session);
      return;
    }
    this.#deps.penalties.break(peer, verdict.class, verdict.why);
    if (verdict.class === 'SELF') this.#deps.evidence.keep('SELF', peer.aid, [object], verdict.why);
    this.#node.event(
      verdict.code,
      'warning',
      `${this.#node.nameOf(peer.text)}: ${verdict.why}`,
      peer.text,
      session.source,
      { class: verdict.class },
    );
    session.refuse(rejection(verdict.code, verdict.why));
    this.#node.touched.add(session);
  }

  /** Reports that a peer returned with an older disk and resumed from the last position that both ends can prove. */
  #reportRollback(peer: Peer, identity: PeerIdentity): void {
    const name = this.#node.nameOf(peer.text);
    const at = peer.newestPeerCheckpoint?.checkpoint;
    const place =
      at === undefined
        ? 'a new beginning'
        : `the last common entry, frame ${at.sequence} of incarnation ${at.incarnation}`;
    const frozen = peer.trust.standing === 'frozen';
    const cost = frozen
      ? `it used an incarnation twice, so its trust is frozen until the owner settles it: robonet identity settle ${name} --restored`
      : 'it loses some trust; no action is needed';
    this.#node.event(
      'ROLLED_BACK',
      frozen ? 'warning' : 'notice',
      `${name}: benign rollback; it continued as incarnation ${identity.boot.incarnation} from ${place}. ${cost}`,
      peer.text,
      null,
      {
        benign: true,
        frozen,
      },
    );
  }

  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const { probe } of this.#node.contexts.values())
      if (probe !== null) earliest = Math.min(earliest, probe.until);
    return earliest;
  }

  tick(): void {
    for (const context of [...this.#node.contexts.values()])
      if (context.probe !== null && this.#node.now.mono >= context.probe.until) this.#probeOver(context, 'silent');
  }
}

function sameBlock(a: ResumeBlock, b: ResumeBlock): boolean {
  return (
    samePosition(a.sent, b.sent) &&
    samePosition(a.received, b.received) &&
    sameObject(a.ownCheckpoint, b.ownCheckpoint) &&
    sameObject(a.peerCheckpoint, b.peerCheckpoint)
  );
}

function samePosition(a: Position | null, b: Position | null): boolean {
  if (a === null || b === null) return a === b;
  return (
    a.incarnation === b.incarnation &&
    bytesEqual(a.nonce, b.nonce) &&
    a.sequence === b.sequence &&
    bytesEqual(a.head, b.head)
  );
}

function sameObject(a: SignedObject | null, b: SignedObject | null): boolean {
  return a === null || b === null ? a === b : bytesEqual(a.sig, b.sig);
}
