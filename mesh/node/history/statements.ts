/**
 * This node's signed statement log. Peers keep this node's newest statement, so that after a disk restore the node can
 * learn what it had signed (H-13).
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { decodeCheckpointRoot, encodeCheckpointRoot, linkHeadsRoot } from '#mesh/hcth/checkpoint-root.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { OwnMemory } from '#mesh/hcth/own-memory.ts';
import { packStatement, unpackStatement } from '#mesh/hcth/own-statements.ts';
import { objectDigest, type SignedObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import {
  decodeStatement,
  makeStatement,
  type Statement,
  type StatementKind,
  type StatementTip,
  statementTipAtBoot,
} from '#mesh/hcth/statement-log.ts';
import { sameStatementSlot } from '#mesh/hcth/statement-slot.ts';
import type { GossipRouter } from '#mesh/node/links/gossip-router.ts';
import type { Links } from '#mesh/node/links/links.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { EvidenceRegistry } from './evidence-registry.ts';

/**
 * The kinds of statement that must be on disk before they are sent. Other kinds are sent without waiting for the write.
 */
const DURABLE: ReadonlySet<StatementKind> = new Set(['vote', 'approve', 'accuse', 'report']);

interface Dependencies {
  readonly links: Links;
  readonly gossip: GossipRouter;
  readonly evidence: EvidenceRegistry;
}

interface Hooks {
  /** Handles a peer's damage report. Returns false if the report is invalid. */
  readonly acceptReport: (peer: Peer, object: SignedObject, statement: Statement) => boolean;
}

