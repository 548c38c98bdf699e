/** Records what was decided, refused and dropped here during a network partition. A peer's restart is not a partition. */
import { BYTES } from '#core/msgpack/shape.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { decodeChange } from '#mesh/admission/entries.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { Presence } from '#mesh/node/links/presence.ts';
import type { Rpc } from '#mesh/node/links/rpc.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import type { NodeContext } from '#mesh/node/state/node-context.ts';
import type { LogReplica } from './log-replica.ts';
import {
  decodeSplitAccount,
  type PartitionAction,
  encodeSplitAccount,
  SPLIT_METHOD,
  type SplitAccount,
  withAction,
} from './split-account.ts';

interface Absence {
  /** The local wall-clock time at which the absent member was last heard from. */
  readonly since: Millis;
  readonly incarnation: number;
  /**
   * The commit index when the member was last heard from. A quorum may commit more before the member is declared down.
   */
  readonly index: number;
}

interface Dependencies {
  readonly presence: Presence;
  readonly rpc: Rpc;
  readonly replica: LogReplica;
}

export class PartitionRecorder {
  readonly #node: NodeContext;
  readonly #away = new Map<AidText, Absence>();
  /**
   * The latest commands refused for lack of a quorum. When a partition ends, those within it are copied to its record.
   */
  #refused: readonly PartitionAction[] = [];
  /**
   * The latest overwritten entries, with the time at which each was dropped. An entry can be dropped before any member
   * returns.
   */
  #dropped: readonly { readonly deed: PartitionAction; readonly droppedAt: Millis }[] = [];
  #account: SplitAccount | null = null;
  /**
   * The time at which the partition's record is final: no member has returned for a while, and conflicting entries have
   * been dropped.
   */
  #settlesAt: Millis = NEVER;

  constructor(node: NodeContext, deps: Dependencies) {
    this.#node = node;
    const stored = node.options.documents.split ?? null;
    this.#account = stored === null ? null : (decodeSplitAccount(stored) ?? null);
    deps.presence.memberDown.on((id, incarnation) => this.#onGone(id, incarnation));
    deps.presence.memberUp.on((id, incarnation) => this.#onReturned(id, incarnation));
    deps.rpc.handle(SPLIT_METHOD, (session, _peer, wireId) => {
      session.answer(wireId, BYTES, this.#account === null ? new Uint8Array(0) : encodeSplitAccount(this.#account));
      this.#node.touched.add(session);
    });
    deps.replica.discarded.on((sealed) => this.#onDropped(sealed));
  }

  /** This node's record of the latest partition; null if it has seen none. */
  get account(): SplitAccount | null {
    return this.#account;
  }

  /** Records that a member became unreachable, and its incarnation. */
  #onGone(id: AidText, incarnation: number): void {
    if (this.#away.has(id)) return;
    const peer = this.#node.peers.get(id);
    const index = peer?.heardCommit ?? this.#node.mesh?.log.commitIndex ?? 0;
    this.#away.set(id, { since: peer?.heardWall ?? this.#node.now.wall, incarnation, index });
  }

  #onReturned(id: AidText, incarnation: number): void {
    const away = this.#away.get(id);
    const { mesh, now } = this.#node;
    if (away === undefined || mesh === null) return;
    const known = this.#settlesAt === NEVER ? null : this.#account;
    const account = known ?? this.#begin(away);
    this.#away.delete(id);
    if (away.incarnation !== incarnation) return;
    this.#account = { ...account, from: Math.min(account.from, away.since), apart: [...account.apart, id] };
    this.#settlesAt = now.mono + LIMITS.splitSettlesMs;
  }

  /** Records a command refused for lack of a quorum. */
  onRefused(what: string): void {
    this.#refused = [...this.#refused, { what, at: this.#node.now.wall, index: null }].slice(-LIMITS.deedsMax);
  }

  /** Records an uncommitted entry that was overwritten. */
  #onDropped({ entry }: SealedEntry): void {
    const deed = partitionActionOf(entry.kind, entry.body, entry.at, entry.index);
    if (deed === undefined) return;
    this.#dropped = [...this.#dropped, { deed, droppedAt: this.#node.now.wall }].slice(-LIMITS.deedsMax);
    if (this.#account !== null && this.#settlesAt !== NEVER)
      this.#account = { ...this.#account, dropped: withAction(this.#account.dropped, deed) };
  }

  get wakeAt(): Millis {
    return this.#settlesAt;
  }

  tick(): void {
    if (this.#node.now.mono < this.#settlesAt || this.#account === null) return;
    this.#settlesAt = NEVER;
    const { from, until, apart, decided, refused, dropped } = this.#account;
    const names = apart.map((text) => this.#node.nameOf(text)).join(', ');
    const seconds = Math.round((until - from) / 1_000);
    this.#node.fx.persist({ kind: 'document', name: 'split', record: encodeSplitAccount(this.#account) });
    this.#node.event(
      'SPLIT_HEALED',
      'notice',
      `this node was partitioned from ${names} for ${seconds} s; committed meanwhile: ${decided.count}, refused: ${refused.count}, dropped: ${dropped.count}. \`robonet heal-report\` shows what each side did`,
      null,
      null,
      { apart: apart.length, seconds, decided: decided.count, refused: refused.count, dropped: dropped.count },
    );
  }

  /** Starts the record from local state, before returning members send anything. */
  #begin({ since, index }: Absence): SplitAccount {
    const { self, now, mesh } = this.#node;
    const members = mesh?.members().map(({ text }) => text) ?? [];
    const together = members.filter((text) => text === self.text || !this.#away.has(text));
    const voters = mesh?.log.config.voters ?? [];
    const reached = voters.filter((text) => together.includes(text)).length;
    const quorum = mesh?.log.quorum ?? 1;
    // A side without a quorum decided nothing. Its last entries were committed before the partition.
    const entries = reached < quorum ? [] : (mesh?.log.committed.filter(({ entry }) => entry.index > index) ?? []);
    const decided = entries.flatMap(
      ({ entry }) => partitionActionOf(entry.kind, entry.body, entry.at, entry.index) ?? [],
    );
    const refused = this.#refused.filter(({ at }) => at >= since);
    const dropped = this.#dropped.filter(({ droppedAt }) => droppedAt >= since).map(({ deed }) => deed);
    const leader = mesh?.log.leader ?? null;
    return {
      from: since,
      until: now.wall,
      together,
      apart: [],
      term: mesh?.log.term ?? 0,
      leader: leader !== null && together.includes(leader) ? leader : null,
      voters: { reached, all: voters.length, quorum },
      decided: { count: decided.length, newest: decided.slice(-LIMITS.deedsMax) },
      refused: { count: refused.length, newest: refused },
      dropped: { count: dropped.length, newest: dropped },
    };
  }
}

/** Describes an entry for the report; undefined for the log's internal entries. */
function partitionActionOf(kind: string, body: Uint8Array, at: Millis, index: number): PartitionAction | undefined {
  const isDecision = kind === ENTRY_KINDS.config || decodeChange(kind, body) !== undefined;
  return isDecision ? { what: kind, at, index } : undefined;
}
