/** Alert rules, their state and their delivery (docs/internals/monitoring.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const alerts: Feature = {
  name: 'alerts',
  requires: ['approvals', 'changes', 'metrics', 'plugins', 'secrets', 'status', 'tasks'],
  commands: () => commands,
  requestText: () => import('./request-text.ts'),
  contract: () => import('./contract.ts'),
  changes: () => import('./public/changes.ts'),
  documents: () => import('./documents.ts'),
  panels: () => import('./panels.ts'),
  service: () => import('./service.ts'),
  vocabulary: () => import('./vocabulary.ts'),
  background: true,
  backup: () => import('./backup.ts'),
};
