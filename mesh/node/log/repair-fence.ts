/** Passes log messages from the links to the replica (C-57). Peers that follow different quorum repairs may only read each other's log. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { LogMessage } from '#mesh/consensus/log.ts';
import type { LogInput } from '#mesh/consensus/node/log-effects.ts';
import type { ConsensusMessage } from '#mesh/consensus/raft/messages.ts';
import { REPAIR_LIMITS as LIMITS } from '#mesh/consensus/repair/limits.ts';
import { decodeStanding, encodeStanding, type RepairMark, type Standing } from '#mesh/consensus/repair/standing.ts';
import { endOf } from '#mesh/consensus/repair/whole-log.ts';
import { Reassembler } from '#mesh/consensus/wire/fragments.ts';
import { decodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { decodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { Links } from '#mesh/node/links/links.ts';
import type { MeshState } from '#mesh/node/state/mesh-state.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { Peer } from '#mesh/node/state/peer.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import type { Session } from '#mesh/session/session.ts';
import { decodeStoreMessage, type StoreMessage } from '#mesh/store/messages.ts';
import type { LogReplica } from './log-replica.ts';

interface Survey {
  readonly asked: readonly AidText[];
  readonly answers: Map<AidText, Standing>;
  readonly until: Millis;
  readonly done: (answers: ReadonlyMap<AidText, Standing>) => void;
}

interface Dependencies {
  readonly links: Links;
  readonly replica: LogReplica;
}

interface Hooks {
  /** Whether two machines claim this identity. */
  readonly isDisputed: (member: AidText) => boolean;
  /** Whether this voter ignores the member because, as leader, it withheld requests from the log. */
  readonly isIgnored: (member: AidText) => boolean;
  /** Offers a message to the copying of another node's log. Returns true if the message was consumed. */
  readonly takeCopy: (from: AidText, part: Extract<LogMessage, { kind: 'append' | 'snapshot' }>) => boolean;
}

export class RepairFence {
  readonly storeMessage = new Signal<[from: AidText, message: StoreMessage]>();
  /** Emitted when a peer reports that it follows a different quorum repair than this node. */
  readonly diverged = new Signal<[peer: AidText, standing: Standing, mesh: MeshState]>();
  readonly #node: NodeContext;
  readonly #deps: Dependencies;
  readonly #hooks: Hooks;
  readonly #fragments = new Reassembler();
  /** The quorum repair that each linked peer follows, or null if the peer has reported none. */
  readonly #marks = new Map<AidText, RepairMark | null>();
  readonly #surveys = new Set<Survey>();

