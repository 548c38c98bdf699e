/** Node metrics, their history and Prometheus output (docs/internals/monitoring.md). */
import type { Feature } from '#agent/platform/feature.ts';

export const metrics: Feature = {
  name: 'metrics',
  requires: ['hardware'],
  exports: ['catalog.ts'],
  contract: () => import('./contract.ts'),
};
