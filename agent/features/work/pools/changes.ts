/** The changes to the workers and jobs of a pool. */
import { type Change, methodChange } from '#agent/platform/changes/change.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { countOf } from './job-text.ts';
import { stopWorkers } from './public/stop-change.ts';

type Selection = Omit<InputOf<Api['pools.retry']>, 'dryRun'>;

interface JobChange {
  readonly method: 'pools.retry' | 'pools.cancel';
  readonly summary: string;
  readonly verb: string;
  readonly done: string;
  /** The states of the jobs to which the change applies, as text for error messages. */
  readonly states: string;
}

export const workerNames = (workers: readonly string[]): string => workers.join(', ') || 'no workers';

export const drainWorkers = methodChange({
  method: 'pools.drain',
  summary: 'Let workers finish their jobs and leave.',
  steps: ({ workers }) => [`drain ${workerNames(workers)}`],
  outcome: ({ workers }, { pool }) => ({ message: `draining ${workerNames(workers)}`, result: { pool, workers } }),
});

export const retryJobs = jobChange({
  method: 'pools.retry',
  summary: 'Queue failed and parked jobs again.',
  verb: 'retry',
  done: 'queued',
  states: 'failed or parked',
});

export const cancelJobs = jobChange({
  method: 'pools.cancel',
  summary: 'Discard waiting, running or parked jobs.',
  verb: 'cancel',
  done: 'cancelled',
  states: 'waiting, running or parked',
});

export const changes = [stopWorkers, drainWorkers, retryJobs, cancelJobs];

function jobChange({ method, summary, verb, done, states }: JobChange): Change<Selection, Selection, unknown, object> {
  const jobsOf = (count: number, { pool, ids }: Selection): string => {
    if (count === 0 && ids !== undefined)
      throw new Fault(errors.poolNotFound, `pool ${pool} has no ${states} job ${ids.join(', ')}`, {
        next: inTerminal(`Run \`robonet pool jobs ${pool}\`.`),
      });
    return countOf(count, 'job');
  };
  const change = methodChange({
    method,
    summary,
    steps: ({ count }, input) => [`${verb} ${jobsOf(count, input)}`],
    outcome: ({ count }, input) => ({
      message: `${done} ${jobsOf(count, input)}`,
      result: { pool: input.pool, count },
    }),
  });
  // Plans are compared by their input alone, because the number of jobs keeps changing while the pool works.
  return { ...change, plan: async (input, context) => ({ ...(await change.plan(input, context)), comparedBy: input }) };
}
