/**
 * Verifies and repairs this node's stored history at start, and handles the damage that peers report in their own
 * histories.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { type Boot, bootDigest, decodeBoot } from '#mesh/hcth/boot-event.ts';
import { BREAK_RULES, type BreakClass } from '#mesh/hcth/breaks.ts';
import { decodeCheckpointRoot } from '#mesh/hcth/checkpoint-root.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { repairOwnPast, verifyOwnPast } from '#mesh/hcth/own-past.ts';
import { ownBoots, packStatement, unpackStatement } from '#mesh/hcth/own-statements.ts';
import {
  damageClass,
  damageText,
  decodeDamage,
  encodeDamage,
  type PastDamage,
  placeText,
} from '#mesh/hcth/past-damage.ts';
import { type SignedObject, signObject, verifyObject } from '#mesh/hcth/signed-object.ts';
import { decodeStatement, type Statement } from '#mesh/hcth/statement-log.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { PeerAccess } from '#mesh/node/links/peer-access.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import type { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import type { EvidenceRegistry } from './evidence-registry.ts';
import { NewsIntake } from './news-intake.ts';
import type { Penalties } from './penalties.ts';
import type { Statements } from './statements.ts';

/**
 * The name prefix of the evidence files about damaged histories. Each report has its own file, so that it is processed
 * only once.
 */
const PREFIX = 'past-';

interface Dependencies {
  readonly access: PeerAccess;
  readonly links: Links;
  readonly penalties: Penalties;
  readonly evidence: EvidenceRegistry;
  readonly statements: Statements;
}

