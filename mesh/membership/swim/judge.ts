/**
 * Decides each member's state from updates and timeouts. A message on a member's own link outweighs any report about
 * that member, accusations are weighted by the number of members that probed it, and reports about this node are
 * refuted.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { LocalHealth } from './health.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import type { GossipRow, Update } from './messages.ts';
import { type Case, isSuspicious, suspicionMs } from './suspicion.ts';
import type { MemberState, MemberTable, Row } from './table.ts';
import { compareVersions, isPlausibleRise, type Version, versionAbove } from './version.ts';

export interface MemberChange {
  readonly id: string;
  readonly from: MemberState;
  readonly to: MemberState;
  readonly why: string;
}

/** The effects of an update or a timeout. */
export interface Verdicts {
  readonly changes: MemberChange[];
  /** Members that have become unstable (true) or steady again. */
  readonly unstable: { readonly id: string; readonly unstable: boolean }[];
  /** Updates to gossip. */
  readonly news: Update[];
  /** Members to probe at once, because another member suspects them. */
  readonly toProbe: string[];
}

export class Judge {
  readonly #self: string;
  readonly #table: MemberTable;
  readonly #health: LocalHealth;
  /** The members that have a deadline, because they are suspect, accused or unstable. */
  readonly #watched = new Set<string>();
  /** When each member's last counted accusation of this node arrived. */
  readonly #accusedAt = new Map<string, Millis>();
  #version: Version;
  #members = 1;
  /** The factor by which network congestion lengthens suspicions; 1 without congestion. */
  congestion = 1;
  #verdicts: Verdicts = empty();

  constructor(self: string, incarnation: number, table: MemberTable, health: LocalHealth) {
    this.#self = self;
    this.#table = table;
    this.#health = health;
    this.#version = { incarnation, counter: 0 };
    this.#setOwn();
  }

  /** The `alive` update that states this node's current version. */
  get own(): Update {
    return { kind: 'alive', id: this.#self, version: this.#version };
  }

  /** Sets the number of members, and refreshes this node's own row, because this node may have just become a member. */
  set members(count: number) {
    this.#members = count;
    this.#setOwn();
  }

  /** Forgets a former member. */
  strike(id: string): void {
    this.#watched.delete(id);
    this.#accusedAt.delete(id);
  }

  /** Returns and clears the accumulated effects. */
  take(): Verdicts {
    const taken = this.#verdicts;
    const { changes, unstable, news, toProbe } = taken;
    if (changes.length + unstable.length + news.length + toProbe.length > 0) this.#verdicts = empty();
    return taken;
  }

  get wakeAt(): Millis {
    let earliest: Millis = NEVER;
    for (const id of this.#watched) earliest = Math.min(earliest, this.#deadlineOf(this.#table.peek(id)));
    return earliest;
  }

  /** Records a message from the member itself, which overrides reports about it for `heardMs`. */
  heard(id: string, now: Millis): void {
    const { heardAt, state, own, accusers } = this.#table.peek(id);
    // Called often, so skip the write if nothing would change.
    if (state === 'up' && own === 'nothing' && accusers.length === 0 && now - heardAt < LIMITS.heardMs / 3) return;
    this.#table.change(id, (row) => {
      row.heardAt = now;
      row.own = 'nothing';
      // Direct contact cancels earlier accusations.
      row.accusers = [];
      if (row.state === 'suspect' || row.state === 'down') this.#become(id, row, 'up', now, 'heard directly');
    });
  }