  constructor(node: NodeContext, deps: Dependencies, hooks: Hooks) {
    this.#node = node;
    this.#deps = deps;
    this.#hooks = hooks;
    deps.links.ready.on((peer, commit) => this.#onLinked(peer.text, commit));
    deps.links.closing.on((peer) => this.#onUnlinked(peer.text));
    deps.links.messages.handle('raft', (message, peer, session) => this.#onRaft(peer, session, message.body));
    deps.replica.exchanged.on(() => this.#onExchanged());
  }

  #onLinked(peer: AidText, commit: number): void {
    this.#marks.set(peer, null);
    if (this.isApart(peer)) this.#sendStanding(peer, false);
    this.#step({ kind: 'linked', peer, commit: this.isApart(peer) ? 0 : commit });
  }

  #onUnlinked(peer: AidText): void {
    this.#marks.delete(peer);
    this.#step({ kind: 'unlinked', peer });
  }

  /**
   * Sends this node's new log position to every linked peer and restarts replication, after the local log was replaced.
   */
  #onExchanged(): void {
    for (const peer of this.#marks.keys()) {
      this.#sendStanding(peer, true);
      this.#step({ kind: 'linked', peer, commit: 0 });
    }
  }

  #onMessage(from: AidText, message: LogMessage | ConsensusMessage | Standing, bytesMax: number): void {
    if (message.kind === 'standing') return this.#onStanding(from, message);
    if ((message.kind === 'append' || message.kind === 'snapshot') && this.#hooks.takeCopy(from, message)) return;
    if (this.isApart(from) && message.kind !== 'fetch' && message.kind !== 'fetch-snapshot') return;
    // A server in an identity conflict may not vote, but may still exchange signed entries.
    const isDisputed = this.#hooks.isDisputed(from) && message.kind !== 'fetch' && message.kind !== 'append';
    if (!isDisputed && !this.#hooks.isIgnored(from)) this.#step({ kind: 'receive', from, message, bytesMax });
  }

  #onStanding(peer: AidText, standing: Standing): void {
    const { mesh } = this.#node;
    if (mesh === null || !this.#marks.has(peer)) return;
    const wasApart = this.isApart(peer);
    this.#marks.set(peer, standing.repair);
    const isApart = this.isApart(peer);
    if (standing.asks) this.#sendStanding(peer, false);
    if (isApart !== wasApart) {
      // The peer's earlier messages were about a different log, so reset its replication state.
      this.#step({ kind: 'unlinked', peer });
      this.#step({ kind: 'linked', peer, commit: isApart ? 0 : standing.commit });
    } else if (standing.asks && !isApart) this.#deps.replica.onLog(mesh.log.remind(peer));
    if (isApart) this.diverged.emit(peer, standing, mesh);
    for (const { asked, answers } of this.#surveys) if (asked.includes(peer)) answers.set(peer, standing);
    this.tick();
  }

  /** Whether a linked member follows a different repair than this node. */
  isApart(peer: AidText): boolean {
    const theirs = this.#marks.get(peer);
    const ours = this.#node.mesh?.log.repairs.at(-1);
    if (theirs === undefined) return false;
    return theirs === null ? ours !== undefined : ours === undefined || !bytesEqual(theirs.digest, ours.digest);
  }

  /** The linked members that follow a different repair. */
  apart(): readonly { readonly peer: AidText; readonly repair: Standing['repair'] }[] {
    return [...this.#marks].flatMap(([peer, repair]) => (this.isApart(peer) ? [{ peer, repair }] : []));
  }

  /** Requests the log position of each of `peers` that is linked. `done` receives the responses that arrive in time. */
  survey(peers: readonly AidText[], done: Survey['done']): void {
    const { mesh, now } = this.#node;
    const asked = peers.filter((peer) => this.#marks.has(peer));
    if (mesh === null || asked.length === 0) return done(new Map());
    this.#surveys.add({
      asked,
      answers: new Map(),
      done,
      until: now.mono + LIMITS.answerElections * this.#deps.replica.rulesOf(mesh.mesh).timing.electionMsMax,
    });
    for (const peer of asked) this.#sendStanding(peer, true);
  }

  get wakeAt(): Millis {
    return this.#surveys.values().next().value?.until ?? NEVER;
  }

  tick(): void {
    for (const survey of this.#surveys) {
      if (survey.answers.size < survey.asked.length && this.#node.now.mono < survey.until) continue;
      this.#surveys.delete(survey);
      survey.done(survey.answers);
    }
  }

  #sendStanding(peer: AidText, asks: boolean): void {
    const { mesh, now } = this.#node;
    if (mesh === null) return;
    const { log } = mesh;
    const newest = log.repairs.at(-1);
    const repair = newest === undefined ? null : { digest: newest.digest, heir: newest.entry.voter };
    const isLed = log.leader !== null && (log.leaderlessFor(now) ?? 1) < 1;
    this.#deps.replica.send(
      peer,
      encodeStanding({ kind: 'standing', asks, repair, commit: log.commitIndex, end: endOf(log.stored), isLed }),
    );
  }

  #step(input: LogInput): void {
    const { mesh, now } = this.#node;
    if (mesh !== null) this.#deps.replica.onLog(mesh.log.step(input, now));
  }

  #onRaft(peer: Peer, session: Session, part: Uint8Array): void {
    const body = this.#fragments.take(session, part);
    if (body === null || this.#node.health.isLogPaused) return;
    const decoded = decodeLogMessage(body) ?? decodeConsensusMessage(body) ?? decodeStanding(body);
    const forStore = decoded === undefined ? decodeStoreMessage(body) : undefined;
    if (forStore !== undefined)
      return this.isApart(peer.text) ? undefined : this.storeMessage.emit(peer.text, forStore);
    if (decoded === undefined && this.#deps.links.isNewer(session)) return;
    if (decoded === undefined)
      return this.#deps.links.misbehaved(session, 'RMP_INVALID', 'a ledger message does not decode');
    return this.#onMessage(peer.text, decoded, this.#node.messageBytesMax(session));
  }
}
