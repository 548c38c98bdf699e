/**
 * The failure detector: SWIM with Lifeguard, over authenticated links. Its inputs are link events, messages and the time; its outputs are messages, state
 * changes and the links it wants. The log decides membership, which arrives as a directory.
 */
import type { Rng } from '#core/random/random.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { Congestion } from './congestion.ts';
import type { Directory } from './directory.ts';
import { LocalHealth } from './health.ts';
import { Isolation } from './isolation.ts';
import { Judge, type MemberChange } from './judge.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import type { SwimMessage, Update } from './messages.ts';
import { BroadcastQueue } from './broadcast-queue.ts';
import { type ProbeFailure, Prober, type ProbeStep, Relays, shuffled } from './probe.ts';
import { doublings } from './suspicion.ts';
import { Sync } from './sync.ts';
import type { Version } from './version.ts';
import { type Assumption, type MemberState, MemberTable, UNHEARD } from './table.ts';

export interface SwimOptions {
  readonly self: string;
  /** This node's current incarnation. */
  readonly incarnation: number;
  readonly rng: Rng;
  readonly directory: Directory;
  /** The assumed state of members that have not been heard; `UNHEARD` by default. */
  readonly assumed?: Assumption;
  /** Whether a member keeps a link to every other member, as voters do. */
  readonly isHub?: (id: string) => boolean;
}

export type SwimInput =
  | { readonly kind: 'tick' }
  | { readonly kind: 'receive'; readonly from: string; readonly message: SwimMessage }
  /** A frame other than a SWIM message arrived from this member, which shows that it is alive. */
  | { readonly kind: 'heard'; readonly from: string }
  | { readonly kind: 'linked'; readonly id: string; readonly incarnation: number }
  /** A link ended: broken, closed deliberately by either side, or with the member's farewell. */
  | { readonly kind: 'unlinked'; readonly id: string; readonly how: 'broken' | 'closed' | 'stopped' | 'left' }
  /** A dial failed. `refused`: the host is up, but nothing listens. */
  | { readonly kind: 'dial-failed'; readonly id: string; readonly refused: boolean }
  | { readonly kind: 'members'; readonly directory: Directory }
  | { readonly kind: 'stalled'; readonly lagMs: Millis }
  /** This node stops, or leaves the mesh. */
  | { readonly kind: 'leave'; readonly forGood: boolean };

export interface SwimOutput {
  readonly send: { readonly to: string; readonly message: SwimMessage }[];
  readonly changes: MemberChange[];
  readonly unstable: { readonly id: string; readonly unstable: boolean }[];
  /** The members to which a link is needed now, in addition to those in `view`. */
  readonly dial: string[];
  /** The members to keep a link to, or null if that set has not changed. */
  view: readonly string[] | null;
}

export class Swim {
  readonly #self: string;
  readonly #rng: Rng;
  readonly #isHub: (id: string) => boolean;
  readonly #table: MemberTable;
  readonly #health = new LocalHealth();
  readonly #congestion = new Congestion();
  readonly #isolation: Isolation;
  readonly #judge: Judge;
  readonly #prober: Prober;
  readonly #relays = new Relays();
  readonly #news = new BroadcastQueue();
  readonly #sync: Sync;
  readonly #links = new Set<string>();
  /** The links that ended recently and are probably being redialled. `inOrder` is true for a graceful close. */
  readonly #endedAt = new Map<string, { readonly at: Millis; readonly inOrder: boolean }>();
  #directory: Directory;
  #view: readonly string[] = [];
  #reviewAt: Millis = NEVER;
  #newsAt: Millis = Number.NEGATIVE_INFINITY;
  #contradictionsAt: Millis = Number.NEGATIVE_INFINITY;
  #gone = false;
  /** The cached result of `wakeAt`, valid until the next step. */
  #wakeAt: Millis | undefined;
  #out: SwimOutput = nothing();

  constructor(options: SwimOptions, now: Millis) {
    this.#self = options.self;
    this.#isHub = options.isHub ?? (() => false);
    this.#rng = options.rng.fork('links');
    this.#directory = options.directory;
    this.#table = new MemberTable(options.directory, options.assumed ?? UNHEARD);
    this.#isolation = new Isolation(now);
    this.#judge = new Judge(options.self, options.incarnation, this.#table, this.#health);
    this.#judge.members = options.directory.size;
    this.#prober = new Prober(options.rng.fork('probe'), now);
    this.#sync = new Sync(this.#table, options.rng.fork('sync'), now);
    this.#news.add(this.#judge.own, null);
    this.#reviewLinks(now);
  }

