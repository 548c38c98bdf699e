/** A mesh of real observers fed with modelled traffic, a window at a time. Node 0 is the owner's laptop; the next three vote. */
import type { Tally } from '#agent/features/security/sentinel/activity-profile.ts';
import { SENTINEL_LIMITS as LIMITS } from '#agent/features/security/sentinel/limits.ts';
import type { Notice, Report, Stage, Summary } from '#agent/features/security/sentinel/model.ts';
import { Observer } from '#agent/features/security/sentinel/observer.ts';
import type { ActivityKind } from '#agent/platform/contract/activity.ts';
import { createRng, type Rng } from '#core/random/random.ts';
import type { MeshSample, PeerSample } from '#mesh/node/links/peer-monitor.ts';
import { noTraffic } from '#mesh/node/state/traffic.ts';

export type Link = { -readonly [Key in keyof PeerSample]: PeerSample[Key] } & { readonly asked: Tally[] };
/** Changes what observer `to` sees of node `from` in one window. */
export type Effect = (link: Link, from: number, to: number) => void;

/** The node asks the observer for something. */
export function ask(link: Link, kind: ActivityKind, count: number, details: Partial<Tally> = {}): void {
  link.asked.push({ kind, count, operator: null, harmful: 0, excused: 0, ...details });
}

export const HOUR = 60 * LIMITS.minute;
const UNSIGNED = { body: new Uint8Array(0), sig: new Uint8Array(0) };
/** Each node probes one peer a second, and each probe is answered. */
const IDLE_MESSAGES = 11;

export class World {
  readonly observers: readonly Observer[];
  readonly isOff: boolean[];
  readonly rng: Rng;
  index = 0;
  onChange: (target: number, stage: Stage, measure: string) => void = () => undefined;
  onNotice: (target: number, notice: Notice) => void = () => undefined;
  readonly #summaries: (readonly [number, Summary])[] = [];
  readonly #views: readonly (MeshSample & { peers: Link[] })[];
  readonly #reports: (readonly [number, Report])[] = [];

  constructor(size: number, seed = 'test') {
    this.rng = createRng(seed);
    const isVoter = (at: number): boolean => (size < 3 ? at === 0 : size === 3 || (at >= 1 && at <= 3));
    const members = Array.from({ length: size }, (_, at) => ({
      aid: String(at),
      name: `n${at}`,
      voter: isVoter(at),
      isOwnerAdmitted: true,
      isConsole: at === 0,
    }));
    this.isOff = members.map(() => false);
    this.#views = members.map((self) => ({
      self,
      quorum: size < 3 ? 1 : 2,
      peers: members
        .filter((member) => member !== self)
        .map(({ aid, name, voter }): Link => ({
          aid,
          name,
          voter,
          isOwnerAdmitted: true,
          isConsole: aid === '0',
          liveness: 'up',
          linkAgeMs: 0,
          rttMs: 1,
          incarnation: 1,
          traffic: noTraffic(),
          asked: [],
        })),
    }));
    this.observers = members.map(
      (_, at) =>
        new Observer({
          report: (report) => this.send(at, { ...report, at: this.index }),
          // A withheld quarantine counts as one, so that safeguards hide no error of the detector.
          changed: ({ sample, stage, withheld, record }) =>
            this.onChange(
              Number(sample.aid),
              withheld === null ? stage : 'quarantine',
              record.ladder.finding?.measure ?? 'reports',
            ),
          summary: (summary) => this.#summaries.push([at, summary]),
          noticed: ({ sample }, notice) => this.onNotice(Number(sample.aid), notice),
          refuted: () => undefined,
        }),
    );
  }

  send(from: number, report: Report): void {
    this.#reports.push([from, report]);
  }

  accuse(from: number, target: number, incarnation = 1): void {
    const finding = { measure: 'malformed', rule: 'hard', usualMax: 10, seen: 99 } as const;
    this.send(from, { target: String(target), incarnation, release: 0, at: this.index, stage: 'disconnect', finding });
  }

  run(windows: number, effects: readonly Effect[] = []): void {
    for (const end = this.index + windows; this.index < end; this.index += 1) {
      const mean = IDLE_MESSAGES / Math.max(1, this.isOff.filter((isOff) => !isOff).length - 1);
      this.observers.forEach((observer, to) => this.isOff[to] || this.#observe(observer, to, mean, effects));
      for (const [from, report] of this.#reports.splice(0))
        this.observers.forEach((observer, to) => this.isOff[to] || observer.receive(String(from), report, UNSIGNED));
      for (const [from, summary] of this.#summaries.splice(0))
        this.observers.forEach((observer, to) => this.isOff[to] || observer.receiveSummary(String(from), summary));
    }
  }

  #observe(observer: Observer, to: number, mean: number, effects: readonly Effect[]): void {
    const view = this.#views[to]!;
    view.peers.forEach((link: Link, at) => {
      const from = at < to ? at : at + 1;
      const isLinked = !this.isOff[from] && observer.peers[at]?.stage !== 'disconnect';
      const { traffic } = link;
      link.liveness = isLinked ? 'up' : 'down';
      link.linkAgeMs = isLinked ? 60_000 : null;
      link.rttMs = 1;
      traffic.messages = isLinked ? Math.floor(mean * (0.5 + this.rng.next()) + 0.5) : 0;
      traffic.violations = 0;
      traffic.malformed = 0;
      traffic.refused = 0;
      if (traffic.unknownMethods.length > 0) traffic.unknownMethods.length = 0;
      if (isLinked) for (const effect of effects) effect(link, from, to);
      if (link.asked.length === 0) return;
      const peer = observer.peers[at];
      const asked = link.asked.splice(0);
      // The mesh refuses every request of a restricted peer.
      const counted = asked.map((tally): Tally =>
        peer?.isRestricted === true ? { ...tally, kind: 'refusals', operator: null, harmful: 0, excused: 0 } : tally,
      );
      if (peer !== undefined) observer.account(peer, counted, this.index * LIMITS.windowMs);
    });
    observer.observe(view);
  }
}
