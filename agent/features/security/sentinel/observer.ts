/** One node's Sentinel: combines its own findings with other observers' reports into a stage for each peer. Pure. */
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { MeshSample } from '#mesh/node/links/peer-monitor.ts';
import type { Tally } from './activity-profile.ts';
import { advance, advanceForHarm, isHeldForHarm, pointsFor } from './ladder.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import {
  type Finding,
  isAtLeast,
  type Mode,
  type Notice,
  type Report,
  type SavedRecord,
  type Stage,
  type Summary,
} from './model.ts';
import { PeerState } from './peer-state.ts';
import { type Doubt, doubtOf, electorateOf, safeguardFor } from './safeguards.ts';
import { ageSummary, isEmpty, isRefusedElsewhere, summaryOf } from './summaries.ts';

export interface ObserverOutput {
  /** Called with a report about a peer, which the caller must sign and send to the other nodes. */
  report(report: Omit<Report, 'at'>): void;
  /** Called when a peer's stage, or the safeguard that prevents its restriction, has changed. */
  changed(peer: PeerState): void;
  /** Called with this observer's summary, which the caller must send to the other nodes. */
  summary(summary: Summary): void;
  noticed(peer: PeerState, notice: Notice): void;
  refuted(accuser: PeerState, target: PeerState): void;
}

export class Observer {
  mode: Mode = 'enforce';
  doubt: Doubt | null = null;
  peers: readonly PeerState[] = [];
  mesh: MeshSample | null = null;
  readonly #output: ObserverOutput;
  readonly #saved: Readonly<Record<string, SavedRecord>> | 'lost';
  #sentSummary: string | null = null;
  #isSummaryStale = true;
  #index = 0;
  #unsettledUntil = 0;

  constructor(output: ObserverOutput, saved: Readonly<Record<string, SavedRecord>> | 'lost' = {}) {
    this.#output = output;
    this.#saved = saved;
  }

  peer(aid: string): PeerState | undefined {
    return this.peers.find(({ sample }) => sample.aid === aid);
  }