  state(id: string): MemberState {
    return this.#table.state(id);
  }

  /** The latest known version of a member. */
  version(id: string): Version {
    return this.#table.version(id);
  }

  /** Whether the member has refuted its failure too often recently. */
  isUnstable(id: string, now: Millis): boolean {
    return this.#table.peek(id).unstableUntil > now;
  }

  /** The members to keep a link to. */
  get view(): readonly string[] {
    return this.#view;
  }

  /** The local health score, from 0 (good) to `healthMax`. */
  get health(): number {
    return this.#health.score;
  }

  /** The factor by which slow responses from most members lengthen all timeouts. */
  get congestion(): number {
    return this.#judge.congestion;
  }

  /** The numbers of table rows and queued updates held in memory. */
  get held(): { readonly rows: number; readonly news: number } {
    return { rows: this.#table.rowCount, news: this.#news.size };
  }

  /** When `tick` is next needed. */
  get wakeAt(): Millis {
    this.#wakeAt ??= this.#nextTimer();
    return this.#wakeAt;
  }

  #nextTimer(): Millis {
    if (this.#gone || this.#directory.size < 2) return NEVER;
    const earliest = Math.min(
      this.#reviewAt,
      this.#judge.wakeAt,
      this.#prober.wakeAt,
      this.#relays.wakeAt,
      this.#sync.wakeAt(this.#links.size > 0),
    );
    if (this.#news.isEmpty) return earliest;
    if (earliest > this.#contradictionsAt && this.#isDue(true)) return Math.min(earliest, this.#contradictionsAt);
    return earliest <= this.#newsAt || !this.#isDue(false) ? earliest : Math.min(earliest, this.#newsAt);
  }

  /** Processes one input and returns the resulting output. */
  step(input: SwimInput, now: Millis): SwimOutput {
    this.#wakeAt = undefined;
    if (!this.#gone) {
      this.#handle(input, now);
      if (!this.#gone) this.#advance(now);
    }
    const out = this.#out;
    for (const { to, message } of out.send)
      if (message.kind === 'probe') this.#congestion.probed(to, message.number, now);
    this.#out = nothing();
    return out;
  }

  #handle(input: SwimInput, now: Millis): void {
    switch (input.kind) {
      case 'tick':
        return;
      case 'receive':
        if (this.#directory.has(input.from) && input.from !== this.#self)
          this.#onMessage(input.from, input.message, now);
        return;
      case 'heard':
        return this.#onHeard(input.from, now);
      case 'linked':
        return this.#onLinked(input.id, input.incarnation, now);
      case 'unlinked':
        return this.#onUnlinked(input.id, input.how, now);
      case 'dial-failed':
        return this.#onDialFailed(input.id, input.refused, now);
      case 'members':
        return this.#onMembers(input.directory, now);
      case 'stalled':
        this.#health.bad();
        return this.#judge.stalled(input.lagMs, now);
      case 'leave': {
        this.#gone = true;
        const version = this.#table.version(this.#self);
        for (const to of this.#links)
          this.#out.send.push({
            to,
            message: { kind: 'news', updates: [{ kind: 'farewell', id: this.#self, version, forGood: input.forGood }] },
          });
        return;
      }
    }
  }

  /** Runs the timers, and processes the effects of the last input. */
  #advance(now: Millis): void {
    this.#judge.congestion = this.#directory.isFull ? 1 : this.#congestion.factor(now);
    this.#judge.tick(now);
    this.#settle(now);
    if (now >= this.#reviewAt) this.#reviewLinks(now);
    const heardAt = (id: string): Millis | undefined => this.#heardAt(id);
    const { steps, failures } = this.#prober.tick(now, this.#view, heardAt, this.#multiplier, this.congestion);
    for (const step of steps) this.#probe(step, now);
    for (const failure of failures) this.#onFailure(failure, now);
    for (const { asker, number } of this.#relays.tick(now))
      this.#sendWithUpdates(asker, { kind: 'nack', number, updates: [] });
    this.#settle(now);
    const comparison = this.#sync.tick(now, this.#links, this.#directory);
    if (comparison !== undefined) this.#out.send.push(comparison);
    if (!this.#news.isEmpty) this.#sendUpdates(now);
  }

  /** Turns the judge's effects into gossip, state changes and probes. */
  #settle(now: Millis): void {
    const { changes, unstable, news, toProbe } = this.#judge.take();
    for (const update of news)
      if (update.kind !== 'accuse' || !this.#isolation.holds(now)) this.#news.add(update, null);
    for (const id of toProbe)
      if (this.#watches(id) && this.#table.peek(id).own === 'nothing') this.#prober.begin(id, now, true);
    for (const change of changes) if (!this.#isHere(change.id)) this.#prober.drop(change.id);
    this.#out.changes.push(...changes);
    this.#out.unstable.push(...unstable);
    if (this.#directory.isFull) return;
    if (changes.some(({ from, to }) => !isGone(from) && isGone(to))) this.#reviewLinks(now);
    else if (changes.some(({ from, to }) => isGone(from) && !isGone(to)))
      this.#reviewAt = Math.min(this.#reviewAt, now + LIMITS.viewDelayMs * this.#multiplier);
  }

  #onMessage(from: string, message: SwimMessage, now: Millis): void {
    if (message.kind === 'ack' && this.#prober.timed(message.number, from, now)) this.#judge.shaky(from, now);
    this.#onHeard(from, now);
    if ('updates' in message) for (const update of message.updates) this.#onUpdate(update, from, now);
    switch (message.kind) {
      case 'probe':
        return this.#sendWithUpdates(from, { kind: 'ack', number: message.number, updates: this.#against(from, now) });
      case 'ack': {
        this.#congestion.answered(from, message.number, now);
        if (this.#prober.answered(message.number, from) !== undefined) this.#health.good();
        return;
      }
      case 'ask':
        return this.#onAsk(from, message.number, message.target, now);
      case 'nack':
        return this.#prober.nacked(message.number, from, now);
      case 'news':
        return;
      case 'digest': {
        const rows = this.#sync.answer(message, this.#directory, now);
        if (rows !== undefined) this.#sendRows(from, rows, now);
        return;
      }
      case 'rows': {
        let learnt = false;
        for (const row of message.rows) {
          if (!this.#directory.has(row.id)) continue;
          if (this.#judge.onRow(row, from, now)) learnt = true;
        }
        if (message.answer) {
          const buckets = message.buckets.slice(0, LIMITS.syncBucketsPerTime);
          this.#sendRows(
            from,
            { kind: 'rows', buckets, rows: this.#sync.rowsOf(buckets, this.#directory), answer: false },
            now,
          );
        }
        // If nothing was learned, the two nodes may have different member lists, which only the log can reconcile.
        if (learnt) this.#sync.found(from, now);
        return;
      }
    }
  }

  #onUpdate(update: Update, from: string, now: Millis): void {
    // Ignore updates about or by non-members.
    if (!this.#directory.has(update.id) || ('by' in update && !this.#directory.has(update.by))) return;
    const isNews = this.#judge.onUpdate(update, from, now);
    // The accuser has missed this node's latest refutation, so send it again.
    if (update.id === this.#self && update.kind !== 'alive' && update.kind !== 'shaky')
      return this.#sendWithUpdates(from, { kind: 'news', updates: [this.#judge.own] });
    if (isNews) this.#news.add(update, from);
    else this.#news.knows(update, from);
  }

  #onHeard(from: string, now: Millis): void {
    if (!this.#directory.has(from)) return;
    this.#isolation.heard(now);
    if (this.#prober.heard(from)) this.#health.good();
    for (const { asker, number } of this.#relays.answered(from, undefined))
      this.#sendWithUpdates(asker, { kind: 'ack', number, updates: [] });
    this.#judge.heard(from, now);
    if (this.#isolation.holds(now) && this.#view.every((id) => this.#table.state(id) === 'up')) this.#isolation.end();
  }

  #onLinked(id: string, incarnation: number, now: Millis): void {
    if (!this.#directory.has(id)) return;
    this.#links.add(id);
    this.#endedAt.delete(id);
    const against = this.#against(id, now);
    if (this.#prober.heard(id)) this.#health.good();
    this.#judge.linked(id, incarnation, now);
    for (const number of this.#relays.numbersFor(id)) this.#sendWithUpdates(id, { kind: 'probe', number, updates: [] });
    this.#out.send.push({ to: id, message: { kind: 'news', updates: [this.#judge.own, ...against] } });
    this.#sync.soon(id, now);
  }

  #onUnlinked(id: string, how: 'broken' | 'closed' | 'stopped' | 'left', now: Millis): void {
    this.#links.delete(id);
    this.#congestion.unlinked(id);
    if (!this.#directory.has(id)) return;
    if (how === 'stopped' || how === 'left')
      this.#onUpdate({ kind: 'farewell', id, version: this.#table.version(id), forGood: how === 'left' }, id, now);
    else if (how === 'closed') this.#endedAt.set(id, { at: now, inOrder: true });
    else if (this.#isHere(id)) {
      this.#endedAt.set(id, { at: now, inOrder: false });
      this.#out.dial.push(id);
      this.#prober.begin(id, now);
    }
  }

  #onDialFailed(id: string, refused: boolean, now: Millis): void {
    if (!refused || this.#links.has(id) || !this.#directory.has(id)) return;
    for (const { asker, number } of this.#relays.refused(id))
      this.#sendWithUpdates(asker, { kind: 'nack', number, updates: [] });
    // Handle only the first refusal.
    if (!this.#isHere(id) || this.#table.peek(id).own === 'refused') return;
    this.#prober.begin(id, now);
    this.#prober.refused(id, now);
  }

  #onMembers(directory: Directory, now: Millis): void {
    this.#directory = directory;
    for (const id of this.#table.setDirectory(directory)) {
      this.#judge.strike(id);
      this.#prober.drop(id);
      this.#news.forget(id);
      this.#links.delete(id);
      this.#endedAt.delete(id);
    }
    this.#judge.members = directory.size;
    this.#reviewLinks(now);
  }

  #probe({ target, number, indirect }: ProbeStep, now: Millis): void {
    const linked = this.#links.has(target);
    if (linked) this.#sendWithUpdates(target, { kind: 'probe', number, updates: this.#against(target, now) });
    else this.#out.dial.push(target);
    if (linked && !indirect) return;
    const able = shuffled([...this.#links], this.#rng).filter((id) => id !== target && this.#table.state(id) === 'up');
    const hubs = this.#directory.isFull || this.#isHub(target) ? [] : able.filter(this.#isHub);
    const close = new Set(this.#directory.isFull ? [] : [...hubs, ...this.#directory.neighbours(target)]);
    // Prefer helpers that monitor the target, because they already have a link.
    able.sort((a, b) => Number(close.has(b)) - Number(close.has(a)));
    for (const helper of able.filter((id) => hubs.length === 0 || close.has(id)).slice(0, LIMITS.helpersMax)) {
      this.#prober.asked(target, helper);
      this.#sendWithUpdates(helper, { kind: 'ask', number, target, updates: [] });
    }
    this.#prober.askedAll(target, now);
  }

  #onFailure({ target, wasIndirect, witnesses, refused, isSlow }: ProbeFailure, now: Millis): void {
    // Allow time for a handshake on a slow link, if the link was just closed gracefully, or broke and no other member has missed the target.
    const ended = this.#endedAt.get(target);
    if (
      !refused &&
      ended !== undefined &&
      now - ended.at < LIMITS.heardMs &&
      (ended.inOrder || isSlow || witnesses.length === 0)
    )
      return this.#prober.begin(target, now);
    // Any nack shows that this node's network works. If all helpers are silent, the fault may be local.
    if (wasIndirect && witnesses.length === 0) {
      this.#health.bad();
      if (!refused) this.#isolation.unanswered(now);
    }
    // A helper's nack confirms a refused connection, but not a short silence.
    this.#judge.failed(target, refused ? 'refused' : 'silent', refused ? witnesses : [], now);
    if (refused) return;
    // Keep probing the target, which also informs it of the suspicion, until the suspicion expires.
    if (this.#isHere(target)) this.#prober.begin(target, now, true);
    // One silent member may mean a failed switch or a partition, so probe the other quiet members too.
    for (const id of this.#view) {
      const heardAt = this.#heardAt(id);
      if (heardAt !== undefined && now - heardAt > LIMITS.probePeriodMs) this.#prober.begin(id, now);
    }
  }

  #onAsk(asker: string, number: number, target: string, now: Millis): void {
    if (target === this.#self || !this.#directory.has(target)) return;
    const own = this.#relays.add(asker, number, target, now, this.#multiplier);
    if (own === undefined) return;
    if (this.#links.has(target))
      this.#sendWithUpdates(target, { kind: 'probe', number: own, updates: this.#against(target, now) });
    else this.#out.dial.push(target);
  }

  /** Returns the accusation that this member must refute, if any. It is sent with every message to the member. */
  #against(id: string, now: Millis): readonly Update[] {
    const { state, version, accusers } = this.#table.peek(id);
    const held = (state !== 'up' || accusers.length > 0) && !this.#isolation.holds(now);
    return held && version.incarnation > 0 ? [{ kind: 'accuse', id, version, by: accusers[0] ?? this.#self }] : [];
  }

  /** Sends a message, with queued updates piggybacked. */
  #sendWithUpdates(to: string, message: Extract<SwimMessage, { updates: readonly Update[] }>): void {
    if (!this.#links.has(to)) return;
    const news = this.#news.take(to, this.#repeatsMax);
    const updates = [...message.updates, ...news].slice(0, LIMITS.newsPerMessageMax);
    this.#out.send.push({ to, message: { ...message, updates } });
  }

  #sendRows(to: string, message: Extract<SwimMessage, { kind: 'rows' }>, now: Millis): void {
    const rows = this.#isolation.holds(now) ? message.rows.filter(({ state }) => state !== 'down') : message.rows;
    this.#out.send.push({ to, message: { ...message, rows } });
  }

  #sendUpdates(now: Millis): void {
    // A refutation races the suspicion's timeout, so it goes to all links at once.
    const urgent = now >= this.#contradictionsAt ? this.#due(true) : [];
    if (urgent.length > 0) {
      this.#contradictionsAt = now + LIMITS.contradictionPeriodMs * this.congestion;
      for (const to of urgent) this.#sendWithUpdates(to, { kind: 'news', updates: [] });
    }
    if (now < this.#newsAt) return;
    const due = this.#due(false);
    if (due.length === 0) {
      if (this.#links.size > 0) this.#news.settle(this.#links);
      return;
    }
    this.#newsAt = now + LIMITS.newsPeriodMs * (this.#directory.isFull ? 1 : this.#multiplier);
    for (const to of shuffled(due, this.#rng).slice(0, LIMITS.newsFanout))
      this.#sendWithUpdates(to, { kind: 'news', updates: [] });
  }

  /** Returns the linked members to which some update is unsent. With `urgent`, only refutations count. */
  #due(urgent: boolean): readonly string[] {
    return this.#news.isEmpty || (urgent && !this.#news.hasContradiction)
      ? []
      : [...this.#links].filter((id) => this.#news.hasFor(id, urgent));
  }

  #isDue(urgent: boolean): boolean {
    if (urgent && !this.#news.hasContradiction) return false;
    for (const id of this.#links) if (this.#news.hasFor(id, urgent)) return true;
    return false;
  }

  get #multiplier(): number {
    return Math.max(this.#health.multiplier, this.congestion);
  }

  get #repeatsMax(): number {
    return LIMITS.newsRepeatsPerDoubling * doublings(this.#directory.size);
  }

  #isHere(id: string): boolean {
    return !isGone(this.#table.state(id));
  }

  /** Returns when the member was last heard directly, or undefined if it is down, stopped or has left. */
  #heardAt(id: string): Millis | undefined {
    const { state, heardAt } = this.#table.peek(id);
    return isGone(state) ? undefined : heardAt;
  }

  /** Whether this node probes the member itself when another member suspects it. */
  #watches(id: string): boolean {
    return this.#isHere(id) && (this.#directory.size <= LIMITS.allVerifyMembersMax || this.#view.includes(id));
  }

  #reviewLinks(now: Millis): void {
    this.#reviewAt = NEVER;
    const view = this.#directory.view(this.#self, (id) => !this.#isHere(id));
    if (view.length === this.#view.length && view.every((id, index) => this.#view[index] === id)) return;
    // A replacement neighbour may have failed together with its predecessor, so probe it at once.
    for (const id of view)
      if (!this.#view.includes(id) && !this.#links.has(id) && this.#isHere(id)) this.#prober.begin(id, now);
    this.#view = view;
    this.#prober.viewChanged(view);
    this.#out.view = view;
  }
}

function isGone(state: MemberState): boolean {
  return state === 'down' || state === 'stopped' || state === 'left';
}

function nothing(): SwimOutput {
  return { send: [], changes: [], unstable: [], dial: [], view: null };
}
