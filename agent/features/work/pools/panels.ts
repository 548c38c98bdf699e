/** Pools on the web page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Block, Panel, Table, Tone } from '#agent/platform/contract/panel.ts';
import { drainWorkers, retryJobs } from './changes.ts';
import type { JobView, PoolView, WorkerView } from './contract.ts';
import { JOB_STATES } from './job-states.ts';
import { describeFailure, preview } from './job-text.ts';

const JOBS_MAX = 100;
const TONES: Readonly<Record<WorkerView['state'], Tone>> = {
  healthy: 'good',
  reduced: 'warning',
  probation: 'critical',
  draining: 'muted',
};

const capitalized = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);

export const panels: readonly Panel[] = [
  {
    id: 'pools',
    title: 'Pools',
    load: async ({ api, item }) => {
      const { pools } = await api.call('pools.status', { pool: item });
      return item === undefined || pools[0] === undefined ? [poolTable(pools)] : detailsOf(api, pools[0]);
    },
  },
];

function poolTable(pools: readonly PoolView[]): Table {
  return {
    kind: 'table',
    title: 'Pools',
    columns: ['Pool', 'Workers', ...JOB_STATES.map(capitalized)],
    rows: pools.map(({ name, workers, jobs }) => ({
      cells: [
        { text: name, link: { panel: 'pools', item: name } },
        workers.length,
        ...JOB_STATES.map((state) => jobs[state]),
      ],
    })),
    empty: 'No pools. Start one in a terminal, with `robonet worker start`.',
  };
}

async function detailsOf(api: ApiCaller, { name: pool, jobs, workers }: PoolView): Promise<readonly Block[]> {
  const stuck: JobView[] = [];
  for (const state of ['parked', 'failed'] as const)
    if (jobs[state] > 0)
      for await (const batch of api.stream('pools.jobs', { pool, state })) {
        stuck.push(...batch);
        if (stuck.length >= JOBS_MAX) break;
      }
  return [
    { kind: 'figures', figures: JOB_STATES.map((state) => ({ label: capitalized(state), value: jobs[state] })) },
    {
      kind: 'table',
      title: 'Workers',
      columns: [
        'Worker',
        'State',
        'Capacity',
        'In flight',
        'Succeeded',
        'Failed',
        'Share of speed',
        'Since heartbeat',
        'Reason',
      ],
      rows: workers.map(({ name, state, concurrency, inFlight, succeeded, failed, share, heartbeatAgoMs, reason }) => ({
        cells: [
          name,
          { text: state, tone: TONES[state] },
          concurrency,
          inFlight,
          succeeded,
          failed,
          { value: share === null ? null : 100 * share, unit: 'percent' },
          { value: heartbeatAgoMs, unit: 'ms' },
          reason,
        ],
        actions: [changeAction(api, drainWorkers, { pool, worker: name }, { label: 'Drain' })],
      })),
      empty: `No workers. Start one in a terminal, with \`robonet worker start ${pool}\`.`,
    },
    {
      kind: 'table',
      title: `Parked and failed jobs (at most ${String(JOBS_MAX)})`,
      columns: ['Job', 'State', 'Input', 'Reason'],
      rows: stuck.slice(0, JOBS_MAX).map((job) => ({
        cells: [job.id, { text: job.state, tone: 'critical' }, preview(job.input), describeFailure(job)],
        actions: [changeAction(api, retryJobs, { pool, ids: [job.id] }, { label: 'Retry' })],
      })),
      empty: 'None.',
    },
  ];
}
