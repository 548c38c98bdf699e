/** When a timed trigger fires, also after downtime or a change of the clock. Pure. */
import { Cron } from 'croner';
import { nextTime } from '#agent/features/plans/timing.ts';
import { MINUTE, type Millis } from '#core/time/time.ts';
import { millisOf, type Trigger } from './definition.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';

export function isTimed({ cron, every, at }: Trigger): boolean {
  return (cron ?? every ?? at) !== undefined;
}

/** Infinity if there is none. Throws if the cron pattern is malformed. */
export function nextAfter({ cron, every = 0, at, timezone }: Trigger, after: Millis, defaultZone: string): Millis {
  if (at !== undefined) return Date.parse(at) > after ? Date.parse(at) : Infinity;
  const zone = timezone ?? defaultZone;
  if (cron === undefined) return nextTime({ kind: 'interval', minutes: millisOf(every) / MINUTE }, after, zone);
  const pattern = new Cron(cron, { timezone: zone, mode: '5-part' });
  // In an hour that occurs twice, the next local time can lie in the first pass and so in the past.
  for (let from = after; ; from += MINUTE) {
    const next = pattern.nextRun(new Date(from))?.getTime() ?? Infinity;
    if (next > after) return next;
  }
}

export type Due = { readonly kind: 'wait'; readonly until: Millis } | { readonly kind: 'run' | 'missed'; readonly at: Millis } | { readonly kind: 'rewind' };

/** `served`: all times up to then have been handled. However many were missed, at most one run makes up for them. */
export function dueOf(trigger: Trigger, served: Millis, now: Millis, zone: string): Due {
  if (served - now > LIMITS.clockSetBackMsMax) return { kind: 'rewind' };
  const first = nextAfter(trigger, served, zone);
  if (first > now) return { kind: 'wait', until: first };
  const recent = nextAfter(trigger, Math.max(served, now - LIMITS.lateMsMax), zone);
  if (recent <= now) return { kind: 'run', at: recent };
  return { kind: trigger.catch_up === 'none' ? 'missed' : 'run', at: first };
}
