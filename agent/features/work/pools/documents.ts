/** What the pool commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { barrierView, jobView, poolList, semaphoreView } from './contract.ts';

const pool = z.string();
const names = z.array(z.string());

export const documents = {
  'pool-job': documentOf('pool-job', jobView.shape).describe(
    '`map`, `pool jobs` and `pool submit --wait`, one line for each job',
  ),
  'pool-submitted': documentOf('pool-submitted', {
    pool,
    ids: names,
    duplicates: z
      .int()
      .nullable()
      .describe('ids that the pool had already; null if its coordinator could not be asked'),
  }).describe('`pool submit`'),
  'pool-status': documentOf('pool-status', poolList.shape).describe('`pool status`'),
  'pool-changed': documentOf('pool-changed', { pool, count: z.int() }).describe('`pool retry`, `pool cancel`'),
  'pool-drained': documentOf('pool-drained', { pool, workers: names }).describe('`pool drain`'),
  'worker-event': documentOf('worker-event', {
    kind: z.enum(['connected', 'disconnected', 'draining', 'revoked', 'failed']),
    text: z.string(),
  }).describe('`worker start` on this computer, one line for each event'),
  'workers-started': documentOf('workers-started', { pool, nodes: names }).describe(
    '`worker start` with --all, --on or --needs',
  ),
  'workers-stopped': documentOf('workers-stopped', { pool }).describe('`worker stop`'),
  semaphores: documentOf('semaphores', { semaphores: z.array(semaphoreView) }).describe('`semaphore list`'),
  'semaphore-run': documentOf('semaphore-run', { name: z.string(), token: z.number(), exitCode: z.int() }).describe(
    "`semaphore run`; the command's output goes to standard error",
  ),
  barriers: documentOf('barriers', { barriers: z.array(barrierView) }).describe('`barrier list`'),
  'barrier-passed': documentOf('barrier-passed', { name: z.string(), parties: z.int() }).describe('`barrier wait`'),
} as const;
