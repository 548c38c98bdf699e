/** What an observer knows about one peer. */
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import type { PeerSample } from '#mesh/node/links/peer-monitor.ts';
import { ActivityProfile, emptyActivity } from './activity-profile.ts';
import { Detector, emptyBaseline } from './detector.ts';
import { emptyLadder } from './ladder.ts';
import type { PeerRecord, Report, SavedRecord, Stage, Summary } from './model.ts';

/** Another observer's latest report about the peer. */
export interface Testimony {
  readonly report: Report;
  readonly signed: SignedObject;
  readonly receivedAt: number;
  /** Windows for which it has called for a restriction without a quorum, while the peer looked healthy here. */
  aloneWindows: number;
  /** It has entered its author's track record. */
  isScored: boolean;
}

export type Safeguard = 'observe' | 'console' | 'quorum' | 'voters';

export class PeerState {
  readonly record: PeerRecord;
  readonly testimonies = new Map<string, Testimony>();
  readonly profile: ActivityProfile;
  /** The latest that it sent as an observer, and its age. */
  summary: Summary | null = null;
  summaryWindows = 0;
  sample: PeerSample;
  detector: Detector;
  /** The stage in force, after agreement and safeguards. */
  stage: Stage = 'normal';
  withheld: Safeguard | null = null;
  /** The stage in this node's latest report. */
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

  /** The share of its accusations that others confirmed, with a uniform prior. */
  get weight(): number {
    const { confirmed, refuted } = this.record.accusations;
    return (confirmed + 1) / (confirmed + refuted + 2);
  }

  /** The owner accepts its behaviour, so its baseline is learnt anew. */
  release(): void {
    this.record.ladder = emptyLadder();
    this.record.baseline = emptyBaseline();
    this.detector = new Detector(this.record.baseline);
    this.profile.release();
    this.testimonies.clear();
  }
}
