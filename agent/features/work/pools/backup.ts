import type { StateKind } from '#agent/platform/feature.ts';
import { deployment, type Deployment } from './contract.ts';
import { deploymentsIn, isTemporary } from './records.ts';

const workers: StateKind<Deployment> = {
  kind: 'worker pool',
  schema: deployment,
  list: ({ store, members }) =>
    deploymentsIn(store)
      .local.list('')
      .entries.filter(({ key }) => !isTemporary(key))
      .map(({ key, value }) => ({
        name: key,
        value: deployment.parse({ ...value, on: value.on.map((node) => members.get(node)?.name ?? node) }),
        omitted: ['the jobs in pools'],
      })),
  plan: ({ name: pool, value }, { api, nodeFor }) => ({
    apply: () => api.call('pools.deploy', { pool, workers: { ...value, on: [...new Set(value.on.map(nodeFor))] } }),
  }),
};

export const kinds: readonly StateKind[] = [workers];
