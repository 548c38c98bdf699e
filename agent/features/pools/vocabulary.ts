/** Sentences about pools. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { countOf } from './job-text.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'pools.status',
      phrases: ['worker pools', 'pools', 'pool status', 'pool {pool}', 'status of pool {pool}'],
      slots: { pool: 'word' },
      input: ({ pool }) => ({ pool }),
      answer: ({ pools }) => ({
        text:
          pools
            .map(
              ({ name, jobs, workers }) =>
                `Pool ${name} has ${countOf(workers.length, 'worker')} and ${countOf(jobs.waiting + jobs.running, 'unfinished job')}.`,
            )
            .join(' ') || 'There are no pools.',
        rows: pools.map(({ name, jobs, workers }) => ({ pool: name, workers: workers.length, ...jobs })),
      }),
    }),
    intent({
      method: 'pools.retry',
      phrases: ['retry [failed|parked] jobs (in|of) pool {pool}', 'retry pool {pool}'],
      slots: { pool: 'word' },
      input: ({ pool = '' }) => ({ pool }),
      answer: ({ count }) => ({ text: `Queued ${countOf(count, 'job')} again.` }),
    }),
    intent({
      method: 'pools.drain',
      phrases: ['drain pool {pool}'],
      slots: { pool: 'word' },
      input: ({ pool = '' }) => ({ pool }),
      answer: ({ workers }) => ({ text: `Draining ${countOf(workers.length, 'worker')}.` }),
    }),
  ],
};
