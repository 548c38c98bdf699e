/** Alert rules, their state and their delivery (docs/internals/monitoring.md). */
import type { Feature } from '#agent/platform/feature.ts';

export const alerts: Feature = {
  name: 'alerts',
  requires: ['metrics', 'tasks'],
  contract: () => import('./contract.ts'),
};
