/** Failure drills: inject a fault for a short time and measure how the mesh copes (docs/internals/monitoring.md). */
import type { Feature } from '#agent/platform/feature.ts';
import { commands } from './commands.ts';

export const drills: Feature = {
  name: 'drills',
  requires: ['approvals', 'changes', 'sentinel', 'status'],
  commands: () => commands,
  contract: () => import('./contract.ts'),
  changes: () => import('./changes.ts'),
  documents: () => import('./documents.ts'),
  service: () => import('./service.ts'),
  backup: 'it keeps only a history',
};
