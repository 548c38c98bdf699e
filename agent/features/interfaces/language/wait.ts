/** A plan that waits is stored as a schedule that runs once, and one with calls as a workflow with a trigger. Pure. */
import type { Graph, StoredGraph, WaitStep } from '#agent/features/work/workflows/public/plans/graph.ts';
import { nextTime, WEEKDAYS } from '#agent/features/work/workflows/public/plans/timing.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { type Millis, MINUTE } from '#core/time/time.ts';

/**
 * Replaces each wait step with a schedule that runs once at an absolute time. The plan ID is still computed from the
 * relative time, so "in 10 minutes" can be confirmed a minute later.
 */
export function asSchedule(graph: Graph, now: Millis, zone = systemTimeZone()): Graph {
  return graph.map((step) =>
    step.kind === 'wait' ? { kind: 'schedule', timing: { kind: 'once', at: endOfWait(step, now, zone) } } : step,
  );
}

export function isStorable(steps: Graph): steps is StoredGraph {
  return steps.every(({ kind }) => kind !== 'wait' && kind !== 'call');
}

function endOfWait(step: WaitStep, now: Millis, zone: string): Millis {
  if ('minutes' in step) return now + step.minutes * MINUTE;
  const { day, at } = step;
  const next = (time: string, after: Millis, days = WEEKDAYS.slice()): Millis =>
    nextTime({ kind: 'days', days, at: time }, after, zone);
  if (day === 'tomorrow') return next(at, next('00:00', now) - 1);
  if (day !== 'next' && day !== 'today') return next(at, now, [day]);
  if (day === 'today' && next(at, now) > next('00:00', now))
    throw new Fault(ERROR_CODE.sentenceNotUnderstood, `${at} has passed today. Say "tomorrow at ${at}"`);
  return next(at, now);
}
