/** The state that an observer keeps for one peer. */
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { PeerSample } from '#mesh/node/links/peer-monitor.ts';
import { ActivityProfile, emptyActivity } from './activity-profile.ts';
import { Detector, emptyBaseline } from './detector.ts';
import { emptyLadder } from './ladder.ts';
import type { PeerRecord, Report, SavedRecord, Stage, Summary } from './model.ts';

/** Another observer's latest report about the peer. */
export interface Testimony {
  readonly report: Report;
  /** Null in a drill, whose reports must not be usable as evidence. */
  readonly signed: SignedObject | null;
  readonly receivedAt: number;
  /**
   * The number of windows in which this report has demanded a restriction without a quorum, while the peer looked
   * healthy to this node.
   */
  aloneWindows: number;
  /** Whether the report has been counted as confirmed or refuted in its author's record. */
  isScored: boolean;
}

export type Safeguard = 'observe' | 'console' | 'quorum' | 'voters';

export class PeerState {
  readonly record: PeerRecord;
  readonly testimonies = new Map<string, Testimony>();
  readonly profile: ActivityProfile;
  /**
   * The latest summary that this peer sent as an observer; null if it was empty or has expired. `summaryWindows` is its
   * age.
   */
  summary: Summary | null = null;
  summaryWindows = 0;
  sample: PeerSample;
  detector: Detector;
  /** The peer's stage in force, after the other observers' reports and the safeguards are applied. */
  stage: Stage = 'normal';
  withheld: Safeguard | null = null;
  /** The stage that this node last reported for the peer. */
  reported: Stage = 'normal';
  wasUp = false;
  degradedUntil = 0;
  exemptUntil = 0;
  graceUntil = 0;

  constructor(sample: PeerSample, saved: SavedRecord | undefined, isRelearning: boolean) {
    this.sample = sample;
    const record = saved ?? {
      baseline: emptyBaseline(),
      ladder: emptyLadder(),
      accusations: { confirmed: 0, refuted: 0 },
      release: 0,
      history: [],
    };
    this.record = { ...record, activity: saved?.activity ?? emptyActivity(isRelearning || saved !== undefined) };
    this.profile = new ActivityProfile(this.record.activity);
    this.detector = new Detector(this.record.baseline);
  }

  get isRestricted(): boolean {
    return this.stage === 'quarantine' || this.stage === 'disconnect';
  }

  /**
   * The peer's credibility as an observer, from 0 to 1: the share of its accusations that a quorum confirmed, starting
   * at 0.5.
   */
  get weight(): number {
    const { confirmed, refuted } = this.record.accusations;
    return (confirmed + 1) / (confirmed + refuted + 2);
  }

  /**
   * Resets the peer's stage, reports and baseline. The owner has accepted its behaviour, so the baseline is learnt
   * anew.
   */
  release(): void {
    this.record.ladder = emptyLadder();
    this.record.baseline = emptyBaseline();
    this.detector = new Detector(this.record.baseline);
    this.profile.release();
    this.testimonies.clear();
  }
}