export class HistoryAudit {
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #intake = new NewsIntake();
  /** The evidence file names of the damage reports that have been processed. */
  readonly #judged: Set<string>;
  /** The damage found at this start, until it is reported. The report is signed only after a peer has been reached. */
  #toReport: PastDamage | null = null;
  /** This node's damage reports from all runs, oldest first. */
  #reports: readonly SignedObject[] = [];
  /** Each peer's commit index at its last link, by identity. */
  readonly #ledgers = new Map<string, number>();
  /** The digests of this node's boot events that were missing from its statement log and that peers have presented. */
  readonly #missed = new Set<string>();

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    this.#deps = deps;
    this.#judged = new Set(node.options.evidence.flatMap(({ name }) => (name.startsWith(PREFIX) ? [name] : [])));
    deps.links.opening.on((peer, session) => this.#onLinkOpen(peer, session));
    deps.links.ready.on((peer, commit) => this.#onLedgerShown(peer, commit));
    deps.links.explanationDue.on((peer) => this.#penalizeGap(peer));
    deps.statements.recalled.on((statement, digest) => this.#recalled(statement, digest));
  }

  /** Verifies this node's statement log. Call before loading anything else. */
  load(): void {
    const { crypto, options, self } = this.#node;
    const records = options.statements ?? [];
    const past = verifyOwnPast(crypto, self.established, records, options.statementsUnreadableAt);
    this.#reports = records.flatMap((record) => ownReport(record, self.aid)).slice(-LIMITS.reportsSentMax);
    if (past.damage === null) return;
    const { damage } = past;
    const text = damageText(damage, 'the own');
    this.#toReport = damage;
    this.#node.health.markDegraded(text);
    const sealer = { aid: self.aid, sign: (body: Uint8Array) => signObject(crypto, self.signKey, LABELS.seal, body) };
    this.#node.fx.persist({ kind: 'statements-rewrite', records: repairOwnPast(crypto, sealer, past) });
    this.#node.event(
      'PAST_DAMAGED',
      'critical',
      `${text}; the file is kept as statements.journal.corrupt-…; the node continues without that entry and reports it to its peers, which lower its trust (${damageClass(damage.kind)})`,
      self.text,
      null,
      dataOf(damage),
    );
  }

  /** Sends this node's damage reports, as the first messages on a new link. */
  #onLinkOpen(peer: Peer, session: Session): void {
    const damage = this.#toReport;
    this.#toReport = null;
    // `#report` sends a new report on this link too, so the loop skips it.
    if (damage !== null) this.#report(damage);
    for (const object of this.#reports.slice(0, damage === null ? undefined : -1)) this.#sendStatement(session, object);
    const { unexplained } = peer;
    if (unexplained === null) return;
    session.send({ kind: 'evidence', items: [{ of: 'boot', object: unexplained.held }] });
    this.#node.touched.add(session);
  }

  /** Records a connecting peer's commit index, and reports if it has decreased (SECU-12). */
  #onLedgerShown(peer: Peer, commit: number): void {
    const statement = peer.statement === null ? undefined : decodeStatement(peer.statement.body);
    const root =
      statement?.kind === 'ckroot' || statement?.kind === 'bye' ? decodeCheckpointRoot(statement.body) : undefined;
    const held = Math.max(this.#ledgers.get(peer.text) ?? 0, root?.commit ?? 0);
    this.#ledgers.set(peer.text, commit);
    if (commit >= held) return;
    const name = this.#node.nameOf(peer.text);
    this.#node.event(
      'LEDGER_CUT',
      'warning',
      `${name} came back with ${commit} log entries, but had ${held}: its card was restored, or its log was deleted or edited; it will fetch the rest again`,
      peer.text,
      null,
      { entries: commit, held, signed: root?.commit ?? null },
    );
  }

  /** Reports the loss of one of this node's statements, after a peer has returned that statement. */
  #recalled(statement: Statement, digest: Uint8Array): void {
    const place = { incarnation: statement.incarnation, number: statement.number };
    const index = (this.#node.options.statements ?? []).length;
    this.#report({ kind: 'lost', index, place, missing: digest, found: new Uint8Array(32) });
  }

  /** Handles a peer's report of damage in its own log. Returns whether the statement was such a report. */
  onReport(peer: Peer, object: SignedObject, statement: Statement): boolean {
    const { crypto, now } = this.#node;
    const damage = decodeDamage(statement.body);
    const signed =
      peer.established?.signKeys.some((key) => verifyObject(crypto, key, LABELS.statement, object)) ?? false;
    if (damage === undefined || !signed) return false;
    const digest = hex(crypto.sha256(object.body));
    const name = `${PREFIX}${digest}`;
    const isNews = !this.#judged.has(name) && this.#intake.admits(peer.text, digest, now.mono);
    // The peer's report is more exact than the gap in its boot event.
    const { unexplained } = peer;
    if (damage.kind !== 'lost') peer.unexplained = null;
    if (!isNews) return true;
    this.#judged.add(name);
    const why = damageText(damage);
    const breakClass = damageClass(damage.kind);
    const isFree = peer.newcomer || (breakClass === 'B1' && peer.lossDeclared);
    this.#deps.evidence.keep(breakClass, peer.aid, [object, ...halvesOf(peer, unexplained?.held ?? null)], why, name);
    if (!isFree) this.#deps.penalties.break(peer, breakClass, why);
    this.#reportBreak(peer, breakClass, isFree ? `${why}; its trust is unaffected` : why, {
      ...dataOf(damage),
      evidence: name,
    });
    return true;
  }

  /**
   * Penalizes a peer whose boot event skips an earlier boot, if the peer's first message was not a damage report or the
   * link ended first.
   */
  #penalizeGap(peer: Peer): void {
    const { unexplained } = peer;
    const held = unexplained === null ? undefined : decodeBoot(unexplained.held.body);
    if (unexplained === null || held === undefined) return;
    peer.unexplained = null;
    const damage: PastDamage = {
      kind: 'dropped',
      index: 0,
      place: { incarnation: held.incarnation, number: 0 },
      missing: bootDigest(this.#node.crypto, unexplained.held),
      found: decodeBoot(unexplained.shown.body)?.previousBoot ?? new Uint8Array(32),
    };
    const why = `${placeText(damage.place)}, which it signed and this node holds, is missing from its stored history: its next boot event names another one`;
    const name = `${PREFIX}${hex(this.#node.crypto.sha256(unexplained.held.body, unexplained.shown.body))}`;
    if (this.#judged.has(name)) return;
    this.#judged.add(name);
    this.#deps.evidence.keep('B2', peer.aid, [unexplained.shown, ...halvesOf(peer, unexplained.held)], why, name);
    this.#deps.penalties.break(peer, 'B2', why);
    const { index: _, ...data } = dataOf(damage);
    this.#reportBreak(peer, 'B2', why, { ...data, evidence: name });
  }

  /**
   * Raises an event if a peer presents an earlier boot event of this node that is missing from the local statement log.
   */
  onOwnBootShown(by: string, boot: Boot, digest: Uint8Array): void {
    const { crypto, options, self } = this.#node;
    const known = [...ownBoots(options.statements ?? [], crypto), bootDigest(crypto, self.bootObject)];
    if (
      boot.incarnation >= self.boot.incarnation ||
      known.some((own) => bytesEqual(own, digest)) ||
      this.#missed.has(hex(digest))
    )
      return;
    this.#missed.add(hex(digest));
    const place = placeText({ incarnation: boot.incarnation, number: 0 });
    this.#node.event(
      'PAST_DAMAGED',
      'critical',
      `${place} is missing from this node's stored history, but ${this.#node.nameOf(by)} has it; its trust in this node has fallen (B2)`,
      self.text,
      null,
      { kind: 'dropped', incarnation: boot.incarnation, number: 0, class: 'B2' },
    );
  }

  #report(damage: PastDamage): void {
    const object = this.#deps.statements.say('report', encodeDamage(damage));
    this.#reports = [...this.#reports, object].slice(-LIMITS.reportsSentMax);
  }

  #sendStatement(session: Session, object: SignedObject): void {
    const serial = decodeStatement(object.body)?.number ?? 0;
    session.send({
      kind: 'gossip',
      topic: GOSSIP_TOPIC.STATEMENT,
      origin: this.#node.self.aid,
      serial,
      body: packStatement(object),
    });
    this.#node.touched.add(session);
  }

  #reportBreak(peer: Peer, breakClass: BreakClass, why: string, data: Readonly<Record<string, string | number>>): void {
    const { debtMicros, historyTenths, standing } = BREAK_RULES[breakClass];
    const name = this.#node.nameOf(peer.text);
    const cost =
      breakClass === 'B1'
        ? 'a declared loss (B1)'
        : `${breakClass}: debt +${debtMicros / 1_000_000}, credits ×0.${historyTenths}`;
    const frozen =
      standing === 'frozen' ? `; frozen until the owner runs: robonet identity settle ${name} --restored` : '';
    this.#node.event(
      'PAST_DAMAGED',
      breakClass === 'B1' ? 'notice' : 'warning',
      `${name}: ${why} (${cost}; trust is T${this.#deps.access.levelOf(peer)} now${frozen}); both sides' records are kept as evidence`,
      peer.text,
      null,
      { ...data, class: breakClass, level: this.#deps.access.levelOf(peer) },
    );
  }
}

/** Returns the signed objects that this node holds from its earlier history with the peer, for use as evidence. */
function halvesOf(peer: Peer, boot: SignedObject | null): readonly SignedObject[] {
  return [boot, peer.bootObject, peer.statement, ...peer.peerCheckpoints, ...peer.ownCheckpoints].filter(
    (object) => object !== null,
  );
}

function ownReport(record: Uint8Array, aid: Uint8Array): readonly SignedObject[] {
  const object = unpackStatement(record);
  const statement = object === undefined ? undefined : decodeStatement(object.body);
  if (object === undefined || statement?.kind !== 'report' || !bytesEqual(statement.aid, aid)) return [];
  return decodeDamage(statement.body) === undefined ? [] : [object];
}

function dataOf({ kind, index, place, missing, found }: PastDamage): Readonly<Record<string, string | number>> {
  return {
    kind,
    index: index + 1,
    incarnation: place.incarnation,
    number: place.number,
    missing: hex(missing),
    found: hex(found),
    class: damageClass(kind),
  };
}
