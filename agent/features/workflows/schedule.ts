/** A schedule as it is kept, and as it is told of. */
import type { Outcome } from '#agent/features/queries/questions.ts';
import { type Graph, stepOf } from '#agent/features/plans/graph.ts';
import type { Millis } from '#core/time/time.ts';
import type { Meant } from './meant.ts';
import type { Timing } from '#agent/features/plans/timing.ts';

/** `told`: what the schedule is to tell of has happened. */
export type RunState = 'well' | 'told' | 'failed';

/** How a run ended. */
export interface RunEnd {
  readonly state: RunState;
  readonly text: string;
  /** Names of those that it is about. Where they are the same as last time it is no news, whatever their values are. */
  readonly nodes: readonly string[];
}

/** One that is over. */
export interface LastRun extends RunEnd {
  readonly at: Millis;
  readonly tookMs: Millis;
}

/** What `robonet status` shows until a run ends well, or a person has dismissed it. */
export interface Told {
  readonly since: Millis;
  readonly text: string;
}

/** What is on the disk. */
export interface Kept {
  /** The number of the plan that a person has confirmed. */
  readonly id: string;
  readonly sentence: string;
  /** What runs. The sentence is only shown: it is never read again, because its words may mean something else by then. */
  readonly steps: Graph;
  readonly meant: Meant;
  /** The machine's time zone when it was added. Schedules of release 0.1.0 have none and follow the machine. */
  readonly zone?: string | undefined;
  readonly addedAt: Millis;
  /** All times up to this moment are dealt with, by this node's wall clock. */
  readonly served: Millis;
  /** An order that was begun and has not ended; the request is null until the mesh has been asked. */
  readonly ordering: { readonly at: Millis; readonly request: string | null } | null;
  readonly last: LastRun | null;
  readonly told: Told | null;
}

/** For people, and for `--json`. */
export interface ScheduleView {
  readonly id: string;
  readonly sentence: string;
  readonly steps: Graph;
  readonly when: string;
  readonly nextAt: Millis;
  readonly running: boolean;
  readonly last: LastRun | null;
  readonly told: Told | null;
}

/** What it would mean to keep a schedule: with what is known now, no node is asked. */
export interface Draft {
  readonly nextAt: Millis;
  /** Names of the nodes that are meant now. */
  readonly targets: readonly string[];
  /** Class of what machines are to do; `none` where it only asks. */
  readonly risk: string;
  /** Approvals that each run takes; null where it only asks, or where too few voters are there. */
  readonly needed: number | null;
  readonly voters: number;
  /** Somebody else than this node has to agree each time. */
  readonly asksOthers: boolean;
}

/** What nodes have said in the last run. */
export type Answers = readonly (readonly [string, readonly Outcome[]])[];

/** When it runs. */
export function timingOf(steps: Graph): Timing {
  const step = stepOf(steps, 'schedule');
  if (step === undefined) throw new Error('a schedule without its times');
  return step.timing;
}

/** Machines are to do something each time. */
export function isOrder(steps: Graph): boolean {
  return stepOf(steps, 'act') !== undefined;
}
