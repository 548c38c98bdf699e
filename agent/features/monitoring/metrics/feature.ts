/** Node metrics, their history and Prometheus output (docs/internals/monitoring.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const metrics: Feature = {
  name: 'metrics',
  requires: ['changes', 'hardware'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  background: true,
  backup: 'it keeps only a history',
};
