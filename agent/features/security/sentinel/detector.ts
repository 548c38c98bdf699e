/**
 * Checks one peer's traffic in each sampling window, against fixed limits and against the peer's learnt baseline. Pure.
 */
import type { Traffic } from '#mesh/node/state/traffic.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { Finding, PeerRecord } from './model.ts';
import { Recent, RecentSum } from './recent.ts';

type Baseline = PeerRecord['baseline'];

export interface Window {
  readonly index: number;
  /** The window's real duration as a multiple of the nominal duration; above 1 after a stall. */
  readonly length: number;
  /** Whether nodes came or went lately, or the link to this peer was slow. Either multiplies legitimate gossip. */
  readonly isUnsettled: boolean;
  /** Whether any node is down, in which case each other node is probed more often. */
  readonly isMemberDown: boolean;
  /** How many TCP connections this machine reset in the window, from any source. */
  readonly closedPorts: number;
}

/**
 * The range of the factor by which traffic must exceed a peer's mean to be an anomaly: from 4 for a regular peer to 7
 * for the most irregular.
 */
const FACTOR_MIN = 4;
const FACTOR_MAX = 7;
/** How many windows an anomaly must last to be reported. Two are enough if it exceeds the mean by `CLEAR_FACTOR`. */
const HIGH_WINDOWS = 6;
const CLEAR_FACTOR = 8;
const UNSETTLED_FACTOR = 4;
const MINUTES_PER_DAY = 1_440;

export function emptyBaseline(): Baseline {
  return { minutes: 0, mean: 0, deviation: 0 };
}

export class Detector {
  readonly #baseline: Baseline;
  readonly #methods = new Recent<readonly string[]>(LIMITS.minute);
  readonly #malformed = new RecentSum(LIMITS.minute);
  readonly #violations = new RecentSum(10 * LIMITS.minute);
  #messagesMax: number;
  #highWindows = 0;
  #bareAt = -2;
  #sum = 0;
  #windows = 0;

  /** Creates a detector that updates `baseline` in place. */
  constructor(baseline: Baseline) {
    this.#baseline = baseline;
    this.#messagesMax = usualMessagesMax(baseline);
  }

  /** Checks one window of the peer's traffic, and returns the most serious finding, or null. */
  judge(traffic: Traffic, isLinked: boolean, window: Window): Finding | null {
    const { index, length, closedPorts } = window;
    const volume = this.#judgeVolume(traffic.messages / length, isLinked, window);
    const methods =
      traffic.unknownMethods.length === 0
        ? 0
        : new Set(this.#methods.add(index, [...traffic.unknownMethods]).flat()).size;
    const malformed = traffic.malformed === 0 ? 0 : this.#malformed.add(index, traffic.malformed);
    const violations = traffic.violations === 0 ? 0 : this.#violations.add(index, traffic.violations);
    if (traffic.bareConnections > 0) this.#bareAt = index;
    return (
      exceeds('violations', 'hard', LIMITS.violationsMax, violations) ??
      exceeds('malformed', 'hard', LIMITS.malformedMax, malformed) ??
      exceeds('methods', 'hard', LIMITS.methodsMax, methods) ??
      volume ??
      // These findings are only advisory: an update or a user's script can cause the first two, and a source address
      // can be forged.
      exceeds('methods', 'advisory', LIMITS.methodsUsual, methods) ??
      exceeds('refused', 'advisory', LIMITS.refusedMax, traffic.refused / length) ??
      exceeds('ports', 'advisory', LIMITS.portsMax, index - this.#bareAt <= 1 ? closedPorts : 0)
    );
  }

  #judgeVolume(messages: number, isLinked: boolean, { isUnsettled, isMemberDown }: Window): Finding | null {
    this.#highWindows = messages > this.#messagesMax * (isUnsettled ? UNSETTLED_FACTOR : 1) ? this.#highWindows + 1 : 0;
    if (messages > LIMITS.messagesMax) return exceeds('messages', 'hard', this.#messagesMax, messages);
    const clearMin = CLEAR_FACTOR * (isMemberDown ? 2 : 1) * Math.expm1(this.#baseline.mean);
    if (this.#highWindows >= HIGH_WINDOWS || (this.#highWindows >= 2 && messages > clearMin))
      return exceeds('messages', 'statistical', this.#messagesMax, messages);
    if (isLinked && messages <= this.#messagesMax) this.#learn(messages);
    return null;
  }

  #learn(messages: number): void {
    this.#sum += messages;
    this.#windows += 1;
    if (this.#windows < LIMITS.minute) return;
    const baseline = this.#baseline;
    const residual = Math.log1p(this.#sum / this.#windows) - baseline.mean;
    baseline.minutes += 1;
    const memory = Math.min(baseline.minutes, LIMITS.memoryMinutes);
    const riseMax = baseline.minutes > LIMITS.learningMinutes ? LIMITS.driftPerDay / MINUTES_PER_DAY : Infinity;
    baseline.mean += Math.min(riseMax, residual / memory);
    if (memory > 1) baseline.deviation += (Math.abs(residual) - baseline.deviation) / memory;
    this.#messagesMax = usualMessagesMax(baseline);
    this.#sum = 0;
    this.#windows = 0;
  }
}

/** The upper end of the usual range of messages per window. */
export function usualMessagesMax({ minutes, mean, deviation }: Baseline): number {
  if (minutes < LIMITS.learningMinutes) return LIMITS.messagesMax;
  // Five mean absolute deviations are four standard deviations.
  const factor = Math.min(FACTOR_MAX, Math.max(FACTOR_MIN, Math.exp(5 * deviation)));
  return Math.min(LIMITS.messagesMax, Math.max(LIMITS.messagesMin, Math.round(Math.expm1(mean) * factor)));
}

function exceeds(measure: Finding['measure'], rule: Finding['rule'], usualMax: number, seen: number): Finding | null {
  return seen > usualMax ? { measure, rule, usualMax, seen: Math.ceil(seen) } : null;
}
