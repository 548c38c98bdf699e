/** The types that the schedule commands report. A schedule is a saved workflow that was made from a sentence. */
import { type Graph, stepOf } from './public/plans/graph.ts';
import type { Timing } from './public/plans/timing.ts';
import type { Outcome } from '#agent/features/work/queries/public/outcome.ts';
import type { Millis } from '#core/time/time.ts';

export interface RunEnd {
  /** How the run ended. `told` means that its notification condition, the part after "tell me if", is met. */
  readonly state: 'well' | 'told' | 'failed';
  readonly text: string;
  /**
   * The names of the nodes that the result is about. A result about the same nodes as last time raises no new event.
   */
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
  /** Why the schedule will not run at `nextAt`; absent if it will. */
  readonly suspended?: string;
  readonly running: boolean;
  readonly last: LastRun | null;
  /**
   * The notification that `robonet status` shows until a run finds nothing or it is dismissed; null if there is none.
   */
  readonly told: { readonly since: Millis; readonly text: string } | null;
}

/** The nodes' outcomes for each query, as pairs of the query's name and its outcomes. */
export type Answers = readonly (readonly [string, readonly Outcome[]])[];

export function timingOf(steps: Graph): Timing {
  const step = stepOf(steps, 'schedule');
  if (step === undefined) throw new Error('a schedule has no timing');
  return step.timing;
}

export function scheduleName(id: string): string {
  return `schedule-${id}`;
}