  /**
   * Evaluates one sampling window for all peers, and updates their stages. `length` and `closedPorts` are as in the
   * detector's `Window`.
   */
  observe(mesh: MeshSample, length = 1, closedPorts = 0): void {
    this.#index += 1;
    this.#track(mesh);
    const index = this.#index;
    const window = {
      index,
      length,
      closedPorts,
      isUnsettled: index < this.#unsettledUntil,
      isMemberDown: this.peers.some(({ wasUp }) => !wasUp),
    };
    this.doubt = doubtOf(this.peers, index, length);
    for (const peer of this.peers) {
      const { sample, record } = peer;
      if (index > peer.graceUntil) {
        const finding = peer.detector.judge(
          sample.traffic,
          sample.linkAgeMs !== null,
          peer.degradedUntil > index ? { ...window, isUnsettled: true } : window,
        );
        advance(record.ladder, this.#sweepOf(peer) ?? finding, this.doubt === null);
      }
      peer.profile.endWindow();
      if (peer.summary !== null) ageSummary(peer);
      if (peer.testimonies.size > 0) this.#reviewTestimonies(peer);
      this.#decide(peer, window.isUnsettled || index % LIMITS.reportWindows === 0);
    }
    this.#shareSummary(window.isUnsettled || index % LIMITS.summaryWindows === 0);
  }

  /**
   * Records the requests that a peer has made to this node since the last call, and raises any notice, alert or
   * quarantine. `at` is the wall clock.
   */
  account(peer: PeerState, tallies: readonly Tally[], at: number): void {
    // A quarantine refuses every request, so a refusal is evidence only against a peer that is held for its refusals.
    const countsRefusals = !peer.isRestricted || peer.record.ladder.finding?.measure === 'sweep';
    for (const tally of tallies) {
      if (tally.kind === 'refusals' && !countsRefusals) continue;
      const notice = peer.profile.add(tally, at);
      // The owner works at the console, so only harm is unexpected from there.
      if (notice !== null && (!peer.sample.isConsole || notice.cause === 'harm')) {
        peer.profile.raise(notice);
        this.#output.noticed(peer, notice);
      }
      this.#isSummaryStale ||= notice !== null || tally.kind === 'refusals';
    }
    if (tallies.some(({ harmful, operator }) => harmful > 0 && operator === null)) {
      advanceForHarm(peer.record.ladder, peer.profile.harm);
      this.#decide(peer);
    }
    this.#shareSummary();
  }

  receiveSummary(from: string, summary: Summary): void {
    const peer = this.peer(from);
    if (peer !== undefined) Object.assign(peer, { summary: isEmpty(summary) ? null : summary, summaryWindows: 0 });
  }

  /**
   * Records another observer's report about a peer, whose signature the caller has verified, and re-evaluates that
   * peer's stage.
   */
  receive(from: string, report: Report, signed: SignedObject | null): void {
    const target = this.peer(report.target);
    if (
      target === undefined ||
      from === report.target ||
      this.peer(from) === undefined ||
      report.release < target.record.release
    )
      return;
    // Ignore a report that cites an incarnation which the target has not reached.
    if (target.sample.linkAgeMs !== null && report.incarnation > target.sample.incarnation) return;
    if (report.stage === 'normal') target.testimonies.delete(from);
    else
      target.testimonies.set(from, {
        aloneWindows: 0,
        isScored: false,
        ...target.testimonies.get(from),
        report,
        signed,
        receivedAt: this.#index,
      });
    this.#decide(target);
    this.#shareSummary();
  }

  /**
   * Ends a peer's alerts and restrictions. `revision` is the store revision of a mesh-wide release; null releases the
   * peer on this node only.
   */
  release(peer: PeerState, revision: number | null): void {
    if (revision === null) peer.exemptUntil = this.#index + LIMITS.exemptWindows;
    else peer.record.release = revision;
    peer.graceUntil = this.#index + LIMITS.graceWindows;
    peer.release();
    this.#decide(peer);
    this.#isSummaryStale = true;
    this.#shareSummary();
  }

  setMode(mode: Mode): void {
    if (mode === this.mode) return;
    this.mode = mode;
    for (const peer of this.peers) this.#decide(peer);
    this.#shareSummary();
  }

  #sweepOf(peer: PeerState): Finding | null {
    const { wasRefusedInThisWindow, refusals } = peer.profile;
    if (!wasRefusedInThisWindow || refusals <= LIMITS.refusalsMax || !isRefusedElsewhere(peer, this.peers)) return null;
    return { measure: 'sweep', rule: 'hard', usualMax: LIMITS.refusalsMax, seen: refusals };
  }

  /**
   * Sends this observer's summary if it has changed. With `repeats`, it also resends an unchanged summary that is not
   * empty.
   */
  #shareSummary(repeats = false): void {
    if (!this.#isSummaryStale && !repeats) return;
    this.#isSummaryStale = false;
    const summary = summaryOf(this.peers);
    const text = isEmpty(summary) ? null : JSON.stringify(summary);
    if (text !== this.#sentSummary || (repeats && text !== null)) this.#output.summary(summary);
    this.#sentSummary = text;
  }

  #track(mesh: MeshSample): void {
    const saved = this.#saved;
    const isRelearning = saved === 'lost' && this.mesh === null;
    this.mesh = mesh;
    if (mesh.peers.length !== this.peers.length || mesh.peers.some(({ aid }, at) => aid !== this.peers[at]?.sample.aid))
      this.peers = mesh.peers.map(
        (sample) =>
          this.peer(sample.aid) ??
          new PeerState(sample, saved === 'lost' ? undefined : saved[sample.aid], isRelearning),
      );
    const inAMinute = this.#index + LIMITS.minute;
    this.peers.forEach((peer, at) => {
      peer.sample = mesh.peers[at] ?? peer.sample;
      const { liveness, linkAgeMs, rttMs } = peer.sample;
      const isUp = liveness === 'up';
      if (isUp !== peer.wasUp || (linkAgeMs !== null && linkAgeMs < LIMITS.windowMs)) this.#unsettledUntil = inAMinute;
      const isSlow = linkAgeMs !== null && rttMs !== null && rttMs > LIMITS.slowRttMs;
      if (isSlow || liveness === 'suspect' || (peer.wasUp && liveness === 'down')) peer.degradedUntil = inAMinute;
      peer.wasUp = isUp;
    });
  }

