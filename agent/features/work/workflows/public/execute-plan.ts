/** Runs a sentence's plan as a workflow within this process. Nothing is stored, so it needs no quorum and ends with its caller. */
import type { Graph } from './plans/graph.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Executor, type Host } from './executor.ts';
import { type Act, compilePlan } from './from-plan.ts';

/**
 * The functions with which the caller does the work of each step, for example at a terminal. Returning null or false
 * fails the step, and skips the steps after it.
 */
export interface PlanPerformer {
  /** Runs a stage's query, once, before that stage's actions. Returns the names of the matching nodes. */
  query(stage: Graph): Promise<readonly string[] | null>;
  act(stage: Graph, act: Act): Promise<boolean>;
}

/** Runs the plan's steps in order through `performer`. Rejects with the first error that a step threw. */
export async function executePlan(plan: Graph, performer: PlanPerformer): Promise<void> {
  const { steps, sources } = compilePlan(plan, () => undefined, true);
  const { signal } = new AbortController();
  const thrown: unknown[] = [];
  const host: Host = {
    signal,
    now: systemClock.wall,
    // No timers are set, because the performer has its own deadlines.
    setTimer: () => () => undefined,
    save: () => Promise.resolve(),
    saveLater: () => undefined,
    forget: () => undefined,
    // A plan stores no values: it has no `for_each`, and passes on only lists of nodes.
    store: () => Promise.reject(new Error('a plan stores no values')),
    load: () => Promise.reject(new Error('a plan stores no values')),
    stop: () => Promise.resolve(undefined),
    perform: async ({ step }) => {
      const { stage = [], act } = sources.get(step) ?? {};
      try {
        if (act !== undefined) return (await performer.act(stage, act)) ? {} : { error: 'failed' };
        const nodes = await performer.query(stage);
        return nodes === null ? { error: 'failed' } : { output: { nodes } };
      } catch (error) {
        thrown.push(error);
        throw error;
      }
    },
  };
  const run = { id: '', inputs: {}, trigger: { kind: 'manual' }, startedAt: systemClock.wall(), retry: null };
  await new Executor(host, {
    workflow: { name: 'sentence', steps },
    run,
    records: new Map(),
    previous: new Map(),
    cancelled: signal,
  }).run();
  if (thrown.length > 0) throw thrown[0];
}
