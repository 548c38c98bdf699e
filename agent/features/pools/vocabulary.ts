/** Sentences about pools. */
import { counted, listing } from '#agent/platform/answers.ts';
import { type Answer, frame, type NameType, STATE_WORDS, type Vocabulary } from '#agent/platform/vocabulary.ts';
import type { PoolView } from './contract.ts';

const POOL: NameType = {
  nouns: 'pool, worker pool, queue',
  list: async (api) => (await api.call('pools.status', {})).pools.map(({ name }) => name),
};
const pool = { type: POOL, isRequired: true, after: 'pool' } as const;
const JOBS = `${STATE_WORDS}, job, worker, left, remaining, waiting, pending, queued, done, finished, complete, backlog, busy, far, along, long, big, size, empty, parked, item, work, process`;

function statusOf({ pools }: { readonly pools: readonly PoolView[] }): Answer {
  const sentences = pools.map(
    ({ name, jobs, workers }) =>
      `Pool ${name} has ${counted(workers.length, 'worker')}, ${counted(jobs.waiting + jobs.running, 'unfinished job')} and ${String(jobs.failed + jobs.parked)} failed.`,
  );
  return {
    text: sentences.join(' ') || 'There are no pools.',
    rows: pools.map(({ name, jobs, workers }) => ({ pool: name, workers: workers.length, ...jobs })),
  };
}

export const vocabulary: Vocabulary = {
  topic: 'pools',
  frames: [
    frame({
      method: 'pools.status',
      commands: ['pool status'],
      examples: ['(list|show [me]) [the] [worker] pools', 'how are the pools doing', 'how many jobs are (waiting|queued|left)'],
      nouns: ['pool, queue, worker, job, backlog'],
      also: `${JOBS}, not`,
      input: () => ({}),
      answer: statusOf,
    }),
    frame({
      method: 'pools.status',
      commands: ['pool status', 'pool jobs'],
      examples: ['status of the pool {pool}', 'how is the {pool} (pool|queue) [doing]', 'how many jobs are (left|waiting) in [the] {pool} [pool]'],
      nouns: [`${JOBS}, pool, queue, how`],
      also: 'not, why, getting, coming',
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      answer: statusOf,
    }),
    frame({
      method: 'pools.retry',
      commands: ['pool retry'],
      examples: ['retry the failed jobs in the pool {pool}', 'retry the failed jobs in {pool}'],
      verbs: 'retry, rerun, re-run, requeue, re-queue, redo, resubmit',
      also: 'failed, failure, parked, job, ones, all, that, again, from, everything that failed, whatever failed',
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      answer: ({ count }) => ({ text: `Queued ${counted(count, 'job')} again.` }),
    }),
    frame({
      method: 'pools.cancel',
      commands: ['pool cancel'],
      examples: ['cancel all jobs in the pool {pool}'],
      verbs: 'cancel, abort',
      also: 'job, all, everything, remaining, unfinished',
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      answer: ({ count }) => ({ text: `Cancelled ${counted(count, 'job')}.` }),
    }),
    frame({
      method: 'pools.drain',
      commands: ['pool drain'],
      examples: ['drain the pool {pool}'],
      verbs: 'drain',
      also: 'worker, all',
      slots: { pool },
      input: ({ pool }) => ({ pool }),
      answer: ({ workers }) => ({ text: `Draining ${counted(workers.length, 'worker')}.` }),
    }),
    frame({
      method: 'pools.semaphores',
      commands: ['semaphore list'],
      examples: ['list the semaphores'],
      nouns: ['semaphore, locks'],
      also: 'held, holding, holds, use, waiting',
      input: () => ({}),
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
      input: () => ({}),
      answer: (all) => ({
        text: listing(
          'open barrier',
          all.map(({ name, waiting, parties }) => `${name} (${String(waiting)} of ${String(parties)} waiting)`),
        ),
      }),
    }),
  ],
};
