/** `platform.loop`: a feature's repeated work, with wake-ups, retries and a problem while it keeps failing. */
import { backoffMs } from '#core/time/backoff.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import type { Health, LoopOptions } from '../health/health.ts';
import type { Clock } from '../time/clock.ts';
import { ControlLoop } from './control-loop.ts';

/** A failed round is repeated after this delay, which doubles up to the loop's interval. */
const RETRY_MS_MIN = 10 * SECOND;

/** Calls `wake` on each change, until the returned function is called. */
type Subscribe = (wake: () => void) => () => void;

export interface LoopSpec extends LoopOptions {
  /** The time from the end of one round to the start of the next. */
  readonly every: Millis;
  readonly wakeOn?: readonly Subscribe[];
  /** Skips rounds unless this node leads the replicated log. Work that needs fencing uses `platform.leader`. */
  readonly leaderOnly?: boolean;
  /** Starts with a round instead of a wait. */
  readonly startNow?: boolean;
}

export interface RunningLoop {
  /** Starts a round now, or after the one that is running. */
  readonly wake: () => void;
  /** Stops the loop, and clears the problem that it reported. */
  readonly stop: () => void;
  /** Resolves after the last round has ended. */
  readonly ended: Promise<void>;
}

/**
 * Starts a loop that runs `round` repeatedly until the feature stops. Rounds never overlap. `activity` completes the
 * problem text "… keeps failing".
 */
export type StartLoop = (activity: string, spec: LoopSpec, round: () => unknown) => RunningLoop;

interface LoopHost {
  readonly clock: Clock;
  readonly health: Health;
  readonly signal: AbortSignal;
  readonly isLeader: () => boolean;
}

export function createLoops(host: LoopHost): StartLoop {
  return (activity, spec, round) => {
    const outcome = host.health.loop(activity, spec);
    const stopping = new AbortController();
    let isDue = spec.startNow === true;
    let failures = 0;

    const runRound = async (): Promise<Millis> => {
      const hasSucceeded = await outcome.run(async () => {
        if (spec.leaderOnly !== true || host.isLeader()) await round();
        return true;
      });
      failures = hasSucceeded === true ? 0 : failures + 1;
      return failures === 0 ? spec.every : backoffMs(failures - 1, { firstMs: RETRY_MS_MIN, maxMs: spec.every });
    };
    const step = async (): Promise<Millis> => {
      const delayMs = isDue ? await runRound() : spec.every;
      isDue = true;
      return host.clock.realDelay(delayMs);
    };

    const loop = new ControlLoop(step, AbortSignal.any([host.signal, stopping.signal]));
    const subscriptions = (spec.wakeOn ?? []).map((subscribe) => subscribe(loop.wake));
    const ended = loop.ended.then(() => {
      for (const unsubscribe of subscriptions) unsubscribe();
      outcome.succeeded();
    });
    return { wake: loop.wake, stop: () => stopping.abort(), ended };
  };
}
