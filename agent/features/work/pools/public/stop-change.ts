import { methodChange } from '#agent/platform/changes/change.ts';

export const stopWorkers = methodChange({
  method: 'pools.undeploy',
  summary: 'Drain and remove the workers that the agents run for a pool.',
  steps: (_, { pool }) => [`drain and remove the workers that the agents run for pool ${pool}`],
  outcome: (_, { pool }) => ({ message: `the workers of pool ${pool} finish their jobs and leave`, result: { pool } }),
});
