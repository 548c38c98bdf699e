/** A node's only timer, set to the swarm's earliest deadline. It also detects event-loop stalls, and jumps of the wall clock against the monotonic one. */
import { type Instant, type Millis, NEVER, SECOND } from '#core/time/time.ts';
import { isClockJump } from '#mesh/hcth/incarnation.ts';
import { type DriverClock, JumpDetector } from './clock.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';

export interface AlarmHost {
  /** The earliest deadline, or undefined while there is nothing to wake. */
  wakeAt(): Millis | undefined;
  /** Called when the timer fired `lagMs` late because the event loop stalled. */
  stalled(lagMs: Millis): void;
  /** Called when the wall clock has jumped against the monotonic clock, by this many real milliseconds. */
  jumped(jumpMs: Millis): void;
  ring(now: Instant): void;
}

/** How late the timer may fire. No deadline needs more precision. */
const ALARM_SLACK_MS = 20;
/** The longest time between two wake-ups, so that clock jumps and stalls are detected. */
const ALARM_MS_MAX = 5 * SECOND;

/**
 * Wakes its host at the host's earliest deadline. Invariant: at most one timer is set for that deadline, and one for
 * rechecking it.
 */
export class Alarm {
  readonly #clock: DriverClock;
  readonly #host: AlarmHost;
  readonly #jumps: JumpDetector;
  #timer: NodeJS.Timeout | null = null;
  #at: Millis = NEVER;
  #reviewTimer: NodeJS.Timeout | null = null;
  #reviewAt: Millis = 0;

  constructor(clock: DriverClock, host: AlarmHost) {
    this.#clock = clock;
    this.#host = host;
    this.#jumps = new JumpDetector(clock.now());
  }

  /** Sets the timer to the current earliest deadline. */
  set(): void {
    const wakeAt = this.#host.wakeAt();
    if (wakeAt === undefined) return;
    const now = this.#clock.now().mono;
    const at = Math.min(wakeAt, now + ALARM_MS_MAX * this.#clock.rate);
    if (this.#timer !== null && this.#at <= at) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#at = at;
    this.#timer = setTimeout(this.#onTimer, Math.max(0, Math.ceil(this.#clock.realDelay(at - now))));
  }

  /**
   * Rechecks the host's earliest deadline, at most once per `ALARM_SLACK_MS`; a timer rechecks it after a burst of
   * calls. `now` is the time of the event-loop turn that is ending.
   */
  review(now: Millis): void {
    if (this.#at - now <= ALARM_SLACK_MS || this.#reviewTimer !== null) return;
    if (now >= this.#reviewAt) {
      this.#reviewAt = now + ALARM_SLACK_MS;
      return this.set();
    }
    this.#reviewTimer = setTimeout(this.#onReview, this.#clock.realDelay(ALARM_SLACK_MS));
  }

  /** Cancels both timers. */
  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#reviewTimer !== null) clearTimeout(this.#reviewTimer);
    this.#timer = null;
    this.#reviewTimer = null;
  }

  readonly #onReview = (): void => {
    this.#reviewTimer = null;
    this.set();
  };

  readonly #onTimer = (): void => {
    this.#timer = null;
    const due = this.#at;
    this.#at = NEVER;
    const now = this.#clock.now();
    if (this.#clock.realDelay(now.mono - due) > LIMITS.lagMsMin) this.#host.stalled(now.mono - due);
    const jump = this.#clock.realDelay(this.#jumps.look(now));
    if (isClockJump(jump)) this.#host.jumped(jump);
    this.#host.ring(now);
    this.set();
  };
}