export class Statements {
  /** Emitted when a peer returns a statement that this node had lost. */
  readonly recalled = new Signal<[statement: Statement, digest: Uint8Array]>();
  /** Emitted for a statement that bears this node's signature although this node did not make it. */
  readonly foreignStatement = new Signal<[statement: Statement, isThisRun: boolean]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  #tip: StatementTip;
  #newest: SignedObject | null = null;
  /** The record of the statements that this node has made, since this start and before it. */
  readonly #memory: OwnMemory;
  #rootAt: Millis;

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    this.#tip = statementTipAtBoot(node.crypto, node.self.bootObject);
    this.#memory = new OwnMemory(node.self.boot);
    this.#rootAt = node.now.mono + LIMITS.statementRootMs;
    for (const record of node.options.statements ?? []) {
      const object = unpackStatement(record);
      const statement = object === undefined ? undefined : decodeStatement(object.body);
      if (object !== undefined && statement !== undefined) this.#memory.remember(statement, this.#digestOf(object));
    }
    deps.links.opened.on((peer, session) => this.#onLinkOpen(peer, session));
    deps.gossip.handle(GOSSIP_TOPIC.STATEMENT, (peer, body, origin) => this.#onStatement(peer, body, origin));
  }

  /** The newest statement since the agent started, or null if there is none. */
  get newest(): SignedObject | null {
    return this.#newest;
  }

  get wakeAt(): Millis {
    return this.#node.mesh === null ? NEVER : this.#rootAt;
  }

  tick(): void {
    if (this.#node.now.mono < this.#rootAt) return;
    this.#rootAt = this.#node.now.mono + LIMITS.statementRootMs;
    if (this.#node.mesh !== null && !this.#node.health.isLogPaused) this.say('ckroot', this.#root());
  }

  /** Signs, persists and sends a statement, in that order. */
  say(kind: StatementKind, body: Uint8Array): SignedObject {
    const { crypto, self } = this.#node;
    const scope = { aid: self.aid, incarnation: self.boot.incarnation, nonce: self.boot.nonce };
    const { object, tip } = makeStatement(crypto, self.signKey, scope, this.#tip, { kind, body });
    this.#tip = tip;
    this.#newest = object;
    this.#memory.remember({ ...scope, number: tip.number }, this.#digestOf(object));
    this.#node.fx.persist({ kind: 'statement', record: packStatement(object), durable: DURABLE.has(kind) });
    for (const peer of this.#node.peers.values())
      if (peer.session !== null) this.#sendStatement(peer.session, self.aid, object, tip.number);
    return object;
  }

  /** Signs the final statement. Call before closing the links. */
  farewell(): void {
    if (this.#node.mesh !== null && !this.listening && !this.#node.health.isLogPaused) this.say('bye', this.#root());
  }

  /**
   * Sends this node's newest statement on a new link. Also sends back the peer's newest statement if the peer has lost
   * it.
   */
  #onLinkOpen(peer: Peer, session: Session): void {
    if (this.#newest !== null) this.#sendStatement(session, this.#node.self.aid, this.#newest, this.#tip.number);
    const { statement, boot } = peer;
    if (statement === null || boot === null) return;
    // The peer's boot event names the newest statement that the peer had. If this node holds a different statement from
    // an earlier boot, the peer has lost it.
    const said = decodeStatement(statement.body);
    const knows = bytesEqual(boot.previousStatement, objectDigest(this.#node.crypto, LABELS.statement, statement.body));
    if (said !== undefined && said.incarnation < boot.incarnation && !knows)
      this.#sendStatement(session, peer.aid, statement, said.number);
  }

  #onStatement(peer: Peer, body: Uint8Array, origin: Uint8Array): void {
    const object = unpackStatement(body);
    const statement = object === undefined ? undefined : decodeStatement(object.body);
    const { session } = peer;
    if (session === null) return;
    if (object === undefined || statement === undefined || !bytesEqual(statement.aid, origin))
      return this.#deps.links.misbehaved(session, 'RMP_INVALID', 'a statement does not decode');
    if (bytesEqual(origin, this.#node.self.aid)) return this.#onOwn(peer, object, statement);
    if (bytesEqual(origin, peer.aid)) this.#onTheirs(peer, session, object, statement);
  }

  /**
   * Returns the commit index that this node had reached according to its statements from before this start, or 0 if
   * they record none.
   */
  ledgerExpected(): number {
    for (const record of [...(this.#node.options.statements ?? [])].reverse()) {
      const object = unpackStatement(record);
      const statement = object === undefined ? undefined : decodeStatement(object.body);
      if (statement === undefined || !bytesEqual(statement.aid, this.#node.self.aid)) continue;
      const root = decodeCheckpointRoot(statement.body);
      if (root !== undefined && (statement.kind === 'ckroot' || statement.kind === 'bye')) return root.commit;
    }
    return 0;
  }

  #onTheirs(peer: Peer, session: Session, object: SignedObject, statement: Statement): void {
    const { crypto } = this.#node;
    const { boot, established } = peer;
    if (
      statement.kind === 'report' &&
      this.#hooks.acceptReport(peer, object, statement) &&
      statement.incarnation !== boot?.incarnation
    )
      return;
    // Accept only statements of this link's incarnation.
    if (
      boot === null ||
      established === null ||
      statement.incarnation !== boot.incarnation ||
      !bytesEqual(statement.nonce, boot.nonce)
    )
      return;
    // Use the key that proved this session. A rotation learned meanwhile does not invalidate its signatures.
    if (!verifyObject(crypto, session.peer?.established.signKey ?? established.signKey, LABELS.statement, object))
      return this.#deps.links.misbehaved(
        session,
        'CHAIN_MISMATCH',
        `its statement ${statement.number} is not signed by it`,
      );
    const known = peer.statement === null ? undefined : decodeStatement(peer.statement.body);
    const sameLife =
      known !== undefined && known.incarnation === statement.incarnation && bytesEqual(known.nonce, statement.nonce);
    if (peer.statement !== null && known !== undefined && sameLife) {
      if (bytesEqual(peer.statement.body, object.body)) return;
      const place = sameStatementSlot(known, statement);
      if (place !== undefined) return this.#onContradiction(peer, session, [peer.statement, object], place);
      if (statement.number < known.number) return;
      const continues = bytesEqual(statement.previous, objectDigest(crypto, LABELS.statement, peer.statement.body));
      if (statement.number === known.number + 1 && !continues)
        return this.#deps.links.misbehaved(
          session,
          'CHAIN_MISMATCH',
          `its statement ${statement.number} does not continue statement ${known.number}`,
        );
    }
    peer.keepStatement(object);
  }

  #onContradiction(peer: Peer, session: Session, objects: readonly SignedObject[], place: string): void {
    const why = `it signed two different things as ${place} of incarnation ${peer.boot?.incarnation ?? 0}`;
    // Verify it as any proof, so that a key replaced meanwhile does not convict.
    if (peer.established !== null) this.#deps.evidence.found('statement', peer.established, objects, why);
    session.refuse({ kind: 'refuse', code: 'EQUIVOCATION', why });
    this.#node.touched.add(session);
  }

  /** Handles one of this node's statements, returned by a member. */
  #onOwn(from: Peer, object: SignedObject, statement: Statement): void {
    const { crypto, self } = this.#node;
    if (!self.established.signKeys.some((key) => verifyObject(crypto, key, LABELS.statement, object))) return;
    const digest = this.#digestOf(object);
    const recognition = this.#memory.recognise(statement, digest);
    // This node remembers all its statements since it started, so an unknown statement comes from a clone of its memory
    // or key.
    if (recognition === 'foreign') return this.foreignStatement.emit(statement, this.#memory.isOfThisLife(statement));
    if (recognition !== 'news') return;
    this.#memory.remember(statement, digest);
    this.#node.fx.persist({ kind: 'statement', record: packStatement(object), durable: true });
    this.#node.event(
      'STATE_RECALLED',
      'notice',
      `${this.#node.nameOf(from.text)} kept statement ${statement.number} (${statement.kind}) of incarnation ${statement.incarnation}, which this node had forgotten`,
      self.text,
      null,
      { incarnation: statement.incarnation, number: statement.number },
    );
    this.recalled.emit(statement, digest);
  }

  #root(): Uint8Array {
    const heads = [...this.#node.peers.values()].flatMap(({ aid, link }) =>
      link === null ? [] : [{ peer: aid, sent: link.sending.position }],
    );
    return encodeCheckpointRoot({
      root: linkHeadsRoot(this.#node.crypto, heads),
      links: heads.length,
      commit: this.#node.mesh?.log.commitIndex ?? 0,
    });
  }

  #sendStatement(session: Session, origin: Uint8Array, object: SignedObject, serial: number): void {
    session.send({ kind: 'gossip', topic: GOSSIP_TOPIC.STATEMENT, origin, serial, body: packStatement(object) });
    this.#node.touched.add(session);
  }

  #digestOf(object: SignedObject): Uint8Array {
    return objectDigest(this.#node.crypto, LABELS.statement, object.body);
  }

  /** True after a degraded start, until a peer is reached or the wait ends. Only handshakes are signed meanwhile. */
  get listening(): boolean {
    const { mesh, now, startedAt } = this.#node;
    const { degraded } = this.#node.health;
    const spoken = this.#deps.links.spoken;
    return mesh !== null && degraded.length > 0 && !spoken && now.mono < startedAt + LIMITS.listenMs;
  }
}
