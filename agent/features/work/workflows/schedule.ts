/** A schedule is a saved workflow that was made from a sentence. These are the shapes that its commands report. */
import { type Graph, stepOf } from './public/plans/graph.ts';
import type { Timing } from './public/plans/timing.ts';
import type { Outcome } from '#agent/features/work/queries/public/outcome.ts';
import type { Millis } from '#core/time/time.ts';

export interface RunEnd {
  /** `told`: the condition after "tell me if" is met. */
  readonly state: 'well' | 'told' | 'failed';
  readonly text: string;
  /** The nodes it is about. A result about the same nodes as last time raises no new event. */
  readonly nodes: readonly string[];
}

export interface LastRun extends RunEnd {
  readonly at: Millis;
  readonly tookMs: Millis;
}

export interface ScheduleView {
  readonly id: string;
  readonly sentence: string;
  readonly steps: Graph;
  readonly when: string;
  readonly nextAt: Millis;
  /** Why it will not run at `nextAt`. */
  readonly suspended?: string;
  readonly running: boolean;
  readonly last: LastRun | null;
  /** Shown by `robonet status` until a run finds nothing or it is dismissed. */
  readonly told: { readonly since: Millis; readonly text: string } | null;
}

/** The nodes' answers by question. */
export type Answers = readonly (readonly [string, readonly Outcome[]])[];

export function timingOf(steps: Graph): Timing {
  const step = stepOf(steps, 'schedule');
  if (step === undefined) throw new Error('a schedule has no timing');
  return step.timing;
}

export function scheduleName(id: string): string {
  return `schedule-${id}`;
}