  /** Records an authenticated link, with the member's incarnation. */
  linked(id: string, incarnation: number, now: Millis): void {
    this.#table.change(id, (row) => {
      row.heardAt = now;
      row.own = 'nothing';
      const version = { incarnation, counter: 0 };
      if (compareVersions(version, row.version) > 0) {
        this.#renew(row, version);
        this.#verdicts.news.push({ kind: 'alive', id, version });
      }
      this.#become(id, row, 'up', now, 'link established');
    });
  }

  /**
   * Records a failed probe or a refused connection.
   * @param witnesses the helpers whose probes failed too
   */
  failed(id: string, own: 'silent' | 'refused', witnesses: readonly string[], now: Millis): void {
    const { state } = this.#table.peek(id);
    if (state !== 'up' && state !== 'suspect') return;
    this.#table.change(id, (row) => {
      const news = row.own === 'nothing';
      if (row.own !== 'refused') row.own = own;
      row.accusers = [...new Set([...row.accusers, ...witnesses])];
      this.#suspect(
        id,
        row,
        now,
        own === 'refused' ? 'connection lost and refused again' : 'no answer, directly or through others',
      );
      if (news) this.#verdicts.news.push({ kind: 'accuse', id, version: row.version, by: this.#self });
    });
  }

  /** Applies an update from a linked member. Returns whether to gossip it. */
  onUpdate(update: Update, from: string, now: Millis): boolean {
    if (update.id === this.#self) return this.#aboutUs(update, from, now);
    const row = this.#table.peek(update.id);
    const direct = from === update.id;
    if (!direct && !isPlausibleRise(row.version, update.version) && compareVersions(update.version, row.version) > 0)
      return false;
    switch (update.kind) {
      case 'alive':
        return this.#onAlive(update.id, update.version, direct, now);
      case 'accuse':
        return this.#onAccusation(update, now);
      case 'farewell':
        return this.#onLeave(update, from, direct, now);
      case 'shaky':
        return this.#onUnstable(update, now);
    }
  }

  /** Applies a row of another member's table. Returns whether the row contained new information. */
  onRow(row: GossipRow, from: string, now: Millis): boolean {
    const { id, version } = row;
    switch (row.state) {
      case 'here':
        return this.onUpdate({ kind: 'alive', id, version }, from, now);
      case 'stopped':
      case 'left':
        return this.onUpdate({ kind: 'farewell', id, version, forGood: row.state === 'left' }, from, now);
      case 'down': {
        // Treat a `down` row as accusations by its listed accusers and by its sender.
        const reasons = new Set([...row.accusers, from]);
        return [...reasons].map((by) => this.onUpdate({ kind: 'accuse', id, version, by }, from, now)).includes(true);
      }
    }
  }

  /** Handles the suspicions and unstable periods whose deadline has passed. */
  tick(now: Millis): void {
    for (const id of [...this.#watched]) {
      const row = this.#table.peek(id);
      if (now < this.#deadlineOf(row)) continue;
      if (row.state !== 'suspect') {
        this.#settleStability(id, now);
        if (row.state === 'up' && row.accusers.length >= LIMITS.accusersMin)
          this.#table.change(id, (kept) => this.#suspect(id, kept, now, 'silent since others suspect it'));
        continue;
      }
      this.#table.change(id, (kept) => this.#expireSuspicion(id, kept, now));
    }
  }

  /** Extends suspicions by the length of a local event-loop stall. */
  stalled(lagMs: Millis, now: Millis): void {
    for (const id of this.#watched)
      this.#table.change(id, (row) => {
        if (row.state === 'suspect') row.suspectAt = Math.min(now, row.suspectAt + lagMs);
      });
  }

  #expireSuspicion(id: string, row: Row, now: Millis): void {
    const seconds = ((now - row.suspectAt) / 1_000).toFixed(1);
    // Direct contact outweighs reports. The member refutes the reports itself.
    if (row.own === 'nothing' && now - row.heardAt < LIMITS.heardMs)
      return this.#become(id, row, 'up', now, 'heard directly, whatever others say');
    if (row.own !== 'nothing') row.accusers = [...new Set([...row.accusers, this.#self])];
    this.#become(
      id,
      row,
      'down',
      now,
      `suspect for ${seconds} s, by ${row.accusers.length} ${row.accusers.length === 1 ? 'member' : 'members'}, without an answer`,
    );
  }

  #onAlive(id: string, version: Version, direct: boolean, now: Millis): boolean {
    const known = this.#table.peek(id);
    if (compareVersions(version, known.version) <= 0) return false;
    this.#table.change(id, (row) => {
      const contradicted = row.state === 'suspect' || row.state === 'down';
      const sameRun = row.version.incarnation === version.incarnation;
      this.#renew(row, version);
      if (direct) row.heardAt = now;
      // A member raises its counter only to refute an accusation, even one that this node missed.
      if (sameRun) this.#countRefutation(id, row, now);
      this.#become(
        id,
        row,
        'up',
        now,
        contradicted && sameRun ? 'it refuted the suspicion' : 'it is reported to be online',
      );
    });
    return true;
  }

  #onAccusation({ id, version, by }: Extract<Update, { kind: 'accuse' }>, now: Millis): boolean {
    const known = this.#table.peek(id);
    const order = compareVersions(version, known.version);
    // Ignore stale accusations, self-accusations, this node's own, and those by absent members.
    if (order < 0 || by === id || by === this.#self || !this.#isHere(by)) return false;
    if (
      order === 0 &&
      (known.state === 'down' || known.state === 'stopped' || known.state === 'left' || known.accusers.includes(by))
    )
      return false;
    if (order === 0 && known.accusers.length > LIMITS.confirmationsMax) return false;
    this.#table.change(id, (row) => {
      if (order > 0) {
        this.#renew(row, version);
        if (row.state !== 'suspect') this.#become(id, row, 'up', now, 'it is reported to be online');
      }
      row.accusers = [...row.accusers, by];
      this.#verdicts.toProbe.push(id);
      if (
        row.own === 'nothing' &&
        now - row.heardAt < LIMITS.heardMs &&
        isSuspicious({ others: row.accusers.length, own: row.own })
      ) {
        // The member was heard recently, so suspect it only if it stays silent.
        this.#watched.add(id);
        return;
      }
      this.#suspect(id, row, now, 'other members cannot reach it');
    });
    return true;
  }

  #onLeave(
    { id, version, forGood }: Extract<Update, { kind: 'farewell' }>,
    from: string,
    direct: boolean,
    now: Millis,
  ): boolean {
    const known = this.#table.peek(id);
    const order = compareVersions(version, known.version);
    if (order < 0 || (order === 0 && (known.state === 'left' || (known.state === 'stopped' && !forGood)))) return false;
    let news = true;
    this.#table.change(id, (row) => {
      if (order > 0) this.#renew(row, version);
      const by = [...new Set([...(row.farewell?.by ?? []), from])];
      news = order > 0 || row.farewell === null;
      row.farewell = { forGood, by };
      // A farewell reported by one third party counts only as an accusation, until it is confirmed or expires.
      if (direct || by.length >= LIMITS.accusersMin || row.state === 'down' || this.#members <= 2)
        this.#become(id, row, forGood ? 'left' : 'stopped', now, forGood ? 'left the mesh' : 'shut down cleanly');
      else {
        row.accusers = [...new Set([...row.accusers, from])];
        this.#verdicts.toProbe.push(id);
        this.#suspect(id, row, now, 'another member reports that it shut down');
      }
    });
    return news;
  }

  /** Updates this node's own row. */
  #setOwn(): void {
    this.#table.change(this.#self, (row) => {
      row.version = this.#version;
      row.state = 'up';
    });
  }

  /** Records that this node finds the member's responses often late, and gossips that. */
  shaky(id: string, now: Millis): void {
    const update = { kind: 'shaky', id, version: this.#table.version(id), by: this.#self } as const;
    if (this.#onUnstable(update, now)) this.#verdicts.news.push(update);
  }

  /**
   * Records a report that a member's responses are late, and returns whether to gossip it. The member becomes unstable
   * with two reporters, which rules out a bad link on the reporter's side. In a mesh of two, one reporter is enough.
   */
  #onUnstable({ id, version, by }: Extract<Update, { kind: 'shaky' }>, now: Millis): boolean {
    const known = this.#table.peek(id);
    const recent = known.shakyBy.filter(({ at }) => now - at < LIMITS.unstableMs);
    if (compareVersions(version, known.version) < 0 || by === id) return false;
    const current = recent.filter(({ at }) => now - at < LIMITS.shakyMs);
    // Further reports add nothing. They would displace the recorded reports, which would then be gossiped again,
    // without end.
    if (current.length >= LIMITS.accusersMin || current.some((said) => said.by === by)) return false;
    this.#table.change(id, (row) => {
      row.shakyBy = [...recent.filter((said) => said.by !== by), { by, at: now }].slice(-LIMITS.rowAccusersMax);
      if (row.shakyBy.length >= Math.min(LIMITS.accusersMin, this.#members - 1)) this.#makeUnstable(id, row, now);
    });
    // On a congested network, late responses are no evidence against one member.
    return this.congestion === 1;
  }

  /** Refutes any update about this node that this node did not make. */
  #aboutUs(update: Update, from: string, now: Millis): boolean {
    // Other members can judge this node's link quality better, so do not refute them.
    if (update.kind === 'shaky') return false;
    const order = compareVersions(update.version, this.#version);
    // Ignore stale updates, and those with a counter too high to refute (M-14, M-20).
    if (order < 0 || (update.kind === 'alive' && order === 0) || update.version.counter >= LIMITS.counterMax)
      return false;
    this.#version = versionAbove(update.version);
    this.#setOwn();
    // Count repeated accusations from one member once, or it could slow every node's failure detection.
    if (
      update.kind === 'accuse' &&
      now - (this.#accusedAt.get(from) ?? Number.NEGATIVE_INFINITY) >= LIMITS.unstableMs
    ) {
      this.#accusedAt.set(from, now);
      this.#health.bad();
    }
    this.#verdicts.news.push(this.own);
    return false;
  }

  #isHere(id: string): boolean {
    const state = this.#table.state(id);
    return state === 'up' || state === 'suspect';
  }

  #suspect(id: string, row: Row, now: Millis, why: string): void {
    if (row.state === 'suspect' || !isSuspicious({ others: row.accusers.length, own: row.own })) return;
    row.suspectAt = now;
    this.#become(id, row, 'suspect', now, why);
  }

  #renew(row: Row, version: Version): void {
    row.version = version;
    row.own = 'nothing';
    row.accusers = [];
    row.farewell = null;
  }

  #become(id: string, row: Row, to: MemberState, now: Millis, why: string): void {
    const from = row.state;
    row.state = to;
    if (to === 'suspect' || row.unstableUntil > now) this.#watched.add(id);
    else this.#watched.delete(id);
    // For an unstable member, report only changes that last.
    const passing = row.unstableUntil > now && (to === 'suspect' || from === 'suspect') && to !== 'down';
    if (from !== to && !passing) this.#verdicts.changes.push({ id, from, to, why });
  }

  #countRefutation(id: string, row: Row, now: Millis): void {
    row.refutedAt = [...row.refutedAt.filter((at) => now - at < LIMITS.unstableMs), now].slice(
      -LIMITS.unstableRefutations,
    );
    if (row.refutedAt.length < LIMITS.unstableRefutations) return;
    this.#makeUnstable(id, row, now);
  }

  #makeUnstable(id: string, row: Row, now: Millis): void {
    if (row.unstableUntil === 0) this.#verdicts.unstable.push({ id, unstable: true });
    row.unstableUntil = now + LIMITS.unstableMs;
    this.#watched.add(id);
  }

  #settleStability(id: string, now: Millis): void {
    this.#watched.delete(id);
    this.#table.change(id, (row) => {
      if (row.unstableUntil === 0 || row.unstableUntil > now) return;
      row.unstableUntil = 0;
      this.#verdicts.unstable.push({ id, unstable: false });
    });
  }

  #deadlineOf(row: Row): Millis {
    if (row.state === 'up' && row.accusers.length >= LIMITS.accusersMin) return row.heardAt + LIMITS.heardMs;
    if (row.state !== 'suspect') return row.unstableUntil;
    return row.suspectAt + suspicionMs(caseOf(row, row.suspectAt), this.#members) * this.congestion;
  }
}

function caseOf(row: Row, now: Millis): Case {
  return { others: row.accusers.length, own: row.own, unstable: row.unstableUntil > now };
}

function empty(): Verdicts {
  return { changes: [], unstable: [], news: [], toProbe: [] };
}
