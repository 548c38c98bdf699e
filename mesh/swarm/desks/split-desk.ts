/**
 * Splits of the network as this node lived through them: who was out of reach and lived on, what was decided, refused and
 * dropped here meanwhile. Who was merely off, or restarted, has done nothing that would have to be told.
 */
import { decodeChange } from '#mesh/admission/entries.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { ENTRY_KINDS } from '#mesh/consensus/raft/config-history.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { SwarmCore } from '../core.ts';
import { SWARM_LIMITS as LIMITS } from '../limits.ts';
import type { SplitDoor } from '../doors/links.ts';
import { decodeSplitAccount, type Deed, encodeSplitAccount, type SplitAccount, withDeed } from '../split-account.ts';

interface Away {
  /** When it was heard last, by our wall clock. */
  readonly since: Millis;
  readonly incarnation: number;
  /** How far our log was decided then: a quorum goes on before anybody is taken for dead. */
  readonly index: number;
}

export class SplitDesk implements SplitDoor {
  readonly #core: SwarmCore;
  readonly #away = new Map<AidText, Away>();
  /** Commands that could not be decided, the newest; those of a split are picked when it is over. */
  #refused: readonly Deed[] = [];
  /** Entries that gave way to others, the newest, and when that was: it can come before anybody is seen to return. */
  #dropped: readonly { readonly deed: Deed; readonly droppedAt: Millis }[] = [];
  #account: SplitAccount | null = null;
  /** When the account is complete: nobody returned for a while, and what was to be dropped is. */
  #settlesAt: Millis = NEVER;

  constructor(core: SwarmCore) {
    this.#core = core;
    const stored = core.options.documents.split ?? null;
    this.#account = stored === null ? null : (decodeSplitAccount(stored) ?? null);
  }

  get account(): SplitAccount | null {
    return this.#account;
  }

  onGone(id: AidText, incarnation: number): void {
    if (this.#away.has(id)) return;
    const peer = this.#core.peers.get(id);
    const index = peer?.heardCommit ?? this.#core.mesh?.log.commitIndex ?? 0;
    this.#away.set(id, { since: peer?.heardWall ?? this.#core.now.wall, incarnation, index });
  }

  onReturned(id: AidText, incarnation: number): void {
    const away = this.#away.get(id);
    const { mesh, now } = this.#core;
    if (away === undefined || mesh === null) return;
    const known = this.#settlesAt === NEVER ? null : this.#account;
    const account = known ?? this.#begin(away);
    this.#away.delete(id);
    if (away.incarnation !== incarnation) return;
    this.#account = { ...account, from: Math.min(account.from, away.since), apart: [...account.apart, id] };
    this.#settlesAt = now.mono + LIMITS.splitSettlesMs;
  }

  onRefused(what: string): void {
    this.#refused = [...this.#refused, { what, at: this.#core.now.wall, index: null }].slice(-LIMITS.deedsMax);
  }

  onDropped({ entry }: SealedEntry): void {
    const deed = deedOf(entry.kind, entry.body, entry.at, entry.index);
    if (deed === undefined) return;
    this.#dropped = [...this.#dropped, { deed, droppedAt: this.#core.now.wall }].slice(-LIMITS.deedsMax);
    if (this.#account !== null && this.#settlesAt !== NEVER) this.#account = { ...this.#account, dropped: withDeed(this.#account.dropped, deed) };
  }

  get wakeAt(): Millis {
    return this.#settlesAt;
  }

  tick(): void {
    if (this.#core.now.mono < this.#settlesAt || this.#account === null) return;
    this.#settlesAt = NEVER;
    const { from, until, apart, decided, refused, dropped } = this.#account;
    const names = apart.map((text) => this.#core.nameOf(text)).join(', ');
    const seconds = Math.round((until - from) / 1_000);
    this.#core.fx.persist({ kind: 'document', name: 'split', record: encodeSplitAccount(this.#account) });
    this.#core.event(
      'SPLIT_HEALED',
      'notice',
      `this node was apart from ${names} for ${seconds} s; decided meanwhile: ${decided.count}, refused: ${refused.count}, dropped: ${dropped.count}. \`robonet heal-report\` says what each side did`,
      null,
      null,
      { apart: apart.length, seconds, decided: decided.count, refused: refused.count, dropped: dropped.count },
    );
  }

  /** What there was here, before those who return have told anything. */
  #begin({ since, index }: Away): SplitAccount {
    const { self, now, mesh } = this.#core;
    const members = mesh?.members().map(({ text }) => text) ?? [];
    const together = members.filter((text) => text === self.text || !this.#away.has(text));
    const voters = mesh?.log.config.voters ?? [];
    const reached = voters.filter((text) => together.includes(text)).length;
    const quorum = mesh?.log.quorum ?? 1;
    // Without a quorum nothing is decided: what ended up in the log last was, with the others.
    const entries = reached < quorum ? [] : (mesh?.log.committed.filter(({ entry }) => entry.index > index) ?? []);
    const decided = entries.flatMap(({ entry }) => deedOf(entry.kind, entry.body, entry.at, entry.index) ?? []);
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

/** A decision worth telling of; the log also holds marks of its own. */
function deedOf(kind: string, body: Uint8Array, at: Millis, index: number): Deed | undefined {
  const isDecision = kind === ENTRY_KINDS.config || decodeChange(kind, body) !== undefined;
  return isDecision ? { what: kind, at, index } : undefined;
}
