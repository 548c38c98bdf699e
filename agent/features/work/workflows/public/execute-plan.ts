/** Runs a sentence's plan as a workflow within this process. Nothing is stored, so it needs no quorum and ends with its caller. */
import type { Graph } from './plans/graph.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Executor, type Host } from './executor.ts';
import { type Act, compilePlan } from './from-plan.ts';

/** The caller does the work of each step, for example at a terminal. Returning null or false fails the step, and skips those after it. */
export interface PlanPerformer {
  /** Once for each stage, before its actions. Returns the names of the matching nodes. */
  query(stage: Graph): Promise<readonly string[] | null>;
  act(stage: Graph, act: Act): Promise<boolean>;
}

/** Rejects with the error that a step threw. */
export async function executePlan(plan: Graph, performer: PlanPerformer): Promise<void> {
  const { steps, sources } = compilePlan(plan, () => undefined, true);
  const { signal } = new AbortController();
  const thrown: unknown[] = [];
  const host: Host = {
    signal,
    now: systemClock.wall,
    // The performer has its own deadlines.
    setTimer: () => () => undefined,
    save: () => Promise.resolve(),
    saveLater: () => undefined,
    forget: () => undefined,
    // A plan has no fan-out and passes on only lists of nodes.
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