  #decide(peer: PeerState, repeatsReport = false): void {
    const { ladder, release } = peer.record;
    if (ladder.stage !== peer.reported || (repeatsReport && ladder.stage !== 'normal')) {
      peer.reported = ladder.stage;
      this.#output.report({
        target: peer.sample.aid,
        incarnation: peer.sample.incarnation,
        release,
        stage: ladder.stage,
        finding: ladder.finding,
      });
    }
    if (this.mesh === null || (ladder.stage === 'normal' && peer.stage === 'normal' && peer.testimonies.size === 0))
      return;
    const wanted = this.#wantedStage(peer);
    const safeguard = this.mode === 'observe' ? 'observe' : safeguardFor(peer, this.peers, this.mesh);
    // A quarantined voter still replicates the log, and a console is only a guess, so these safeguards yield to harm that this node saw itself.
    const isOverruled = safeguard !== null && safeguard !== 'observe' && isHeldForHarm(ladder);
    const withheld = isAtLeast(wanted, 'quarantine') && !isOverruled ? safeguard : null;
    const stage = isOverruled ? 'quarantine' : withheld === null ? wanted : 'alert';
    if (stage === peer.stage && withheld === peer.withheld) return;
    peer.stage = stage;
    peer.withheld = withheld;
    this.#isSummaryStale = true;
    this.#output.changed(peer);
  }

  /**
   * Returns the stage that a peer should have before safeguards apply. This node's own findings lead at most to a
   * quarantine. A quorum of observers can also disconnect the peer, and binds nodes that saw nothing.
   */
  #wantedStage(peer: PeerState): Stage {
    if (this.#hasQuorum(peer, 'disconnect')) return 'disconnect';
    const own = peer.record.ladder.stage;
    return own === 'disconnect' || this.#hasQuorum(peer, 'quarantine') ? 'quarantine' : own;
  }

  #hasQuorum({ testimonies, record: { ladder }, exemptUntil }: PeerState, stage: Stage): boolean {
    if (this.mesh === null || testimonies.size === 0 || this.#index < exemptUntil) return false;
    const { observers, needed } = electorateOf(this.mesh);
    const agreeing = observers.filter(({ aid }) => {
      const author = this.peer(aid);
      if (author === undefined) return isAtLeast(ladder.stage, stage);
      const report = testimonies.get(aid)?.report;
      const isCredible = !author.isRestricted && (author.weight >= LIMITS.weightMin || pointsFor(ladder.finding) > 0);
      return isCredible && report !== undefined && isAtLeast(report.stage, stage) && pointsFor(report.finding) > 0;
    });
    return agreeing.length >= needed;
  }

  /** Expires old reports about a peer, and records each accusation once as confirmed or refuted for its author. */
  #reviewTestimonies(target: PeerState): void {
    const isConfirmed = this.#hasQuorum(target, 'quarantine');
    const looksHealthy = target.record.ladder.stage === 'normal' && target.sample.linkAgeMs !== null;
    for (const [aid, testimony] of target.testimonies) {
      const author = this.peer(aid);
      if (author === undefined || this.#index - testimony.receivedAt > 3 * LIMITS.reportWindows)
        target.testimonies.delete(aid);
      if (author === undefined || testimony.isScored || !isAtLeast(testimony.report.stage, 'quarantine')) continue;
      if (looksHealthy) testimony.aloneWindows += 1;
      if (!isConfirmed && testimony.aloneWindows < LIMITS.reportWindows) continue;
      testimony.isScored = true;
      author.record.accusations[isConfirmed ? 'confirmed' : 'refuted'] += 1;
      if (!isConfirmed) this.#output.refuted(author, target);
    }
  }
}
