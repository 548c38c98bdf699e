/** `robonet pool status`, `jobs`, `drain`, `retry` and `cancel`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { type Column, printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import { cancelJobs, drainWorkers, retryJobs, workerNames } from './changes.ts';
import { CALL_MS_MAX as timeoutMs } from './command-input.ts';
import type { JobView, WorkerView } from './contract.ts';
import { errors } from './errors.ts';
import { JOB_STATES, type JobState } from './job-states.ts';
import { describeFailure, preview, textOf } from './job-text.ts';

const DRAIN_POLL_MS = 250;

const right = (...headings: readonly string[]): readonly Column[] =>
  headings.map((heading) => ({ heading, align: 'right' }));

export async function status(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const pool = invocation.argument(0);
  const listing = await clientFor(invocation).call('pools.status', { pool }, { signal, timeoutMs });
  output.document('pool-status', listing);
  if (listing.pools.length === 0) {
    output.note('no pools; start one with `robonet worker start POOL -- COMMAND`');
    return;
  }
  const rows = listing.pools.map(({ name, workers, jobs: counts }) => [
    name,
    ...[
      workers.length,
      workers.reduce((sum, { concurrency }) => sum + concurrency, 0),
      ...JOB_STATES.map((state) => counts[state]),
    ].map(String),
  ]);
  output.table(['POOL', ...right('WORKERS', 'CAPACITY', ...JOB_STATES.map((state) => state.toUpperCase()))], rows);
  if (pool !== undefined) printWorkers(output, listing.pools[0]?.workers ?? []);
}

function printWorkers(output: Output, workers: readonly WorkerView[]): void {
  if (workers.length === 0) return;
  const rows = workers.map(
    ({ name, state, concurrency, inFlight, succeeded, failed, jobsPerSecond, share, heartbeatAgoMs }) => [
      printable(name),
      state,
      ...[concurrency, inFlight, succeeded, failed].map(String),
      jobsPerSecond === null ? '-' : String(Number(jobsPerSecond.toPrecision(2))),
      share === null ? '-' : `${String(Math.round(100 * share))}%`,
      `${formatDuration(heartbeatAgoMs)} ago`,
    ],
  );
  const columns = [
    'WORKER',
    'STATE',
    ...right('CAPACITY', 'IN FLIGHT', 'SUCCEEDED', 'FAILED', 'JOBS/S', 'SHARE', 'HEARTBEAT'),
  ];
  output.line('', ...renderTable(columns, rows, output.palette.dim), '');
  output.line(...workers.flatMap(({ name, reason }) => (reason === null ? [] : printable(`${name}: ${reason}`))));
  output.line(output.palette.dim("A worker's share is its measured speed (JOBS/S) divided by the pool's."));
}

export async function jobs(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const [pool = '', ...ids] = invocation.arguments;
  const query = {
    pool,
    ids: ids.length === 0 ? undefined : ids,
    state: invocation.text('state') as JobState | undefined,
  };
  const missing = new Set(query.state === undefined ? ids : []);
  const rows: string[][] = [];
  for await (const batch of clientFor(invocation).stream('pools.jobs', query, { signal }))
    for (const job of batch) {
      missing.delete(job.id);
      if (output.json) output.document('pool-job', job);
      else if (ids.length > 0) output.line(...detailsOf(job), '');
      else
        rows.push(
          [
            job.id,
            job.state,
            job.worker ?? '',
            preview(job.input),
            job.state === 'failed' || job.state === 'parked' ? describeFailure(job) : preview(job.output),
          ].map(printable),
        );
    }
  if (missing.size > 0)
    throw new Fault(errors.poolNotFound, `pool ${pool} has no job ${[...missing].join(', ')}`, {
      next: `Run \`robonet pool jobs ${pool}\`.`,
    });
  if (rows.length > 0) output.table(['JOB', 'STATE', 'WORKER', 'INPUT', 'RESULT'], rows);
  else if (ids.length === 0) output.note('no such jobs');
}

function detailsOf({ id, state, worker, input, output, stderr, failures = [] }: JobView): readonly string[] {
  const fields: (readonly [string, unknown])[] = [
    ...Object.entries({ job: id, state, worker, input, output, stderr }),
    ...failures.map(
      ({ kind, worker: name, reason, at }) =>
        [kind, `${formatRelative(at, systemClock.wall())} on ${name}: ${reason}`] as const,
    ),
  ];
  return renderPairs(
    fields.flatMap(([name, value]) => {
      const text = textOf(value).trimEnd();
      return text === ''
        ? []
        : text.split('\n').map((line, index) => [index === 0 ? name : '', printable(line)] as const);
    }),
  );
}

/**
 * Runs `pool drain`. Unlike the web page's button, the command waits until the workers have left, unless `--detach` is
 * given.
 */
export function drain(invocation: Invocation, context: VerbContext): Promise<number> {
  const [pool = '', worker] = invocation.arguments;
  const run: typeof drainWorkers.run = async (resolved, runContext) => {
    const outcome = await drainWorkers.run(resolved, runContext);
    if (invocation.flag('detach')) return outcome;
    const { api, output, signal } = runContext;
    const workers = outcome.result?.workers ?? [];
    output.note(`waiting for the running jobs of ${workerNames(workers)}`);
    const isBusy = async (): Promise<boolean> =>
      (await api.call('pools.status', {})).pools.some(
        (view) =>
          view.name === pool && view.workers.some(({ name, state }) => state === 'draining' && workers.includes(name)),
      );
    while (await isBusy()) await systemClock.sleep(DRAIN_POLL_MS, { signal });
    return { ...outcome, message: `drained ${workerNames(workers)}` };
  };
  return runChange({ ...drainWorkers, run }, { pool, worker }, invocation, context, { document: 'pool-drained' });
}

export function retry(invocation: Invocation, context: VerbContext): Promise<number> {
  return changeJobs(retryJobs, invocation, context);
}

export function cancel(invocation: Invocation, context: VerbContext): Promise<number> {
  if (invocation.flag('all') === invocation.arguments.length > 1)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'name the jobs to cancel, or give --all');
  return changeJobs(cancelJobs, invocation, context);
}

function changeJobs(change: typeof retryJobs, invocation: Invocation, context: VerbContext): Promise<number> {
  const [pool = '', ...ids] = invocation.arguments;
  const selection = { pool, ids: ids.length === 0 ? undefined : ids };
  return runChange(change, selection, invocation, context, { document: 'pool-changed' });
}
