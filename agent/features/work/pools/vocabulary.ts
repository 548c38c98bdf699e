/** Sentences about pools. */
import { counted, listing, listOf } from '#agent/platform/contract/answers.ts';
import {
  ABOUT_STATE,
  type Answer,
  commandFrame,
  frame,
  type NameType,
  restatedFrame,
  STATE_WORDS,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { SECOND } from '#core/time/time.ts';
import type { PoolView } from './contract.ts';
import { JOB_STATES } from './job-states.ts';

const POOL: NameType = {
  nouns: 'pool, worker pool, queue, job queue, work queue, job pool, batch',
  list: async (api) => (await api.call('pools.status', {})).pools.map(({ name }) => name),
};
const pool = { type: POOL, isRequired: true, after: 'pool' } as const;
const JOBS = `${STATE_WORDS}, job, worker, left, remaining, waiting, pending, queued, done, finished, complete, backlog, busy, far, along, long, big, size, empty, parked, item, work, process,
  fast, speed, rate, throughput, eta, until, idle, outstanding, unfinished, succeeded, processed, stats, statistics, depth, length, slow, stalled, moving, go, in flight, task, percent, percentage, error,
        processing, crunching, getting on, going on, to go, to do, todo, total, active, connected, online, successful, worked, will, was, were, errored, handled, stopped, paused,
        behind`;

const STATES = {
  waiting: 'waiting, pending, queued',
  running: 'running',
  succeeded: 'succeeded, finished, done, completed',
  failed: 'failed, failure, error, went wrong',
  parked: 'parked',
  cancelled: 'cancelled',
};
const CANCEL =
  'cancel, abort, clear, empty, flush, clear out, purge, drop, scrap, discard, throw away, call off, kill all jobs, stop all jobs';
const CANCELLABLE = ['waiting', 'running', 'parked'] as const;
const JOBS_SHOWN = 50;
const FAILED_JOBS = `failed, failure, parked, stuck, crashed, job, item, task, ones, all, everything, that, again, from, everything that failed, whatever failed, what failed, errored, broken,
        error, which failed, that failed, that did not work, those, once more, one more time, dead, bad, unsuccessful, failing`;

function paceOf(unfinished: number, workers: PoolView['workers']): string {
  const perSecond = workers.reduce((sum, { jobsPerSecond }) => sum + (jobsPerSecond ?? 0), 0);
  if (unfinished === 0 || workers.length === 0) return '';
  if (perSecond === 0) return ' Its speed is unknown.';
  return ` At ${perSecond.toFixed(1)} jobs a second, it needs about ${formatDuration(Math.ceil(unfinished / perSecond) * SECOND)}.`;
}

function unwellOf(workers: PoolView['workers']): string {
  const unwell = workers.filter(({ state }) => state !== 'healthy').map(({ name, state }) => `${name} (${state})`);
  return unwell.length === 0 ? '' : ` Workers not in full use: ${listOf(unwell)}.`;
}

function statusOf({ pools }: { readonly pools: readonly PoolView[] }): Answer {
  const sentences = pools.map(
    ({ name, jobs, workers }) =>
      `Pool ${name} has ${counted(workers.length, 'worker')}, ${counted(jobs.waiting + jobs.running, 'unfinished job')}${jobs.waiting === 0 ? '' : ` (${String(jobs.waiting)} waiting)`} and ${String(jobs.failed + jobs.parked)} failed.${jobs.parked === 0 ? '' : ` Parked among these: ${String(jobs.parked)}.`}${jobs.succeeded === 0 ? '' : ` ${String(jobs.succeeded)} succeeded.`}${unwellOf(workers)}${paceOf(jobs.waiting + jobs.running, workers)}`,
  );
  return {
    text: sentences.join(' ') || 'There are no pools.',
    rows: pools.map(({ name, jobs, workers }) => ({ pool: name, workers: workers.length, ...jobs })),
  };
}

const retried = ({ count }: { readonly count: number }): Answer => ({ text: `Queued ${counted(count, 'job')} again.` });

export const vocabulary: Vocabulary = {
  topic: 'pools',
  frames: [
    frame({
      method: 'pools.status',
      commands: ['pool status'],
      examples: [
        '(list|show [me]) [the] [worker] pools',
        'how are the pools doing',
        'how many jobs are (waiting|queued|left)',
      ],
      nouns: ['pool, queue, queued, worker, job, backlog'],
      coversNegation: true,
      also: `${JOBS}, ${ABOUT_STATE}, set up, defined, backed up, piling up, building up`,
      answer: statusOf,
    }),
    frame({
      method: 'pools.status',
      commands: ['pool status'],
      examples: [
        'status of the pool {pool}',
        'how is the {pool} (pool|queue) [doing]',
        'how many jobs are (left|waiting) in [the] {pool} [pool]',
      ],
      nouns: [`${JOBS}, pool, queue, how, about`],
      coversNegation: true,
      also: `${ABOUT_STATE}, getting, coming, when, take, much longer, much, much more, many more, through, per second, handling, attached, connected`,
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      answer: statusOf,
    }),
    frame({
      method: 'pools.jobs',
      isStream: true,
      commands: ['pool jobs'],
      examples: ['list the [{state}] jobs of the pool {pool}'],
      nouns: ['list, which, show, why, see, what', 'job, item, failure, result'],
      also: 'was, were, that, still, reason, cause, ones',
      slots: { pool, state: { type: { choices: STATES } } },
      input: ({ pool, state = [] }) => ({
        pool,
        state: state.length === 1 ? JOB_STATES.find((one) => one === state[0]) : undefined,
      }),
      answer: async (batches, { pool, state }, { api }) => {
        // The status of a pool counts parked jobs as failed.
        const parked =
          state?.join() === 'failed' ? ((await api.call('pools.status', { pool })).pools[0]?.jobs.parked ?? 0) : 0;
        const jobs = batches.flat().filter((job) => state?.includes(job.state) ?? true);
        const ids = jobs.length === 0 ? '' : `: ${listOf(jobs.map(({ id }) => id))}`;
        return {
          text: `${pool} has ${counted(jobs.length, `${state === undefined ? '' : `${state.join(' or ')} `}job`)}${ids}${parked === 0 ? '' : `, and ${counted(parked, 'parked job')}`}.`,
          rows: jobs.slice(0, JOBS_SHOWN).map((job) => ({
            job: job.id,
            state: job.state,
            worker: job.worker ?? null,
            error: job.stderr?.trim().split('\n').at(-1) ?? null,
          })),
        };
      },
    }),
    frame({
      method: 'pools.retry',
      commands: ['pool retry'],
      examples: ['retry the failed jobs in the pool {pool}', 'retry the failed jobs in {pool}'],
      verbs: `retry, re-try, rerun, re-run, requeue, re-queue, redo, resubmit, reprocess, unpark, try again, run again, queue again, repeat, do again, reattempt, replay,
        put back, resend`,
      also: FAILED_JOBS,
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      change: ({ pool }) => ({ name: 'pools.retry', input: { pool } }),
      answer: retried,
    }),
    frame({
      method: 'pools.retry',
      commands: ['pool retry'],
      examples: ['retry the failed jobs in the pool {pool}', 'give the failed jobs in {pool} another try'],
      verbs: 'give, restart',
      nouns: [
        'another try, another go, another chance, another shot, second chance, failed jobs, parked jobs, failed items, failed ones',
      ],
      also: FAILED_JOBS,
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      change: ({ pool }) => ({ name: 'pools.retry', input: { pool } }),
      answer: retried,
    }),
    frame({
      method: 'pools.cancel',
      commands: ['pool cancel'],
      examples: ['cancel all jobs in the pool {pool}'],
      verbs: CANCEL,
      also: '=jobs, every job, backlog, all, everything, remaining, unfinished, outstanding, rest, left, whole, entire, work, from, that is left, what is left',
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      change: ({ pool }) => ({ name: 'pools.cancel', input: { pool } }),
      answer: ({ count }) => ({ text: `Cancelled ${counted(count, 'job')}.` }),
    }),
    restatedFrame({
      method: 'pools.cancel',
      commands: ['pool cancel'],
      examples: ['cancel the {state} jobs in the pool {pool}'],
      verbs: CANCEL,
      also: '=jobs, every job, all, everything, from',
      slots: { pool, state: { type: { choices: STATES }, isRequired: true } },
      restate: ({ pool, state }) => ({
        // A pool cancels all its unfinished jobs or those with given ids, but none by state.
        sentences: async (api) =>
          (await api.call('pools.status', {})).pools
            .filter(
              ({ name, jobs }) => name === pool && CANCELLABLE.every((one) => jobs[one] === 0 || state.includes(one)),
            )
            .filter(() => state.every((said) => CANCELLABLE.some((one) => one === said)))
            .map(() => `cancel all jobs in the pool ${pool}`),
        ifNone: `a sentence cannot cancel only these jobs. "Cancel all jobs in ${pool}" cancels the waiting, running and parked ones; \`robonet pool cancel\` also takes ids`,
      }),
    }),
    frame({
      method: 'pools.drain',
      commands: ['pool drain'],
      examples: ['drain the pool {pool} [on {node}]'],
      verbs: 'drain, wind down',
      also: '=workers, every worker, worker on, all',
      slots: { pool, node: { type: 'node' } },
      input: ({ pool, node }) => ({ pool, worker: node }),
      change: ({ pool, node }) => ({ name: 'pools.drain', input: { pool, worker: node } }),
      answer: ({ workers }) => ({ text: `Draining ${counted(workers.length, 'worker')}.` }),
    }),
    frame({
      method: 'pools.semaphores',
      commands: ['semaphore list'],
      examples: ['list the semaphores'],
      nouns: ['semaphore, locks'],
      also: 'held, holding, holds, use, waiting, taken, active, status, who, owner, locked, acquired',
      answer: (all) => ({
        text: listing(
          'held semaphore',
          all.map(({ name, holders }) => `${name} (${holders.join(', ')})`),
        ),
      }),
    }),
    frame({
      method: 'pools.barriers',
      commands: ['barrier list'],
      examples: ['list the barriers'],
      nouns: ['barrier'],
      also: 'waiting, open',
      answer: (all) => ({
        text: listing(
          'open barrier',
          all.map(({ name, waiting, parties }) => `${name} (${String(waiting)} of ${String(parties)} waiting)`),
        ),
      }),
    }),
    commandFrame({
      method: 'pools.undeploy',
      commands: ['worker stop'],
      examples: ['stop the workers of the pool {pool}'],
      verbs: 'stop, shut down, shutdown, turn off, kill, halt, remove, take down',
      nouns: ['=workers, every worker'],
      also: 'all',
      slots: { pool },
      change: ({ pool }) => ({ name: 'pools.undeploy', input: { pool } }),
      command: ({ pool }) => ['worker', 'stop', pool],
    }),
    commandFrame({
      method: 'pools.submit',
      commands: ['pool submit'],
      examples: ['submit {input} to the pool {pool}'],
      verbs: 'submit, add, queue, enqueue, send, queue up, put, push, feed, pool submit',
      also: 'job, as, new, into, file, item, onto',
      slots: {
        pool: { type: POOL, isRequired: true },
        input: {
          type: 'word',
          isRequired: true,
          after: 'submit, add, queue, enqueue, send, queue up, job, job for, put, push, feed, file',
        },
      },
      command: ({ pool, input }) => ['pool', 'submit', pool, input],
    }),
  ],
  failures: async (_, api) => {
    const { pools } = await api.call('pools.status', {});
    const counts = pools
      .filter(({ jobs }) => jobs.failed + jobs.parked > 0)
      .map(({ name, jobs }) => `${String(jobs.failed + jobs.parked)} in ${name}`);
    return counts.length === 0 ? [] : [`Failed pool jobs, from unknown times: ${listOf(counts, 3)}.`];
  },
};
