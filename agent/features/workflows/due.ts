/**
 * Whether a schedule runs now, also where the agent was off, the machine slept, or its clock was set. Of all times that were missed one run is made up for; an order is not carried out long after
 * its time, because who wants a reboot at night does not want it at noon. Pure.
 */
import type { Millis } from '#core/time/time.ts';
import { SCHEDULE_LIMITS as LIMITS } from '#agent/features/plans/limits.ts';
import { nextTime, type Timing } from '#agent/features/plans/timing.ts';

/** `served`: all times up to then are dealt with. */
export type Due =
  | { readonly kind: 'wait'; readonly until: Millis; readonly served: Millis }
  | { readonly kind: 'run' }
  /** An order whose time was missed by too much. */
  | { readonly kind: 'missed'; readonly at: Millis };

export function dueOf(timing: Timing, isOrder: boolean, served: Millis, now: Millis, zone?: string): Due {
  // A clock that was far ahead would keep everything waiting until it is that late again.
  const from = served - now > LIMITS.setBackMsMax ? now : served;
  const next = nextTime(timing, from, zone);
  if (next > now) return { kind: 'wait', until: next, served: from };
  if (!isOrder || nextTime(timing, Math.max(from, now - LIMITS.lateActMsMax), zone) <= now) return { kind: 'run' };
  return { kind: 'missed', at: next };
}
